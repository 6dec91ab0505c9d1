//! How evenly acquisitions are distributed among workers.

use std::collections::HashMap;

use crate::analysis::checker::Wait;
use crate::analysis::wait::latest_ends;
use crate::analysis::window::Window;
use crate::history::event::Nanos;
use crate::history::hold::Hold;
use crate::paging::cursor::Cursor;

/// Acquisitions per worker.
#[derive(Default)]
pub(crate) struct WorkerShares(HashMap<u32, u64>);

impl WorkerShares {
    #[inline]
    pub(crate) fn count(&mut self, worker: u32) {
        *self.0.entry(worker).or_default() += 1;
    }

    /// Includes a worker that called acquire, whatever the outcome.
    pub(crate) fn asked(&mut self, worker: u32) {
        self.0.entry(worker).or_default();
    }

    /// Jain's fairness index, (Σx)² / (n Σx²), over `workers`, including those that never acquired.
    /// `None` if there were no acquisitions.
    pub(crate) fn jain(&self, workers: u32) -> Option<f64> {
        let sum: f64 = self.0.values().map(|grants| *grants as f64).sum();
        let squares: f64 = self.0.values().map(|grants| (*grants as f64).powi(2)).sum();
        let workers = f64::from(workers).max(self.0.len() as f64);
        (squares > 0.0).then(|| sum * sum / (workers * squares))
    }
}

/// Counts the acquisitions within `window` that overtook at least one earlier, still waiting
/// acquire. `holds` and `waits` belong to one key and are sorted by time.
pub(crate) fn overtakes(holds: &[Hold], waits: &[Wait], window: Window<'_>) -> u64 {
    let ends = latest_ends(waits);
    let mut cursor = Cursor::default();

    // The earliest acquire call among the holds that started after the current one.
    let mut earliest_later = Nanos::MAX;
    let mut overtakes = 0;
    for hold in holds.iter().rev() {
        let before = cursor.partition_point(waits, |wait| wait.from < hold.wait_start());
        let passed_denied = before > 0 && ends[before - 1] > hold.start;
        let passed = earliest_later < hold.wait_start() || passed_denied;
        if passed && window.holds(hold.start) {
            overtakes += 1;
        }
        earliest_later = earliest_later.min(hold.wait_start());
    }
    overtakes
}
