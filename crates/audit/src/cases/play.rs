//! Plays a case: sets up its state, makes its call, and lets the model judge all calls meanwhile.

use std::cell::{Cell, RefCell};
use std::time::Duration;

use agents::agent::directed::handle::Reply;
use agents::agent::directed::protocol::{Answer, Mode};
use futures_util::future::try_join_all;
use strategies::clock::Moment;
use text::audit::Code;
use tokio::time::sleep;

use crate::cases::blame::{CallResult, Promise};
use crate::cases::case::{Case, Delay, Disturbance, Lease, Peer, State, Step};
use crate::cases::model::{Excuses, Model};
use crate::checks::steps::{WAITER, ms};
use crate::rig::Rig;
use crate::rig::actor::Actor;
use crate::rig::ask::Ask;
use crate::rig::stop::{Checked, Harm, Stop};

/// The suffix of the second key of `A`.
pub(super) const SECOND: &str = ":second";
/// The suffix of a key that another client holds at the end of the case, and that `A` then tries.
pub(super) const TAKEN: &str = ":taken";

/// A lease that exceeds the response timeout and the retry delay of common clients. A watchdog may
/// wait that long for a renewal that was lost.
const REALISTIC_LEASE: Duration = Duration::from_secs(12);
/// How long after its timeout an undisturbed call may return, allowing for a backoff.
const RETURNS_WITHIN: Duration = Duration::from_secs(5);
/// The timeout of a call whose predecessors in the queue give up.
const LONG_TIMEOUT: Duration = Duration::from_secs(4);

/// What a case showed about the requests of its call.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Played {
    /// The call has no such request, so nothing was disturbed.
    NoSuchRequest,
    /// A later request may be worth a case.
    More,
    /// No later request needs a case.
    Done,
}

/// One run of a case, with its clients.
pub(super) struct Play<'r, 't> {
    pub(super) rig: &'r Rig<'t>,
    pub(super) case: Case,
    /// The request that is disturbed, counted from 1.
    pub(super) nth: usize,
    pub(super) a: Actor,
    pub(super) b: Actor,
    pub(super) c: Actor,
    /// `B`, or the other thread of `A`.
    pub(super) peer: Actor,
    pub(super) excuses: RefCell<Excuses>,
    pub(super) call_result: Cell<CallResult>,
    pub(super) played: &'r Cell<Played>,
    /// From when waiters are expected to notice a free lock.
    pub(super) wakes_from: Cell<Moment>,
    /// Whether the case is over, except for using `A` again.
    pub(super) reusing: Cell<bool>,
}

/// Plays `case` with its disturbance at request `nth`. Sets `played`, also if it fails.
pub(crate) async fn play(rig: &Rig<'_>, case: Case, nth: usize, played: &Cell<Played>) -> Checked {
    let ended = Box::pin(once(rig, case, nth, played)).await;

    let usual = rig.session.get();
    let lapsed =
        ended.as_ref().is_err_and(|stop| stop.property == Some(case.blame(Promise::Renewal)));
    if !lapsed || !case.may_need_longer_lease() || usual >= REALISTIC_LEASE {
        return ended;
    }

    // The renewed lease was lost, but it may have been too short for the client's timeouts.
    rig.session.set(REALISTIC_LEASE);
    let ended = Box::pin(once(rig, case, nth, played)).await;
    rig.session.set(usual);
    ended
}

async fn once(rig: &Rig<'_>, case: Case, nth: usize, played: &Cell<Played>) -> Checked {
    played.set(Played::Done);
    let timeout_ms = timeout(rig, case).as_millis();
    let description = case.describe(nth, timeout_ms);
    let suffixes = [SECOND, TAKEN].map(str::to_owned);
    let [a, b, c] = rig.case_with(case.trigger(), description, &suffixes).await?;
    let play = Play {
        rig,
        case,
        nth,
        peer: if case.peer == Peer::Thread { a.sibling() } else { b.clone() },
        a,
        b,
        c,
        excuses: RefCell::default(),
        call_result: Cell::new(CallResult::Succeeded),
        played,
        wakes_from: Cell::new(Moment::BEGINNING),
        reusing: Cell::new(false),
    };

    let ended = tokio::select! {
        ended = play.run() => ended,
        ended = play.watch() => ended,
    };
    // An overlap also explains a step that went wrong.
    let ended = play.judge().and(ended);

    let so_far = play.case_so_far();
    if so_far != case {
        rig.describe_with(so_far.trigger(), so_far.describe(nth, timeout_ms));
    } else if case.disturbance == Disturbance::ErrorReply {
        let known = &rig.subject.gets_error_replies;
        known.set(known.get().max(Some(rig.journal.has_error_reply())));
    }
    ended
}

