//! What a replayed request does, in order.

use std::time::Duration;

use strategies::retry::Retry;

/// One action of a request. It releases every lock that it acquires, the latest first.
#[derive(Debug, Clone, Copy, PartialEq)]
pub enum Action {
    /// Asks for a lock.
    Acquire(Locking),
    /// Works for this long.
    Work(Duration),
    /// Releases the latest lock.
    Release,
}

/// How a request asks for one lock. The settings that it lacks are those of the cell.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Locking {
    /// The lock key.
    pub key: u32,
    /// The index of its family in the recording.
    pub family: usize,
    /// A fixed lease.
    pub lease: Option<Duration>,
    /// The acquire timeout.
    pub patience: Option<Duration>,
    /// The pauses between single attempts, in place of the way in which the strategy waits.
    pub retry: Option<Retry>,
    /// Whether the request goes on without this lock and its work, if it is denied.
    pub is_optional: bool,
}
