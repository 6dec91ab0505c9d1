//! One client's access to its lock and the protected resource. This is the only place where those
//! calls become events.

mod access;
mod database;
pub mod interest;
pub mod listener;
mod mistakes;
mod modes;
pub mod recorder;
mod release;
mod request;
pub(crate) mod served;
mod transaction;
pub mod trap;

use std::rc::Rc;
use std::time::Duration;

use results::history::event::{Event, EventKind, OpId, Outcome, StepOutcome, flags};
use strategies::clock::Moment;
use strategies::lock::{
    AcquireRequest, Acquisition, Lease, LeasePolicy, LockClient, LockError, Mode,
};
use strategies::probe::Point;

use crate::caller::Caller;
use crate::mistake::Mistake;
use crate::op::Op;
use crate::register::certainty::{op_outcome, outcome};
use crate::register::guard::Guard;
use crate::session::database::Database;
use crate::session::interest::{Interests, Slot};
use crate::session::recorder::Recorder;
use crate::surroundings::{Surroundings, Terms};

/// A handle to a held lock. An operation may have several. The session keeps the lease itself, so
/// that it can still release the lock if the operation is cancelled.
#[derive(Debug)]
#[must_use = "a lock that is held has to be released"]
pub struct Held {
    op: OpId,
    key: u32,
    /// The [`flags`] set on every event of this hold.
    flags: u16,
}

/// The result of checking a lease.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Standing {
    /// The lease is valid, or the client does not check.
    Good,
    /// The lease has expired or was lost, so the client must not write.
    Gone,
}

/// A lock that the current operation holds.
#[derive(Debug)]
struct Taken {
    key: u32,
    lease: Lease,
    /// The [`flags`] set on every event of this hold.
    flags: u16,
    /// Whether it is deliberately left to expire instead of being released.
    lapses: bool,
}

/// The parameters of one acquire.
struct AcquireParams {
    key: u32,
    mode: Mode,
    /// The [`flags`] set on every event of the resulting hold.
    flags: u16,
    patience: Duration,
    lease: LeasePolicy,
    /// Whether the lock is left to expire instead of being released.
    lapses: bool,
}

/// One client of a lock, owned by one worker. It keeps no state of an operation after that ends.
pub struct Session {
    client: Box<dyn LockClient>,
    around: Surroundings,
    /// The held locks, in acquisition order.
    taken: Vec<Taken>,
    /// The most recently used key and its lock name, as a cache.
    name: Option<(u32, Rc<str>)>,
    /// The key of the acquire or release in flight, and the kind of event that will complete it.
    in_flight: Option<(u32, EventKind)>,
    /// The [`flags`] set on every event of this session.
    pub(crate) flags: u16,
    /// Where the session publishes the key that it holds or waits for.
    slot: Option<Slot>,
    mistake: Option<Mistake>,
    /// The keys and fencing tokens of the locks that the operation released by mistake.
    released_early: Vec<(u32, Option<u64>)>,
    /// The connection to a resource in SQL.
    database: Option<Database>,
}

impl Session {
    /// Creates a session that owns `client`.
    pub fn new(client: Box<dyn LockClient>, around: Surroundings) -> Self {
        Self {
            client,
            around,
            taken: Vec::new(),
            name: None,
            in_flight: None,
            flags: 0,
            slot: None,
            mistake: None,
            released_early: Vec::new(),
            database: None,
        }
    }

    /// Creates a session for a contender: an extra client that tests whether a fault has freed a
    /// lock. It never waits, and its events are flagged as not being part of the load.
    pub fn contender(client: Box<dyn LockClient>, around: Surroundings) -> Self {
        let terms = Rc::new(Terms { patience: Duration::ZERO, ..Terms::clone(&around.terms) });
        Self { flags: flags::CONTENDER, ..Self::new(client, Surroundings { terms, ..around }) }
    }

    /// Makes the session publish in `interests` the key that it holds or waits for.
    pub fn join(&mut self, interests: &Interests) {
        self.slot = Some(interests.add_slot());
    }

