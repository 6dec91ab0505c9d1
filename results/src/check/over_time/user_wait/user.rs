//! One user of a trial.

use history::event::{Nanos, Outcome};

/// A user, as far as their attempts are known.
#[derive(Clone, Copy)]
pub(super) struct User {
    pub(super) began: Nanos,
    pub(super) end: Nanos,
    /// Their final answer; `Cancelled` if they had none.
    pub(super) outcome: Outcome,
    pub(super) retries: u32,
}
