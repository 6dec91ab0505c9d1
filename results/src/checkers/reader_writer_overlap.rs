//! A12: the definite hold of a writer intersects any other.

use crate::analysis::checker::{Checker, History};
use crate::analysis::overlaps;
use crate::history::verdict::{Finding, ViolationKind};

/// Counts the pairs of holds that [`overlaps`] finds, of a lock that readers may share: each pair has a writer in it.
pub(crate) struct ReaderWriterOverlap;

impl Checker for ReaderWriterOverlap {
    fn kind(&self) -> ViolationKind {
        ViolationKind::ReaderWriterOverlap
    }

    fn check(&self, history: &History) -> Finding {
        let nobody = "no contended acquisition involved a writer";
        overlaps::judge(self.kind(), history, nobody)
    }
}
