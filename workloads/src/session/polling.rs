//! Waits for a lock by single attempts, whatever its strategy does. All attempts are recorded as one acquire.

use std::cell::Cell;
use std::time::Duration;

use history::event::{EventKind, Outcome, flags};
use strategies::lock::{AcquireRequest, Acquisition};
use strategies::retry::{Pauses, Retry, sleep_before_retry};

use super::draft::Draft;
use super::{AcquireParams, Held, Session};
use crate::op::Op;
use crate::register::Step;

impl Session {
    /// Acquires the lock of `op`, unless the `step` on the resource is applied after one of the pauses of
    /// `retry`. It then returns `None`. Fails like [`Session::acquire`].
    pub async fn acquire_unless(
        &mut self,
        op: &Op,
        retry: Retry,
        step: &Step,
        args: &[i64],
    ) -> Result<Option<Held>, Outcome> {
        let last_look = Cell::new(Ok(false));
        let is_over = async |session: &Self| {
            last_look.set(session.look(op, step, args).await.map(|answer| answer.applied));
            last_look.get() != Ok(false)
        };
        let params = AcquireParams { flags: flags::OPTIONAL, ..self.params(op.key) };
        let acquired = self.poll(op, params, retry, is_over).await;
        if !last_look.get()? {
            return acquired.map(Some);
        }

        let unlocked = Held { op: op.id, key: op.key, flags: flags::READER };
        self.record(&unlocked, Draft::ok(EventKind::Read));
        Ok(None)
    }

    /// Tries for a lock until its acquire timeout, or until the wait `is_over` after a pause.
    pub(super) async fn poll(
        &mut self,
        op: &Op,
        params: AcquireParams,
        retry: Retry,
        is_over: impl AsyncFn(&Self) -> bool,
    ) -> Result<Held, Outcome> {
        let asked = self.begin_acquire(op, &params);
        let once = AcquireRequest { patience: Duration::ZERO, ..asked.request.clone() };
        let mut pauses = Pauses::new(retry, self.arrivals.seed ^ op.arrival, params.key);

        let mut acquired = self.client.acquire(&once).await;
        let mut tries = 0;
        while matches!(acquired, Ok(Acquisition::Denied))
            && let Some(pause) = pauses.next(tries, asked.at, params.patience)
        {
            sleep_before_retry(pause, &*self.surroundings.probe).await;
            if is_over(self).await {
                break;
            }
            acquired = self.client.acquire(&once).await;
            tries += 1;
        }

        self.end_acquire(asked, acquired).await
    }
}
