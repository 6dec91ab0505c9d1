//! Compiles the regular expressions that are written in the source.

use regex::Regex;

/// Compiles `text`. Panics if it is invalid, so any input within it must be escaped.
pub(crate) fn pattern(text: &str) -> Regex {
    Regex::new(text).expect("the patterns are constants")
}
