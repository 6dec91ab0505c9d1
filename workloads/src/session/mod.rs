//! One client's access to its lock and the protected resource. This is the only place where those
//! calls become events.
//!
//! A workload calls a [`Session`] to acquire a lock, which returns a [`Held`], and passes that to
//! each access and to the release. The session calls the lock client or the resource, reads the
//! clock, and hands the event to the instance's [`Recorder`]. This file has the acquire and the
//! check of the lease, `work` measures the simulated work, and `release` ends a hold. `polling` waits
//! by single attempts, and `replayed` performs a request with several locks. The lock reports its internal activity through the `Listener`, which also lets a `Trap` pause or kill the
//! process at a fault injection point.
//!
//! The resource is in the Redis resource store (`access`), or in the SQL backend that
//! `Workload::database` names (`transaction`). Accesses in SQL have no sequence numbers, and a row
//! lock on the same server shares its transaction with them. The client of an application acquires
//! nothing, and only records its requests (`request`).

mod access;
mod arrivals;
mod database;
mod draft;
pub mod interest;
pub mod listener;
mod mistakes;
mod modes;
pub mod period;
mod polling;
pub mod recorder;
mod release;
mod replayed;
mod request;
pub(crate) mod responses;
pub mod served;
mod transaction;
pub mod trap;
mod work;

use std::cell::Cell;
use std::rc::Rc;
use std::time::Duration;

use history::event::{Event, EventKind, INNER_LOCK, OpId, Outcome, StepOutcome, flags};
use strategies::clock::Moment;
use strategies::lock::{
    AcquireRequest, Acquisition, Lease, LeasePolicy, LockClient, LockError, Mode,
};
use strategies::probe::Point;

use crate::caller::Caller;
use crate::op::Op;
use crate::register::certainty::{op_outcome, outcome};
use crate::register::guard::Guard;
use crate::session::arrivals::Arrivals;
use crate::session::database::Database;
use crate::session::draft::Draft;
use crate::session::interest::{Interests, Slot};
use crate::session::period::StagedPeriod;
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
struct HeldLock {
    key: u32,
    lease: Lease,
    /// The [`flags`] set on every event of this hold.
    flags: u16,
    /// Whether it is deliberately left to expire instead of being released.
    lapses: bool,
    /// The value of `Session::worked_ns` when it was acquired.
    worked_before_ns: u64,
}

/// An acquire or a release whose call has been recorded, but not its return.
struct InFlight {
    key: u32,
    /// The kind of event that will complete it.
    completion: EventKind,
}

/// A lock that the operation released before its write, by mistake.
struct EarlyRelease {
    key: u32,
    /// The fencing token of its lease.
    token: Option<u64>,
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
    /// Whether it is a part of the hold of another lock.
    is_inner: bool,
    /// The index of its family in a capture.
    family: Option<usize>,
}

/// An acquire whose call has been recorded.
struct Asked {
    held: Held,
    at: Moment,
    request: AcquireRequest,
    lapses: bool,
}

/// One client of a lock, owned by one worker. It keeps no state of an operation after that ends.
pub struct Session {
    client: Box<dyn LockClient>,
    surroundings: Surroundings,
    /// The held locks, in acquisition order.
    held_locks: Vec<HeldLock>,
    /// The most recently used key and its lock name.
    cached_name: Option<(u32, Rc<str>)>,
    in_flight: Option<InFlight>,
    /// The [`flags`] set on every event of this session.
    pub(crate) flags: u16,
    /// Where the session publishes the key that it holds or waits for.
    slot: Option<Slot>,
    released_early: Vec<EarlyRelease>,
    /// The connection to a resource in SQL.
    database: Option<Database>,
    /// The measured length of all simulated work of this session.
    worked_ns: Cell<u64>,
    arrivals: Arrivals,
    /// The staging of the trial, if it has one.
    pub period: Option<Rc<StagedPeriod>>,
    /// Once this is true, the work under a lock takes no more time.
    work_end: Option<tokio::sync::watch::Receiver<bool>>,
}

