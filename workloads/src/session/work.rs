//! Simulated application work. It is measured, so that a hold divides into work and round trips.

use std::cell::Cell;
use std::time::Duration;

use results::history::event::flags;
use strategies::clock::Moment;

use super::{HeldLock, Session};

impl Session {
    /// Simulates application work by sleeping for `duration`.
    pub async fn work(&self, duration: Duration) {
        if duration.is_zero() {
            return;
        }

        let stopwatch = Stopwatch { total_ns: &self.worked_ns, began: Moment::now() };
        self.surroundings.timer.sleep_until(stopwatch.began + duration).await;
    }

    /// The `arg` of the `ReleaseCall` of `lock`: the nanoseconds of work since it was acquired. The
    /// value 0 means "not recorded", so a hold without work has 1.
    pub(super) fn work_under(&self, lock: &HeldLock) -> u64 {
        if lock.flags & flags::AGAIN != 0 {
            return 0;
        }
        (self.worked_ns.get() - lock.worked_before_ns).max(1)
    }
}

/// Adds the time since `began` to a total when dropped, so that cancelled work counts too.
struct Stopwatch<'a> {
    total_ns: &'a Cell<u64>,
    began: Moment,
}

impl Drop for Stopwatch<'_> {
    fn drop(&mut self) {
        let elapsed_ns = Moment::now().0.saturating_sub(self.began.0);
        self.total_ns.update(|total_ns| total_ns + elapsed_ns);
    }
}