/// The acquire timeout of `A`.
fn timeout(rig: &Rig<'_>, case: Case) -> Duration {
    match (case.step, case.state) {
        (Step::Wait, _) => waiter_timeout(rig, case),
        (Step::Timeout, State::GivingUp(_)) => LONG_TIMEOUT,
        (Step::Timeout, _) => ms(300),
        // The lock gets the time to try again.
        (Step::Acquire, _) if case.must_outlast_loss() => LONG_TIMEOUT,
        (Step::Acquire, _) if case.disturbance.is_on_wire() && !case.peer_holds() => {
            ms(if case.disturbance.delay() == Some(Delay::Brief) { 0 } else { 300 })
        }
        _ => Duration::ZERO,
    }
}

/// A timeout that ends well after every waiter should have acquired.
fn waiter_timeout(rig: &Rig<'_>, case: Case) -> Duration {
    let renewals = if case.lease == Lease::Renewed { 3 * rig.session.get() } else { ms(0) };
    let delay = if case.disturbance.delay() > Some(Delay::Brief) { ms(8_000) } else { ms(0) };
    rig.measured(WAITER.lock.patience) + LONG_TIMEOUT * case.waiters() + renewals + delay
}

const fn in_mode(ask: Ask, reads: bool) -> Ask {
    ask.in_mode(if reads { Mode::Shared } else { Mode::Exclusive })
}

