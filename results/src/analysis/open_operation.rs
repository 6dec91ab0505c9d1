//! Builds an operation from its events.
//!
//! Sequence numbers come from the resource store, which numbers each access to the protected
//! resource.

mod definite_end;
pub(crate) mod spent;

use history::event::{
    Event, EventKind, INNER_LOCK, Nanos, OpId, Outcome, Released, StepOutcome, flags,
};
use history::hold::Hold;
use history::hosts::ClockMap;
use history::marks::outside_work;
use history::marks::user_mark::UserMark;
use history::operation::Operation;
use history::sleeps::Sleeps;

use self::spent::{FirstLock, Spent};
use crate::analysis::checker::Queued;
use crate::analysis::encounters::SqlSale;

/// What is known so far about an operation that has not ended.
#[derive(Debug, Clone)]
pub struct OpenOperation {
    operation: Operation,
    /// Time of the last recorded event other than `Finish`.
    last: Nanos,
    /// Time of the last successful lease check; 0 if none.
    last_valid_check: Nanos,
    /// Sequence number of the first answered access to the resource; 0 if none.
    entered: u64,
    /// Sequence number of the last acknowledged write; 0 if none.
    wrote: u64,
    /// Sequence number of the last answered access.
    sequence: u64,
    /// The value of `sequence` at the last successful lease check.
    checked_sequence: u64,
    /// The length of the lease at acquisition.
    ttl: Nanos,
    /// When the last renewal was sent; 0 if unknown.
    renewal_sent: Nanos,
    /// The end of the hold if the client lets its lease expire instead of releasing; 0 otherwise.
    expires_at: Nanos,
    /// When the server acknowledged the operation's position in the lock's queue; 0 if it has none.
    enqueued: Nanos,
    /// When its work outside the lock began; 0 if it has none.
    outside_from: Nanos,
    /// The argument of its last acknowledged read.
    read_arg: u64,
    /// The argument of its last acknowledged write.
    write_arg: u64,
    /// Whether the resource store acknowledged a write.
    acknowledged: bool,
    section: Section,
    spent: Spent,
    pub(crate) user: Option<UserMark>,
    /// The index of the lock's family in a capture.
    family: Option<u16>,
    closed: bool,
    place: Place,
    /// The state of the operation's next lock, if it uses several.
    other: Option<Box<OpenOperation>>,
}

/// How a lock relates to the others of its operation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Place {
    /// The metrics of the operation cover it.
    Outer,
    /// It is a part of another's hold.
    Inner,
    /// Likewise, and its key has been asked for again.
    Repeated,
}

/// What the resource store reported about the critical section.
#[derive(Debug, Clone, Copy, Default)]
struct Section {
    /// Other clients were inside when the operation entered.
    others: bool,
    /// The operation may have entered, and no exit was confirmed.
    inside: bool,
}

impl OpenOperation {
    /// Creates an operation from its first event.
    pub fn new(event: &Event) -> Self {
        let operation = Operation {
            op: event.op,
            key: event.key,
            flags: 0,
            intended: 0,
            released: 0,
            taken: 0,
            acquire_call: 0,
            acquire_return: 0,
            acquired: StepOutcome::Info,
            request_sent: 0,
            valid_until: 0,
            token: 0,
            told_of_loss: 0,
            release_call: 0,
            release_return: 0,
            release: None,
            definite_end: 0,
            gave_up: false,
            again: None,
            finished: 0,
            outcome: Outcome::Unknown,
        };

        Self {
            operation,
            last: event.at,
            last_valid_check: 0,
            entered: 0,
            wrote: 0,
            sequence: 0,
            checked_sequence: 0,
            ttl: 0,
            renewal_sent: 0,
            expires_at: 0,
            enqueued: 0,
            outside_from: 0,
            read_arg: 0,
            write_arg: 0,
            acknowledged: false,
            section: Section::default(),
            spent: Spent::default(),
            user: None,
            family: None,
            closed: false,
            place: Place::Outer,
            other: None,
        }
    }

    #[inline]
    pub(crate) const fn op(&self) -> OpId {
        self.operation.op
    }

    #[inline]
    pub(crate) const fn is_closed(&self) -> bool {
        self.closed
    }

