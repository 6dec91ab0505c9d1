//! An operation while its events come in, and the rule for where its hold ends.

use crate::analysis::checker::Queued;
use crate::history::event::{Event, EventKind, Nanos, OpId, Outcome, Released, StepOutcome, flags};
use crate::history::hold::Hold;
use crate::history::operation::Operation;
use crate::hosts::ClockMap;

/// What is known so far about an operation that has not ended.
#[derive(Debug, Clone)]
pub(crate) struct OpenOperation {
    operation: Operation,
    /// The last recorded event, the finish apart.
    last: Nanos,
    /// The last check of the lease that found it good; 0 if none.
    passed: Nanos,
    /// Sequence number of the witness's first answer; 0 if none.
    entered: u64,
    /// Sequence number of the last write that the register confirmed; 0 if none.
    wrote: u64,
    /// Sequence number of the last answered access.
    step: u64,
    /// The same at the last successful check of the lease.
    checked_step: u64,
    /// How long the lease was when it was granted.
    ttl: Nanos,
    /// When the last renewal went out; 0 if that is not known.
    renewing: Nanos,
    /// Until when it lets its lease run out on purpose; 0 if it does not.
    lapses: Nanos,
    /// When its position in the queue was acknowledged; 0 if it has none.
    enqueued: Nanos,
    acknowledged: bool,
    section: Section,
    closed: bool,
    /// What it has to do with another lock, if it asks for several.
    other: Option<Box<OpenOperation>>,
}

/// What the register told an operation about the section that its lock protects.
#[derive(Debug, Clone, Copy, Default)]
struct Section {
    /// Others were there.
    others: bool,
    /// It went in, and nobody knows that it left.
    inside: bool,
}

impl OpenOperation {
    /// An operation of which `event` is the first word.
    pub(crate) fn new(event: &Event) -> Self {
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
            passed: 0,
            entered: 0,
            wrote: 0,
            step: 0,
            checked_step: 0,
            ttl: 0,
            renewing: 0,
            lapses: 0,
            enqueued: 0,
            acknowledged: false,
            section: Section::default(),
            closed: false,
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

    /// Whether the register confirmed a write.
    pub(crate) const fn acknowledged(&self) -> bool {
        self.acknowledged
    }

    /// Whether the register told it that others were in the section.
    pub(crate) const fn met_others(&self) -> bool {
        self.section.others
    }

    /// Whether it may be in the section for ever.
    pub(crate) const fn may_linger(&self) -> bool {
        self.section.inside
    }

    /// The last moment at which it is known to have waited, if it was granted nothing.
    pub(crate) fn waited_until(&self) -> Nanos {
        if self.operation.acquire_return == 0 { self.last } else { self.operation.acquire_return }
    }

    /// What it has to do with each of its locks; the first is the whole of most.
    pub(crate) fn parts(&self) -> impl Iterator<Item = &Self> {
        std::iter::successors(Some(self), |part| part.other.as_deref())
    }

    /// Takes in one event.
    #[inline]
    pub(crate) fn record(&mut self, event: &Event) {
        if event.key == self.operation.key {
            self.record_own(event);
        } else {
            self.other.get_or_insert_with(|| Box::new(Self::new(event))).record(event);
        }
    }

    #[inline]
    fn record_own(&mut self, event: &Event) {
        if event.kind != EventKind::Finish {
            self.last = self.last.max(event.at);
        }
        if event.flags & flags::AGAIN != 0 {
            return self.asked_again(event);
        }
        let answered = event.outcome == StepOutcome::Ok;
        let operation = &mut self.operation;
        operation.flags |= event.flags;
        match event.kind {
            EventKind::Start => {
                operation.taken = event.at;
                operation.intended = event.arg;
                operation.released = event.seq;
            }
            EventKind::AcquireCall => operation.acquire_call = event.at,
            EventKind::AcquireReturn => self.acquired(event),
            EventKind::Enqueued if operation.acquire_return == 0 => {
                self.enqueued = if answered { event.at } else { 0 };
            }
            EventKind::Token => operation.token = event.arg,
            EventKind::Enter => self.enter(event),
            EventKind::Read if answered => self.saw_the_register(event),
            EventKind::Write if answered => {
                self.acknowledged = true;
                self.wrote = event.seq;
                self.saw_the_register(event);
            }
            EventKind::Exit if answered => (self.section.inside, self.step) = (false, event.seq),
            EventKind::Check if answered => {
                (self.passed, self.checked_step) = (event.at, self.step);
            }
            EventKind::Check => operation.gave_up = true,
            EventKind::LostSignal if operation.told_of_loss == 0 => {
                operation.flags |= flags::LOSS_SIGNALLED;
                operation.told_of_loss = if event.arg == 0 { event.at } else { event.arg };
            }
            EventKind::ReleaseCall => operation.release_call = event.at,
            EventKind::ReleaseReturn => {
                operation.release_return = event.at;
                if answered {
                    operation.release = Released::from_code(event.arg);
                } else {
                    operation.flags |= flags::RELEASE_FAILED;
                }
            }
            EventKind::Finish => {
                operation.finished = event.at;
                operation.outcome = Outcome::from_code(event.arg).unwrap_or(Outcome::Unknown);
            }
            EventKind::Renew => self.renew(event),
            EventKind::Lapse => self.lapses = event.arg,
            _ => {}
        }
    }

    /// What it heard when it asked for the lock that it had already.
    #[cold]
    fn asked_again(&mut self, event: &Event) {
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
            self.saw_the_register(event);
        }
    }

