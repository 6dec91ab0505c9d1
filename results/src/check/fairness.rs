//! How evenly acquisitions are distributed among workers.

use std::collections::HashMap;

use crate::analysis::checker::{History, Wait};
use crate::analysis::wait::latest_ends;
use crate::analysis::window::Window;
use crate::history::event::{Nanos, flags};
use crate::history::hold::Hold;
use crate::history::trial::TrialFacts;
use crate::metrics::cell_metrics::Starvation;
use crate::metrics::over_time::stalls::LENGTH_MIN;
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

/// The workers that waited for most of `window` and acquired nothing in it, while another acquired
/// repeatedly. As with stalls, a wait of under a second is left out.
///
/// Only a worker of a closed loop is one client, and a fault keeps clients from their locks by itself.
pub(crate) fn starvation(
    history: &History,
    facts: &TrialFacts,
    window: Window<'_>,
) -> Option<Starvation> {
    if facts.open_load || !facts.injections.is_empty() {
        return None;
    }

    let mut acquisitions = vec![0; facts.workers as usize];
    for hold in history.holds().iter().filter(|hold| window.holds(hold.start)) {
        if let Some(count) = acquisitions.get_mut(hold.op.worker() as usize) {
            *count += 1;
        }
    }
    let most_acquisitions = acquisitions.iter().copied().max().filter(|most| *most > 1)?;

    let granted = history.holds().iter().map(|hold| (hold.op, hold.wait_start(), hold.start));
    let others = history.waits().iter().filter(|wait| wait.flags & flags::ACQUIRE_FAILED == 0);
    let mut waited: HashMap<u32, Nanos> = HashMap::new();
    for (op, from, to) in granted.chain(others.map(|wait| (wait.op, wait.from, wait.to))) {
        if acquisitions.get(op.worker() as usize) == Some(&0) {
            *waited.entry(op.worker()).or_default() += window.share(from, to);
        }
    }

    let least = LENGTH_MIN.max(window.length() / 2);
    let starved = waited.values().filter(|time| **time > least).count() as u64;
    (starved > 0).then(|| Starvation { starved, workers: facts.workers.into(), most_acquisitions })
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
