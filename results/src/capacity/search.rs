//! Doubling, bisection and confirmation, replayed over the probes so far. `Err` is the probe that is needed next.

use crate::capacity::probe::Probe;
use crate::capacity::settings::Shape;
use crate::run::capacity::{ProbeSpec, Stage};

/// Bisection ends when the bracket is this narrow.
const BRACKET: f64 = 1.045;
/// The first step down from a rate that was not confirmed. Each further one is twice as large.
const STEP_DOWN: f64 = 0.95;
/// The lowest rate tried, unless the work is too long even for that.
const RATE_MIN: f64 = 2.0;

pub(super) struct Replay<'p>(pub(super) std::slice::Iter<'p, Probe>);

/// The probes that confirmed the highest rate and rejected the lowest.
pub(super) struct Bracket<'p> {
    pub(super) low: Option<&'p Probe>,
    pub(super) high: Option<&'p Probe>,
}

impl<'p> Replay<'p> {
    /// The next saved probe with this load. Others are skipped, in case checking them again has changed the path.
    pub(super) fn probe(&mut self, spec: ProbeSpec) -> Result<&'p Probe, ProbeSpec> {
        self.0.find(|probe| probe.result.spec == spec).ok_or(spec)
    }

    /// Probes until `needed` more have passed, two have failed or one has a violation, and returns the last.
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
            // One pass is enough here: a lucky one is caught by the confirmation.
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
        // A pass at a higher rate also counts for every lower one.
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

/// To three significant digits.
fn round(rate: f64) -> f64 {
    format!("{rate:.2e}").parse().unwrap_or(rate)
}
