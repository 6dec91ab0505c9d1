//! The results of a cell that combines faults.

use itertools::Itertools as _;

use crate::metrics::trial_series::FaultOutcome;
use crate::run::CellResult;

/// Prefixes of `per_trial` keys. The name of a fault follows.
const PROVED: &str = "injections.";
const VIOLATED: &str = "violated-injections.";

impl CellResult {
    /// Whether it combines faults that did not run one at a time. Its injections are then not
    /// separate tests of the lock.
    pub fn has_joint_faults(&self) -> bool {
        // Releases up to 0.2.0 show a sequence only by attributing its violations.
        let sequential = self.activity.as_ref().is_some_and(|activity| activity.sequential);
        self.head.faults().count() > 1 && !sequential && self.violated_injections.is_none()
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
    pub fn fault_outcomes(&self) -> impl Iterator<Item = (&str, f64, f64)> {
        self.head.faults().unique().filter_map(|fault| {
            let sum = |prefix: &str| -> Option<f64> {
                Some(self.per_trial.get(&format!("{prefix}{fault}"))?.iter().flatten().sum())
            };
            Some((fault, sum(VIOLATED)?, sum(PROVED)?))
        })
    }
}

#[cfg(test)]
mod tests {
    use crate::run::sample;

    #[test]
    fn a_sequence_is_not_joint_even_if_its_violations_have_no_times() {
        let mut cell = sample::run().cells.remove(0);
        cell.head.fault = "delay+evict".into();
        cell.violated_injections = None;
        assert!(cell.has_joint_faults());
        cell.activity.get_or_insert_default().sequential = true;
        assert!(!cell.has_joint_faults());
    }
}
