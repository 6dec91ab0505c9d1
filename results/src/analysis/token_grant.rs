//! A grant that came with a fencing token. Kept apart from holds, because most locks have none and there are millions.

use crate::history::event::{Nanos, OpId, StepOutcome, flags};
use crate::history::operation::Operation;

/// The token of one grant, and between which two moments the lock's server drew it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct TokenGrant {
    /// Index of the lock key.
    pub key: u32,
    /// Whose.
    pub op: OpId,
    /// The token.
    pub token: u64,
    /// When the request that won was sent.
    pub asked: Nanos,
    /// When acquire returned.
    pub granted: Nanos,
}

impl TokenGrant {
    /// The token that `operation` was granted; `None` if it got no lock, or one without tokens, or shares it with others:
    /// their tokens are in no order.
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
