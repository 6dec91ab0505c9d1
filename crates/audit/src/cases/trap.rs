//! Disturbs the call of a case, and lets the other clients move meanwhile.

use std::cell::Cell;
use std::time::Duration;

use itertools::Itertools as _;
use proxy::tap::Effect;
use servers::backends::capability::Capability;
use strategies::clock::Moment;
use text::audit::Code;
use tokio::time::sleep;

use crate::cases::case::{Delay, Disturbance, Lease, Peer, State, Step};
use crate::cases::play::{Play, Played};
use crate::checks::steps::ms;
use crate::rig::actor::SETTLE;
use crate::rig::ask::Expiry;
use crate::rig::stop::{Checked, Stop};

const OUTAGE: Duration = Duration::from_millis(200);
/// The longest that anything is held back. It exceeds the read timeout of common clients.
const DELAY_MAX: Duration = Duration::from_secs(6);
/// The most requests of one call that get a case of their own.
const REQUESTS_MAX: usize = 8;
/// The most renewals that get a case of their own. A watchdog never stops sending them.
const RENEWALS_MAX: usize = 2;

/// How far the call of `A` and the move of the others have got.
struct Progress {
    /// When the call of `A` returned; `Moment::NEVER` until then.
    returned: Cell<Moment>,
    /// Whether the other clients have made their move.
    moved: Cell<bool>,
}

impl Play<'_, '_> {
    /// Runs `call` under the disturbance of the case while the other clients make their move, and
    /// then ends the disturbance.
    pub(super) async fn disturbed<T>(&self, call: impl Future<Output = Checked<T>>) -> Checked<T> {
        let disturbance = self.case.disturbance;
        let began = Moment::now();
        match (disturbance, disturbance.effect()) {
            (_, Some(effect)) => self.a.arm(effect, self.nth),
            (Disturbance::StalledNode, _) => self.a.stall(0..1),
            (Disturbance::Clock(way), _) => drop(self.rig.set_clock(way).await?),
            _ => {}
        }
        // A session may end with its connection, but it must outlast one failed keep-alive.
        let has_session = self.case.lock.expiry == Expiry::Session;
        if disturbance.is_error() && has_session && self.case.step != Step::Renewal {
            self.doubt_from(began);
        }

        let progress = Progress { returned: Cell::new(Moment::NEVER), moved: Cell::new(false) };
        let calling = async {
            let result = call.await;
            progress.returned.set(Moment::now());
            result
        };
        let moving = async {
            let result = self.others_move(&progress).await;
            progress.moved.set(true);
            result
        };
        let (result, (), ()) = tokio::try_join!(calling, moving, self.run_trap(&progress, began))?;

        if disturbance == Disturbance::StalledNode {
            self.a.reconnect();
        }
        if disturbance.is_on_wire() {
            // Give requests that were held back the time to take effect.
            sleep(SETTLE).await;
        }
        self.a.disarm();
        self.excuses.borrow_mut().doubt.end = Moment::now();
        Ok(result)
    }

    /// Records that `A` may have lost its session or its renewed lease from `moment` on.
    pub(super) fn doubt_from(&self, moment: Moment) {
        let doubt = &mut self.excuses.borrow_mut().doubt;
        doubt.start = doubt.start.min(moment);
    }

    /// Waits until the trap has caught its request. Returns `false` if the call has `returned`
    /// without it.
    pub(super) async fn is_trapped(&self, returned: &Cell<Moment>, armed: Moment) -> Checked<bool> {
        if !self.a.triggers_in_call(returned).await {
            self.a.disarm();
            self.played.set(Played::NoSuchRequest);
            return match (self.nth, self.case.step, self.case.state) {
                (1, Step::Renewal, _) if self.case.lock.keeps_alive => Ok(false),
                (1, Step::Renewal, _) => Err(Stop::undecided(Code::NoRenewalSeen)),
                (1, _, State::Free) => Err(Stop::undecided(Code::NoTraffic)),
                _ => Ok(false),
            };
        }

        // A quorum lock sends a request to all its nodes, so every trap stays armed. Any other
        // client turns to the next server, where it must not be trapped again.
        if !self.rig.subject.can(Capability::Voting) {
            self.a.disarm_others();
        }
        self.played.set(if self.is_last(armed) { Played::Done } else { Played::More });
        Ok(true)
    }

    /// Waits for the trap to catch its request, and keeps it shut for as long as the disturbance
    /// lasts.
    async fn run_trap(&self, progress: &Progress, armed: Moment) -> Checked {
        if self.case.disturbance.effect().is_none() {
            return Ok(());
        }
        if !self.is_trapped(&progress.returned, armed).await? {
            // A tap does not count pings, so their connection is reset instead.
            if (self.case.step, self.case.disturbance, self.nth)
                == (Step::Renewal, Disturbance::Outage, 1)
            {
                self.a.cut();
                sleep(OUTAGE).await;
                self.a.reconnect();
                self.played.set(Played::Done);
            }
            return Ok(());
        }

        if let Some(delay) = self.case.disturbance.delay() {
            self.hold_back(delay, progress).await;
            self.a.disarm();
        } else if self.case.disturbance == Disturbance::Outage {
            sleep(OUTAGE).await;
            self.a.disarm();
            self.rig.journal.note("A", Code::Reconnected);
        }
        Ok(())
    }

