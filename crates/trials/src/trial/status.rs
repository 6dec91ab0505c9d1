//! The progress of a run, as shown on the terminal and at the metrics endpoint.

use std::fmt::Display;
use std::io;
use std::time::Duration;

use reports::exposition::{head, label, sample};
use results::capacity::forecast::Forecast;
use results::metrics::rate_bounds::RateBounds;
use results::run::wording::load as show_load;
use text::message::text;

/// An estimated time is rounded to this many seconds, and from `MINUTES_FROM` seconds to minutes.
const SECONDS_STEP: u64 = 10;
const MINUTES_FROM: u64 = 60;

/// The progress of a run. Counts cover the whole run, including controls, and are not results.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Standing {
    /// Planned trials, including repeats.
    pub trials: usize,
    /// The trial that began last, counted from 1; 0 before the first.
    pub current: usize,
    /// The label of the current trial.
    pub label: String,
    /// Acquisitions in earlier trials.
    pub granted_before: u64,
    /// Acquisitions in the trials that are running.
    pub granted: u64,
    /// Elapsed time of the current trial.
    pub since: Duration,
    /// The active fault.
    pub fault: Option<String>,
    /// Violations in the trials checked so far, of the kinds that count towards a verdict. Excludes
    /// controls (trials with a known verdict) and cells without a lock.
    pub violations: u64,
    /// Estimated time from the start of the current trial to the end of the run.
    pub left: Duration,
}

impl Standing {
    /// Estimated time until the run ends.
    pub fn remaining(&self) -> Duration {
        self.left.saturating_sub(self.since)
    }

    /// Writes the progress in the `OpenMetrics` format, without the final EOF line. Times are in
    /// seconds.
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

/// The progress of the capacity searches of a run, at the start of a trial.
#[derive(Debug, Clone, Copy, Default, PartialEq)]
pub struct SearchStanding {
    /// What the current search knows about its rate.
    pub bounds: RateBounds,
    /// Whether those are multiples of a replay or a crowd instead.
    pub is_multiple: bool,
    /// The probes that all searches still need, and the time until the run ends.
    pub left: Forecast,
    /// The controls that have not run yet.
    pub controls: usize,
    /// The trials that the display has counted before those.
    pub done: usize,
}

impl SearchStanding {
    /// The estimate as a message.
    pub fn estimate(&self) -> String {
        let probes = range(self.left.probes_min, self.left.probes_max);
        text!("progress-search-estimate", probes, time = self.time_left(Duration::ZERO))
    }

    /// The bounds as a message; `None` before the first probe.
    pub(super) fn rate(&self) -> Option<String> {
        let show = |load| show_load(load, self.is_multiple.then_some(load));
        Some(match (self.bounds.passed.map(show), self.bounds.failed.map(show)) {
            (Some(low), Some(high)) => {
                let low = low.trim_end_matches(['x', '/', 's']);
                text!("progress-search-between", count = range(low, high))
            }
            (Some(count), None) => text!("progress-search-above", count),
            (None, Some(count)) => text!("progress-search-below", count),
            (None, None) => return None,
        })
    }

    /// The number of trials that the run will have had.
    pub(super) fn trials(&self) -> String {
        let known = self.done + self.controls;
        range(known + self.left.probes_min, known + self.left.probes_max)
    }

    /// The time until the run ends, `since` the start of the current trial. It is rounded outwards,
    /// and never 0, because a trial may take longer than estimated.
    pub(super) fn time_left(&self, since: Duration) -> String {
        let step = |seconds: u64| if seconds < MINUTES_FROM { SECONDS_STEP } else { 60 };
        let show = |seconds: u64| {
            let time = humantime::format_duration(Duration::from_secs(seconds.max(1)));
            time.to_string().replace(' ', "")
        };

        let least = self.left.time_min.saturating_sub(since).as_secs();
        let most = self.left.time_max.saturating_sub(since).as_secs().saturating_add(1);
        let rounded_up = most.checked_next_multiple_of(step(most)).unwrap_or(most);
        range(show(least - least % step(least)), show(rounded_up))
    }
}

/// Formats a range such as `3–5`, or one value if both ends are equal.
pub fn range(from: impl Display, to: impl Display) -> String {
    let from = from.to_string();
    let to = to.to_string();
    if from == to { from } else { format!("{from}–{to}") }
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
    fn acquisitions_accumulate_across_trials() {
        let standing =
            Standing { granted_before: 40, granted: 2, violations: 3, ..Standing::default() };
        let page = exposed(&standing);
        assert!(page.contains("\nlockbench_progress_grants_total 42\n"), "{page}");
        assert!(page.contains("\nlockbench_progress_violations_total 3\n"), "{page}");
    }

    #[test]
    fn fault_is_exposed_only_while_active() {
        assert!(!exposed(&Standing::default()).contains("_fault_info"));
        let fault = Some("pause-\"client\"\n".to_owned());
        let page = exposed(&Standing { fault, ..Standing::default() });
        assert!(
            page.contains(r#"lockbench_progress_fault_info{fault="pause-\"client\"\\u{a}"} 1"#),
            "{page}"
        );
    }

    #[test]
    fn remaining_time_saturates_at_zero() {
        let standing = Standing {
            left: Duration::from_secs(1),
            since: Duration::from_secs(2),
            ..Standing::default()
        };
        assert_eq!(standing.remaining(), Duration::ZERO);
    }
}
