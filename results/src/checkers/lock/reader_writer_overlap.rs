//! Violation A12 (see `docs/correctness.md`): a writer and another client certainly held one key at
//! the same time.

use history::verdict::{Finding, ViolationKind};
use text::message::message;

use crate::analysis::checker::{Checker, History};
use crate::analysis::overlaps;

/// Counts the overlapping pairs of holds of a read-write lock; see [`overlaps`]. Each pair includes
/// a writer.
pub(crate) struct ReaderWriterOverlap;

impl Checker for ReaderWriterOverlap {
    fn kind(&self) -> ViolationKind {
        ViolationKind::ReaderWriterOverlap
    }

    fn check(&self, history: &History) -> Finding {
        let uncontended_reason = &message!("unknown-no-contended-writer");
        overlaps::check(self.kind(), history, uncontended_reason)
    }
}