    /// Whether later requests need no case, because there are too many or the client only polls.
    fn is_last(&self, armed: Moment) -> bool {
        let most = if self.case.step == Step::Renewal { RENEWALS_MAX } else { REQUESTS_MAX };
        self.polls(armed, self.nth) || self.nth >= most
    }

    /// Whether the first `count` requests of `A` after `since` have three alike in a row.
    pub(super) fn polls(&self, since: Moment, count: usize) -> bool {
        let sent = self.rig.journal.beginnings("A", since, &self.a.key());
        sent.iter().take(count).tuple_windows().any(|(a, b, c)| a == b && b == c)
    }

    /// Waits until `delay` has passed and the other clients have moved, or until the time limit.
    async fn hold_back(&self, delay: Delay, progress: &Progress) {
        let began = Moment::now();
        self.wakes_from.set(Moment::NEVER);
        // Another thread may be waiting for the same connection.
        let most = match (delay, self.case.peer) {
            (Delay::Brief, Peer::Thread) => self.rig.short(),
            _ => self.rig.measured(DELAY_MAX * self.rig.scale),
        };

        loop {
            let lasted = Moment::now().since(began);
            // A renewal may have been due just before the end of its lease.
            if delay != Delay::Brief || lasted > self.rig.session.get() / 3 {
                self.doubt_from(began);
            }

            let is_past_lease = lasted > self.outlasts();
            let is_over = match delay {
                Delay::Brief => true,
                Delay::PastLease => is_past_lease,
                Delay::PastReadTimeout => is_past_lease && progress.returned.get() != Moment::NEVER,
            };
            if is_over && progress.moved.get() || lasted > most {
                self.wakes_from.set(Moment::now());
                return;
            }
            sleep(ms(10)).await;
        }
    }

    /// A time that outlasts a short or a renewed lease.
    fn outlasts(&self) -> Duration {
        let renewed = self.case.lease == Lease::Renewed;
        self.rig.measured(if renewed { self.rig.session.get() } else { self.rig.short() }) + ms(200)
    }

    /// What the other clients do while the call of `A` is disturbed.
    async fn others_move(&self, progress: &Progress) -> Checked {
        if self.case.step == Step::Wait {
            return self.peer_releases().await;
        }
        let Some(delay) = self.case.disturbance.delay() else { return Ok(()) };
        if self.case.waiters() > 0 || !self.a.triggers_in_call(&progress.returned).await {
            return Ok(());
        }

        if let Disturbance::Lockstep(nth) = self.case.disturbance {
            return self.peer_keeps_step(nth, progress).await;
        }
        if self.case.peer_holds() {
            return self.probe("").await;
        }
        let limit = match (delay, self.case.lease) {
            (Delay::Brief, _) => return self.peer.acquire(self.peer_ask()).await.map(drop),
            (_, Lease::Short) => self.rig.outlives(self.rig.short()),
            _ => self.outlasts(),
        };
        self.peer.poll(self.peer_ask(), Moment::now() + limit).await.map(drop)
    }

    /// Lets the peer acquire or release up to its request `nth`, and continue when `A` has
    /// returned.
    async fn peer_keeps_step(&self, nth: usize, progress: &Progress) -> Checked {
        let peer = &self.peer;
        let has_returned = Cell::new(false);
        peer.arm(Effect::HoldRequest, nth);

        let calling = async {
            let reply = if self.case.peer_holds() {
                peer.release().await
            } else {
                peer.acquire(self.peer_ask()).await
            };
            has_returned.set(true);
            reply
        };

        // The wait has a deadline, because each client may be waiting for a row that the other has
        // locked.
        let holding = async {
            let deadline = Moment::now() + self.rig.short();
            let is_held = peer.triggers(|| has_returned.get() || Moment::now() > deadline).await;
            progress.moved.set(true);
            while is_held && progress.returned.get() == Moment::NEVER && Moment::now() < deadline {
                sleep(ms(10)).await;
            }
            peer.disarm();
            Ok(())
        };
        tokio::try_join!(calling, holding).map(drop)
    }

    /// Frees the lock that `A` waits for: while its request is held back, or after its error.
    async fn peer_releases(&self) -> Checked {
        let disturbance = self.case.disturbance;
        let case = self.case;
        sleep(self.gives_up_after(0).unwrap_or_default()).await;
        if disturbance.effect().is_some() {
            self.a.triggers_within(self.rig.short()).await;
        } else if case.lease == Lease::Renewed {
            // A lease may be counted from the start of the wait.
            sleep(self.outlasts()).await;
        }
        if disturbance.delay().is_none() {
            sleep(OUTAGE + self.spacing()).await;
        }
        self.peer.release().await.map(drop)
    }
}
