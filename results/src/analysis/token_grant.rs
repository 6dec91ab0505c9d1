//! An acquisition with a fencing token. Tokens are stored apart from holds to save memory, because
//! most locks have none.

use history::event::{Nanos, OpId, StepOutcome, flags};
use history::operation::Operation;

/// The fencing token of one acquisition, and the interval in which the server issued it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct TokenGrant {
    /// Index of the lock key.
    pub key: u32,
    /// The operation that received the token.
    pub op: OpId,
    /// The token.
    pub token: u64,
    /// When the successful request was sent.
    pub asked: Nanos,
    /// When acquire returned.
    pub granted: Nanos,
}

impl TokenGrant {
    /// The token of `operation`; `None` if it acquired no lock or received no token. Also `None`
    /// for shared holds and permits, whose tokens are unordered.
    pub fn of(operation: &Operation) -> Option<Self> {
        let granted = operation.acquired == StepOutcome::Ok && operation.acquire_return != 0;
        let shares = operation.flags & (flags::SHARED | flags::PERMIT) != 0;
        (granted && !shares && operation.token != 0).then_some(Self {
            key: operation.key,
            op: operation.op,
            token: operation.token,
            asked: operation.request_sent,
            granted: operation.acquire_return,
        })
    }
}
