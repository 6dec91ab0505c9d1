//! Performs a replayed request, which may take several locks under settings of their own.

use history::event::{Outcome, flags};
use strategies::lock::LeasePolicy;

use super::{AcquireParams, Held, Session};
use crate::action::{Action, Locking};
use crate::op::Op;
use crate::workload::Workload;

impl Session {
    /// What `workload` does for `op`, if the trial has listed arrivals.
    pub(crate) fn actions(&self, workload: &dyn Workload, op: &Op) -> Option<Vec<Action>> {
        workload.actions(self.arrivals.visits.as_deref()?, op.arrival, self.arrivals.seed)
    }

    /// Performs `actions`. The request ends at the first lock that it needs and does not get.
    pub(crate) async fn perform_actions(&mut self, op: &Op, actions: &[Action]) -> Outcome {
        let mut held = Vec::new();
        // The depth within the hold of an optional lock that was denied.
        let mut skipped = 0_u32;
        for action in actions {
            match action {
                Action::Acquire(_) if skipped > 0 => skipped += 1,
                Action::Release if skipped > 0 => skipped -= 1,
                Action::Work(_) if skipped > 0 => {}
                Action::Acquire(locking) => match self.acquire_as(op, locking).await {
                    Ok(lock) => held.push(lock),
                    Err(Outcome::Denied) if locking.is_optional => skipped = 1,
                    Err(outcome) => {
                        self.release_all(op.id).await;
                        return outcome;
                    }
                },
                Action::Work(duration) => self.work(*duration).await,
                Action::Release => {
                    if let Some(lock) = held.pop() {
                        self.release(lock).await;
                    }
                }
            }
        }
        Outcome::Granted
    }

    async fn acquire_as(&mut self, op: &Op, locking: &Locking) -> Result<Held, Outcome> {
        let usual = self.params(locking.key);
        let params = AcquireParams {
            flags: if locking.is_optional { flags::OPTIONAL } else { 0 },
            patience: locking.patience.unwrap_or(usual.patience),
            lease: locking.lease.map_or(usual.lease, LeasePolicy::Fixed),
            is_inner: !self.held_locks.is_empty(),
            family: Some(locking.family),
            ..usual
        };
        match locking.retry {
            Some(retry) => self.poll(op, params, retry, async |_| false).await,
            None => self.acquire_with(op, params).await,
        }
    }
}
