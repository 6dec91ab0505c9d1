//! The end of every case: what is held stays held, the same client is used again, and a newcomer
//! gets the key.

use std::time::Duration;

use agents::agent::directed::protocol::{Answer, Mode};
use itertools::Itertools as _;
use strategies::clock::Moment;
use text::audit::Code;
use tokio::time::sleep;

use crate::cases::blame::{CallResult, Promise};
use crate::cases::case::{Lease, State, Step};
use crate::cases::play::{Play, SECOND, TAKEN};
use crate::checks::steps::{RECOVERS_WITHIN, ms};
use crate::rig::CRASH_SLACK;
use crate::rig::actor::{Actor, FREE_WITHIN};
use crate::rig::ask::{Ask, Attempt, Expiry};
use crate::rig::stop::{Checked, Harm, Stop};

/// A client that must get the key at the end of a case, and what it means if it is denied.
#[derive(Clone, Copy)]
struct Turn<'a> {
    actor: &'a Actor,
    promise: Promise,
    denied: Code,
    harm: Harm,
}

impl Play<'_, '_> {
    /// Lets an idle client try the key with this `suffix`. The model judges the answer.
    pub(super) async fn probe(&self, suffix: &str) -> Checked {
        let is_busy = |actor: &Actor| {
            let is_active = |it: &&Attempt| it.is_held() || it.returned.is_none();
            actor.attempts().iter().filter(is_active).any(|it| it.actor == actor.name())
        };
        let Some(prober) = [&self.c, &self.b].into_iter().find(|it| !is_busy(it)) else {
            return Ok(());
        };
        let prober = prober.on(suffix);

        // A lock may keep writers out, and yet admit a reader beside its writer.
        let has_writer = self
            .model()
            .certain()
            .any(|held| held.suffix == suffix && held.ask.mode != Mode::Shared);
        for mode in self.rig.modes().filter(|mode| *mode != Mode::Shared || has_writer) {
            if let Answer::Granted(_) = prober.acquire(Ask::LONG.in_mode(mode)).await?.answer {
                self.judge()?;
                prober.release().await?;
            }
        }
        Ok(())
    }

    /// Probes the keys that are held, for as long as a late request or a missing renewal needs to
    /// end a hold.
    pub(super) async fn finds_held(&self) -> Checked {
        let is_late = self.case.disturbance.is_late_request();
        let length = match self.case.lease {
            // Servers check sessions only now and then.
            Lease::Renewed if self.case.lock.keeps_alive => self.rig.session.get() * 3 / 2,
            _ if self.case.has_renewals() => self.rig.measured(self.rig.session.get() * 5 / 4),
            Lease::Short if is_late => self.rig.short_hold() + ms(200),
            _ => Duration::ZERO,
        };

        let end = Moment::now() + length;
        loop {
            let is_last = Moment::now() >= end;
            let held = self.model().certain().map(|it| it.suffix.clone()).unique().collect_vec();
            for suffix in &held {
                self.probe(suffix).await?;
            }
            if is_last || held.is_empty() {
                return Ok(());
            }
            sleep(ms(250)).await;
        }
    }

    /// Releases what the peer and `A` hold of the key.
    pub(super) async fn release_own(&self) -> Checked {
        for actor in [&self.peer, &self.a] {
            self.release(actor).await?;
        }
        Ok(())
    }

    /// Lets `actor` release the key, if it holds it.
    pub(super) async fn release(&self, actor: &Actor) -> Checked {
        let holds = self.model().of_key().any(|it| it.is_held() && it.actor == actor.name());
        if holds {
            actor.release().await?;
        }
        Ok(())
    }

    /// Checks that `A` can be used again, and that the key can be acquired once all have released
    /// it.
    pub(super) async fn afterwards(&self) -> Checked {
        self.judge()?;
        // The other thread of `C` may have acquired the key only to let its lease expire.
        self.release(&self.c.sibling()).await?;

        self.works_again().await?;
        if self.case.step == Step::Timeout {
            // An attempt that continues in the background gets its chance first.
            sleep(self.rig.short()).await;
        }

        let call_result = self.call_result.get();
        let mut turns = vec![
            Turn {
                actor: &self.a,
                promise: Promise::Reuse,
                denied: Code::StuckAfterError,
                harm: Harm::Blocked,
            },
            Turn {
                actor: &self.c,
                promise: Promise::Reuse,
                denied: Code::HeldAfterRelease,
                harm: Harm::StaysTaken,
            },
        ];
        // A newcomer goes first, unless what an acquire has left may still block it. After a failed
        // acquire, `A` goes first, and must not mistake those remains for a hold of its own.
        if !self.case.step.acquires()
            || call_result != CallResult::Failed && self.free_by().is_some()
        {
            turns.insert(0, self.turn_of_newcomer());
        }

        for turn in turns {
            if !self.gets(turn).await? {
                break;
            }
            self.probe("").await?;
            turn.actor.release().await?;
        }

        if self.case.state == State::SecondKey {
            self.probe(SECOND).await?;
        }
        Ok(())
    }

