//! Resolves `${NAME}`, Redisson's `${NAME:-default}` and Spring's `${name:default}`.

use super::properties::{Property, find};
use crate::scenario::backends::addresses::Environment;
use crate::scenario::syntax::yaml::MAX_BYTES;

/// The limit on rounds of replacement, because properties may refer to each other in a cycle.
const MAX_NESTING: usize = 8;

/// Replaces the placeholders that have a value or a default. The others stay, because the settings
/// that the scenario replaces need none. `properties` is `None` outside a Spring file.
pub(super) fn resolve(
    text: &str,
    environment: Environment<'_>,
    properties: Option<&[Property]>,
) -> String {
    let value = |inner: &str| {
        let (name, mut default) = match inner.split_once(':') {
            Some((name, default)) => (name, Some(default)),
            None => (inner, None),
        };
        if !is_name(name) {
            return None;
        }
        // For Spring, the hyphen of `${NAME:-1}` is part of the default.
        if properties.is_none() {
            default = default.map(|text| text.strip_prefix('-').unwrap_or(text));
        }

        let property = || Some(find(properties?, |other| other == name)?.value.clone());
        environment(name).or_else(property).or_else(|| default.map(str::to_owned))
    };

    (0..MAX_NESTING).fold(text.to_owned(), |text, _| replace_innermost(&text, value))
}

/// Whether `name` can be that of a variable or a property.
pub(super) fn is_name(name: &str) -> bool {
    !name.is_empty()
        && name.chars().all(|sign| sign.is_ascii_alphanumeric() || "_.-".contains(sign))
}

/// Replaces each placeholder that contains no other by its `value`, if it has one. Stops replacing
/// once the text is so long that the parser will reject it.
fn replace_innermost(text: &str, value: impl Fn(&str) -> Option<String>) -> String {
    let mut pieces = text.split("${");
    let mut replaced = pieces.next().unwrap_or_default().to_owned();
    for piece in pieces {
        if replaced.len() <= MAX_BYTES
            && let Some((inner, rest)) = piece.split_once('}')
            && !inner.contains(['{', '\n'])
            && let Some(value) = value(inner)
        {
            replaced.extend([&*value, rest]);
        } else {
            replaced.extend(["${", piece]);
        }
    }
    replaced
}
