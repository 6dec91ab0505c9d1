//! How far a run is: what its user sees while it is under way, on the terminal or from outside.

use std::io;
use std::time::Duration;

use results::report::exposition::{head, label, sample};

/// How far a run is. Counts are of the whole run, controls included; nothing of it is a result.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Standing {
    /// Trials that are planned, those to be measured again among them.
    pub trials: usize,
    /// The trial under way, counted from 1; 0 before the first.
    pub current: usize,
    /// What that trial is.
    pub label: String,
    /// Grants in earlier trials.
    pub granted_before: u64,
    /// Grants in the trial under way.
    pub granted: u64,
    /// How long it has been under way.
    pub since: Duration,
    /// The fault that is under way.
    pub fault: Option<String>,
    /// Violations in trials that are judged, of kinds that count, outside controls and cells without any lock.
    pub violations: u64,
    /// About how long everything that follows the trial's start takes.
    pub left: Duration,
}

impl Standing {
    /// About how long the run still takes.
    pub fn remaining(&self) -> Duration {
        self.left.saturating_sub(self.since)
    }

    /// Writes it in the format of OpenMetrics, without the line that ends a page. Times are seconds.
    ///
    /// # Errors
    ///
    /// What the writer says.
    pub fn expose(&self, out: &mut dyn io::Write) -> io::Result<()> {
        let trial = format!("trial=\"{}\"", label(&self.label));
        let fault = self.fault.as_ref().map(|fault| format!("fault=\"{}\"", label(fault)));
        let gauges = [
            ("lockbench_progress_trials", "", "Planned trials.", self.trials as f64),
            ("lockbench_progress_trial", "", "Current trial, starting at 1.", self.current as f64),
            (
                "lockbench_progress_remaining_seconds",
                "seconds",
                "Estimated time remaining.",
                self.remaining().as_secs_f64(),
            ),
        ];
        for (name, unit, help, value) in gauges {
            head(name, ("gauge", unit), help, out)?;
            sample(name, "", Some(value), out)?;
        }
        let counters = [
            (
                "lockbench_progress_grants",
                "Acquisitions so far, including controls.",
                self.granted_before.saturating_add(self.granted),
            ),
            (
                "lockbench_progress_violations",
                "Counted lock violations in checked trials, excluding controls.",
                self.violations,
            ),
        ];
        for (name, help, value) in counters {
            head(name, ("counter", ""), help, out)?;
            sample(&format!("{name}_total"), "", Some(value as f64), out)?;
        }
        head("lockbench_progress_now", ("info", ""), "Current activity.", out)?;
        sample("lockbench_progress_now_info", &trial, Some(1.0), out)?;
        head("lockbench_progress_fault", ("info", ""), "Active fault.", out)?;
        sample(
            "lockbench_progress_fault_info",
            &fault.unwrap_or_default(),
            self.fault.as_ref().map(|_| 1.0),
            out,
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn exposed(standing: &Standing) -> String {
        let mut page = Vec::new();
        standing.expose(&mut page).unwrap();
        String::from_utf8(page).unwrap()
    }

    #[test]
    fn grants_of_earlier_trials_are_counted_on() {
        let standing =
            Standing { granted_before: 40, granted: 2, violations: 3, ..Standing::default() };
        let page = exposed(&standing);
        assert!(page.contains("\nlockbench_progress_grants_total 42\n"), "{page}");
        assert!(page.contains("\nlockbench_progress_violations_total 3\n"), "{page}");
    }

    #[test]
    fn a_fault_stands_there_only_while_it_is_under_way() {
        assert!(!exposed(&Standing::default()).contains("_fault_info"));
        let fault = Some("pause-\"client\"\n".to_owned());
        let page = exposed(&Standing { fault, ..Standing::default() });
        assert!(
            page.contains(r#"lockbench_progress_fault_info{fault="pause-\"client\"\\u{a}"} 1"#),
            "{page}"
        );
    }

    #[test]
    fn a_trial_longer_than_foreseen_leaves_nothing_rather_than_less() {
        let standing = Standing {
            left: Duration::from_secs(1),
            since: Duration::from_secs(2),
            ..Standing::default()
        };
        assert_eq!(standing.remaining(), Duration::ZERO);
    }
}