    /// Whether the resource store acknowledged a write.
    pub(crate) const fn acknowledged(&self) -> bool {
        self.acknowledged
    }

    /// Whether the operation found other clients in the critical section.
    pub(crate) const fn met_others(&self) -> bool {
        self.section.others
    }

    /// Whether the operation may never have left the critical section.
    pub(crate) const fn may_remain_inside(&self) -> bool {
        self.section.inside
    }

    /// The last time at which an operation that did not acquire the lock is known to have waited.
    pub(crate) fn waited_until(&self) -> Nanos {
        if self.operation.acquire_return == 0 { self.last } else { self.operation.acquire_return }
    }

    /// One state for each lock that the operation uses. Most operations have only one.
    pub fn parts(&self) -> impl Iterator<Item = &Self> {
        std::iter::successors(Some(self), |part| part.other.as_deref())
    }

    /// Applies `event` to the state of the lock that it belongs to.
    #[inline]
    pub fn record(&mut self, event: &Event) {
        let is_own = event.key == self.operation.key;
        if self.place == Place::Inner && is_own && event.kind == EventKind::AcquireCall {
            self.place = Place::Repeated;
        }

        if let Some(mark) = UserMark::of(event) {
            self.user = Some(mark);
        } else if is_own && self.place != Place::Repeated {
            self.record_own(event);
        } else {
            self.other.get_or_insert_with(|| Box::new(Self::new(event))).record(event);
        }
    }

    /// Applies an event of this lock.
    #[inline]
    fn record_own(&mut self, event: &Event) {
        if event.kind != EventKind::Finish {
            self.last = self.last.max(event.at);
        }
        if event.flags & flags::AGAIN != 0 {
            return self.record_reentry(event);
        }

        let answered = event.outcome == StepOutcome::Ok;
        let operation = &mut self.operation;
        operation.flags |= event.flags & !flags::WROTE_AFTER_RELEASE;

        match event.kind {
            EventKind::Start => {
                operation.taken = event.at;
                operation.intended = event.arg;
                operation.released = event.seq;
            }
            EventKind::AcquireCall => self.ask(event),
            EventKind::AcquireReturn => self.acquired(event),
            EventKind::Enqueued if operation.acquire_return == 0 => {
                self.enqueued = if answered { event.at } else { 0 };
            }
            EventKind::Token => operation.token = event.arg,
            EventKind::Enter => self.enter(event),
            EventKind::Read if answered => {
                self.read_arg = event.arg;
                self.record_access(event);
            }
            EventKind::Write => self.write(event),
            EventKind::Exit if answered => {
                self.section.inside = false;
                self.advance(event);
            }
            EventKind::Check if answered => {
                self.last_valid_check = event.at;
                self.checked_sequence = self.sequence;
            }
            EventKind::Check => operation.gave_up = true,
            EventKind::LostSignal if operation.told_of_loss == 0 => {
                operation.flags |= flags::LOSS_SIGNALLED;
                operation.told_of_loss = if event.arg == 0 { event.at } else { event.arg };
            }
            EventKind::PoolWait => self.wait_for_pool(event.arg),
            EventKind::Point if outside_work::begins(event) => self.outside_from = event.at,
            EventKind::ReleaseCall => {
                operation.release_call = event.at;
                self.spent.work = event.arg;
            }
            EventKind::ReleaseReturn => {
                operation.release_return = event.at;
                if answered {
                    operation.release = Released::from_code(event.arg);
                } else {
                    operation.flags |= flags::RELEASE_FAILED;
                }
            }
            EventKind::Finish => self.finish(event),
            EventKind::Renew => self.renew(event),
            EventKind::Lapse => self.expires_at = event.arg,
            _ => {}
        }
    }

    fn ask(&mut self, event: &Event) {
        self.operation.acquire_call = event.at;
        self.family = event.seq.checked_sub(1).and_then(|index| index.try_into().ok());
        if event.arg == INNER_LOCK {
            self.place = Place::Inner;
        }
    }

