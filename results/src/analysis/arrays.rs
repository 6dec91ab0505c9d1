//! The parts of a history that have an item per operation.

mod derived;

use history::event::{Nanos, OpId};
use history::hold::Hold;
use history::paging::array::Paged;

use crate::analysis::arrays::derived::Derived;
use crate::analysis::contention;
use crate::analysis::token_grant::TokenGrant;
use crate::analysis::wait::Wait;

/// An acquisition whose position in the lock's queue was acknowledged.
#[derive(Debug, Clone, Copy)]
pub struct Queued {
    pub(crate) op: OpId,
    pub(crate) key: u32,
    pub(crate) acknowledged: Nanos,
    /// When the request that won the lock was sent.
    pub(crate) request_sent: Nanos,
    pub(crate) shared: bool,
}

/// What `History` has under the same names, in scratch files if they are large.
#[derive(Debug, Clone, Default)]
pub(crate) struct Arrays {
    pub(crate) holds: Paged<Hold>,
    pub(crate) waits: Paged<Wait>,
    pub(crate) tokens: Paged<TokenGrant>,
    pub(crate) queued: Paged<Queued>,
    /// The cached analyses of these arrays; read them with `History::derived`.
    pub(crate) derived: Derived,
}

impl Arrays {
    /// Sorts the arrays, and marks the contended holds.
    pub(crate) fn prepared(self) -> Self {
        let mut holds = self.holds.sorted_by_key(|hold| (hold.key, hold.start, hold.op));
        let waits = self.waits.sorted_by_key(|wait| (wait.key, wait.from, wait.op));
        let queued = self.queued.sorted_by_key(|queued| (queued.key, queued.request_sent));
        contention::mark(&mut holds, &waits);
        Self { holds, waits, tokens: self.tokens, queued, derived: Derived::default() }
    }
}
