//! What an operation spent its time on, beyond the timestamps of its `Operation`.

use history::event::Nanos;
use history::sleeps::Sleeps;

/// The durations that the events of one operation report.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Spent {
    /// The work under its lock; 0 if that was not recorded.
    pub(crate) work: Nanos,
    /// Its work outside the lock.
    pub(crate) outside_work: Nanos,
    /// Its sleeps between acquire attempts.
    pub(crate) sleeps: Sleeps,
    /// Its waits for a pooled connection.
    pub(crate) pool: Nanos,
    /// The part of `pool` before it asked for a lock.
    pub(crate) pool_before_lock: Nanos,
    /// Its acquires and releases of locks inside its hold.
    pub(crate) inner_locks: Nanos,
    /// The lock that it acquired first, if it asked for several.
    pub(crate) first_lock: Option<FirstLock>,
}

/// The lock that an operation held while it waited for another.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct FirstLock {
    pub(crate) key: u32,
    /// The time from its acquire call to the next one.
    pub(crate) wait: Nanos,
}

impl Spent {
    /// Combines the durations of two locks that one operation held at the same time.
    pub(crate) fn with(self, other: Self) -> Self {
        Self {
            work: self.work.max(other.work),
            outside_work: self.outside_work.max(other.outside_work),
            // Only the event that finishes the operation reports its sleeps.
            sleeps: if self.sleeps.count > 0 { self.sleeps } else { other.sleeps },
            pool: self.pool.saturating_add(other.pool),
            pool_before_lock: self.pool_before_lock.max(other.pool_before_lock),
            inner_locks: 0,
            first_lock: None,
        }
    }
}
