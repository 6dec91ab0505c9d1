//! One scheduled operation.

use results::history::event::{Nanos, OpId};

/// Which attempt of an arrival an operation is.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Attempt {
    /// The first attempt, scheduled by the load.
    #[default]
    First,
    /// The n-th retry after an unsuccessful attempt.
    Retry(u32),
    /// A duplicate submission of the first attempt.
    Double,
}

/// An operation that a worker has taken.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Op {
    /// The worker and its sequence number.
    pub id: OpId,
    /// Number of the arrival, which all its attempts share.
    pub arrival: u64,
    /// Which attempt this is.
    pub attempt: Attempt,
    /// Index of the lock key, derived from the arrival.
    pub key: u32,
    /// Its scheduled start.
    pub intended: Nanos,
    /// When the pacer dispatched it.
    pub released: Nanos,
    /// When a worker took it.
    pub taken: Nanos,
}
