//! Counts the operations of the load `steps` by its rates.

use hdrhistogram::Histogram;
use history::event::{Nanos, Outcome};
use history::operation::Operation;
use history::trial::TrialFacts;

use crate::analysis::window::Window;
use crate::check::over_time::terms::UserTerms;
use crate::metrics::over_time::load_step::LoadStep;
use crate::metrics::over_time::rounded;

/// The significant digits of the latencies.
const DIGITS: u8 = 3;

/// Accumulates the steps of a trial. The last one lasts for the rest of the window.
pub(crate) struct LoadStepTally<'a> {
    window: Window<'a>,
    slo: Option<Nanos>,
    /// Whether the lock itself is the rate limiter, so that a denied acquire is an answer.
    lapse: bool,
    each: Nanos,
    steps: Vec<Counts>,
}

#[derive(Clone)]
struct Counts {
    times_us: Histogram<u64>,
    in_time: u64,
    served: u64,
    has_unanswered: bool,
}

impl<'a> LoadStepTally<'a> {
    pub(crate) fn new(
        facts: &TrialFacts,
        window: Window<'a>,
        lapse: bool,
        terms: &UserTerms,
    ) -> Self {
        let (count, each) = terms.steps.unwrap_or_default();
        let begun = (0..count).take_while(|step| step.saturating_mul(each) < window.length());
        let times_us = Histogram::new(DIGITS).expect("the number of digits is in range");
        let none = Counts { times_us, in_time: 0, served: 0, has_unanswered: false };
        Self { window, slo: facts.slo_response_ns, lapse, each, steps: vec![none; begun.count()] }
    }

    #[inline]
    pub(crate) fn count(&mut self, operation: &Operation) {
        if self.steps.is_empty() {
            return;
        }
        let Self { slo, lapse, .. } = *self;
        let end = operation.last_seen();
        if let Some(step) = self.at(operation.intended) {
            // The histogram grows as needed, so it accepts every value.
            let _ = step.times_us.record(end.saturating_sub(operation.intended) / 1_000);
            step.in_time += u64::from(slo.is_some_and(|slo| operation.met_slo(slo, lapse)));
            step.has_unanswered |= operation.outcome == Outcome::Cancelled;
        }
        if let Some(step) = self.at(end) {
            step.served += u64::from(operation.was_served(lapse));
        }
    }

    fn at(&mut self, time: Nanos) -> Option<&mut Counts> {
        let index = usize::try_from(self.window.offset(time).checked_div(self.each)?).ok()?;
        let last = self.steps.len() - 1;
        self.steps.get_mut(index.min(last)).filter(|_| self.window.holds(time))
    }

    pub(super) fn finish(self) -> Vec<LoadStep> {
        let count = self.steps.len() as u64;
        let step = |(counts, number): (&Counts, u64)| {
            let end =
                if number + 1 == count { self.window.length() } else { (number + 1) * self.each };
            let per_second =
                |count: u64| rounded(count as f64 * 1e9 / (end - number * self.each) as f64);
            let offered = Some(counts.times_us.len()).filter(|count| *count > 0);
            let time_us = |quantile| offered.map(|_| counts.times_us.value_at_quantile(quantile));
            let percent =
                self.slo.and(offered).map(|all| 100.0 * counts.in_time as f64 / all as f64);
            LoadStep {
                offered_per_second: per_second(counts.times_us.len()),
                served_per_second: per_second(counts.served),
                p50_us: time_us(0.5),
                p99_us: time_us(0.99),
                has_unanswered: counts.has_unanswered,
                attainment: percent.map(|percent| (percent * 100.0).floor() / 10_000.0),
            }
        };
        self.steps.iter().zip(0..).map(step).collect()
    }
}
