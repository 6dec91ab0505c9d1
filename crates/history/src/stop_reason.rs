//! The reasons why the reading of a history stops.

/// Why a reader stopped returning events.
#[derive(Debug)]
pub(super) enum StopReason {
    /// The reader reached the end mark, which the writer appends when it finishes.
    Complete,
    /// The writer stopped without an end mark. Everything before that point is intact.
    Unfinished(String),
    /// The reader found corrupt data.
    Damaged(String),
}
