//! Per-second time series over the measurement window.

use history::event::{Nanos, Outcome};
use history::injection::Injection;
use history::operation::Operation;
use history::trial::TrialFacts;
use history::verdict::Finding;

use crate::analysis::window::{SECOND, Window};
use crate::run::{Activity, TrialSeries};

/// The shortest step of the chart of served requests, unless the whole window is shorter.
const STEP_MIN: Nanos = SECOND / 10;
/// The most steps in that chart.
const STEPS_MAX: u64 = 120;

/// Counts per second, by event time. Excludes the warm-up.
pub(crate) struct Series<'a> {
    window: Window<'a>,
    counts: TrialSeries,
    /// The length of a step in `activity`.
    step: Nanos,
    activity: Activity,
    /// Whether the workload uses the lock itself as a rate limiter. A denied acquire is then a
    /// normal answer, and counts as a served request.
    pub(super) lapse: bool,
}

impl<'a> Series<'a> {
    pub(crate) fn new(window: Window<'a>, facts: &TrialFacts) -> Self {
        let zeros = vec![0; usize::try_from(window.length().div_ceil(SECOND)).unwrap_or(0)];
        let counts = TrialSeries {
            trial: facts.trial,
            granted: zeros.clone(),
            denied: zeros.clone(),
            other: zeros.clone(),
            violations: zeros.clone(),
            faults: zeros,
            agent_cpu_us: cpu(facts),
        };

        let steps = (window.length() / STEP_MIN).clamp(1, STEPS_MAX);
        let step = window.length().div_ceil(steps).max(1);
        let activity = Activity {
            step_us: step as f64 / 1e3,
            served: (0..steps).map(|_| 0).collect(),
            ..Activity::default()
        };

        let mut series = Self { window, counts, step, activity, lapse: false };
        for (from, to) in facts.injections.iter().filter_map(Injection::active_interval) {
            series.fault(from, to);
        }
        series
    }

    #[inline]
    pub(crate) fn count(&mut self, operation: &Operation) {
        let at = operation.counted_at();
        let second = self.second(at);
        let column = match operation.outcome {
            Outcome::Granted => &mut self.counts.granted,
            Outcome::Denied => &mut self.counts.denied,
            _ => &mut self.counts.other,
        };
        add(column, second);

        if second.is_some() && operation.was_served(self.lapse) {
            add(
                &mut self.activity.served,
                usize::try_from(self.window.offset(at) / self.step).ok(),
            );
        }
    }

    /// Counts the violations of `finding` that have a timestamp.
    pub(crate) fn violations(&mut self, finding: &Finding) {
        for at in &finding.instants {
            let second = self.second(*at);
            add(&mut self.counts.violations, second);
        }
    }

    /// Counts a fault in each second in which it was active.
    fn fault(&mut self, from: Nanos, to: Nanos) {
        let micros = |at: Nanos| self.window.offset(at) as f64 / 1e3;
        self.activity.faults_us.push((micros(from), micros(to)));

        for (second, count) in (0..).zip(&mut self.counts.faults) {
            let begin = self.window.start + second * SECOND;
            let end = (begin + SECOND).min(self.window.end);
            if from < end && to >= begin {
                *count += 1;
            }
        }
    }

    /// The index of the measured second that contains `at`; `None` if `at` is not measured.
    fn second(&self, at: Nanos) -> Option<usize> {
        if !self.window.holds(at) {
            return None;
        }
        usize::try_from(self.window.offset(at) / SECOND).ok()
    }

    pub(crate) fn finish(self) -> (TrialSeries, Option<Activity>) {
        (self.counts, Some(self.activity))
    }
}

#[inline]
fn add(column: &mut [u64], second: Option<usize>) {
    if let Some(count) = second.and_then(|second| column.get_mut(second)) {
        *count += 1;
    }
}

/// Total CPU time of the agents in each second; `None` if any agent did not report it.
fn cpu(facts: &TrialFacts) -> Option<Vec<u64>> {
    let (first, others) = facts.agents.split_first()?;
    let mut total = first.cpu_per_second_us.clone()?;
    for agent in others {
        let seconds = agent.cpu_per_second_us.as_ref()?;
        if seconds.len() != total.len() {
            return None;
        }
        for (sum, more) in total.iter_mut().zip(seconds) {
            *sum = sum.saturating_add(*more);
        }
    }
    Some(total)
}
