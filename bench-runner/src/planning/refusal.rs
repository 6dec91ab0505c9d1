//! Turns serde's errors about the options of a strategy or workload (an *entry*) into readable
//! validation errors, with a position and a spelling suggestion.

use strategies::strategy::OptionError;
use text::nearest::nearest;

use crate::scenario::asked::{ACQUIRE_TIMEOUT, Overrides};
use crate::scenario::axes::Wanted;
use crate::scenario::backends::homes;
use crate::scenario::options::{find, find_key};
use crate::scenario::syntax::diagnostic::{Place, ValidationError};

/// An unknown name, and the valid alternatives.
struct UnknownName<'e> {
    written: &'e str,
    known: Vec<&'e str>,
}

impl<'e> UnknownName<'e> {
    /// Extracts the name between `before` and `after` in `message`. Serde lists the valid names
    /// after it, in backticks.
    fn between(message: &'e str, before: &str, after: char) -> Option<Self> {
        let (_, rest) = message.split_once(before)?;
        let (written, rest) = rest.split_once(after)?;
        Some(Self { written, known: rest.split('`').skip(1).step_by(2).collect() })
    }

    /// The key that an entry does not know, if `message` is about one.
    fn key(message: &'e str) -> Option<Self> {
        Self::between(message, "unknown field `", '`')
    }

    /// The invalid value of an option, if `message` is about one.
    fn value(message: &'e str) -> Option<Self> {
        Self::between(message, "unknown value `", '`')
            .or_else(|| Self::between(message, "string \"", '"'))
    }
}

/// Whether `error` is about a key that the entry does not know.
pub(crate) fn is_unknown_key(error: &OptionError) -> bool {
    UnknownName::key(&error.message).is_some()
}

/// The path of `error` within the block of `wanted`, and its validation error.
pub(crate) fn explain(wanted: &Wanted, error: &OptionError) -> (String, ValidationError) {
    if let Some(key) = UnknownName::key(&error.message) {
        return unknown_key(wanted, &error.path, key);
    }

    let path = error.path.clone();
    let words = plain_message(&error.message);
    let value = UnknownName::value(&words);
    let meant = value.as_ref().and_then(|value| nearest(value.written, &value.known));
    let remedy = meant.map_or_else(
        || format!("`lockbench explain {}` shows its options", wanted.name),
        |meant| format!("did you mean `{meant}`?"),
    );

    let inner = value.and_then(|value| key_place(wanted, &format!("{path}.{}", value.written)));
    let place = inner.unwrap_or_else(|| place(wanted, &path));
    let subject = if path.is_empty() { String::new() } else { format!("{path}: ") };
    let message = format!("{}: {subject}{words}", wanted.name);
    (path, ValidationError::at(place, message).remedy(remedy))
}

/// Explains an unknown key. Serde's path ends either in the key or in the enclosing block.
fn unknown_key(wanted: &Wanted, path: &str, key: UnknownName<'_>) -> (String, ValidationError) {
    let UnknownName { written, mut known } = key;
    let block = path.strip_suffix(written).unwrap_or(path).trim_end_matches('.');
    let path = if block.is_empty() { written.to_owned() } else { format!("{block}.{written}") };
    if block.is_empty() {
        known.extend(common_keys(wanted.name));
    }

    let place = key_place(wanted, &path).unwrap_or_else(|| place(wanted, &path));
    let message = format!("unknown key `{written}` in {}", wanted.name);
    (path, ValidationError::at(place, message).suggest(written, &known))
}

/// The keys that the block of the entry `name` accepts besides its own options.
fn common_keys(name: &str) -> Vec<&'static str> {
    let strategy = strategies::catalog::find(name);
    let has_backend_option =
        strategy.is_some_and(|entry| entry.needs.iter().any(|kind| homes::HOMES.contains(kind)));

    let mut keys = Overrides::KEYS.to_vec();
    keys.push(ACQUIRE_TIMEOUT);
    if has_backend_option {
        keys.push(homes::KEY);
    }
    keys
}

/// Replaces serde's type terminology with plain words.
fn plain_message(message: &str) -> String {
    let message =
        ["u8", "u16", "u32", "u64", "usize"].iter().fold(message.to_owned(), |message, kind| {
            message
                .replace(&format!("expected a nonzero {kind}"), "expected a whole number from 1")
                .replace(&format!("expected {kind}"), "expected a whole number")
        });
    [
        ("expected f64", "expected a number"),
        ("expected a boolean", "expected `true` or `false`"),
        ("expected string or map", "expected a string or a mapping"),
        ("invalid value: map, expected map with a single key", "expected one key, not several"),
        ("invalid type: unit variant, expected newtype variant", "a value is required"),
        ("invalid type: ", "found "),
        ("invalid value: ", "found "),
        ("unknown variant", "unknown value"),
        ("missing field", "missing key"),
    ]
    .into_iter()
    .fold(message, |message, (types, words)| message.replace(types, words))
}

/// The position of the value at `path` in the block of `wanted`, or else of the entry's name.
fn place(wanted: &Wanted, path: &str) -> Place {
    match &wanted.options {
        Some(block) if !path.is_empty() => find(block, path),
        _ => wanted.place,
    }
}

/// The position of the key at `path` in the block of `wanted`, if present.
fn key_place(wanted: &Wanted, path: &str) -> Option<Place> {
    wanted.options.as_ref().and_then(|block| find_key(block, path))
}