    #[inline]
    fn finish(&mut self, event: &Event) {
        self.operation.finished = event.at;
        self.operation.outcome = Outcome::from_code(event.arg).unwrap_or(Outcome::Unknown);
        self.spent.sleeps = Sleeps::unpack(event.seq);
        if self.outside_from != 0 {
            self.spent.outside_work = event.at.saturating_sub(self.outside_from);
        }
    }

    const fn wait_for_pool(&mut self, length: Nanos) {
        self.spent.pool = self.spent.pool.saturating_add(length);
        if self.operation.acquire_call == 0 {
            self.spent.pool_before_lock = self.spent.pool;
        }
    }

    /// Records an event of a re-entry: a nested acquire of a lock that the operation already holds.
    #[cold]
    fn record_reentry(&mut self, event: &Event) {
        let again = self.operation.again.get_or_insert_default();
        match event.kind {
            EventKind::AcquireCall => again.called = event.at,
            EventKind::AcquireReturn => {
                again.returned = event.at;
                again.granted = event.outcome == StepOutcome::Ok;
            }
            EventKind::ReleaseReturn if event.outcome != StepOutcome::Ok => {
                self.operation.flags |= flags::RELEASE_FAILED;
            }
            _ => {}
        }
    }

    const fn enter(&mut self, event: &Event) {
        self.section.inside |= !matches!(event.outcome, StepOutcome::Fail);
        if matches!(event.outcome, StepOutcome::Ok) {
            self.section.others |= event.arg > 0;
            self.record_access(event);
        }
    }

    /// Records the sequence number of an answered access to the resource.
    const fn record_access(&mut self, event: &Event) {
        self.advance(event);
        if self.entered == 0 {
            self.entered = event.seq;
        }
    }

    /// Extends the hold to the sequence number of `event`. An access after the release call is not
    /// part of the hold.
    const fn advance(&mut self, event: &Event) {
        if self.operation.release_call == 0 {
            self.sequence = event.seq;
        }
    }

    const fn write(&mut self, event: &Event) {
        if self.operation.release_return != 0 {
            self.operation.flags |= flags::WROTE_AFTER_RELEASE;
        }
        if matches!(event.outcome, StepOutcome::Ok) {
            self.acknowledged = true;
            self.wrote = event.seq;
            self.write_arg = event.arg;
            self.record_access(event);
        }
    }

    /// The sale that the operation committed in a SQL store, if any. Such a write is acknowledged
    /// without a sequence number.
    pub(crate) fn unsequenced_sale(&self) -> Option<SqlSale> {
        let is_sale = self.acknowledged && self.wrote == 0 && self.read_arg != 0;
        is_sale.then_some(SqlSale { stock: self.read_arg, round: self.write_arg })
    }

    /// Records the result of acquire. Only the first result for each lock counts.
    fn acquired(&mut self, event: &Event) {
        let operation = &mut self.operation;
        if operation.acquire_return != 0 {
            return;
        }

        operation.acquire_return = event.at;
        operation.acquired = event.outcome;
        if event.outcome != StepOutcome::Ok {
            return;
        }

        operation.request_sent = event.arg;
        operation.valid_until = if event.seq == 0 { Nanos::MAX } else { event.seq };
        self.ttl = operation.valid_until.saturating_sub(event.arg);
    }

    /// A successful renewal extends the lease to the end that it reports, or else by the original
    /// length from when it was sent. If the send time was not recorded, the reply time is used,
    /// which is up to one round trip too late.
    fn renew(&mut self, event: &Event) {
        let operation = &mut self.operation;
        match event.outcome {
            StepOutcome::Info => self.renewal_sent = event.at,
            StepOutcome::Fail => {}
            StepOutcome::Ok => {
                if operation.acquired != StepOutcome::Ok || operation.valid_until == Nanos::MAX {
                    return;
                }

                let sent = if self.renewal_sent == 0 { event.at } else { self.renewal_sent };
                let until = match event.arg {
                    0 => sent.saturating_add(self.ttl),
                    told => told,
                };
                operation.valid_until = operation.valid_until.max(until);
            }
        }
    }

    /// The operation's use of this lock only. Complete once it is closed.
    pub(crate) const fn own(&self) -> &Operation {
        &self.operation
    }

