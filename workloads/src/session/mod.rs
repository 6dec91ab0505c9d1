//! One caller at its lock and its register: the joint where calls become events. Nothing else records them.

mod access;
pub mod interest;
pub mod listener;
mod modes;
pub mod recorder;
pub mod trap;

use std::rc::Rc;
use std::time::Duration;

use results::history::event::{Event, EventKind, OpId, Outcome, Released, StepOutcome, flags};
use strategies::clock::Moment;
use strategies::lock::{
    AcquireRequest, Acquisition, Lease, LeasePolicy, LockClient, LockError, Mode, Release,
};
use strategies::probe::Point;

use crate::caller::Caller;
use crate::op::Op;
use crate::register::certainty::{ending, outcome};
use crate::register::guard::Guard;
use crate::session::interest::{Interests, Seat};
use crate::session::recorder::Recorder;
use crate::surroundings::{Surroundings, Terms};

/// How long a cancelled operation may take to give its lock back.
const GIVE_BACK: Duration = Duration::from_millis(500);

/// A lock that is held, one of several perhaps. The lease itself stays with the session until the operation ends, so
/// that a cancelled operation can still give it back.
#[derive(Debug)]
#[must_use = "a lock that is held has to be released"]
pub struct Held {
    op: OpId,
    key: u32,
    /// [`flags`] of all its events.
    marks: u16,
}

/// What a look at the lease showed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Standing {
    /// Good, or the caller does not look.
    Good,
    /// Gone: nothing may be written any more.
    Gone,
}

/// A lock that was granted to the operation.
#[derive(Debug)]
struct Taken {
    key: u32,
    lease: Lease,
    /// [`flags`] of all its events.
    marks: u16,
    /// It is never given back: on purpose, it is held until its lease has run out.
    lapses: bool,
}

/// What a caller wants of one lock.
struct Wish {
    key: u32,
    mode: Mode,
    /// [`flags`] of all that is recorded of it.
    marks: u16,
    patience: Duration,
    lease: LeasePolicy,
    /// Never to be given back.
    lapses: bool,
}

/// One caller of a lock. Belongs to one worker; what it keeps of an operation never outlives it.
pub struct Session {
    client: Box<dyn LockClient>,
    around: Surroundings,
    /// What it holds, in the order of the grants.
    taken: Vec<Taken>,
    /// The lock that it asked for last, and its name.
    name: Option<(u32, Rc<str>)>,
    /// The key that it asks for or gives back right now, and the event with which that will end.
    under_way: Option<(u32, EventKind)>,
    /// [`flags`] of all its events.
    pub(crate) marks: u16,
    /// Where it shows the key that it holds or waits for.
    seat: Option<Seat>,
}

impl Session {
    /// A caller with a client of its own.
    pub fn new(client: Box<dyn LockClient>, around: Surroundings) -> Self {
        Self {
            client,
            around,
            taken: Vec::new(),
            name: None,
            under_way: None,
            marks: 0,
            seat: None,
        }
    }

    /// A contender: it never waits for a lock, and its events are marked as not being part of the load.
    pub fn contender(client: Box<dyn LockClient>, around: Surroundings) -> Self {
        let terms = Rc::new(Terms { patience: Duration::ZERO, ..Terms::clone(&around.terms) });
        Self { marks: flags::CONTENDER, ..Self::new(client, Surroundings { terms, ..around }) }
    }

    /// From now on, shows in `interests` which key it holds or waits for.
    pub fn join(&mut self, interests: &Interests) {
        self.seat = Some(interests.seat());
    }

    /// Shows the `awaited` key, or else the last one that it holds.
    fn show(&self, awaited: Option<u32>) {
        if let Some(seat) = &self.seat {
            let held = self.taken.last().map(|taken| (taken.key, true));
            seat.set(awaited.map(|key| (key, false)).or(held));
        }
    }

    /// The recorder of the instance.
    pub(crate) fn recorder(&self) -> Rc<Recorder> {
        Rc::clone(&self.around.recorder)
    }

    /// What the register refuses.
    pub fn guard(&self) -> Guard {
        self.around.terms.guard
    }

    /// How long a caller waits for the lock, and goes on after conflicts.
    pub fn patience(&self) -> Duration {
        self.around.terms.patience
    }

    /// Takes the lock of `op`.
    ///
    /// # Errors
    ///
    /// The outcome with which the operation has to end: denied, error or unknown.
    pub async fn acquire(&mut self, op: &Op) -> Result<Held, Outcome> {
        self.ask(op, self.wish(op.key)).await
    }

