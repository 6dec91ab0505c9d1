//! Records the operations that no worker took as cancelled.

use std::cell::Cell;
use std::rc::Rc;

use history::event::OpId;
use strategies::clock::Moment;
use workloads::op::Op;
use workloads::perform::cancelled;
use workloads::session::recorder::Recorder;

use crate::queue::Due;
use crate::worker::Shift;

/// The unstarted operations of one instance.
pub(super) struct Unstarted {
    shift: Rc<Shift>,
    recorder: Rc<Recorder>,
    /// An `OpId` is a worker number and a sequence number, so borrowing a real worker's number
    /// could duplicate another operation's id. Each instance therefore has an extra number, after
    /// those of all real workers.
    worker: u32,
    count: Cell<u64>,
}

impl Unstarted {
    pub(super) const fn new(shift: Rc<Shift>, recorder: Rc<Recorder>, worker: u32) -> Self {
        Self { shift, recorder, worker, count: Cell::new(0) }
    }

    /// Records an operation that found the queue full. Unlike the others, it has waited for no time.
    pub(super) fn dropped(&self, due: Due) {
        self.record(due, due.released);
    }

    /// Records an operation that was still queued when the load ended.
    pub(super) fn left_over(&self, due: Due) {
        self.record(due, Moment::now().0);
    }

    fn record(&self, due: Due, taken: u64) {
        let op = Op {
            id: OpId::new(self.worker, self.count.get()),
            arrival: due.arrival,
            attempt: due.attempt,
            key: self.shift.keys.pick(due.arrival, self.worker),
            intended: due.intended,
            released: due.released,
            taken,
        };
        self.count.update(|count| count + 1);
        cancelled(&op, &self.recorder);
    }
}
