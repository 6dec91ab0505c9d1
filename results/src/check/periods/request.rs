//! One request of a staged trial.

use history::event::{Nanos, OpId, Outcome};
use history::operation::Operation;
use history::trial::TrialFacts;

/// A shorter wait for a worker or a key shows no queue.
pub(super) const QUEUED_MIN: Nanos = 5_000_000;

/// What is kept of an [`Operation`].
#[derive(Clone, Copy)]
pub(super) struct Request {
    pub(super) op: OpId,
    pub(super) key: u32,
    pub(super) intended: Nanos,
    pub(super) released: Nanos,
    pub(super) taken: Nanos,
    pub(super) acquire_call: Nanos,
    pub(super) acquire_return: Nanos,
    /// When it finished, or was last seen.
    pub(super) ended: Nanos,
    pub(super) outcome: Outcome,
    pub(super) was_served: bool,
    /// Whether it was served within the SLO, if there is one.
    pub(super) is_in_time: bool,
    /// Whether it went on without the lock, as a reader does with an expired value.
    pub(super) took_stale_value: bool,
}

impl Request {
    pub(super) fn of(operation: &Operation, facts: &TrialFacts) -> Self {
        Self {
            op: operation.op,
            key: operation.key,
            intended: operation.intended,
            released: operation.released,
            taken: operation.taken,
            acquire_call: operation.acquire_call,
            acquire_return: operation.acquire_return,
            ended: operation.last_seen(),
            outcome: operation.outcome,
            was_served: operation.was_served(false),
            is_in_time: operation.met_slo(facts.slo_response_ns.unwrap_or(Nanos::MAX), false),
            took_stale_value: operation.took_stale_value(),
        }
    }

    pub(super) const fn response(&self) -> Nanos {
        self.ended.saturating_sub(self.intended)
    }

    pub(super) const fn asked_for_lock(&self) -> bool {
        self.acquire_call != 0
    }

    pub(super) const fn is_measured(&self, facts: &TrialFacts) -> bool {
        facts.window_start <= self.intended && self.intended < facts.window_end
    }
}