    /// Takes the lock `key` for `op`, which may hold others already: those with lower keys, so that nobody waits in a circle.
    ///
    /// # Errors
    ///
    /// As [`Session::acquire`].
    pub async fn acquire_key(&mut self, op: &Op, key: u32) -> Result<Held, Outcome> {
        self.ask(op, self.wish(key)).await
    }

    /// Takes the lock of `op` in one try, to keep it for `length` whatever happens: it is never given back, and
    /// [`Session::let_lapse`] says that this was the intention. What [`Terms`] say of patience and lease is left aside.
    ///
    /// # Errors
    ///
    /// As [`Session::acquire`].
    pub async fn acquire_to_lapse(&mut self, op: &Op, length: Duration) -> Result<Held, Outcome> {
        let (patience, lease) = (Duration::ZERO, LeasePolicy::Fixed(length));
        self.ask(op, Wish { patience, lease, lapses: true, ..self.wish(op.key) }).await
    }

    /// Takes the lock in one try, whatever the patience of the callers; the business can do without it.
    ///
    /// # Errors
    ///
    /// As [`Session::acquire`].
    pub async fn try_acquire(&mut self, op: &Op) -> Result<Held, Outcome> {
        let (marks, patience) = (flags::OPTIONAL, Duration::ZERO);
        self.ask(op, Wish { marks, patience, ..self.wish(op.key) }).await
    }

    /// What all callers want.
    fn wish(&self, key: u32) -> Wish {
        let Terms { patience, lease, .. } = *self.around.terms;
        Wish { key, mode: Mode::Exclusive, marks: 0, patience, lease, lapses: false }
    }

