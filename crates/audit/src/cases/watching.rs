//! Watches a case for two holders, and for a waiter that leaves the lock free.

use std::time::Duration;

use strategies::clock::Moment;
use text::audit::Code;
use tokio::time::sleep;

use crate::cases::blame::{Intruder, Promise};
use crate::cases::case::Lease;
use crate::cases::model::Overlap;
use crate::cases::play::{Play, SECOND, TAKEN};
use crate::checks::steps::{WAITER, WAKES_WITHIN, ms};
use crate::rig::ask::Expiry;
use crate::rig::stop::{Checked, Harm, Stop};

impl Play<'_, '_> {
    /// Fails if two clients have held a lock at once.
    pub(super) fn judge(&self) -> Checked {
        match self.model().overlap() {
            Some(overlap) => Err(self.explain(&overlap)),
            None => Ok(()),
        }
    }

    /// Turns an overlap into a defect of the promise that it breaks.
    fn explain(&self, &Overlap { holder, intruder }: &Overlap<'_>) -> Stop {
        let (promise, code) = match &*holder.suffix {
            TAKEN => (Promise::Reuse, Code::GrantedHeldKey),
            SECOND if holder.ask.lock.renewed => (Promise::Renewal, Code::SecondKeyLost),
            SECOND => (Promise::SecondKey, Code::SecondKeyLost),
            _ if holder.ask.lock.renewed && intruder.actor != "A" => {
                (Promise::Renewal, Code::RenewedLockLost)
            }
            _ if self.reusing.get() => (Promise::Reuse, Code::Overlap),
            _ if holder.actor == "A"
                && self.case.step.acquires()
                && self.case.lease == Lease::Short =>
            {
                (Promise::Lease, Code::Overlap)
            }
            _ if intruder.actor == "A" => (Promise::Exclusion(Intruder::A), Code::Overlap),
            _ if intruder.ask.lock.patience > ms(300) => {
                (Promise::Exclusion(Intruder::Waiter), Code::Overlap)
            }
            _ => (Promise::Exclusion(Intruder::Newcomer), Code::Overlap),
        };

        // A stall of the machine can end a session or a renewed lease.
        let timed =
            [holder, intruder].iter().flat_map(|it| &it.hold).any(|it| it.certain_until.is_none());
        let stop = Stop::defect(Harm::Unsafe, code.with([&intruder.actor, &holder.actor]));
        let holds = holder.hold.as_ref().zip(intruder.hold.as_ref());
        let lapse = holds.and_then(|(earlier, later)| earlier.lapse(later.returned));
        self.breach(promise, Stop { timed, lapse, ..stop })
    }

    /// Ends the case at an overlap, or when a waiter leaves the lock free.
    pub(super) async fn watch(&self) -> Checked {
        loop {
            sleep(ms(50)).await;
            self.judge()?;
            let Some((waiter, free_for)) = self.sleeper() else {
                continue;
            };

            // A notification can be lost with its connection. A waiter then waits for the lease.
            let has_lost_connection =
                self.case.disturbance.is_error() && !self.rig.journal.has_error_reply();
            let may_miss_it = has_lost_connection && self.case.lock.expiry != Expiry::Session;
            if (may_miss_it || self.free_by().is_none()) && free_for > 2 * self.rig.short() {
                for waiting in [&self.a, &self.c] {
                    waiting.retire();
                }
                return Ok(());
            }

            if free_for > WAKES_WITHIN && self.free_by().is_some_and(|it| it < Moment::now()) {
                let slept = Code::SleptOn.with([waiter, free_for.as_secs().to_string()]);
                return Err(self.breach(Promise::WakeUp, Stop::suspect(Harm::Blocked, slept)));
            }
        }
    }

    /// A client that waits for the key, and how long the key has been free during its wait.
    fn sleeper(&self) -> Option<(String, Duration)> {
        let model = self.model();
        let mut pending = model.of_key().filter(|it| it.returned.is_none());
        let waiter = pending.find(|it| it.ask.lock.patience >= WAITER.lock.patience)?;
        let since = model.released_since()?.max(waiter.called).max(self.wakes_from.get());
        Some((waiter.actor.clone(), Moment::now().since(since)))
    }
}
