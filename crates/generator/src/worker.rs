//! A worker: a sequential client that runs one operation at a time.

use std::cell::Cell;
use std::rc::Rc;

use history::event::{OpId, Outcome};
use strategies::clock::Moment;
use tokio::task::coop::consume_budget;
use workloads::keys::KeyPicker;
use workloads::op::{Attempt, Op};
use workloads::perform::{Cancel, perform};
use workloads::session::Session;
use workloads::stop::Stop;
use workloads::timer::Timer;
use workloads::workload::Workload;

use crate::comebacks::Comebacks;
use crate::queue::{Due, Queue};
use crate::schedule::thinking::Thinking;
use crate::turns::Follower;

/// The state shared by all workers of an instance.
pub struct Shift {
    /// The workload that they run.
    pub workload: Box<dyn Workload>,
    /// Chooses the lock key of each operation.
    pub keys: KeyPicker,
    /// Raised when no new operation may start.
    pub closing: Stop,
    /// Raised to cancel operations in flight.
    pub cancel: Stop,
    /// The timer for all sleeps.
    pub timer: Rc<Timer>,
    /// When the workers start.
    pub start: Moment,
    /// The start of the measured window.
    pub window: Moment,
    /// The end of the measured window. Operations scheduled at or after it do not start.
    pub end: Moment,
    /// Seed of the trial.
    pub seed: u64,
    /// Duplicate submissions that are waiting for a worker.
    pub doubles: Queue,
    /// The pending retries of operations that did not get the lock, under open-loop load.
    pub comebacks: Comebacks,
    /// The number of retries and duplicate submissions within the measured window. They add to the
    /// offered load, but are not part of the schedule.
    pub unasked: Cell<u64>,
}

impl Shift {
    /// Counts a retry or duplicate submission if `due` is within the window.
    fn count_unscheduled(&self, due: Moment) {
        if due >= self.window && due < self.end {
            self.unasked.set(self.unasked.get() + 1);
        }
    }
}

/// One worker.
pub struct Worker {
    /// Its number in the whole trial.
    pub number: u32,
    /// Its number in its instance.
    pub slot: u32,
    /// The session through which it uses the lock.
    pub session: Session,
    /// How many operations it has begun.
    pub begun: u64,
}

/// Runs closed-loop load: each operation starts after the previous one and the think time.
pub async fn closed(worker: Worker, shift: Rc<Shift>, thinking: Thinking) {
    closed_in_turns(worker, shift, thinking, None).await;
}

/// Like [`closed`], but pauses whenever `turns` says so.
pub(super) async fn closed_in_turns(
    mut worker: Worker,
    shift: Rc<Shift>,
    mut thinking: Thinking,
    mut turns: Option<Follower>,
) {
    let mut due = shift.start;
    let mut now = Moment::now();
    let paced = shift.workload.over_http().filter(|http| http.has_ceiling());

    loop {
        if due >= shift.end {
            return;
        }

        // Wait for this trial's turn, for the end of the think time, and for the ceiling of an
        // application.
        if let Some(turns) = turns.as_mut().filter(|turns| !turns.is_open(due)) {
            let Some(admitted) = turns.admit(due, &shift.timer, &shift.closing).await else {
                return;
            };
            due = admitted;
            now = Moment::now();
        }
        let Some(Moment(mut taken)) = wait(&shift, worker.slot, now, due).await else { return };
        if let Some(http) = paced {
            tokio::select! {
                biased;
                () = shift.closing.wait(worker.slot) => return,
                () = http.pace() => due = Moment::now(),
            }
            taken = due.0;
        }

        // Without think time, there is no scheduled start that the worker could be late for.
        let intended = if thinking.is_none() { taken } else { due.0 };
        let arrival = OpId::new(worker.number, worker.begun).0;
        let first = Due { arrival, attempt: Attempt::First, intended, released: taken };
        run_with_retries(&mut worker, &shift, first).await;

        // A closed-loop worker sends a duplicate submission itself, right after the original.
        if shift.workload.doubles(arrival, shift.seed) && !shift.closing.raised() {
            let Moment(taken) = Moment::now();
            let attempt = Attempt::Double;
            run_with_retries(
                &mut worker,
                &shift,
                Due { arrival, attempt, intended: taken, released: taken },
            )
            .await;
        }

        now = Moment::now();
        due = now + thinking.time();
    }
}

