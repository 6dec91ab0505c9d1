//! Builds and searches strings.

use std::fmt::{Arguments, Write as _};

/// Appends formatted text (`words`) to `text`.
pub fn push(text: &mut String, words: Arguments<'_>) {
    // Writing to a `String` cannot fail.
    let _ = text.write_fmt(words);
}

/// Whether `word` is one of the `words`, which are separated by spaces.
pub(crate) fn is_among(word: &str, words: &str) -> bool {
    words.split(' ').any(|listed| listed == word)
}
