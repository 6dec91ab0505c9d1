//! Implements `Probe`, the callbacks through which a lock reports its internal activity, and
//! records those reports as events of the current operation.

use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use history::event::{Event, EventKind, StepOutcome};
use history::marks::late_reply::LateReply;
use history::wake_ups::WakeUps;
use strategies::clock::Moment;
use strategies::lock::LockError;
use strategies::probe::{Halt, Point, Probe, Request, WakeUp};

use crate::session::recorder::Recorder;
use crate::session::trap::Trap;

/// A probe that records events. Events from outside any operation, such as from a watchdog task,
/// are ignored, but failures are still counted.
#[derive(Debug)]
pub struct Listener {
    recorder: Rc<Recorder>,
    trap: Arc<Trap>,
}

impl Listener {
    /// Creates a probe that records into `recorder`, and lets `trap` pause or kill the process when
    /// the lock reaches a fault injection point.
    pub fn new(recorder: Rc<Recorder>, trap: Arc<Trap>) -> Self {
        Self { recorder, trap }
    }

    fn record(&self, kind: EventKind, outcome: StepOutcome, arg: u64) {
        let Some((op, key)) = self.recorder.current() else { return };
        let at = Moment::now().0;
        self.recorder.record(Event { at, op, key, kind, outcome, flags: 0, arg, seq: 0 });
    }
}

impl Probe for Listener {
    fn point(&self, point: Point) -> Halt<'_> {
        self.trap.pass(point);
        // The process may have been paused at the point, so discard the recorder's cached time.
        self.recorder.set_latest(None);
        Halt::NONE
    }

    fn pool_wait(&self, waited: Duration) {
        let waited = u64::try_from(waited.as_nanos()).unwrap_or(u64::MAX);
        self.record(EventKind::PoolWait, StepOutcome::Ok, waited);
    }

    fn slept(&self, length: Duration) {
        self.recorder.sleeps.update(|sleeps| sleeps.and_one(length));
    }

    fn rejected(&self, after: Duration) {
        let length = u64::try_from(after.as_nanos()).unwrap_or(u64::MAX);
        if length >= LateReply::LENGTH_MIN
            && let Some((op, key)) = self.recorder.current()
        {
            self.recorder.record(LateReply { key, at: Moment::now().0, length }.event(op));
        }
    }

    fn enqueued(&self, place: u64) {
        self.record(EventKind::Enqueued, StepOutcome::Ok, place);
    }

    fn dequeued(&self) {
        self.record(EventKind::Enqueued, StepOutcome::Fail, 0);
    }

    fn still_held(&self) {
        self.recorder.still_held.set(true);
    }

    fn failed(&self, request: Request, error: &LockError) {
        self.recorder.request_failed(request.name(), error);
    }

    fn woken(&self, by: WakeUp) {
        self.recorder.woken(match by {
            WakeUp::Message => WakeUps { message: 1, lease_end: 0 },
            WakeUp::LeaseEnd => WakeUps { message: 0, lease_end: 1 },
        });
    }

    fn renewed(&self, still_owner: bool) {
        let outcome = if still_owner { StepOutcome::Ok } else { StepOutcome::Fail };
        self.record(EventKind::Renew, outcome, 0);
    }

    fn script_reloaded(&self) {
        self.recorder.script_reloaded();
    }
}
