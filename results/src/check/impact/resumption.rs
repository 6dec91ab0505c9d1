//! When a lock served its clients again after a fault of its servers.

use std::collections::HashMap;

use history::event::{Nanos, flags};
use itertools::Itertools as _;

use crate::analysis::checker::History;
use crate::analysis::wait::Wait;

/// The end of a time in which no lock was acquired.
pub(crate) struct Resumption {
    pub(crate) at: Nanos,
    /// When each worker's next acquire returned.
    first_returns: HashMap<u32, Nanos>,
}

impl Resumption {
    pub(crate) fn new(at: Nanos, history: &History) -> Self {
        let granted = history.holds().iter().map(|hold| (hold.op.worker(), hold.start));
        let others = history.waits().iter().map(|wait| (wait.op.worker(), wait.to));
        let later = granted.chain(others).filter(|(_, returned)| *returned >= at);
        Self { at, first_returns: later.into_grouping_map().min() }
    }

    /// Whether `wait` failed as the first acquire of its worker since then. It may have used a
    /// connection that the fault broke, and so says nothing about its key.
    pub(crate) fn may_be_stale(&self, wait: &Wait) -> bool {
        wait.flags & flags::ACQUIRE_FAILED != 0
            && self.first_returns.get(&wait.op.worker()) == Some(&wait.to)
    }
}