    /// The register answered; its first answer tells when the operation was there.
    const fn saw_the_register(&mut self, event: &Event) {
        self.step = event.seq;
        if self.entered == 0 {
            self.entered = event.seq;
        }
    }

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

    /// A renewal makes the lease as long again, counted from when it went out, or from its answer (up to one round
    /// trip too late) where nobody said when it went out.
    fn renew(&mut self, event: &Event) {
        let operation = &mut self.operation;
        match event.outcome {
            StepOutcome::Info => self.renewing = event.at,
            StepOutcome::Fail => {}
            StepOutcome::Ok => {
                if operation.acquired != StepOutcome::Ok || operation.valid_until == Nanos::MAX {
                    return;
                }
                let sent = if self.renewing == 0 { event.at } else { self.renewing };
                let until = match event.arg {
                    0 => sent.saturating_add(self.ttl),
                    told => told,
                };
                operation.valid_until = operation.valid_until.max(until);
            }
        }
    }

    /// What is known of this lock alone; whole once it is closed.
    pub(crate) const fn own(&self) -> &Operation {
        &self.operation
    }

    /// What is left of it for the checkers, once it is closed.
    pub(crate) fn hold(&self) -> Option<Hold> {
        let short = |seq: u64| u32::try_from(seq).unwrap_or(0);
        let mut hold = Hold::of(&self.operation)?;
        (hold.entered, hold.wrote) = (short(self.entered), short(self.wrote));
        Some(hold)
    }

    /// The sequence number of its last access within the definite hold, once it is closed.
    pub(crate) fn last_step(&self) -> Option<u32> {
        let Operation { flags, definite_end, again, .. } = self.operation;
        let step = match flags & flags::CHECKING_CALLER {
            // These holds can end before their accesses do.
            _ if self.lapses != 0 || again.is_some() => 0,
            0 => self.step,
            _ if definite_end < self.passed => self.wrote,
            _ => self.wrote.max(self.checked_step),
        };
        u32::try_from(step).ok().filter(|step| *step != 0)
    }

    /// Moves it to the controller's clock, once it is closed.
    pub(crate) fn convert(&mut self, clock: &ClockMap) {
        self.operation = self.operation.converted(|at| clock.convert(at));
        for time in [&mut self.last, &mut self.passed, &mut self.enqueued] {
            *time = clock.convert(*time);
        }
        if let Some(other) = &mut self.other {
            other.convert(clock);
        }
    }

    /// Its wait in the queue, if it was acknowledged.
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

    /// Ends it, whether it was finished or not.
    pub(crate) fn close(&mut self) {
        self.closed = true;
        self.operation.definite_end = self.definite_end();
        if let Some(other) = &mut self.other {
            other.close();
        }
    }

    /// What is known of all its locks together, once it is closed; `None` if it has to do with one alone.
    #[inline]
    pub(crate) fn several(&self) -> Option<Operation> {
        self.other.as_ref().map(|other| self.operation.beside(&other.together()))
    }

    fn together(&self) -> Operation {
        self.several().unwrap_or(self.operation)
    }

    /// Where the interval ends in which the caller certainly held what it was granted.
    ///
    /// A naive caller holds until it calls release; if it never does, until its last recorded event. A caller that
    /// looks at its lease holds no longer than its last passed check, and no longer than until it was told of the
    /// loss. If it wrote after that, the witness's sequence numbers tell; the time at which the answer was read does
    /// not, because the process may have been paused between sending the write and reading the answer. One that lets
    /// its lease run out on purpose holds until then. One that asks for its own lock again and is made to wait holds
    /// nothing for certain from then on: it waits for itself, until its lease is over.
    fn definite_end(&self) -> Nanos {
        let operation = &self.operation;
        if operation.acquired != StepOutcome::Ok || operation.acquire_return == 0 {
            return 0;
        }
        let start = operation.acquire_return;
        if self.lapses != 0 {
            return self.lapses.min(operation.valid_until).max(start);
        }
        let called = if operation.release_call == 0 { self.last } else { operation.release_call };
        let shut_out = operation.again.filter(|again| !again.entered(operation.valid_until));
        let called = shut_out.map_or(called, |again| again.called.min(called));
        if operation.flags & flags::CHECKING_CALLER == 0 {
            return called.max(start);
        }
        let lost = if operation.told_of_loss == 0 { Nanos::MAX } else { operation.told_of_loss };
        self.passed.min(lost).min(called).max(start)
    }
}
