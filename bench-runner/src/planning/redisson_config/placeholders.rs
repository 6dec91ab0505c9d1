//! Resolves `${NAME}`, Redisson's `${NAME:-default}` and Spring's `${name:default}`.

use super::properties::{Property, find};
use crate::scenario::backends::addresses::Environment;
use crate::scenario::syntax::yaml::MAX_BYTES;

/// Properties may refer to each other in a cycle.
const MAX_NESTING: usize = 8;

/// Replaces the placeholders that have a value or a default. The others stay, because the settings
/// that the scenario replaces need none. `properties` is `None` outside a Spring file.
pub(super) fn resolve(
    text: &str,
    environment: Environment<'_>,
    properties: Option<&[Property]>,
) -> String {
    let value = |inner: &str| {
        let (name, default) =
            inner.split_once(':').map_or((inner, None), |(name, default)| (name, Some(default)));
        // For Spring, the hyphen of `${NAME:-1}` is part of the default.
        let default = default
            .map(|text| text.strip_prefix('-').filter(|_| properties.is_none()).unwrap_or(text));
        let property = || Some(find(properties?, |other| other == name)?.value.clone());
        let name = Some(name).filter(|name| is_name(name))?;
        environment(name).or_else(property).or_else(|| default.map(str::to_owned))
    };
    (0..MAX_NESTING).fold(text.to_owned(), |text, _| replace_innermost(&text, value))
}

/// Whether `name` can be that of a variable or a property.
pub(super) fn is_name(name: &str) -> bool {
    !name.is_empty()
        && name.chars().all(|sign| sign.is_ascii_alphanumeric() || "_.-".contains(sign))
}

/// Stops at a length that the parser rejects.
fn replace_innermost(text: &str, value: impl Fn(&str) -> Option<String>) -> String {
    let mut pieces = text.split("${");
    let mut replaced = pieces.next().unwrap_or_default().to_owned();
    for piece in pieces {
        let closed = piece.split_once('}').filter(|(inner, _)| !inner.contains(['{', '\n']));
        let closed = closed.filter(|_| replaced.len() <= MAX_BYTES);
        match closed.and_then(|(inner, rest)| Some((value(inner)?, rest))) {
            Some((value, rest)) => replaced.extend([&*value, rest]),
            None => replaced.extend(["${", piece]),
        }
    }
    replaced
}