impl Play<'_, '_> {
    pub(super) fn model(&self) -> Model<'_> {
        Model { attempts: self.a.attempts(), excuses: self.excuses.borrow().clone() }
    }

    /// The case as far as it has been played. Until a trap has caught its request, that is the
    /// undisturbed one, so that nothing is blamed on a fault that has not happened.
    fn case_so_far(&self) -> Case {
        if self.case.disturbance.effect().is_some() && !self.rig.journal.has_fault() {
            return Case { disturbance: Disturbance::None, ..self.case };
        }
        self.case
    }

    /// Attributes `stop` to the property that this case blames for the broken `promise`.
    pub(super) fn breach(&self, promise: Promise, stop: Stop) -> Stop {
        Stop { property: Some(self.case_so_far().blame(promise)), ..stop }
    }

    pub(super) fn own_ask(&self) -> Ask {
        let ask = match self.case.lease {
            Lease::Long => Ask::LONG,
            Lease::Short => Ask::lease(self.rig.short()),
            Lease::Renewed => Ask::renewed(self.rig.session.get()),
        };
        in_mode(ask, self.case.readers.a)
    }

    pub(super) fn peer_ask(&self) -> Ask {
        let ask = match self.case.disturbance {
            _ if self.case.peer_renews() => Ask::renewed(self.rig.session.get()),
            // A queue may keep a place until the holder's lease would have ended.
            Disturbance::Silence => Ask::lease(2 * self.rig.short()),
            _ => Ask::LONG,
        };
        in_mode(ask, self.case.readers.peer)
    }

    async fn run(&self) -> Checked {
        if !self.prepare().await? {
            self.played.set(Played::NoSuchRequest);
            return Ok(());
        }

        match self.case.disturbance {
            Disturbance::Silence => return self.goes_silent().await,
            Disturbance::Stranded(successor) => return self.strands_request(successor).await,
            Disturbance::LateCleanUp(nth) => return self.cleans_up_late(nth).await,
            _ => {}
        }

        let waiters = try_join_all((0..self.case.waiters()).map(|place| self.wait_at(place)));
        let calling = async {
            sleep(self.spacing() * self.case.waiters()).await;
            self.call().await?;
            if self.played.get() != Played::NoSuchRequest {
                self.finds_held().await?;
            }
            self.release_own().await
        };
        tokio::try_join!(waiters, calling)?;
        if self.played.get() == Played::NoSuchRequest {
            return Ok(());
        }
        self.afterwards().await
    }

    /// The time that a waiter gets to join the queue.
    pub(super) fn spacing(&self) -> Duration {
        self.rig.short() / 6
    }

    /// Sets up the state, except for its waiters. Returns `false` if the lock rightly prevents it.
    async fn prepare(&self) -> Checked<bool> {
        let case = self.case;
        let short = self.rig.short();

        // An earlier case may have left the clock where this one is to move it.
        if let (Disturbance::Clock(_), Some(clock)) = (case.disturbance, &self.rig.subject.clock) {
            clock.borrow_mut().set_right().map_err(anyhow::Error::from)?;
        }
        if case.lease != Lease::Long {
            self.a.with_common_lease(self.own_ask());
        }

        if case.is_used {
            self.c.take(Ask::LONG).await?;
            self.c.give_up().await?;
        }
        if case.state == State::SecondKey {
            let ask = match case.disturbance {
                Disturbance::Loss if case.lock.renews => Ask::renewed(self.rig.session.get()),
                Disturbance::Loss => Ask::LONG,
                _ => in_mode(self.own_ask(), false),
            };
            self.a.sibling().on(SECOND).take(ask).await?;
        }

        // The first holder is `A` if it is to renew or release, or a third client whose lease is to
        // expire.
        if !case.step.acquires() {
            self.a.take(self.own_ask()).await?;
        } else if case.follows_expiry() {
            let reads = case.state == State::Expiring && case.readers.a;
            self.c.sibling().take(in_mode(Ask::lease(short), reads)).await?;
        }
        if case.state == State::Expired {
            sleep(self.rig.short_hold() + ms(100)).await;
        } else if case.lease == Lease::Renewed && case.step == Step::Release {
            // Some watchdogs send a renewal right after the acquire.
            sleep(self.rig.session.get() / 6).await;
        }

        match (case.peer_holds(), case.state, case.peer) {
            (false, ..) => {}
            _ if case.disturbance == Disturbance::Loss => return self.loses_key().await,
            // A local mutex keeps the other thread out until the release.
            (true, State::Expired, Peer::Thread) => {
                return Ok(self.peer.poll(self.peer_ask(), Moment::now()).await?.is_ok());
            }
            (true, State::Expired, Peer::Process) => {
                self.excuses.borrow_mut().doubt.start = Moment::BEGINNING;
                self.rig.succeed(&self.a, &self.peer, self.peer_ask()).await?;
            }
            (true, ..) => drop(self.peer.take(self.peer_ask()).await?),
        }
        Ok(true)
    }

    /// The timeout of the waiter at `place` if it is to give up. The last gives up first, and each
    /// time just before a timeout of `A` that had started again would end.
    pub(super) fn gives_up_after(&self, place: u32) -> Option<Duration> {
        let State::GivingUp(count) = self.case.state else { return None };
        let each = if self.case.step == Step::Timeout { LONG_TIMEOUT } else { self.rig.short() };
        Some(each * 9 / 10 * (count - place))
    }

    /// Plays the waiter at `place` in the queue. It must acquire the key, unless it is meant to
    /// give up.
    async fn wait_at(&self, place: u32) -> Checked {
        let waiter = if place == 0 { self.c.clone() } else { self.c.sibling() };
        let ask = in_mode(Ask::LONG, place == 0 && self.case.readers.first_waiter);
        let gives_up = self.gives_up_after(place);
        let ask = ask.waiting(gives_up.unwrap_or_else(|| waiter_timeout(self.rig, self.case)));

        sleep(self.spacing() * place).await;
        let reply = waiter.acquire(ask.answered_within(RETURNS_WITHIN)).await?;
        self.expect_return(&waiter, &reply)?;
        match reply.answer {
            Answer::Granted(_) => {
                self.probe("").await?;
                waiter.give_up().await.map(drop)
            }
            Answer::Denied if gives_up.is_some() => Ok(()),
            _ => Err(self.was_not_served(&waiter, ask, &reply)),
        }
    }

    /// The result for a waiter that did not get the key. It is undecided if the waiter had used
    /// more than half of its timeout.
    fn was_not_served(&self, waiter: &Actor, ask: Ask, reply: &Reply) -> Stop {
        if reply.returned.since(reply.called) > ask.lock.patience / 2 {
            return Stop::undecided(waiter.trouble(reply, Code::TooSlow));
        }
        self.breach(Promise::WakeUp, waiter.unserved(reply, Harm::Contract, Code::WaiterDenied))
    }

    /// Fails if the call of `actor` did not return in time.
    fn expect_return(&self, actor: &Actor, reply: &Reply) -> Checked {
        if reply.answer != Answer::Silent {
            return Ok(());
        }
        Err(self.breach(Promise::Timeout, actor.unserved(reply, Harm::FailedCall, Code::NoAnswer)))
    }

    /// The arguments with which `A` acquires in its call.
    fn call_ask(&self) -> Ask {
        let on_wire = self.case.disturbance.is_on_wire();
        let grace = if on_wire { Ask::FAULTED.grace } else { RETURNS_WITHIN };
        self.own_ask().waiting(timeout(self.rig, self.case)).answered_within(grace)
    }

    /// Makes the call of `A`. A renewal has no reply, and lasts until it is disturbed.
    pub(super) async fn step(&self) -> Checked<Option<Reply>> {
        let ask = self.call_ask();
        match self.case.step {
            Step::Release => self.a.release().await.map(Some),
            Step::Renewal if self.case.disturbance.effect().is_some() => {
                self.a.triggers_within(2 * ask.lock.lease).await;
                Ok(None)
            }
            Step::Renewal => {
                sleep(ask.lock.lease).await;
                Ok(None)
            }
            _ => self.a.acquire(ask).await.map(Some),
        }
    }

    /// Makes the call of `A` under the disturbance, and judges its reply.
    async fn call(&self) -> Checked {
        let Case { step, disturbance, .. } = self.case;
        let ask = self.call_ask();
        let Some(reply) = self.disturbed(self.step()).await? else { return Ok(()) };
        self.expect_return(&self.a, &reply)?;

        // A client may skip a request of its release because its lease has ended. A missing request
        // then only shows that the machine was too slow.
        let was_late = self.model().of_key().any(|it| {
            it.actor == "A"
                && it.hold.as_ref().and_then(|it| it.certain_until) < Some(reply.returned)
        });
        if (step, self.played.get()) == (Step::Release, Played::NoSuchRequest)
            && self.case.lease == Lease::Short
            && !self.case.is_late_release()
            && was_late
        {
            return Err(Stop::undecided(Code::TooSlow));
        }

        let result = match reply.answer {
            Answer::Denied => CallResult::Denied,
            Answer::Failed(_) => CallResult::Failed,
            _ => CallResult::Succeeded,
        };
        self.call_result.set(result);

        // A call that was cut short may have left something on the servers. A release may hide its
        // errors, so any disturbed one counts.
        let is_unsure = if step == Step::Release {
            disturbance.is_on_wire()
        } else {
            disturbance.stops_requests() && result != CallResult::Succeeded
        };
        if is_unsure && self.played.get() != Played::NoSuchRequest {
            self.excuses.borrow_mut().cut_short = Some((Moment::now(), ask));
        }

        if self.case.must_outlast_loss()
            && result == CallResult::Denied
            && self.polls(reply.called, usize::MAX)
        {
            let blocked = Stop::suspect(Harm::StaysTaken, Code::DeniedThroughout);
            return Err(self.breach(Promise::Freedom(CallResult::Denied), blocked));
        }

        let must_be_served = match result {
            CallResult::Succeeded => false,
            CallResult::Denied => !disturbance.is_error(),
            CallResult::Failed => disturbance == Disturbance::None,
        };
        if step == Step::Wait && must_be_served {
            return Err(self.was_not_served(&self.a, ask, &reply));
        }
        Ok(())
    }
}
