//! Ends the measured window, or the work under locks, before its planned time.

use std::rc::Rc;
use std::time::Duration;

use strategies::clock::Moment;
use tokio::sync::{Notify, watch};

use crate::assignment::Assignment;
use crate::queue::Queue;
use crate::worker::Shift;

/// How often an instance that has dispatched its last arrival looks for work that is left.
const IDLE_POLL: Duration = Duration::from_millis(2);

/// The signals that end the window and the work, and the news that lets the controller end a crowd.
/// Clones share them.
#[derive(Debug, Clone, Default)]
pub struct EarlyEnd {
    is_raised: watch::Sender<bool>,
    /// Whether the work under locks has been ended.
    pub(super) has_ended_work: watch::Sender<bool>,
    /// The instances that have answered all their listed arrivals.
    answered: watch::Sender<usize>,
}

impl EarlyEnd {
    /// Ends the window now.
    pub fn raise(&self) {
        self.is_raised.send_replace(true);
    }

    /// Ends the work of all holders, present and future. They still write and release.
    pub fn end_work(&self) {
        self.has_ended_work.send_replace(true);
    }

    pub(super) async fn wait(&self) {
        // The sender lives as long as `self`.
        drop(self.is_raised.subscribe().wait_for(|raised| *raised).await);
    }

    /// Waits until this many `instances` have answered all their listed arrivals.
    pub async fn answered_by(&self, instances: usize) {
        // The sender lives as long as `self`.
        drop(self.answered.subscribe().wait_for(|answered| *answered >= instances).await);
    }

    /// Returns a task that counts an instance as answered once its last arrival is `dispatched`,
    /// and no operation is queued, in flight or about to be retried.
    pub(super) fn note_answers(
        &self,
        shift: Rc<Shift>,
        queue: Rc<Queue>,
        dispatched: Rc<Notify>,
    ) -> impl Future<Output = ()> + use<> {
        let answered = self.answered.clone();
        async move {
            dispatched.notified().await;
            while !(queue.is_idle() && shift.doubles.is_idle() && shift.comebacks.is_empty()) {
                shift.timer.sleep(IDLE_POLL).await;
            }
            answered.send_modify(|answered| *answered += 1);
        }
    }

    /// Returns a task that waits for the signal and then drains `shift`, as at the planned end of
    /// the window. Under open-loop load, the pacer stops by itself, and workers still take the
    /// operations that it has queued.
    pub(super) fn drain(
        &self,
        shift: Rc<Shift>,
        assignment: &Assignment,
    ) -> impl Future<Output = ()> + use<> {
        let signal = self.clone();
        let is_closed_loop = assignment.load.arrivals().is_none();
        let drain = Duration::from_nanos(assignment.drain_ns);

        async move {
            signal.wait().await;
            if is_closed_loop {
                shift.closing.raise();
            }

            shift.timer.sleep_until(Moment::now() + drain).await;
            shift.closing.raise();
            shift.cancel.raise();
        }
    }
}
