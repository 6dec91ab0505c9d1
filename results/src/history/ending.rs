//! How a history ends.

/// Why a reader stopped returning events.
#[derive(Debug)]
pub(super) enum Ending {
    /// It reached the end mark.
    Complete,
    /// The writer stopped without an end mark. Everything before that point is intact.
    Unfinished(String),
    /// It found corrupt data.
    Damaged(String),
}
