//! One worker: takes one operation after the other and carries each out.

use std::cell::Cell;
use std::rc::Rc;

use results::history::event::{OpId, Outcome};
use strategies::clock::Moment;
use tokio::task::coop::consume_budget;
use workloads::keys::KeyPicker;
use workloads::op::{Attempt, Op};
use workloads::perform::{Cancel, perform};
use workloads::session::Session;
use workloads::stop::Stop;
use workloads::timer::Timer;
use workloads::workload::Workload;

use crate::agent::driver::comebacks::Comebacks;
use crate::agent::driver::queue::{Due, Queue};
use crate::agent::driver::schedule::thinking::Thinking;

/// What all workers of an instance share.
pub struct Shift {
    /// What they do.
    pub workload: Box<dyn Workload>,
    /// Which keys they ask for.
    pub keys: KeyPicker,
    /// No operation begins any more.
    pub closing: Stop,
    /// Operations under way are cancelled.
    pub cancel: Stop,
    /// What they sleep on.
    pub timer: Rc<Timer>,
    /// When they begin.
    pub start: Moment,
    /// The measured window begins.
    pub window: Moment,
    /// Operations that are due then or later are not begun.
    pub end: Moment,
    /// Seed of the trial.
    pub seed: u64,
    /// Orders that are submitted a second time, until somebody takes them.
    pub doubles: Queue,
    /// Callers under a schedule who were denied and will come back.
    pub comebacks: Comebacks,
    /// Operations within the window that no load asked for: those of callers who came back or submitted twice.
    pub unasked: Cell<u64>,
}

impl Shift {
    /// Counts an operation that is due at `due` though no load asked for it.
    fn unasked(&self, due: Moment) {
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
    /// Its caller.
    pub session: Session,
    /// How many operations it has begun.
    pub begun: u64,
}

/// Begins the next operation when the last has ended and the worker has thought.
pub async fn closed(mut worker: Worker, shift: Rc<Shift>, mut thinking: Thinking) {
    let mut due = shift.start;
    loop {
        if due >= shift.end {
            return;
        }
        let Some(Moment(taken)) = wait(&shift, worker.slot, due).await else { return };
        // Without a pause there is nobody whose lateness could be told from the worker's own.
        let intended = if thinking.is_none() { taken } else { due.0 };
        let arrival = OpId::new(worker.number, worker.begun).0;
        let first = Due { arrival, attempt: Attempt::First, intended, released: taken };
        insist(&mut worker, &shift, first).await;
        if shift.workload.doubles(arrival, shift.seed) && !shift.closing.raised() {
            let Moment(taken) = Moment::now();
            let attempt = Attempt::Double;
            insist(&mut worker, &shift, Due { arrival, attempt, intended: taken, released: taken })
                .await;
        }
        due = Moment::now() + thinking.time();
    }
}

/// Carries out an operation, and those that follow it because the caller does not give up.
async fn insist(worker: &mut Worker, shift: &Shift, mut due: Due) {
    while let Some(again) = carry_out(worker, shift, due, due.released).await {
        let comes = Moment(again.intended);
        let Some(Moment(released)) = wait(shift, worker.slot, comes).await else { return };
        due = Due { released, ..again };
    }
}

/// Waits until `due`, and tells what time it is then; `None` if the worker has to stop.
async fn wait(shift: &Shift, slot: u32, due: Moment) -> Option<Moment> {
    let mut now = Moment::now();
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

/// Takes operations from `queue` until it is closed and empty.
pub async fn open(mut worker: Worker, shift: Rc<Shift>, queue: Rc<Queue>) {
    loop {
        let due = tokio::select! {
            biased;
            () = shift.closing.wait(worker.slot) => return,
            due = shift.doubles.take() => due,
            due = queue.take() => due.or_else(|| shift.doubles.pop()),
        };
        let Some(due) = due else { return };
        let taken = Moment::now();
        if due.attempt == Attempt::First && shift.workload.doubles(due.arrival, shift.seed) {
            let attempt = Attempt::Double;
            let again = Due { attempt, intended: taken.0, released: taken.0, ..due };
            // A crowd that finds no room has clicked once only.
            if shift.doubles.push(again).is_ok() {
                shift.unasked(taken);
            }
        }
        if let Some(again) = carry_out(&mut worker, &shift, due, taken.0).await {
            shift.comebacks.add(again);
        }
    }
}

/// Lets callers who come back into `queue`, each when its pause is over.
pub async fn readmit(shift: Rc<Shift>, queue: Rc<Queue>) {
    loop {
        let due = shift.comebacks.next(&shift.timer).await;
        // Who finds no room goes away for good.
        if queue.push(Due { released: Moment::now().0, ..due }).is_ok() {
            shift.unasked(Moment(due.intended));
        }
    }
}

/// Carries out the operation `due`; the next one of its caller, if that comes back.
async fn carry_out(worker: &mut Worker, shift: &Shift, due: Due, taken: u64) -> Option<Due> {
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
    // Others get their turn now and then, should the lock itself never wait.
    consume_budget().await;
    again(shift, &op, outcome)
}

/// What the caller of `op` does next; `None` if it goes away for good, or there is no time left.
fn again(shift: &Shift, op: &Op, outcome: Outcome) -> Option<Due> {
    let pause = shift.workload.again(op, outcome)?;
    let due = Moment::now() + pause;
    let tries = match op.attempt {
        Attempt::Retry(tries) => tries,
        Attempt::First | Attempt::Double => 0,
    };
    let attempt = Attempt::Retry(tries + 1);
    (due < shift.end).then_some(Due {
        arrival: op.arrival,
        attempt,
        intended: due.0,
        released: due.0,
    })
}
