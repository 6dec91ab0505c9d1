//! The steps of an actor that expect a result, and end the check without it.

use std::cell::Cell;
use std::time::Duration;

use agents::agent::directed::handle::Reply;
use agents::agent::directed::protocol::Answer;
use proxy::tap::Effect;
use strategies::clock::Moment;
use text::audit::{Code, Message};
use tokio::time::sleep;

use crate::rig::actor::{Actor, FREE_WITHIN, SETTLE};
use crate::rig::ask::{Ask, Hold};
use crate::rig::stop::{Checked, Harm, Stop};

/// The pause between the attempts of [`Actor::poll`].
const POLL: Duration = Duration::from_millis(100);

impl Actor {
    /// Describes a call that failed or did not return, and otherwise says `denied`.
    pub(crate) fn trouble(&self, reply: &Reply, denied: Code) -> Message {
        match &reply.answer {
            Answer::Failed(error) => {
                Code::CallFailed.with([self.name(), self.case.mask.apply(error)])
            }
            Answer::Silent => {
                let waited = reply.returned.since(reply.called).as_secs().to_string();
                Code::NoAnswer.with([self.name(), waited])
            }
            _ => denied.with([self.name()]),
        }
    }

    /// The suspected defect of a call that should have succeeded. `harm` and `denied` apply unless
    /// it failed or did not return.
    pub(crate) fn unserved(&self, reply: &Reply, harm: Harm, denied: Code) -> Stop {
        let has_failed = matches!(reply.answer, Answer::Failed(_) | Answer::Silent);
        Stop::suspect(if has_failed { Harm::FailedCall } else { harm }, self.trouble(reply, denied))
    }

    /// Acquires a lock that is free. The check is undecided if that fails.
    pub(crate) async fn take(&self, ask: Ask) -> Checked<Hold> {
        let reply = self.acquire(ask.waiting(Duration::from_secs(3))).await?;
        let hold = self.hold(ask, &reply);
        let hold =
            hold.ok_or_else(|| Stop::undecided(self.trouble(&reply, Code::FreeKeyDenied)))?;
        self.show_state().await;
        Ok(hold)
    }

    /// Releases a lock that it holds. The check is undecided if that fails.
    pub(crate) async fn give_up(&self) -> Checked<Reply> {
        let reply = self.release().await?;
        match reply.answer {
            Answer::Failed(_) | Answer::Silent => {
                Err(Stop::undecided(self.trouble(&reply, Code::NotFree)))
            }
            _ => Ok(reply),
        }
    }

    /// Tries until it acquires, or two attempts that began after `deadline` have failed. Delays can
    /// therefore only help it. Returns the last reply on failure.
    pub(crate) async fn poll(&self, ask: Ask, deadline: Moment) -> Checked<Result<Hold, Reply>> {
        let mut late = 0;
        loop {
            let reply = self.acquire(ask).await?;
            if reply.called > deadline {
                late += 1;
            }
            match self.hold(ask, &reply) {
                Some(hold) => return Ok(Ok(hold)),
                None if late == 2 || reply.answer == Answer::Silent => return Ok(Err(reply)),
                None => sleep(POLL).await,
            }
        }
    }

    /// Expects to acquire within `limit`. `harm` and `denied` describe a denial throughout.
    pub(crate) async fn acquires(
        &self,
        ask: Ask,
        limit: Duration,
        harm: Harm,
        denied: Code,
    ) -> Checked<Hold> {
        let polled = self.poll(ask, Moment::now() + limit).await?;
        polled.map_err(|reply| self.unserved(&reply, harm, denied))
    }

    /// Expects the lock to be free. Servers with sessions get the time to end one.
    pub(crate) async fn finds_free(&self, denied: Code) -> Checked<Hold> {
        let limit = FREE_WITHIN + 2 * self.session.unwrap_or_default();
        self.acquires(Ask::LONG, limit, Harm::StaysTaken, denied).await
    }

    /// Expects `ask` to be denied, because of `hold`.
    pub(crate) async fn is_denied_for(&self, ask: Ask, hold: &Hold) -> Checked {
        let reply = self.acquire(ask).await?;
        match reply.answer {
            Answer::Denied => Ok(()),
            Answer::Granted(_) => Err(hold.overlap(&self.name(), reply.returned)),
            Answer::Silent => Err(Stop::inconclusive(self.trouble(&reply, Code::NotFree))),
            _ => Err(Stop::undecided(self.trouble(&reply, Code::NotFree))),
        }
    }

    pub(crate) async fn is_denied(&self, hold: &Hold) -> Checked {
        self.is_denied_for(Ask::LONG, hold).await
    }

    /// Expects to be denied again and again for `length`.
    pub(crate) async fn stays_denied(&self, hold: &Hold, length: Duration) -> Checked {
        let end = Moment::now() + length;
        while Moment::now() < end {
            sleep(2 * POLL).await;
            self.is_denied(hold).await?;
        }
        Ok(())
    }

    /// Runs `call` with `effect` on its `nth` request; `None` if it sent fewer.
    pub(crate) async fn faulted(
        &self,
        (effect, nth): (Effect, usize),
        call: impl Future<Output = Checked<Reply>>,
    ) -> Checked<Option<Reply>> {
        self.arm(effect, nth);
        let reply = call.await?;
        Ok(self.disarm().then_some(reply))
    }

    /// Waits until a trap triggers. Returns `false` if the call has `returned` without such a
    /// request.
    pub(crate) async fn triggers_in_call(&self, returned: &Cell<Moment>) -> bool {
        // A request may follow the return, from another thread of the library.
        self.triggers(|| Moment::now() > returned.get() + SETTLE).await
    }

    /// Runs `call`, and holds back its `nth` request or that request's reply while `meanwhile`
    /// runs; `None` if it sent fewer.
    pub(crate) async fn interrupted<T>(
        &self,
        (effect, nth): (Effect, usize),
        call: impl Future<Output = Checked<Reply>>,
        meanwhile: impl Future<Output = Checked<T>>,
    ) -> Checked<Option<(Reply, T)>> {
        self.arm(effect, nth);
        let returned = Cell::new(Moment::NEVER);

        let calling = async {
            let reply = call.await;
            returned.set(Moment::now());
            reply
        };
        let interrupting = async {
            let triggered = self.triggers_in_call(&returned).await;
            let result = if triggered { Some(meanwhile.await?) } else { None };
            self.disarm();
            sleep(SETTLE).await;
            Ok(result)
        };

        let (reply, result) = tokio::try_join!(calling, interrupting)?;
        Ok(result.map(|it| (reply, it)))
    }
}