/// Runs an operation and its retries.
async fn run_with_retries(worker: &mut Worker, shift: &Shift, mut due: Due) {
    while let Some(retry) = run_once(worker, shift, due, due.released).await {
        let retry_at = Moment(retry.intended);
        let Some(Moment(released)) = wait(shift, worker.slot, Moment::now(), retry_at).await else {
            return;
        };
        due = Due { released, ..retry };
    }
}

/// Sleeps from `now` until `due` and returns the current time; `None` if the worker has to stop.
async fn wait(shift: &Shift, slot: u32, mut now: Moment, due: Moment) -> Option<Moment> {
    if now < due {
        tokio::select! {
            biased;
            () = shift.closing.wait(slot) => {}
            () = shift.timer.sleep_until(due) => {}
        }
        now = Moment::now();
    }
    (!shift.closing.raised()).then_some(now)
}

/// Runs open-loop load: takes operations from `queue` until it is closed and empty.
pub async fn open(mut worker: Worker, shift: Rc<Shift>, queue: Rc<Queue>) {
    loop {
        let due = tokio::select! {
            biased;
            () = shift.closing.wait(worker.slot) => return,
            due = shift.doubles.take() => due,
            due = queue.take() => due.or_else(|| shift.doubles.pop()),
        };
        let Some(due) = due else { return };
        let _running = queue.run();

        let taken = Moment::now();
        // Queue a duplicate submission first, so that another worker runs it at the same time.
        if due.attempt == Attempt::First && shift.workload.doubles(due.arrival, shift.seed) {
            let attempt = Attempt::Double;
            let duplicate = Due { attempt, intended: taken.0, released: taken.0, ..due };
            // If the queue is full, the duplicate is dropped.
            if shift.doubles.push(duplicate).is_ok() {
                shift.count_unscheduled(taken);
            }
        }

        if let Some(retry) = run_once(&mut worker, &shift, due, taken.0).await {
            shift.comebacks.add(retry);
        }
    }
}

/// Moves each retry into `queue` when its back-off ends, or to `rejected` if the queue is full.
pub(super) async fn readmit(shift: Rc<Shift>, queue: Rc<Queue>, rejected: impl Fn(Due)) {
    loop {
        let due = shift.comebacks.next(&shift.timer).await;
        shift.count_unscheduled(Moment(due.intended));
        if let Err(due) = queue.push(Due { released: Moment::now().0, ..due }) {
            rejected(due);
        }
    }
}

/// Runs the operation `due`, and returns its retry, if any.
async fn run_once(worker: &mut Worker, shift: &Shift, due: Due, taken: u64) -> Option<Due> {
    let op = Op {
        id: OpId::new(worker.number, worker.begun),
        arrival: due.arrival,
        attempt: due.attempt,
        key: shift.keys.pick(due.arrival, worker.number),
        intended: due.intended,
        released: due.released,
        taken,
    };
    worker.begun += 1;

    let cancel = Cancel { stop: &shift.cancel, slot: worker.slot };
    let outcome = perform(&*shift.workload, &op, &mut worker.session, cancel).await;

    // Yield occasionally, so that other workers still run if the lock under test never yields.
    consume_budget().await;
    retry_of(shift, &op, outcome)
}

/// The retry of `op`; `None` if the client gives up or the window would end first.
fn retry_of(shift: &Shift, op: &Op, outcome: Outcome) -> Option<Due> {
    let pause = shift.workload.again(op, outcome)?;
    let due = Moment::now() + pause;
    if due >= shift.end {
        return None;
    }

    let tries = match op.attempt {
        Attempt::Retry(tries) => tries,
        Attempt::First | Attempt::Double => 0,
    };
    let attempt = Attempt::Retry(tries + 1);
    Some(Due { arrival: op.arrival, attempt, intended: due.0, released: due.0 })
}
