//! The search algorithm: doubles the rate until it fails, bisects, and then confirms the result.
//!
//! A probe is one trial of the search, at one arrival rate. The search keeps no state and is
//! replayed over the saved probes each time. If it needs one that has not run yet, it returns that
//! probe's load as `Err`.

use crate::capacity::probe::Probe;
use crate::capacity::settings::Shape;
use crate::run::capacity::{ProbeSpec, Stage};

/// Bisection ends when the failing rate is within this factor of the passing one.
const BRACKET: f64 = 1.045;
/// The factor by which a rate is lowered if it fails confirmation. It is squared after each step.
const STEP_DOWN: f64 = 0.95;
/// The lowest rate tried, per second, unless a quarter of the starting rate is lower still.
const RATE_MIN: f64 = 2.0;

/// A cursor over the saved probes.
pub(super) struct Replay<'p>(pub(super) std::slice::Iter<'p, Probe>);

/// The probe that confirmed the highest passing rate, and the one that failed at the lowest rate.
pub(super) struct Bracket<'p> {
    pub(super) low: Option<&'p Probe>,
    pub(super) high: Option<&'p Probe>,
}

impl<'p> Replay<'p> {
    /// The next saved probe with this load. Probes with other loads are skipped, because rechecking
    /// the saved trials may have changed the course of the search.
    pub(super) fn probe(&mut self, spec: ProbeSpec) -> Result<&'p Probe, ProbeSpec> {
        self.0.find(|probe| probe.result.spec == spec).ok_or(spec)
    }

    /// Repeats the probe until `needed` more have passed, two have failed or one has a violation.
    /// Returns the last one.
    pub(super) fn vote(
        &mut self,
        spec: ProbeSpec,
        needed: &mut u32,
    ) -> Result<&'p Probe, ProbeSpec> {
        let mut failures = 0;
        loop {
            let probe = self.probe(spec)?;
            if probe.result.passed {
                *needed -= 1;
            } else {
                failures += 1;
            }
            if *needed == 0 || failures == 2 || probe.result.violated {
                return Ok(probe);
            }
        }
    }

    pub(super) fn search(&mut self, shape: &Shape) -> Result<Bracket<'p>, ProbeSpec> {
        let spec =
            |stage, rate| ProbeSpec { stage, rate, keys: shape.keys, workers: shape.workers };
        let floor = RATE_MIN.min(shape.start / 4.0);
        let (mut rate, mut low, mut high) = (shape.start, None, None);
        loop {
            // One passing probe is enough here, because the confirmation below catches a lucky
            // pass.
            let probe = self.vote(spec(Stage::Search, rate), &mut 1)?;
            if probe.result.passed {
                low = Some(rate);
            } else {
                high = Some(probe);
            }
            rate = match (low, high.map(|it| it.result.spec.rate)) {
                (Some(low), None) if low < shape.max_rate => (low * 2.0).min(shape.max_rate),
                (Some(low), Some(high)) if high / low > BRACKET => round((low * high).sqrt()),
                (None, _) if rate > floor => round(rate / 8.0).max(floor),
                _ => break,
            };
        }
        // Confirm the candidate with two passing probes, and lower the rate if that fails. A pass
        // at a higher rate also counts for every lower one, so `needed` is not reset.
        let (mut needed, mut step) = (2, STEP_DOWN);
        while let Some(rate) = low {
            let probe = self.vote(spec(Stage::Confirm, rate), &mut needed)?;
            if probe.result.passed {
                return Ok(Bracket { low: Some(probe), high });
            }
            high = Some(probe);
            low = (rate > floor).then(|| round(rate * step).max(floor));
            step *= step;
        }
        Ok(Bracket { low: None, high })
    }
}

/// Rounds to three significant digits.
fn round(rate: f64) -> f64 {
    format!("{rate:.2e}").parse().unwrap_or(rate)
}