impl Session {
    /// Creates a session that owns `client`.
    pub fn new(client: Box<dyn LockClient>, around: Surroundings) -> Self {
        Self {
            client,
            surroundings: around,
            held_locks: Vec::new(),
            cached_name: None,
            in_flight: None,
            flags: 0,
            slot: None,
            released_early: Vec::new(),
            database: None,
            worked_ns: Cell::new(0),
            arrivals: Arrivals::default(),
            period: None,
            work_end: None,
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
        let Some(slot) = &self.slot else { return };
        match (awaited, self.held_locks.last()) {
            (Some(key), _) => slot.set_awaited(key),
            (None, Some(lock)) => slot.set_held(lock.key),
            (None, None) => slot.clear(),
        }
    }

    /// The recorder shared by all workers on this thread.
    pub(crate) fn recorder(&self) -> Rc<Recorder> {
        Rc::clone(&self.surroundings.recorder)
    }

    /// How the protected resource defends itself if the lock fails, for example by fencing.
    pub fn guard(&self) -> Guard {
        self.surroundings.terms.guard
    }

    /// The acquire timeout, which also limits retries after conflicts.
    pub fn patience(&self) -> Duration {
        self.surroundings.terms.patience
    }

    /// Acquires the lock of `op`. An error is the outcome with which the operation must end:
    /// denied, error or unknown.
    pub async fn acquire(&mut self, op: &Op) -> Result<Held, Outcome> {
        self.acquire_with(op, self.params(op.key)).await
    }

    /// Acquires the lock `key` for `op`. It can deadlock unless all locks that `op` already holds
    /// have lower keys. Fails like [`Session::acquire`].
    pub async fn acquire_key(&mut self, op: &Op, key: u32) -> Result<Held, Outcome> {
        self.acquire_with(op, self.params(key)).await
    }

    /// Tries once to acquire the lock of `op` with a fixed lease of `length`, ignoring the timeout
    /// and lease of [`Terms`]. Fails like [`Session::acquire`].
    ///
    /// The lock is never released. Call [`Session::let_lapse`] to record that this is intended.
    pub async fn acquire_to_lapse(&mut self, op: &Op, length: Duration) -> Result<Held, Outcome> {
        let patience = Duration::ZERO;
        let lease = LeasePolicy::Fixed(length);
        self.acquire_with(
            op,
            AcquireParams { patience, lease, lapses: true, ..self.params(op.key) },
        )
        .await
    }

    /// Waits up to `patience` for the lock, for an operation that can
    /// proceed without it. Fails like [`Session::acquire`].
    pub async fn try_acquire(&mut self, op: &Op, patience: Duration) -> Result<Held, Outcome> {
        let flags = flags::OPTIONAL;
        self.acquire_with(op, AcquireParams { flags, patience, ..self.params(op.key) }).await
    }

    /// The default parameters for acquiring `key`.
    fn params(&self, key: u32) -> AcquireParams {
        let Terms { patience, lease, .. } = *self.surroundings.terms;
        let mode = Mode::Exclusive;
        AcquireParams {
            key,
            mode,
            flags: 0,
            patience,
            lease,
            lapses: false,
            is_inner: false,
            family: None,
        }
    }

    /// Calls the lock client, and records the call and its return.
    async fn acquire_with(&mut self, op: &Op, params: AcquireParams) -> Result<Held, Outcome> {
        let asked = self.begin_acquire(op, &params);
        let acquired = self.client.acquire(&asked.request).await;
        self.end_acquire(asked, acquired).await
    }

    /// Records the return of an acquire. A fault can then stop its new holder.
    async fn end_acquire(
        &mut self,
        asked: Asked,
        acquired: Result<Acquisition, LockError>,
    ) -> Result<Held, Outcome> {
        let held = self.record_return(asked, acquired)?;
        self.surroundings.probe.point(Point::AfterGrant).await;
        Ok(held)
    }

    fn begin_acquire(&mut self, op: &Op, params: &AcquireParams) -> Asked {
        let AcquireParams { key, mode, flags, patience, lease, lapses, is_inner, family } = *params;
        let held = Held { op: op.id, key, flags };
        self.released_early.clear();
        let request = AcquireRequest { key: self.name(key), mode, patience, lease };

        self.surroundings.recorder.set_current_key(key);
        self.in_flight = Some(InFlight { key, completion: EventKind::AcquireReturn });
        // This reads the clock only if the operation has awaited since its last event.
        let at = self.surroundings.recorder.latest();
        let arg = if is_inner { INNER_LOCK } else { 0 };
        let seq = family.map_or(0, |index| index as u64 + 1);
        self.record_at(at, &held, Draft::ok(EventKind::AcquireCall).with_arg(arg).with_seq(seq));
        self.publish_interest(Some(key));
        Asked { held, at, request, lapses }
    }

    fn record_return(
        &mut self,
        Asked { held, at, request, lapses }: Asked,
        acquired: Result<Acquisition, LockError>,
    ) -> Result<Held, Outcome> {
        let Held { key, flags, .. } = held;
        self.in_flight = None;
        self.publish_interest(None);

        match acquired {
            Ok(Acquisition::Granted(lease)) => {
                let worked_before_ns = self.worked_ns.get();
                self.held_locks.push(HeldLock { key, lease, flags, lapses, worked_before_ns });
                self.record_grant(&held, at, request.lease);
                self.publish_interest(None);
                Ok(held)
            }
            Ok(Acquisition::Denied) => {
                self.record(&held, Draft::new(EventKind::AcquireReturn, StepOutcome::Fail));
                Err(Outcome::Denied)
            }
            Err(error) => {
                let failed = self.lock_failed("acquire", &error);
                let deadlock = matches!(error, LockError::Deadlock { .. });
                let flags = if deadlock { flags::ABORTED } else { 0 };
                self.record(&held, Draft::new(EventKind::AcquireReturn, failed).with_flags(flags));
                Err(op_outcome(error.certainty()))
            }
        }
    }

    /// The name of the lock `key` on its server.
    fn name(&mut self, key: u32) -> Rc<str> {
        match &self.cached_name {
            Some((last, name)) if *last == key => Rc::clone(name),
            _ => {
                let name: Rc<str> = format!("{}:{key}", self.surroundings.terms.locks).into();
                self.cached_name = Some((key, Rc::clone(&name)));
                name
            }
        }
    }

    /// Records the latest acquisition, which was requested at `asked`.
    fn record_grant(&mut self, held: &Held, asked: Moment, policy: LeasePolicy) {
        let Some(HeldLock { lease, lapses, .. }) = self.held_locks.last_mut() else { return };

        // For a lock that sends no request, use the time of the acquire call.
        lease.request_sent = lease.request_sent.max(asked);
        let until = if lease.valid_until == Moment::NEVER { 0 } else { lease.valid_until.0 };
        let granted =
            Draft::ok(EventKind::AcquireReturn).with_arg(lease.request_sent.0).with_seq(until);
        let token = lease.token;

        if *lapses && let LeasePolicy::Fixed(length) = policy {
            // Even if the lock never expires, the client claims it only for the requested lease.
            lease.valid_until = lease.valid_until.min(lease.request_sent + length);
        }

        self.record(held, granted);
        if let Some(token) = token {
            self.record(held, Draft::ok(EventKind::Token).with_arg(token));
        }
    }

    /// Checks the lease as the client's `Caller` setting requires; `Caller::Naive` checks nothing.
    /// Call it before each write.
    pub fn check(&self, held: &Held) -> Standing {
        let lock = self.held_locks.iter().find(|lock| lock.key == held.key);
        let Some(HeldLock { lease, .. }) = lock else {
            // A client that has released by mistake carries on as if it held the lock.
            return if self.released_early.is_empty() { Standing::Gone } else { Standing::Good };
        };
        let caller = self.surroundings.terms.caller;
        if !caller.checks_lease() {
            return Standing::Good;
        }

        let lost = caller == Caller::LostSignal && lease.lost();
        self.record_loss(held, lease);
        if lost || Moment::now() >= lease.valid_until {
            self.record(held, Draft::new(EventKind::Check, StepOutcome::Fail));
            return Standing::Gone;
        }
        self.record(held, Draft::ok(EventKind::Check));
        Standing::Good
    }

    /// Records when the client library reported the lease lost, if it has. A `Caller::Deadline`
    /// client checks only the expiry time, so nothing is recorded for it.
    fn record_loss(&self, held: &Held, lease: &Lease) {
        if let Some(at) = lease.lost_at()
            && self.surroundings.terms.caller != Caller::Deadline
        {
            self.record(held, Draft::ok(EventKind::LostSignal).with_arg(at.0));
        }
    }

    /// Counts a failed `request` of the lock, and returns the outcome to record for it.
    fn lock_failed(&self, request: &str, error: &LockError) -> StepOutcome {
        self.surroundings.recorder.request_failed(request, error);
        self.surroundings.recorder.error(error.class());
        outcome(error.certainty())
    }

    /// Records an event of `held` at the current time.
    fn record(&self, held: &Held, draft: Draft) {
        self.record_at(Moment::now(), held, draft);
    }

    /// Records an event of `held` at an explicit time.
    fn record_at(&self, at: Moment, held: &Held, draft: Draft) {
        let mut all_flags = self.flags | held.flags | draft.flags;
        if self.surroundings.terms.caller.checks_lease() {
            all_flags |= flags::CHECKING_CALLER;
        }

        self.surroundings.recorder.record(Event {
            at: at.0,
            op: held.op,
            key: held.key,
            kind: draft.kind,
            outcome: draft.outcome,
            flags: all_flags,
            arg: draft.arg,
            seq: draft.seq,
        });
    }
}
