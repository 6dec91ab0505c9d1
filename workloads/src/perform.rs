//! Runs one operation, and records its start and end however it ends.

use std::future::poll_fn;
use std::pin::Pin;
use std::rc::Rc;
use std::task::Poll;

use history::event::{Event, EventKind, Outcome, StepOutcome, flags};
use history::marks::user_mark::UserMark;
use history::sleeps::Sleeps;
use strategies::clock::Moment;

use crate::op::{Attempt, Op};
use crate::session::Session;
use crate::session::recorder::Recorder;
use crate::stop::Stop;
use crate::workload::Workload;

/// The signal that cancels operations, and the slot in which this worker waits for it.
#[derive(Debug, Clone, Copy)]
pub struct Cancel<'a> {
    /// The signal.
    pub stop: &'a Stop,
    /// This worker's slot.
    pub slot: u32,
}

/// Runs `op` and records its start and end.
///
/// # Cancellation
///
/// When `cancel` is raised, the operation is dropped at its current await point and ends as
/// [`Outcome::Cancelled`]. Any locks that it holds are released, with a timeout of half a second.
/// Dropping this future also records it as cancelled, and a panic in the workload as
/// [`Outcome::Unknown`], so every start event has an end event.
pub async fn perform(
    workload: &dyn Workload,
    op: &Op,
    session: &mut Session,
    cancel: Cancel<'_>,
) -> Outcome {
    let mut finish = FinishGuard::begin(op, session.recorder(), session.flags);
    let in_flight = finish.recorder.begin_response(cancel.slot, op.intended);
    if let Some(outcome) = run(workload, op, session, cancel, &mut finish.sleeps).await {
        let at = finish.recorder.latest();
        finish.outcome = outcome;
        finish.at = Some(at);
        finish.will_retry = workload.again(op, outcome).is_some();

        // If the lock itself is the rate limit, a denial is a regular answer too.
        let is_served = matches!(outcome, Outcome::Granted | Outcome::Refused)
            || outcome == Outcome::Denied && workload.lapses();
        if is_served && finish.flags & flags::CONTENDER == 0 {
            finish.recorder.count_served(op.intended);
        }
        if let Some(in_flight) = in_flight {
            in_flight.end(at, outcome, is_served);
        }
    } else {
        // The outcome keeps its initial value, `Cancelled`.
        session.abandon(op).await;
    }
    finish.outcome
}

/// Records an operation that no worker started as cancelled.
pub fn cancelled(op: &Op, recorder: &Rc<Recorder>) {
    drop(FinishGuard::begin(op, Rc::clone(recorder), 0));
}

/// Runs the workload's operation, and adds to its `sleeps`; `None` if it was cancelled.
async fn run(
    workload: &dyn Workload,
    op: &Op,
    session: &mut Session,
    cancel: Cancel<'_>,
    sleeps: &mut Sleeps,
) -> Option<Outcome> {
    let recorder = session.recorder();
    session.begin_arrival(op.arrival);
    let mut operation = steps(workload, op, session);

    // The workers of a thread share the recorder, so its current operation is set for each poll.
    // Each poll also resets its cached time, because the clock advances at every await: the first
    // to when the operation was taken, and later ones to none.
    let mut current = Some((op.id, op.key));
    let mut begun = Some(Moment(op.taken));
    let outcome = poll_fn(|cx| {
        recorder.set_current(current);
        recorder.set_latest(begun.take());
        recorder.sleeps.set(*sleeps);
        let polled = operation.as_mut().poll(cx);
        *sleeps = recorder.sleeps.get();
        if let Poll::Ready(outcome) = polled {
            return Poll::Ready(Some(outcome));
        }

        // The operation may have moved on to another key.
        current = recorder.current();
        recorder.set_current(None);
        cancel.stop.poll(cancel.slot, cx).map(|()| None)
    })
    .await;

    // A lock that is cancelled in a sleep reports it when the operation is dropped. No other
    // operation has run since the last poll.
    drop(operation);
    *sleeps = recorder.sleeps.get();
    outcome
}

/// The workload's operation, and then its work outside the lock.
fn steps<'a>(
    workload: &'a dyn Workload,
    op: &'a Op,
    session: &'a mut Session,
) -> Pin<Box<dyn Future<Output = Outcome> + 'a>> {
    let Some(outside) = workload.outside_work() else { return workload.operate(op, session) };
    Box::pin(async move {
        let outcome = workload.operate(op, session).await;
        if outcome == Outcome::Granted && session.flags & flags::CONTENDER == 0 {
            session.work_outside(op, &outside).await;
        }
        outcome
    })
}

/// Records the end of an operation when dropped.
struct FinishGuard<'a> {
    op: &'a Op,
    recorder: Rc<Recorder>,
    /// The [`flags`] that the session sets on every event.
    flags: u16,
    outcome: Outcome,
    /// When the operation completed: the time of its last event or, if it awaited after that event,
    /// the time at which it returned. `None` if it did not complete.
    at: Option<Moment>,
    sleeps: Sleeps,
    will_retry: bool,
}

impl<'a> FinishGuard<'a> {
    fn begin(op: &'a Op, recorder: Rc<Recorder>, flags: u16) -> Self {
        let sleeps = Sleeps::default();
        let outcome = Outcome::Cancelled;
        let finish = Self { op, recorder, flags, outcome, at: None, sleeps, will_retry: false };
        let start = finish.event(op.taken, EventKind::Start, (op.intended, op.released));
        finish.recorder.record(start);
        finish
    }

    const fn event(&self, at: u64, kind: EventKind, (arg, seq): (u64, u64)) -> Event {
        let op = self.op.id;
        let key = self.op.key;
        let outcome = StepOutcome::Ok;
        let attempt = match self.op.attempt {
            Attempt::First => 0,
            Attempt::Retry(_) => flags::RETRY,
            Attempt::Double => flags::DOUBLE,
        };
        let flags = attempt | self.flags;
        Event { at, op, key, kind, outcome, flags, arg, seq }
    }
}

impl Drop for FinishGuard<'_> {
    fn drop(&mut self) {
        let outcome = if std::thread::panicking() { Outcome::Unknown } else { self.outcome };
        self.recorder.set_current(None);
        let Moment(at) = self.at.unwrap_or_else(Moment::now);
        let finish = self.event(at, EventKind::Finish, (outcome as u64, self.sleeps.pack()));

        if self.will_retry || matches!(self.op.attempt, Attempt::Retry(_)) {
            let mark = UserMark { user: self.op.arrival, will_retry: self.will_retry };
            self.recorder.record(mark.before(&finish));
        }
        self.recorder.record(finish);
    }
}
