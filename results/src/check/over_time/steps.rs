//! Counts the operations of a trial by time.
//!
//! The counts have short steps, so that a brief peak in a long trial keeps its height. The chart
//! joins several of them into each of its own.

use std::ops::Range;

use hdrhistogram::Histogram;
use history::event::{Nanos, Outcome, flags};
use history::operation::Operation;
use history::trial::TrialFacts;

use crate::analysis::window::{SECOND, Window};
use crate::metrics::over_time::chart::Chart;
use crate::metrics::over_time::period::Period;
use crate::metrics::over_time::rounded;
use crate::stats::intervals::union;

const MILLISECOND: Nanos = 1_000_000;
/// The lengths that a step of the chart can have, in milliseconds.
const CHART_STEPS_MS: [u64; 18] = [
    100, 200, 500, 1_000, 2_000, 5_000, 10_000, 20_000, 30_000, 60_000, 120_000, 300_000, 600_000,
    1_800_000, 3_600_000, 7_200_000, 21_600_000, 43_200_000,
];
/// The most steps of a chart.
const CHART_STEPS_MAX: u64 = 120;
/// Steps with fewer requests than this are noisy. They are lengthened up to a second, while at
/// least `CHART_STEPS_MIN` remain.
const REQUESTS_PER_STEP: u64 = 25;
const CHART_STEPS_MIN: u64 = 10;
/// The most steps of the counts in one step of the chart.
const STEPS_PER_CHART_STEP: u64 = 50;
/// The significant digits of the latencies in a chart.
const DIGITS: u8 = 2;

/// What happened in some steps.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Counts {
    /// The requests that were scheduled.
    pub(super) offered: u64,
    /// Those of `offered` that were retries.
    pub(super) retries: u64,
    /// Those of `offered` that were not served within the SLO.
    pub(super) missed: u64,
    /// Those of `offered` that timed out, whenever they did.
    pub(super) will_time_out: u64,
    /// Those of `offered` that failed, whenever they did.
    pub(super) will_fail: u64,
    /// The requests that ended as served.
    pub(super) served: u64,
    /// The requests that ended with a timeout.
    pub(super) timeouts: u64,
    /// The requests that ended with an error.
    pub(super) errors: u64,
}

impl Counts {
    /// The requests that would have been offered without retries.
    pub(super) const fn first_attempts(&self) -> u64 {
        self.offered - self.retries
    }
}

/// The counts of each step of a window. The last step takes the rest of the window.
pub(super) struct StepCounts {
    pub(super) step: Nanos,
    pub(super) length: Nanos,
    pub(super) all: Vec<Counts>,
}

impl StepCounts {
    pub(super) fn new(step: Nanos, length: Nanos) -> Self {
        Self { step, length, all: vec![Counts::default(); steps_in(length, step)] }
    }

    /// The number of steps that make a second; at least 1, and at most all.
    pub(super) fn second(&self) -> usize {
        steps_in(SECOND, self.step).min(self.all.len())
    }

    pub(super) fn sum(&self, steps: Range<usize>) -> Counts {
        self.all[steps].iter().fold(Counts::default(), |sum, more| Counts {
            offered: sum.offered + more.offered,
            retries: sum.retries + more.retries,
            missed: sum.missed + more.missed,
            will_time_out: sum.will_time_out + more.will_time_out,
            will_fail: sum.will_fail + more.will_fail,
            served: sum.served + more.served,
            timeouts: sum.timeouts + more.timeouts,
            errors: sum.errors + more.errors,
        })
    }

    /// The part of the window that `steps` cover.
    pub(super) fn period(&self, steps: Range<usize>) -> Period {
        let begins_us = |index: usize| {
            let at = if index == self.all.len() { self.length } else { index as u64 * self.step };
            at / 1_000
        };
        Period { from_us: begins_us(steps.start), to_us: begins_us(steps.end) }
    }