    async fn ask(&mut self, op: &Op, wish: Wish) -> Result<Held, Outcome> {
        let Wish { key, mode, marks, patience, lease, lapses } = wish;
        let held = Held { op: op.id, key, marks };
        let request = AcquireRequest { key: self.name(key), mode, patience, lease };
        self.around.recorder.turn_to(key);
        self.under_way = Some((key, EventKind::AcquireReturn));
        let asked = self.around.recorder.latest();
        self.record_at(asked, &held, (EventKind::AcquireCall, StepOutcome::Ok, 0), (0, 0));
        self.show(Some(key));
        let acquired = self.client.acquire(&request).await;
        self.under_way = None;
        self.show(None);
        match acquired {
            Ok(Acquisition::Granted(lease)) => {
                self.taken.push(Taken { key, lease, marks, lapses });
                self.record_grant(&held, asked, request.lease);
                self.show(None);
                self.around.probe.point(Point::AfterGrant).await;
                Ok(held)
            }
            Ok(Acquisition::Denied) => {
                self.record(&held, EventKind::AcquireReturn, StepOutcome::Fail, (0, 0));
                Err(Outcome::Denied)
            }
            Err(error) => {
                let failed = self.lock_failed("acquire", &error);
                self.record(&held, EventKind::AcquireReturn, failed, (0, 0));
                Err(ending(error.certainty()))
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

    /// Records the last grant, which was asked for at `asked`.
    fn record_grant(&mut self, held: &Held, asked: Moment, policy: LeasePolicy) {
        let Some(Taken { lease, lapses, .. }) = self.taken.last_mut() else { return };
        // A lock that needs no request was granted when it was asked for.
        lease.request_sent = lease.request_sent.max(asked);
        let until = if lease.valid_until == Moment::NEVER { 0 } else { lease.valid_until.0 };
        let (facts, token) = ((lease.request_sent.0, until), lease.token);
        if let (true, LeasePolicy::Fixed(length)) = (*lapses, policy) {
            // A lock without an end of its own is held by its caller's own word, for no longer than was asked.
            lease.valid_until = lease.valid_until.min(lease.request_sent + length);
        }
        self.record(held, EventKind::AcquireReturn, StepOutcome::Ok, facts);
        if let Some(token) = token {
            self.record(held, EventKind::Token, StepOutcome::Ok, (token, 0));
        }
    }

    /// Looks at the lease as carefully as the caller is; a naive one does not look. Call it before each write.
    pub fn check(&self, held: &Held) -> Standing {
        let taken = self.taken.iter().find(|taken| taken.key == held.key);
        let Some(Taken { lease, .. }) = taken else { return Standing::Gone };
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

    /// Notes when the client learned that the lease is gone, if it has. One who looks at the clock alone does not hear it.
    fn record_loss(&self, held: &Held, lease: &Lease) {
        if let Some(at) = lease.lost_at()
            && self.around.terms.caller != Caller::Deadline
        {
            self.record(held, EventKind::LostSignal, StepOutcome::Ok, (at.0, 0));
        }
    }

    /// Does the work of the business for `duration`, by sleeping.
    pub async fn work(&self, duration: Duration) {
        self.around.timer.sleep(duration).await;
    }

    /// Gives the lock back. An error is recorded and counted; the work is done all the same.
    pub async fn release(&mut self, held: Held) {
        self.around.probe.point(Point::BeforeRelease).await;
        self.give_back(&held).await;
    }

    /// Ends the operation without giving the lock back: its lease runs out by itself, and until then it counts as held.
    #[allow(clippy::needless_pass_by_value, reason = "what is let lapse is over for its holder")]
    pub fn let_lapse(&mut self, held: Held) {
        if let Some(Taken { lease, .. }) = self.part_with(held.key) {
            self.record_lapse(&held, &lease);
        }
    }

    fn record_lapse(&self, held: &Held, lease: &Lease) {
        self.record(held, EventKind::Lapse, StepOutcome::Ok, (lease.valid_until.0, 0));
    }

    /// The last grant of `key` is given back first.
    fn part_with(&mut self, key: u32) -> Option<Taken> {
        let place = self.taken.iter().rposition(|taken| taken.key == key)?;
        Some(self.taken.remove(place))
    }

    async fn give_back(&mut self, held: &Held) {
        let Some(Taken { key, lease, .. }) = self.part_with(held.key) else { return };
        self.around.recorder.turn_to(key);
        self.under_way = Some((key, EventKind::ReleaseReturn));
        self.show(None);
        self.record_loss(held, &lease);
        self.record(held, EventKind::ReleaseCall, StepOutcome::Ok, (0, 0));
        let released = self.client.release(lease).await;
        self.under_way = None;
        match released {
            Ok(release) => {
                let code = report(release) as u64;
                // Other readers, or the caller's outer hold, remain by design.
                let leftover = self.around.recorder.still_held.take()
                    && held.marks & (flags::SHARED | flags::AGAIN) == 0;
                let marks = if leftover { flags::STILL_HELD } else { 0 };
                let step = (EventKind::ReleaseReturn, StepOutcome::Ok, marks);
                self.record_at(Moment::now(), held, step, (code, 0));
            }
            Err(error) => {
                let failed = self.lock_failed("release", &error);
                self.record(held, EventKind::ReleaseReturn, failed, (0, 0));
            }
        }
    }

    /// Cleans up after an operation that was cancelled: what was under way may have happened, and locks that are
    /// held are given back if that takes no longer than half a second. A lock left behind shows as a release that
    /// perhaps happened.
    pub(crate) async fn abandon(&mut self, op: &Op) {
        self.record_unanswered(op);
        if self.taken.is_empty() {
            return;
        }
        // The outcome does not matter: what is left undone is recorded below.
        let _ = tokio::time::timeout(GIVE_BACK, self.give_all_back(op)).await;
        self.record_unanswered(op);
        self.taken.clear();
    }

    async fn give_all_back(&mut self, op: &Op) {
        while let Some(Taken { key, marks, lapses, .. }) = self.taken.last() {
            let (held, lapses) = (Held { op: op.id, key: *key, marks: *marks }, *lapses);
            if lapses {
                self.let_lapse(held);
            } else {
                self.give_back(&held).await;
            }
        }
    }

    fn record_unanswered(&mut self, op: &Op) {
        if let Some((key, left)) = self.under_way.take() {
            self.record(&Held { op: op.id, key, marks: 0 }, left, StepOutcome::Info, (0, 0));
        }
    }

    fn lock_failed(&self, request: &str, error: &LockError) -> StepOutcome {
        self.around.recorder.request_failed(request, error);
        self.around.recorder.error(error.class());
        outcome(error.certainty())
    }

    fn record(&self, held: &Held, kind: EventKind, outcome: StepOutcome, facts: (u64, u64)) {
        self.record_at(Moment::now(), held, (kind, outcome, 0), facts);
    }

    /// Records an event of another moment, or with further [`flags`].
    fn record_at(
        &self,
        at: Moment,
        held: &Held,
        (kind, outcome, marks): (EventKind, StepOutcome, u16),
        facts: (u64, u64),
    ) {
        let careful = self.around.terms.caller != Caller::Naive;
        self.around.recorder.record(Event {
            at: at.0,
            op: held.op,
            key: held.key,
            kind,
            outcome,
            flags: self.marks
                | held.marks
                | marks
                | if careful { flags::CHECKING_CALLER } else { 0 },
            arg: facts.0,
            seq: facts.1,
        });
    }
}

const fn report(release: Release) -> Released {
    match release {
        Release::Removed => Released::Removed,
        Release::NotHeld => Released::NotHeld,
        Release::Unverified => Released::Unverified,
    }
}
