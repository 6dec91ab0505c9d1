//! Ends the measured window before its planned time.

use std::rc::Rc;
use std::time::Duration;

use strategies::clock::Moment;
use tokio::sync::watch;

use crate::assignment::Assignment;
use crate::generator::worker::Shift;

/// The signal that ends the window. Clones share it.
#[derive(Debug, Clone, Default)]
pub struct EarlyEnd(watch::Sender<bool>);

impl EarlyEnd {
    /// Ends the window now.
    pub fn raise(&self) {
        self.0.send_replace(true);
    }

    pub(super) async fn wait(&self) {
        // The sender lives as long as `self`.
        drop(self.0.subscribe().wait_for(|raised| *raised).await);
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
