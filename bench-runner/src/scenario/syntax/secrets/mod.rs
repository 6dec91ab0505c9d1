//! Finds and masks the secrets in a scenario or in the configuration file of a driver (an external
//! process that runs a lock).
//!
//! If the file parses, `tree` decides from the position of each scalar whether it is a secret, an
//! address or other text, and `parts` finds the secret bytes within it. Otherwise `patterns`
//! searches the raw text.

mod parts;
pub(super) mod patterns;
mod tree;

use std::ops::Range;

use self::parts::{WORD_MIN, merged, replaced};
pub(crate) use self::parts::{is_secret_name, is_variable_name};
pub(crate) use self::tree::Findings;
use crate::scenario::syntax::validation_error::Place;
use crate::scenario::syntax::yaml::{self, Shape};

/// `text` with `***` in the place of each secret. A file that parses keeps its structure and all
/// other values.
pub(crate) fn removed(text: &str) -> String {
    let Some(found) = Findings::of(text) else { return patterns::removed(text) };

    let values = found.secrets.iter().map(|(place, secret)| {
        let place = trimmed(text, *place);
        (place.clone(), secret.rewritten(&text[place]))
    });
    let comments = found.in_comments(text).into_iter().map(|it| (it, "***".to_owned()));
    let mut edits: Vec<_> = values.chain(comments).collect();
    edits.sort_by_key(|(place, _)| place.start);

    // Edit from the end, so that the earlier ranges stay valid.
    let mut clean = text.to_owned();
    for (place, masked) in edits.into_iter().rev() {
        clean.replace_range(place, &masked);
    }
    clean
}

/// `text` with each byte of a secret replaced by `*`, so that line numbers and byte offsets do not
/// change.
pub(crate) fn covered(text: &str) -> String {
    let cover = |byte: u8| if byte == b'\n' { '\n' } else { '*' };
    replaced(text, &places(text), |secret| secret.bytes().map(cover).collect())
}

/// The byte ranges of the secrets in `text`, sorted and disjoint.
pub(crate) fn places(text: &str) -> Vec<Range<usize>> {
    let Some(found) = Findings::of(text) else { return patterns::places(text) };

    let mut ranges = found.in_comments(text);
    for (place, secret) in &found.secrets {
        let place = trimmed(text, *place);
        let inner = secret.places_in(&text[place.clone()]);
        ranges.extend(inner.into_iter().map(|it| place.start + it.start..place.start + it.end));
    }
    if found.misread {
        ranges.extend(patterns::places(text));
    }
    merged(ranges)
}

/// The secret values in `text`, for masking them in other output.
fn values(text: &str) -> Vec<String> {
    if let Some(found) = Findings::of(text) {
        return found.words().map(str::to_owned).collect();
    }
    let ranges = patterns::places(text).into_iter();
    ranges.map(|it| text[it].trim_matches(['"', '\'', '*', '&', '!']).to_owned()).collect()
}

/// The secret values in the configuration file of a driver. As in a Spring `application.yml`, it
/// may have several documents, and YAML embedded in a value.
pub(crate) fn in_config(text: &str) -> Vec<String> {
    let mut found = Vec::new();
    for document in text.split("\n---") {
        found.extend(values(document));
        let mut nodes = Vec::from_iter(yaml::complete(document));
        while let Some(node) = nodes.pop() {
            match node.shape {
                Shape::Scalar(it) if it.text.contains(": ") => found.extend(values(&it.text)),
                Shape::Scalar(_) => {}
                Shape::List(items) => nodes.extend(items),
                Shape::Map(pairs) => nodes.extend(pairs.into_iter().map(|it| it.value)),
            }
        }
    }
    found
}

/// Masks `secrets` in the message `words`: whole secrets, and any backquoted text that is part of a
/// secret or contains one.
pub(crate) fn unquoted(words: &str, secrets: &[&str]) -> String {
    let long = secrets.iter().filter(|secret| secret.len() >= WORD_MIN);
    let words = long.fold(words.to_owned(), |words, secret| words.replace(secret, "***"));

    let overlaps_secret = |quoted: &str| {
        secrets.iter().any(|secret| secret.contains(quoted) || quoted.contains(secret))
    };
    let pieces = words.split('`').enumerate();
    let pieces = pieces
        .map(|(index, piece)| if index % 2 == 1 && overlaps_secret(piece) { "***" } else { piece });
    pieces.collect::<Vec<_>>().join("`")
}

/// `place` without surrounding whitespace, which the range of a block scalar includes.
fn trimmed(text: &str, place: Place) -> Range<usize> {
    let written = text[place.start..place.end].trim_end();
    let end = place.start + written.len();
    end - written.trim_start().len()..end
}

#[cfg(test)]
mod tests;
