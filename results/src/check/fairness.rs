//! How evenly acquisitions are distributed among workers.

use std::collections::HashMap;

use history::event::{Nanos, flags};
use history::hold::Hold;
use history::paging::cursor::Cursor;
use history::trial::TrialFacts;
use itertools::Itertools as _;

use crate::analysis::checker::{History, Wait};
use crate::analysis::wait::latest_ends;
use crate::analysis::window::Window;
use crate::metrics::cell_metrics::Starvation;
use crate::metrics::over_time::stalls::LENGTH_MIN;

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

/// The workers that waited for most of `window` without an acquisition, while another acquired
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

    let least = LENGTH_MIN.max(window.length() / 2);
    // A queue gives no worker two turns during one wait, however long that is.
    let is_overtaken = |key, from, to| {
        let during = history.holds_of(key).iter().filter(|it| from < it.start && it.start < to);
        !during.map(|hold| hold.op.worker()).all_unique()
    };

    let granted = history.holds().iter().map(|it| (it.op, it.key, it.wait_start(), it.start));
    let others = history.waits().iter().filter(|wait| wait.flags & flags::ACQUIRE_FAILED == 0);
    let mut waited: HashMap<u32, Nanos> = HashMap::new();
    for (op, key, from, to) in granted.chain(others.map(|it| (it.op, it.key, it.from, it.to))) {
        let time = window.share(from, to);
        let got_nothing = acquisitions.get(op.worker() as usize) == Some(&0);
        if got_nothing || time > least && is_overtaken(key, from, to) {
            *waited.entry(op.worker()).or_default() += time;
        }
    }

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

#[cfg(test)]
mod tests {
    use history::event::{OpId, StepOutcome};
    use history::operation::Operation;

    use super::*;
    use crate::analysis::open_operation::OpenOperation;

    /// The starved workers in a window of 10 s. Each turn has a worker, and the seconds at which it asked
    /// for the lock and got it.
    fn starved(turns: &[(u32, u64, u64)]) -> Option<u64> {
        const SECOND: Nanos = 1_000_000_000;
        let event = r#"{"at":0,"op":0,"key":0,"kind":"finish","outcome":"ok"}"#;
        let blank = OpenOperation::new(&serde_json::from_str(event).unwrap());
        let holds = turns.iter().filter_map(|&(worker, asked, got)| {
            Hold::of(&Operation {
                op: OpId::new(worker, asked),
                acquire_call: asked * SECOND,
                request_sent: asked * SECOND,
                acquire_return: got * SECOND + 1,
                acquired: StepOutcome::Ok,
                definite_end: got * SECOND + 2,
                ..*blank.own()
            })
        });

        let facts = TrialFacts { workers: 3, ..TrialFacts::new("run", "cell") };
        let history = History::new(holds.collect(), Vec::new(), 3);
        starvation(&history, &facts, Window::new(SECOND, 11 * SECOND)).map(|it| it.starved)
    }

    #[test]
    fn a_long_wait_after_a_first_turn_is_starvation_only_if_another_worker_has_several_meanwhile() {
        assert_eq!(starved(&[(0, 1, 1), (1, 3, 3), (1, 4, 4), (0, 2, 12)]), Some(1));
        assert_eq!(starved(&[(0, 1, 1), (1, 1, 4), (2, 1, 7), (0, 2, 10)]), None);
    }
}
