//! A wait for a lock that was in vain.

use crate::history::event::{Nanos, OpId};

/// A wait for a lock that did not end in a grant.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Wait {
    /// Whose.
    pub op: OpId,
    /// Index of the lock key.
    pub key: u32,
    /// Acquire called.
    pub from: Nanos,
    /// Acquire returned, or the last moment the worker is known to have waited.
    pub to: Nanos,
    /// Bits of [`flags`](crate::history::event::flags).
    pub flags: u16,
    /// Whether the answer of acquire is unknown: perhaps the lock was granted to somebody who does not know it.
    pub perhaps: bool,
    /// Whether acquire never returned: then `to` is when it was last heard of, and what it did after that is unknown.
    pub unanswered: bool,
}

impl Wait {
    /// The latest moment at which it may have been granted the lock, if it perhaps was.
    pub(crate) const fn at_latest(&self) -> Nanos {
        if self.unanswered { Nanos::MAX } else { self.to }
    }
}

/// Those of `waits`, sorted by key, that are for `key`.
pub(crate) fn of_key(waits: &[Wait], key: u32) -> &[Wait] {
    let from = waits.partition_point(|wait| wait.key < key);
    let to = waits.partition_point(|wait| wait.key <= key);
    &waits[from..to]
}

/// For each of `waits`, sorted by begin: the latest end among it and those before it.
pub(crate) fn latest_ends(waits: &[Wait]) -> Vec<Nanos> {
    let mut latest = 0;
    let ends = waits.iter().map(|wait| {
        latest = wait.to.max(latest);
        latest
    });
    ends.collect()
}
