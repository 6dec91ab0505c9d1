//! One operation that is due.

use results::history::event::{Nanos, OpId};

/// Which of the tries of one caller an operation is.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Attempt {
    /// The one that the load wanted.
    #[default]
    First,
    /// Another after one that did not get what it wanted: the how-many-eth.
    Retry(u32),
    /// The same thing submitted a second time, at once with the first.
    Double,
}

/// One operation that is due, and now taken by a worker.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Op {
    /// Whose.
    pub id: OpId,
    /// Number of the arrival; the tries of one caller share it.
    pub arrival: u64,
    /// Which of them it is.
    pub attempt: Attempt,
    /// Index of the lock key, bound to the arrival.
    pub key: u32,
    /// When the load wanted it to begin.
    pub intended: Nanos,
    /// When the pacer let it go.
    pub released: Nanos,
    /// When a worker took it.
    pub taken: Nanos,
}
