//! Finds the secrets of a parsed file by their position in its tree.

use std::collections::BTreeMap;
use std::ops::Range;

use serde_json::Value;
use strategies::net::protocol::PROTOCOLS;

use super::parts::{self, WORD_MIN, is_harmless, is_secret_name, literals, merged, replaced};
use crate::scenario::syntax::spelling;
use crate::scenario::syntax::validation_error::Place;
use crate::scenario::syntax::yaml::{self, Node, Pair, Scalar, Shape};

/// The section of the scenario that a node is in, which decides what counts as a secret.
#[derive(Clone, Copy, PartialEq)]
enum Zone {
    /// The file, or one variant.
    Scenario,
    /// Keys here are names that the user chose.
    Variants,
    Backends,
    /// Values here are addresses.
    Backend,
    /// The block of an `external` strategy.
    Driver,
    /// The block of `app` or of its workload.
    Application,
    /// Keys here are the names of companions.
    Processes,
    /// Text that appears in results: `name`, `prefix` and `gates`.
    Public,
    Other,
}

/// A scalar with literal secrets.
pub(crate) struct Secret {
    scalar: Scalar,
    /// The byte ranges of the secrets in the scalar's value.
    parts: Vec<Range<usize>>,
    /// Whether the value is passed to a driver, the process of an `external` strategy, or to an
    /// application.
    pub(crate) for_driver: bool,
    pub(crate) for_application: bool,
}

impl Secret {
    pub(crate) fn value(&self) -> &str {
        &self.scalar.text
    }

    pub(crate) fn masked(&self) -> String {
        replaced(self.value(), &self.parts, |_| "***".to_owned())
    }

    /// The masked value as YAML, to replace `written`, the scalar's source text.
    pub(super) fn rewritten(&self, written: &str) -> String {
        let masked = self.masked();
        if self.scalar.plain && written == self.value() && !masked.starts_with('*') {
            masked
        } else if self.scalar.plain || written.starts_with(['"', '\'', '|', '>']) {
            Value::from(masked).to_string()
        } else {
            // The content of a block scalar.
            masked.trim().replace('\n', " ")
        }
    }

    /// The ranges of the secrets in `written`, the scalar's source text. If escapes or line breaks
    /// make it differ from the value, all its literal text counts as secret.
    pub(super) fn places_in(&self, written: &str) -> Vec<Range<usize>> {
        let quote = usize::from(!self.scalar.plain);
        if written.get(quote..written.len().saturating_sub(quote)) == Some(self.value()) {
            self.parts.iter().map(|it| it.start + quote..it.end + quote).collect()
        } else {
            literals(written, 0..written.len())
        }
    }
}

/// The secrets of a file that parses.
#[derive(Default)]
pub(crate) struct Findings {
    pub(crate) secrets: BTreeMap<Place, Secret>,
    /// Whether YAML may have taken a part of a password for syntax, such as a comma or a leading
    /// `&`.
    pub(super) misread: bool,
    /// The places of all keys and scalars. Comments can only be between them.
    scalars: Vec<Place>,
}

impl Findings {
    /// Finds the secrets in `text`; `None` if it does not parse.
    pub(crate) fn of(text: &str) -> Option<Self> {
        let mut found = Self::default();
        found.walk(&yaml::complete(text)?, Zone::Scenario, false);
        found.scalars.sort_unstable();
        Some(found)
    }

    /// The secrets themselves. The password of `user:password` is also listed alone.
    pub(super) fn words(&self) -> impl Iterator<Item = &str> {
        let secrets = self.secrets.values();
        let words = secrets.flat_map(|it| it.parts.iter().map(|part| &it.value()[part.clone()]));
        words.flat_map(|word| {
            [word].into_iter().chain(word.split_once(':').map(|(_, password)| password))
        })
    }

    /// The secrets in the comments of `text`: credentials in lines that were commented out, and
    /// copies of the secrets found in its values.
    pub(super) fn in_comments(&self, text: &str) -> Vec<Range<usize>> {
        let mut found = Vec::new();
        let mut from = 0;
        for next in self.scalars.iter().chain([&Place { start: text.len(), end: text.len() }]) {
            for line in text.get(from..next.start).unwrap_or_default().split_inclusive('\n') {
                if let Some(start) = line.find('#') {
                    let comment = line[start..].trim_end();
                    let offset = from + start;
                    let copies = self.words().filter(|it| it.len() >= WORD_MIN).flat_map(|word| {
                        comment.match_indices(word).map(|(at, it)| at..at + it.len())
                    });
                    let ranges = copies.chain(parts::in_text(comment, true));
                    // The `#` itself is never masked.
                    found.extend(ranges.map(|it| offset + it.start.max(1)..offset + it.end));
                }
                from += line.len();
            }
            from = from.max(next.end);
        }
        merged(found)
    }