    /// Checks that `A` gets the right answer for another key.
    async fn works_again(&self) -> Checked {
        self.reusing.set(true);
        let began = Moment::now();
        self.is_denied_again().await?;
        self.rig.journal.sum_up(began, "A", Code::DeniedAgain);
        Ok(())
    }

    /// Checks that `A` can be used again after a request of it has arrived very late, and that a
    /// short lease still frees the key. The request may block it for one more lease, which no
    /// client can prevent.
    pub(super) async fn recovers(&self) -> Checked {
        self.judge()?;
        self.release_own().await?;
        self.works_again().await?;
        if self.case.lease != Lease::Short || self.free_by().is_none() {
            return Ok(());
        }

        let limit = self.rig.outlives(self.rig.short()) + CRASH_SLACK;
        let freed = self.c.acquires(Ask::LONG, limit, Harm::Blocked, Code::BlockedByCrash).await;
        freed.map(drop).map_err(|stop| self.breach(Promise::Freedom(CallResult::Failed), stop))
    }

    /// The turn that shows whether the key is free after the call of `A`.
    fn turn_of_newcomer(&self) -> Turn<'_> {
        let call_result = self.call_result.get();
        let turn = |harm, denied| Turn {
            actor: &self.c,
            promise: Promise::Freedom(call_result),
            denied,
            harm,
        };
        match (self.case.step.acquires(), call_result) {
            (true, CallResult::Denied) => turn(Harm::StaysTaken, Code::HeldAfterTimeout),
            (false, _) if self.case.lease == Lease::Renewed => {
                turn(Harm::Blocked, Code::RenewedForEver)
            }
            _ => turn(Harm::StaysTaken, Code::LeftBehind),
        }
    }

    /// Expects `A` to be denied a key that another client holds. Each connection of its pool may
    /// fail once, or still have the reply to an earlier request.
    async fn is_denied_again(&self) -> Checked {
        let a = self.a.on(TAKEN);
        let holder = self.b.on(TAKEN);
        holder.take(Ask::LONG).await?;

        let deadline = Moment::now() + RECOVERS_WITHIN;
        let mut denials = 0;
        while denials < 2 {
            let reply = a.acquire(Ask::FAULTED).await?;
            self.judge()?;
            match reply.answer {
                Answer::Denied => denials += 1,
                Answer::Failed(_) if reply.called < deadline => sleep(ms(100)).await,
                _ => {
                    let stuck = a.unserved(&reply, Harm::Blocked, Code::StuckAfterError);
                    return Err(self.breach(Promise::Reuse, stuck));
                }
            }
        }
        holder.give_up().await.map(drop)
    }

    /// When everything that failed calls may have left has ended; `None` if the case cannot wait
    /// for that.
    pub(super) fn free_by(&self) -> Option<Moment> {
        // A place in a queue may last as long as the lease of the holder.
        let has_queued = self.case.step.acquires() && self.case.peer_holds();
        let lasts = |ask: Ask| match self.case.lock.expiry {
            Expiry::Session => Some(self.rig.outlives(Duration::ZERO)),
            Expiry::Lease if ask.lock.lease < Ask::LONG.lock.lease && !has_queued => {
                Some(self.rig.outlives(ask.lock.lease) + CRASH_SLACK)
            }
            _ => None,
        };

        let remains = self.model().remains();
        remains
            .into_iter()
            .try_fold(Moment::BEGINNING, |end, (at, ask)| Some(end.max(at + lasts(ask)?)))
    }

    /// Lets the actor of `turn` try the key until it must be free. Returns `false` if it is denied
    /// with an excuse.
    async fn gets(&self, turn: Turn<'_>) -> Checked<bool> {
        let Turn { actor, promise, denied, harm } = turn;
        let sessions = self.case.lock.expiry == Expiry::Session;
        let slack = FREE_WITHIN + if sessions { 2 * self.rig.session.get() } else { ms(0) };
        let now = Moment::now();
        let is_a = actor.name() == self.a.name();
        let excused_from = if is_a { now + slack } else { now };
        let deadline = self.free_by().map_or(excused_from, |it| it.max(now + slack));

        match actor.poll(Ask::FAULTED, deadline).await? {
            Ok(_) => Ok(true),
            // What is left on the servers is no excuse if it does not keep a newcomer out.
            Err(reply) if self.free_by().is_none() => {
                let is_alone = is_a
                    && reply.answer == Answer::Denied
                    && matches!(self.c.acquire(Ask::LONG).await?.answer, Answer::Granted(_));
                if is_alone {
                    return Err(
                        self.breach(promise, Stop::suspect(Harm::Blocked, Code::DeniedAlone))
                    );
                }
                Ok(false)
            }
            Err(reply) => Err(self.breach(promise, actor.unserved(&reply, harm, denied))),
        }
    }
}