    /// The sum of the steps of `period`.
    pub(super) fn within(&self, period: Period) -> Counts {
        let last = self.index((period.to_us * 1_000).saturating_sub(1));
        self.sum(self.index(period.from_us * 1_000)..last + 1)
    }

    /// The rate of `count` in `steps`.
    pub(super) fn per_second(&self, steps: Range<usize>, count: fn(&Counts) -> u64) -> f64 {
        let seconds = self.period(steps.clone()).length_us().max(1) as f64 / 1e6;
        rounded(count(&self.sum(steps)) as f64 / seconds)
    }

    /// The step that contains `offset`.
    #[inline]
    fn index(&self, offset: Nanos) -> usize {
        usize::try_from(offset / self.step).unwrap_or(usize::MAX).min(self.all.len() - 1)
    }
}

/// The waits that began and ended within one step of the chart.
#[derive(Clone, Copy, Default)]
struct WaitEdges {
    /// How many more began than ended.
    surplus: i64,
    /// The sum of the offsets of the ends, less that of the beginnings.
    offsets: i128,
}

/// Accumulates the counts and the chart of a trial, one operation at a time.
pub(crate) struct StepTally<'a> {
    window: Window<'a>,
    slo: Option<Nanos>,
    /// Whether the lock itself is the rate limiter, so that a denied acquire is no timeout.
    lapse: bool,
    pub(super) counts: StepCounts,
    /// The number of steps of `counts` in one step of the chart.
    joined: usize,
    /// For each step of the chart, the times of the requests that were scheduled in it, in
    /// microseconds.
    times: Vec<Histogram<u64>>,
    /// For each step of the chart, whether one of those requests still waited at the end.
    has_unanswered: Vec<bool>,
    waits: Vec<WaitEdges>,
}

impl<'a> StepTally<'a> {
    pub(crate) fn new(facts: &TrialFacts, window: Window<'a>, lapse: bool) -> Self {
        let finished = facts.agents.iter().filter_map(|agent| agent.finished);
        let requests = facts.scheduled.unwrap_or_else(|| finished.fold(0, u64::saturating_add));
        let chart_step = chart_step(window.length(), requests);
        let step = (chart_step / STEPS_PER_CHART_STEP).max(CHART_STEPS_MS[0] * MILLISECOND);

        let chart_steps = steps_in(window.length(), chart_step);
        let histogram = Histogram::new(DIGITS).expect("the number of digits is in range");
        Self {
            window,
            slo: facts.slo_response_ns,
            lapse,
            counts: StepCounts::new(step, window.length()),
            joined: steps_in(chart_step, step),
            times: vec![histogram; chart_steps],
            has_unanswered: vec![false; chart_steps],
            waits: vec![WaitEdges::default(); chart_steps],
        }
    }

    #[inline]
    pub(crate) fn count(&mut self, operation: &Operation) {
        let end = operation.last_seen();
        let timed_out = u64::from(operation.timed_out(self.lapse));
        let failed = u64::from(operation.failed());

        let scheduled = self.window.offset(operation.intended);
        if self.window.holds(operation.intended) {
            let index = self.counts.index(scheduled);
            let counts = &mut self.counts.all[index];
            counts.offered += 1;
            counts.retries += u64::from(operation.flags & flags::RETRY != 0);
            counts.will_time_out += timed_out;
            counts.will_fail += failed;
            if self.slo.is_some_and(|slo| !operation.met_slo(slo, self.lapse)) {
                counts.missed += 1;
            }

            // The histogram grows as needed, so it accepts every value.
            let index = self.chart_index(index);
            let _ = self.times[index].record(end.saturating_sub(operation.intended) / 1_000);
            if operation.outcome == Outcome::Cancelled && !self.window.holds(end) {
                self.has_unanswered[index] = true;
            }
        }

        if self.window.holds(end) {
            let index = self.counts.index(self.window.offset(end));
            let counts = &mut self.counts.all[index];
            counts.served += u64::from(operation.was_served(self.lapse));
            counts.timeouts += timed_out;
            counts.errors += failed;
        }

        let waited_until =
            if operation.acquire_return == 0 { end } else { operation.acquire_return };
        self.count_wait(scheduled, self.window.offset(waited_until));
    }

