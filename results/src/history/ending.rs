//! How a history ends.

/// How the iteration ended.
#[derive(Debug)]
pub(super) enum Ending {
    /// At the end mark.
    Whole,
    /// Where the writer stopped without finishing; nothing before is damaged.
    Unfinished(String),
    /// At a damage.
    Damaged(String),
}