    /// Publishes the `awaited` key, or else the most recently acquired one.
    fn publish_interest(&self, awaited: Option<u32>) {
        if let Some(slot) = &self.slot {
            let held = self.taken.last().map(|taken| (taken.key, true));
            slot.set(awaited.map(|key| (key, false)).or(held));
        }
    }

    /// The recorder shared by all workers on this thread.
    pub(crate) fn recorder(&self) -> Rc<Recorder> {
        Rc::clone(&self.around.recorder)
    }

    /// How the protected resource defends itself if the lock fails, for example by fencing.
    pub fn guard(&self) -> Guard {
        self.around.terms.guard
    }

    /// The acquire timeout, which also limits retries after conflicts.
    pub fn patience(&self) -> Duration {
        self.around.terms.patience
    }

    /// Acquires the lock of `op`. An error is the outcome with which the operation must end:
    /// denied, error or unknown.
    pub async fn acquire(&mut self, op: &Op) -> Result<Held, Outcome> {
        self.ask(op, self.params(op.key)).await
    }

    /// Acquires the lock `key` for `op`. It can deadlock unless all locks that `op` already holds
    /// have lower keys. Fails like [`Session::acquire`].
    pub async fn acquire_key(&mut self, op: &Op, key: u32) -> Result<Held, Outcome> {
        self.ask(op, self.params(key)).await
    }

    /// Tries once to acquire the lock of `op` with a fixed lease of `length`, ignoring the timeout
    /// and lease of [`Terms`]. Fails like [`Session::acquire`].
    ///
    /// The lock is never released. Call [`Session::let_lapse`] to record that this is intended.
    pub async fn acquire_to_lapse(&mut self, op: &Op, length: Duration) -> Result<Held, Outcome> {
        let patience = Duration::ZERO;
        let lease = LeasePolicy::Fixed(length);
        self.ask(op, AcquireParams { patience, lease, lapses: true, ..self.params(op.key) }).await
    }

    /// Tries once to acquire the lock, ignoring the acquire timeout, for an operation that can
    /// proceed without it. Fails like [`Session::acquire`].
    pub async fn try_acquire(&mut self, op: &Op) -> Result<Held, Outcome> {
        let flags = flags::OPTIONAL;
        let patience = Duration::ZERO;
        self.ask(op, AcquireParams { flags, patience, ..self.params(op.key) }).await
    }

    /// The default parameters for acquiring `key`.
    fn params(&self, key: u32) -> AcquireParams {
        let Terms { patience, lease, .. } = *self.around.terms;
        AcquireParams { key, mode: Mode::Exclusive, flags: 0, patience, lease, lapses: false }
    }

    async fn ask(&mut self, op: &Op, params: AcquireParams) -> Result<Held, Outcome> {
        let AcquireParams { key, mode, flags, patience, lease, lapses } = params;
        let held = Held { op: op.id, key, flags };
        self.released_early.clear();
        let request = AcquireRequest { key: self.name(key), mode, patience, lease };
        self.around.recorder.set_current_key(key);
        self.in_flight = Some((key, EventKind::AcquireReturn));
        let asked = self.around.recorder.latest();
        self.record_at(asked, &held, (EventKind::AcquireCall, StepOutcome::Ok, 0), (0, 0));
        self.publish_interest(Some(key));
        let acquired = self.client.acquire(&request).await;
        self.in_flight = None;
        self.publish_interest(None);
        match acquired {
            Ok(Acquisition::Granted(lease)) => {
                self.taken.push(Taken { key, lease, flags, lapses });
                self.record_grant(&held, asked, request.lease);
                self.publish_interest(None);
                self.around.probe.point(Point::AfterGrant).await;
                Ok(held)
            }
            Ok(Acquisition::Denied) => {
                self.record(&held, EventKind::AcquireReturn, StepOutcome::Fail, (0, 0));
                Err(Outcome::Denied)
            }
            Err(error) => {
                let failed = self.lock_failed("acquire", &error);
                let deadlock = matches!(error, LockError::Deadlock { .. });
                let step =
                    (EventKind::AcquireReturn, failed, if deadlock { flags::ABORTED } else { 0 });
                self.record_at(Moment::now(), &held, step, (0, 0));
                Err(op_outcome(error.certainty()))
            }
        }
    }

