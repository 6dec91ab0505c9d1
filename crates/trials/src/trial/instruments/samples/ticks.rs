//! The times at which a trial is sampled.

use std::ops::Range;
use std::time::Duration;

use strategies::clock::Moment;
use tokio::sync::watch;
use tokio::time::sleep;

/// One tick in the middle of each period of measured time, where it is far from the readings at the
/// edges of the window. The gaps between slices do not count.
#[derive(Clone)]
pub(super) struct Ticks {
    windows: watch::Receiver<Range<Moment>>,
    period: Duration,
    /// The time from the next tick to the end of the current window. Its start is beyond its end
    /// once the window has no further tick.
    rest: Range<Moment>,
}

impl Ticks {
    pub(super) fn new(windows: watch::Receiver<Range<Moment>>, period: Duration) -> Self {
        Self { windows, period, rest: Moment::BEGINNING + period / 2..Moment::BEGINNING }
    }

    /// Waits for the next tick, and skips those that are a period or more overdue. Returns `false`
    /// if there will be no further window.
    pub(super) async fn next(&mut self) -> bool {
        loop {
            if self.rest.is_empty() {
                if self.windows.changed().await.is_err() {
                    return false;
                }
                let window = self.windows.borrow_and_update().clone();
                self.rest = window.start + self.rest.start.since(self.rest.end)..window.end;
                continue;
            }

            let due = self.rest.start;
            self.rest.start = due + self.period;
            if Moment::now() < self.rest.start {
                sleep(due.since(Moment::now())).await;
                return true;
            }
        }
    }
}
