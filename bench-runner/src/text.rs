//! Builds strings.

use std::fmt::{Arguments, Write as _};

/// Appends formatted text (`words`) to `text`.
pub(crate) fn push(text: &mut String, words: Arguments<'_>) {
    // Writing to a `String` cannot fail.
    let _ = text.write_fmt(words);
}