    /// The name of the lock `key` on its server.
    fn name(&mut self, key: u32) -> Rc<str> {
        match &self.name {
            Some((last, name)) if *last == key => Rc::clone(name),
            _ => {
                let name: Rc<str> = format!("{}:{key}", self.around.terms.locks).into();
                self.name = Some((key, Rc::clone(&name)));
                name
            }
        }
    }

    /// Records the latest acquisition, which was requested at `asked`.
    fn record_grant(&mut self, held: &Held, asked: Moment, policy: LeasePolicy) {
        let Some(Taken { lease, lapses, .. }) = self.taken.last_mut() else { return };
        // For a lock that sends no request, use the time of the acquire call.
        lease.request_sent = lease.request_sent.max(asked);
        let until = if lease.valid_until == Moment::NEVER { 0 } else { lease.valid_until.0 };
        let facts = (lease.request_sent.0, until);
        let token = lease.token;
        if let (true, LeasePolicy::Fixed(length)) = (*lapses, policy) {
            // Even if the lock never expires, the client claims it only for the requested lease.
            lease.valid_until = lease.valid_until.min(lease.request_sent + length);
        }
        self.record(held, EventKind::AcquireReturn, StepOutcome::Ok, facts);
        if let Some(token) = token {
            self.record(held, EventKind::Token, StepOutcome::Ok, (token, 0));
        }
    }

    /// Checks the lease as the client's `Caller` setting requires; `Caller::Naive` checks nothing.
    /// Call it before each write.
    pub fn check(&self, held: &Held) -> Standing {
        let taken = self.taken.iter().find(|taken| taken.key == held.key);
        let Some(Taken { lease, .. }) = taken else {
            return if self.released_early.is_empty() { Standing::Gone } else { Standing::Good };
        };
        let caller = self.around.terms.caller;
        if caller == Caller::Naive {
            return Standing::Good;
        }
        let lost = caller == Caller::LostSignal && lease.lost();
        self.record_loss(held, lease);
        if lost || Moment::now() >= lease.valid_until {
            self.record(held, EventKind::Check, StepOutcome::Fail, (0, 0));
            return Standing::Gone;
        }
        self.record(held, EventKind::Check, StepOutcome::Ok, (0, 0));
        Standing::Good
    }

    /// Records when the client library reported the lease lost, if it has. A `Caller::Deadline`
    /// client checks only the expiry time, so nothing is recorded for it.
    fn record_loss(&self, held: &Held, lease: &Lease) {
        if let Some(at) = lease.lost_at()
            && self.around.terms.caller != Caller::Deadline
        {
            self.record(held, EventKind::LostSignal, StepOutcome::Ok, (at.0, 0));
        }
    }

    /// Simulates application work by sleeping for `duration`.
    pub async fn work(&self, duration: Duration) {
        self.around.timer.sleep(duration).await;
    }

    fn lock_failed(&self, request: &str, error: &LockError) -> StepOutcome {
        self.around.recorder.request_failed(request, error);
        self.around.recorder.error(error.class());
        outcome(error.certainty())
    }

    fn record(&self, held: &Held, kind: EventKind, outcome: StepOutcome, facts: (u64, u64)) {
        self.record_at(Moment::now(), held, (kind, outcome, 0), facts);
    }

    /// Records an event with an explicit time and additional [`flags`].
    fn record_at(
        &self,
        at: Moment,
        held: &Held,
        (kind, outcome, flags): (EventKind, StepOutcome, u16),
        facts: (u64, u64),
    ) {
        let checks_lease = self.around.terms.caller != Caller::Naive;
        self.around.recorder.record(Event {
            at: at.0,
            op: held.op,
            key: held.key,
            kind,
            outcome,
            flags: self.flags
                | held.flags
                | flags
                | if checks_lease { flags::CHECKING_CALLER } else { 0 },
            arg: facts.0,
            seq: facts.1,
        });
    }
}
