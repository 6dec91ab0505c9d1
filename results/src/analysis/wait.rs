//! Unsuccessful waits for a lock.

use history::event::{Nanos, OpId};
use history::paging::array::Paged;

/// A wait for a lock that did not end in an acquisition.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Wait {
    /// The operation that waited.
    pub op: OpId,
    /// Index of the lock key.
    pub key: u32,
    /// When acquire was called.
    pub from: Nanos,
    /// When acquire returned, or the last moment the worker is known to have waited.
    pub to: Nanos,
    /// Bits of [`flags`](history::event::flags).
    pub flags: u16,
    /// Whether the outcome of acquire is unknown, so that the client may hold the lock without
    /// knowing it.
    pub perhaps: bool,
    /// Whether acquire never returned. `to` is then the operation's last recorded event, and what
    /// it did afterwards is unknown.
    pub unanswered: bool,
}

impl Wait {
    /// The latest time at which an acquire with unknown outcome may have taken the lock.
    pub(crate) const fn at_latest(&self) -> Nanos {
        if self.unanswered { Nanos::MAX } else { self.to }
    }
}

/// The waits for `key`. `waits` must be sorted by key.
pub(crate) fn of_key(waits: &[Wait], key: u32) -> &[Wait] {
    let from = waits.partition_point(|wait| wait.key < key);
    let to = waits.partition_point(|wait| wait.key <= key);
    &waits[from..to]
}

/// The running maximum of the end times of `waits`, which must be sorted by start.
pub(crate) fn latest_ends(waits: &[Wait]) -> Paged<Nanos> {
    let mut latest = 0;
    let ends = waits.iter().map(|wait| {
        latest = wait.to.max(latest);
        latest
    });
    ends.collect()
}
