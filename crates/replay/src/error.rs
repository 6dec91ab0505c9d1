//! Why a log cannot be replayed.

use text::escape;

/// The most characters of a cell or a column name that a message shows.
const QUOTE_MAX: usize = 48;
pub(super) const ONE_LAYOUT: &str = "replay only rows that have the same columns in the same order";

/// Why a log cannot be replayed.
#[derive(Debug, Clone)]
pub struct LogError {
    /// The key of the `replay` block that the error is shown at.
    pub key: &'static str,
    /// The cause, with the file and its line.
    pub problem: String,
    /// What the user can do.
    pub remedy: String,
}

pub(super) type Result<T> = std::result::Result<T, LogError>;

impl LogError {
    pub(super) fn new(key: &'static str, problem: String, remedy: impl Into<String>) -> Self {
        Self { key, problem, remedy: remedy.into() }
    }
}

/// The start of a `text` from a log in backticks, safe to print.
pub(super) fn quoted(text: impl AsRef<[u8]>) -> String {
    let text = String::from_utf8_lossy(text.as_ref());
    let start: String = text.chars().take(QUOTE_MAX).collect();
    let ellipsis = if start.len() < text.len() { "…" } else { "" };
    format!("`{}{ellipsis}`", escape::plain(&start))
}
