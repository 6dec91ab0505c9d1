//! Searches lists of words.

/// Whether `word` is one of the `words`, which are separated by spaces.
pub fn is_among(word: &str, words: &str) -> bool {
    words.split(' ').any(|listed| listed == word)
}
