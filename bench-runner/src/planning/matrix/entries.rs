//! Builds strategies and workloads (catalogue entries) from their option blocks, and reports every
//! invalid option at its position.

use serde_json::Value;
use strategies::strategy::OptionError;

use crate::planning::refusal::{explain, is_unknown_key};
use crate::scenario::axes::Wanted;
use crate::scenario::digits;
use crate::scenario::options::{Yardsticks, lacks, remove, to_json};
use crate::scenario::syntax::diagnostic::ValidationError;

/// The most errors reported for one block.
const MAX_ERRORS: usize = 30;

/// The option block of `wanted` as JSON, and the entry built from it; `None` if it has validation
/// errors.
pub(crate) fn build<T>(
    wanted: &Wanted,
    yardsticks: Yardsticks,
    build: fn(&Value) -> Result<T, OptionError>,
    errors: &mut Vec<ValidationError>,
) -> Option<(Value, T)> {
    let errors_before = errors.len();
    let options = options_of(wanted, yardsticks, errors);

    // A build stops at its first error, so remove each invalid option in turn to find the next.
    let mut remaining = options.clone();
    for _ in 0..MAX_ERRORS {
        match build(&remaining) {
            Ok(entry) if errors.len() == errors_before => return Some((options, entry)),
            Ok(_) => return None,
            Err(error) => {
                let error = with_path(error, &remaining, build);
                let (path, explained) = explain(wanted, &error);

                // Do not report an error that is caused by the earlier removal of an invalid
                // option.
                let caused_by_removal =
                    wanted.options.as_ref().is_some_and(|block| lacks(block, &remaining, &path));
                if !caused_by_removal {
                    errors.push(explained);
                }
                if !remove(&mut remaining, &path) {
                    return None;
                }
            }
        }
    }
    None
}

/// The option block of `wanted` as JSON; `null` if it has none.
fn options_of(wanted: &Wanted, yardsticks: Yardsticks, errors: &mut Vec<ValidationError>) -> Value {
    let Some(block) = &wanted.options else { return Value::Null };
    let mut options = to_json(block, yardsticks, errors);
    if wanted.name == "external" {
        digits::keep(block, &mut options);
    }

    // A block that held only lock settings, such as `lease`, is empty here and counts as absent.
    if options.as_object().is_some_and(serde_json::Map::is_empty) { Value::Null } else { options }
}

/// Returns `error` with the path of the offending option. If the path is missing, finds the option
/// by omitting each in turn.
fn with_path<T>(
    error: OptionError,
    block: &Value,
    build: fn(&Value) -> Result<T, OptionError>,
) -> OptionError {
    if !error.path.is_empty() || is_unknown_key(&error) {
        return error;
    }

    let mut paths = Vec::new();
    add_leaf_paths(block, "", &mut paths);
    let offending = paths.into_iter().find(|path| {
        let mut without = block.clone();
        remove(&mut without, path)
            && build(&without).err().is_none_or(|other| other.message != error.message)
    });
    OptionError { path: offending.unwrap_or_default(), ..error }
}

/// Adds to `paths` the dotted path of each value in and below `value` that is not an object.
fn add_leaf_paths(value: &Value, path: &str, paths: &mut Vec<String>) {
    match value {
        Value::Object(map) => {
            for (key, value) in map {
                let path = if path.is_empty() { key.clone() } else { format!("{path}.{key}") };
                add_leaf_paths(value, &path, paths);
            }
        }
        _ => paths.push(path.to_owned()),
    }
}