    /// The durations that its events reported, over all its locks.
    #[inline]
    pub(crate) fn spent(&self) -> Spent {
        if self.other.is_none() {
            return self.spent;
        }
        let spent = self.parts().map(|part| part.spent).reduce(Spent::with).unwrap_or(self.spent);
        let inner = self.parts().filter(|part| part.place != Place::Outer);
        let inner_locks = inner.map(Self::time_in_calls).sum();
        Spent { first_lock: self.first_lock(), inner_locks, ..spent }
    }

    /// The index of the family of its first lock, if that is from a capture.
    #[inline]
    pub(crate) fn family(&self) -> Option<u16> {
        self.parts().find_map(|part| part.family)
    }

    /// The time that it took to acquire and to release this lock.
    fn time_in_calls(&self) -> Nanos {
        let Operation { acquire_call, release_call, release_return, .. } = self.operation;
        self.waited_until().saturating_sub(acquire_call)
            + release_return.saturating_sub(release_call)
    }

    fn outer_parts(&self) -> impl Iterator<Item = &Self> {
        self.parts().filter(|part| part.place == Place::Outer)
    }

    /// The lock that it asked for first, if it used more than one.
    fn first_lock(&self) -> Option<FirstLock> {
        let asked = || self.outer_parts().map(Self::own).filter(|part| part.acquire_call != 0);
        let first = asked().min_by_key(|part| part.acquire_call)?;
        let next = asked().filter(|part| part.key != first.key).map(|part| part.acquire_call).min();
        let wait = next.map_or(Nanos::MAX, |next| next - first.acquire_call);
        Some(FirstLock { key: first.key, wait })
    }

    /// The hold on this lock; `None` if it was not acquired. Call this after `close`.
    pub fn hold(&self) -> Option<Hold> {
        let narrow = |seq: u64| u32::try_from(seq).unwrap_or(0);
        let mut hold = Hold::of(&self.operation)?;
        hold.entered = narrow(self.entered);
        hold.wrote = narrow(self.wrote);
        Some(hold)
    }

    /// The sequence number of the last access within the definite hold. Call this after `close`.
    pub(crate) fn last_sequence(&self) -> Option<u32> {
        let Operation { flags, definite_end, again, .. } = self.operation;

        // A hold that is left to expire, or has a re-entry, can end before its last access, so its
        // sequence numbers prove nothing.
        if self.expires_at != 0 || again.is_some() {
            return None;
        }

        let sequence = if flags & flags::CHECKING_CALLER == 0 {
            self.sequence
        } else if definite_end < self.last_valid_check {
            // The hold ended before the last check, so only the write counts.
            self.wrote
        } else {
            self.wrote.max(self.checked_sequence)
        };
        u32::try_from(sequence).ok().filter(|sequence| *sequence != 0)
    }

    /// Converts its times to the controller's clock. Call it after `close`.
    pub(crate) fn convert(&mut self, clock: &ClockMap) {
        self.operation = self.operation.converted(|at| clock.convert(at));
        for time in [&mut self.last, &mut self.last_valid_check, &mut self.enqueued] {
            *time = clock.convert(*time);
        }
        if let Some(other) = &mut self.other {
            other.convert(clock);
        }
    }

    /// Its wait in the lock's queue, if the server acknowledged its position.
    #[inline]
    pub(crate) fn queued(&self) -> Option<Queued> {
        let Operation { op, key, request_sent, flags, .. } = self.operation;
        let shared = flags & flags::SHARED != 0;
        (self.enqueued != 0).then_some(Queued {
            op,
            key,
            acknowledged: self.enqueued,
            request_sent,
            shared,
        })
    }

    /// Closes the operation, finished or not, and computes the end of each definite hold.
    pub fn close(&mut self) {
        self.closed = true;
        self.operation.definite_end = self.definite_end();
        if let Some(other) = &mut self.other {
            other.close();
        }
    }

    /// The operation merged over its outer locks; `None` if it has only one. Call it after `close`.
    #[inline]
    pub(crate) fn several(&self) -> Option<Operation> {
        let other = self.other.as_deref()?.outer_parts().next()?;
        Some(self.operation.merge(&other.several().unwrap_or(other.operation)))
    }
}