    /// Counts a wait between two offsets in the window.
    #[inline]
    fn count_wait(&mut self, from: Nanos, to: Nanos) {
        if from >= to {
            return;
        }

        let first = self.chart_index(self.counts.index(from));
        self.waits[first].surplus += 1;
        self.waits[first].offsets -= i128::from(from);

        let last = self.chart_index(self.counts.index(to));
        self.waits[last].surplus -= 1;
        self.waits[last].offsets += i128::from(to);
    }

    /// The step of the chart that contains the step `index` of the counts.
    #[inline]
    fn chart_index(&self, index: usize) -> usize {
        (index / self.joined).min(self.times.len() - 1)
    }

    /// The chart of the requests.
    pub(super) fn chart(&self) -> Chart {
        let last = self.times.len() - 1;
        let steps = (0..=last).map(|index| {
            let end = if index == last { self.counts.all.len() } else { (index + 1) * self.joined };
            index * self.joined..end
        });
        let rates = |count| steps.clone().map(|it| self.counts.per_second(it, count)).collect();
        let times_us = |quantile| {
            let of_step = |times: &Histogram<u64>| {
                (!times.is_empty()).then(|| times.value_at_quantile(quantile))
            };
            self.times.iter().map(of_step).collect()
        };

        Chart {
            step_us: self.counts.step * self.joined as u64 / 1_000,
            length_us: self.counts.length / 1_000,
            slo_us: self.slo.map(|slo| slo / 1_000),
            offered: rates(|counts| counts.offered),
            served: rates(|counts| counts.served),
            timeouts: rates(|counts| counts.timeouts),
            errors: rates(|counts| counts.errors),
            p50_us: times_us(0.5),
            p99_us: times_us(0.99),
            unanswered: self.unanswered(steps.clone().map(|it| self.counts.period(it))),
            waiting: self.waiting(steps.clone().map(|it| self.counts.period(it))),
            ..Chart::default()
        }
    }

    /// Those of `periods`, the steps of the chart, that have unanswered requests. Neighbours are
    /// joined.
    fn unanswered(&self, periods: impl Iterator<Item = Period>) -> Vec<Period> {
        let steps = periods.zip(&self.has_unanswered).filter(|(_, has_any)| **has_any);
        let joined = union(steps.map(|(period, _)| (period.from_us, period.to_us)));
        joined.map(|(from_us, to_us)| Period { from_us, to_us }).collect()
    }

    /// The mean number of waiting requests in each of `periods`, the steps of the chart.
    fn waiting(&self, periods: impl Iterator<Item = Period>) -> Vec<f64> {
        let mut open = 0;
        let means = periods.zip(&self.waits).map(|(period, edges)| {
            // The waits that are open at an edge of the step count as if they began or ended there.
            let from = i128::from(period.from_us) * 1_000;
            let to = i128::from(period.to_us) * 1_000;
            let open_before = open;
            open += i128::from(edges.surplus);

            let waited = edges.offsets + open * to - open_before * from;
            rounded(waited as f64 / (to - from).max(1) as f64)
        });
        means.collect()
    }
}

/// The length of a step in the chart of a window of `length` with that many `requests`.
fn chart_step(length: Nanos, requests: u64) -> Nanos {
    let for_size = length / CHART_STEPS_MAX;
    let for_noise = (length / requests.max(1)).saturating_mul(REQUESTS_PER_STEP);
    let least = for_size.max(for_noise.min(SECOND).min(length / CHART_STEPS_MIN));

    let mut steps = CHART_STEPS_MS.into_iter().map(|step| step * MILLISECOND);
    steps.find(|step| *step >= least).unwrap_or(least)
}

/// The nearest whole number of `step`s in `length`; at least 1.
fn steps_in(length: Nanos, step: Nanos) -> usize {
    usize::try_from((length + step / 2) / step).unwrap_or(usize::MAX).max(1)
}
