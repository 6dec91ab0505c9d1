//! The steps of a search that no model guides: a bisection with short probes, and a stochastic
//! approximation with long ones.

use super::{Bracket, GAIN, Outcome, Replay};
use crate::capacity::correction::{BRACKET, EXCESS_MAX};
use crate::capacity::scope::{Scope, round};
use crate::run::capacity::{ProbeResult, ProbeSpec, Stage};

/// The divisor of the rate while no rate has passed yet.
const BISECT_DIVISOR: f64 = 8.0;
/// The step down doubles after this many rates have failed at the start of an estimate.
const ESTIMATE_FAILURES_PER_DOUBLING: i32 = 5;

/// The fewest probes of an estimate.
const ESTIMATE_PROBES_MIN: u32 = 4;
/// The most probes of an estimate.
const ESTIMATE_PROBES_MAX: u32 = 12;
/// The operations that are enough for an estimate of p99. Higher percentiles need more.
const ESTIMATE_OPERATIONS: u64 = 40_000;
/// The least excess of a probe whose backlog grew, because that need not have made any operation
/// late yet.
const EXCESS_OF_BACKLOG: f64 = 3.0;
/// The first correction of an estimate is divided by this, and each later one by one more.
const DAMPING: u32 = 3;
/// The largest correction, as the logarithm of its factor.
const CORRECTION_MAX: f64 = 0.1;

impl<'p, P: Outcome> Replay<'p, P> {
    /// Doubles the rate until it fails twice or has a violation, and then bisects.
    pub(super) fn bisect(
        &mut self,
        scope: &Scope<'_>,
        mut rate: f64,
    ) -> Result<Bracket<'p, P>, ProbeSpec> {
        let shape = scope.shape;
        let mut low = None;
        let mut high = None;
        loop {
            let mut probe = self.probe(shape.probe(Stage::Search, rate))?;
            if !probe.result().passed && !probe.result().violated {
                probe = self.probe(probe.result().spec)?;
            }
            if probe.result().passed {
                low = Some(probe);
            } else {
                high = Some(probe);
            }

            rate = match (low.map(P::rate), high.map(P::rate)) {
                (Some(low), None) if low < shape.max_rate => (low * 2.0).min(shape.max_rate),
                (Some(low), Some(high)) if high / low > BRACKET => round((low * high).sqrt()),
                (None, _) if rate > scope.floor() => {
                    round(rate / BISECT_DIVISOR).max(scope.floor())
                }
                _ => return Ok(Bracket { low, high }),
            };
        }
    }

    /// Estimates the limit from a `rate` that short probes passed. They miss rare bursts, so it is
    /// usually too high.
    pub(super) fn estimate(&mut self, scope: &Scope<'_>, mut rate: f64) -> Result<f64, ProbeSpec> {
        let mut failures = 0;
        while !self.probe(scope.shape.probe(Stage::Confirm, rate))?.result().passed {
            if rate <= scope.floor() {
                return Ok(rate);
            }
            rate = scope.lowered(rate, failures / ESTIMATE_FAILURES_PER_DOUBLING);
            failures += 1;
        }
        self.refine(scope, rate, GAIN)
    }

    /// Moves `rate` to where as many operations are late as the SLO allows, by stochastic
    /// approximation (Robbins-Monro). `gain` is like [`GAIN`]. With lanes, each rate gets two probes,
    /// which run side by side.
    pub(super) fn refine(
        &mut self,
        scope: &Scope<'_>,
        mut rate: f64,
        gain: f64,
    ) -> Result<f64, ProbeSpec> {
        let shape = scope.shape;
        let samples = self.percentile.samples_needed();
        let enough = ESTIMATE_OPERATIONS * samples.div_ceil(100);
        let mut operations = 0_u64;
        let has_lanes = scope.prediction.is_some_and(|it| it.wave > 0);
        let mut probed = rate;
        for done in 0..ESTIMATE_PROBES_MAX {
            let is_twin = has_lanes && done % 2 == 1 && probed <= self.safe_rate(scope);
            if !is_twin {
                if done >= ESTIMATE_PROBES_MIN && operations >= enough {
                    break;
                }
                probed = rate;
            }

            let spec = shape.probe(Stage::Confirm, round(probed).min(shape.max_rate));
            let ProbeResult { offered, attainment, backlog_grew, .. } = *self.probe(spec)?.result();
            operations = operations.saturating_add(offered);

            // Raise the rate if fewer operations were late than allowed, and lower it if more were.
            let least = if backlog_grew { EXCESS_OF_BACKLOG } else { 0.0 };
            let excess = ((1.0 - attainment) * samples as f64).clamp(least, EXCESS_MAX);
            let correction = gain * (1.0 - excess) / f64::from(done + DAMPING);
            rate *= correction.clamp(-CORRECTION_MAX, CORRECTION_MAX).exp();
            rate = rate.min(self.safe_rate(scope)).max(scope.floor());
        }
        Ok(rate)
    }
}
