//! Sets of operations.

use history::event::OpId;
use roaring::RoaringTreemap;

/// Use this instead of a `HashSet`. Each worker numbers its operations consecutively, so all
/// operations of a long trial take about one bit each.
#[derive(Default)]
pub(crate) struct OpSet(RoaringTreemap);

impl OpSet {
    /// Adds `op`, and returns whether it is new.
    pub(crate) fn insert(&mut self, op: OpId) -> bool {
        self.0.insert(op.0)
    }

    pub(crate) fn contains(&self, op: OpId) -> bool {
        self.0.contains(op.0)
    }

    pub(crate) fn len(&self) -> u64 {
        self.0.len()
    }
}

impl FromIterator<OpId> for OpSet {
    fn from_iter<I: IntoIterator<Item = OpId>>(ops: I) -> Self {
        Self(ops.into_iter().map(|op| op.0).collect())
    }
}