    /// Collects the secrets in and below `node`. If `secret` is set, the whole value is a secret.
    fn walk(&mut self, node: &Node, zone: Zone, secret: bool) {
        match &node.shape {
            Shape::Scalar(scalar) => {
                let text = &scalar.text;
                self.misread |= secret && node.is_empty();
                let parts = match zone {
                    _ if node.is_empty() => Vec::new(),
                    Zone::Public if !text.contains("://") => Vec::new(),
                    _ if text.contains("PRIVATE KEY-----") => literals(text, 0..text.len()),
                    _ if secret && (zone == Zone::Backend || !is_harmless(text)) => {
                        literals(text, 0..text.len())
                    }
                    Zone::Backend => parts::in_address(text),
                    _ => parts::in_text(text, false),
                };
                self.note(node.place, scalar, parts, zone);
            }
            Shape::List(items) => self.walk_list(items, zone, secret),
            Shape::Map(pairs) => {
                for pair in pairs {
                    // Without a space after its colon, `password:x` is a key.
                    let key = Scalar { text: pair.key.clone(), plain: true };
                    self.note(pair.place, &key, parts::in_text(&pair.key, true), zone);
                    let (inner, has_secret_key) = zone_of_value(zone, pair);
                    self.walk(
                        &pair.value,
                        inner,
                        has_secret_key || (secret && zone == Zone::Backend),
                    );
                }
            }
        }
    }

    /// Like `walk`, for the `items` of a list, which may be the words of a command.
    fn walk_list(&mut self, items: &[Node], zone: Zone, secret: bool) {
        let mut previous = "";
        for item in items {
            let text = if let Shape::Scalar(it) = &item.shape { &*it.text } else { "" };
            let follows_flag = previous.starts_with('-') && !previous.contains(['=', ' ']);
            let is_secret_argument =
                follows_flag && is_secret_name(previous) && !text.starts_with("--");

            // A comma in a password splits an address into two items.
            self.misread |= zone == Zone::Backend
                && !previous.is_empty()
                && text.contains('@')
                && !text.contains("://");

            self.walk(item, zone, secret || is_secret_argument);
            previous = text;
        }
    }

    fn note(&mut self, place: Place, scalar: &Scalar, mut parts: Vec<Range<usize>>, zone: Zone) {
        self.scalars.push(place);
        if parts.is_empty() {
            return;
        }

        // YAML aliases can reach the same scalar from several zones, so merge the findings.
        let new = || Secret {
            scalar: scalar.clone(),
            parts: Vec::new(),
            for_driver: false,
            for_application: false,
        };
        let secret = self.secrets.entry(place).or_insert_with(new);
        parts.append(&mut secret.parts);
        secret.parts = merged(parts);
        secret.for_driver |= matches!(zone, Zone::Driver | Zone::Application);
        secret.for_application |= zone == Zone::Application;
    }
}

/// Whether `value` is a mapping of named requests. The user chooses these names, so one such as
/// `auth` does not mark a secret.
fn is_mix(key: &str, value: &Node) -> bool {
    let Shape::Map(pairs) = &value.shape else { return false };
    key == "requests" && pairs.iter().all(|pair| matches!(pair.value.shape, Shape::Map(_)))
}

/// The zone of the value of `pair`, and whether its key makes it a secret.
fn zone_of_value(zone: Zone, Pair { key, value, .. }: &Pair) -> (Zone, bool) {
    let is = |key: &str, names: &str| spelling::name(key, names.split(' ')).is_some();
    match zone {
        Zone::Public => (zone, false),
        Zone::Scenario if is(key, "name prefix gates") => (Zone::Public, false),
        Zone::Scenario if is(key, "variants") => (Zone::Variants, false),
        Zone::Scenario if is(key, "backends backend") => (Zone::Backends, false),

        Zone::Application if is(key, "capture redirect") => (Zone::Public, false),
        Zone::Application if is(key, "processes never") || is_mix(key, value) => {
            (Zone::Processes, false)
        }
        Zone::Processes => (Zone::Application, false),
        Zone::Variants => (Zone::Scenario, false),

        Zone::Backends => {
            let known = PROTOCOLS.iter().any(|it| is(key, it.product))
                || is(key, "redis-quorum redis-replicated redis-cluster witness");
            (Zone::Backend, matches!(value.shape, Shape::Scalar(_)) && !known)
        }
        Zone::Backend if is(key, "address sentinels tls") => (zone, false),
        Zone::Backend
            if is(key, "managed ceiling disposable master username ca cert key server-name") =>
        {
            (Zone::Other, false)
        }
        // `password`, or an unknown key, which may be a misspelling of it.
        Zone::Backend => (zone, true),

        // A key under `sweep` is a dotted path, so check each of its segments.
        _ if zone == Zone::Driver || key.split('.').any(|it| is(it, "external")) => {
            (Zone::Driver, is_secret_name(key))
        }
        _ if zone == Zone::Application
            || key
                .split('.')
                .any(|it| is(it, "app http-sale http-rate-limit http-cache http-invariant")) =>
        {
            (Zone::Application, is_secret_name(key))
        }
        _ => (Zone::Other, is_secret_name(key)),
    }
}
