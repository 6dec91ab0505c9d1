//! The results of a cell that combines faults.
//!
//! [`CellResult`] is a released type and cannot gain fields, so `per_trial` holds the injection
//! counts of each fault.

use itertools::Itertools as _;

use crate::metrics::trial_series::FaultOutcome;
use crate::run::CellResult;

/// Prefixes of `per_trial` keys. The name of a fault follows.
const PROVED: &str = "injections.";
const VIOLATED: &str = "violated-injections.";

impl CellResult {
    /// Whether it combines faults that did not run one at a time, or whose violations have no
    /// timestamps. Its injections are then not separate tests of the lock.
    pub(crate) fn has_joint_faults(&self) -> bool {
        self.head.fault.contains('+') && self.violated_injections.is_none()
    }

    /// Records the outcomes of `trials`, if each of them ran its faults one at a time.
    pub(crate) fn set_fault_outcomes(&mut self, trials: &[&[FaultOutcome]]) {
        if trials.iter().any(|it| it.is_empty()) {
            return;
        }
        for FaultOutcome { fault, proved, violated } in trials.iter().copied().flatten() {
            for (prefix, count) in [(PROVED, proved), (VIOLATED, violated)] {
                let values = self.per_trial.entry(format!("{prefix}{fault}")).or_default();
                values.push(Some(*count as f64));
            }
        }
    }

    /// For each fault of a sequence: its name, the injections followed by a violation, and all its
    /// confirmed injections. Empty for any other cell.
    pub(crate) fn fault_outcomes(&self) -> impl Iterator<Item = (&str, f64, f64)> {
        self.head.fault.split('+').unique().filter_map(|fault| {
            let sum = |prefix: &str| -> Option<f64> {
                Some(self.per_trial.get(&format!("{prefix}{fault}"))?.iter().flatten().sum())
            };
            Some((fault, sum(VIOLATED)?, sum(PROVED)?))
        })
    }
}
