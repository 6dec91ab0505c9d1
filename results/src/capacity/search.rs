//! The search algorithm: brackets the rate with short probes, estimates it with long ones, and
//! confirms a rate just below the estimate. See `docs/decisions/0022-capacity-estimate.md`.
//!
//! A probe is one trial of the search, at one arrival rate. The search keeps no state and is
//! replayed over the saved probes each time. If it needs one that has not run yet, it returns that
//! probe's load as `Err`.

use itertools::Itertools as _;

use crate::capacity::pool::Pool;
use crate::capacity::probe::Probe;
use crate::capacity::settings::Shape;
use crate::run::capacity::{ProbeResult, ProbeSpec, Stage};
use crate::stats::rank::Rank;

/// Bisection ends when the failing rate is within this factor of the passing one.
const BRACKET: f64 = 1.045;
/// The factor by which a rate is lowered after a failure. The estimate is lowered by it too, to
/// give the first rate to confirm.
const STEP_DOWN: f64 = 0.95;
/// The lowest rate tried, per second, unless a quarter of the starting rate is lower still.
const RATE_MIN: f64 = 2.0;

/// The divisor of the rate while no rate has passed yet.
const BISECT_DIVISOR: f64 = 8.0;
/// The step down doubles after this many rates have failed their confirmation.
const CONFIRM_FAILURES_PER_DOUBLING: i32 = 3;
/// The step down doubles after this many rates have failed at the start of an estimate.
const ESTIMATE_FAILURES_PER_DOUBLING: i32 = 5;

/// The fewest probes of an estimate.
const ESTIMATE_PROBES_MIN: u32 = 4;
/// The most probes of an estimate.
const ESTIMATE_PROBES_MAX: u32 = 12;
/// The operations that are enough for an estimate of p99. Higher percentiles need more.
const ESTIMATE_OPERATIONS: u64 = 40_000;
/// In a typical queue, raising the rate by this share multiplies the late operations by about e.
const GAIN: f64 = 0.07;
/// The cap on a probe's excess: its late operations as a multiple of those allowed. It limits the
/// effect of one stall.
const EXCESS_MAX: f64 = 4.5;
/// The least excess of a probe whose backlog grew, because that need not have made any operation
/// late yet.
const EXCESS_OF_BACKLOG: f64 = 3.0;
/// The first correction of an estimate is divided by this, and each later one by one more.
const DAMPING: u32 = 3;

/// What the search reads of a probe, which is saved or, in a forecast, assumed.
pub(super) trait Outcome {
    fn result(&self) -> &ProbeResult;

    fn rate(&self) -> f64 {
        self.result().spec.rate
    }
}

impl Outcome for Probe {
    fn result(&self) -> &ProbeResult {
        &self.result
    }
}

impl Outcome for ProbeResult {
    fn result(&self) -> &ProbeResult {
        self
    }
}

impl ProbeResult {
    /// A probe that never ran, in which all or none of the `offered` operations met the SLO.
    pub(super) const fn assumed(spec: ProbeSpec, offered: u64, passed: bool) -> Self {
        Self {
            trial: 0,
            spec,
            offered,
            served_per_second: spec.rate,
            attainment: if passed { 1.0 } else { 0.0 },
            latency_us: None,
            backlog_grew: false,
            violated: false,
            passed,
        }
    }
}

/// A cursor over the saved probes.
pub(super) struct Replay<'p, P = Probe> {
    all: &'p [P],
    next: usize,
    percentile: Rank,
}

/// A probe that confirmed the answer, and one that failed at a rate just above it.
pub(super) struct Bracket<'p, P = Probe> {
    pub(super) low: Option<&'p P>,
    pub(super) high: Option<&'p P>,
}

/// The joint result of the probes of one load.
pub(super) struct Confirmation<'p, P = Probe> {
    pub(super) passed: bool,
    /// The last probe whose own result equals `passed`, or else the last probe.
    pub(super) probe: &'p P,
}

impl<'p, P: Outcome> Replay<'p, P> {
    pub(super) const fn new(all: &'p [P], percentile: Rank) -> Self {
        Self { all, next: 0, percentile }
    }

    /// The next saved probe with this load. Probes with other loads are skipped, because rechecking
    /// the saved trials may have changed the course of the search.
    pub(super) fn probe(&mut self, spec: ProbeSpec) -> Result<&'p P, ProbeSpec> {
        let skipped = self.all[self.next..].iter().position(|probe| probe.result().spec == spec);
        self.next += skipped.ok_or(spec)? + 1;
        Ok(&self.all[self.next - 1])
    }

    /// Takes the next probes with this load until they confirm or reject it.
    pub(super) fn verify(&mut self, spec: ProbeSpec) -> Result<Confirmation<'p, P>, ProbeSpec> {
        let mut probes = Vec::new();
        loop {
            probes.push(self.probe(spec)?);
            if let Some(confirmation) = self.decide(&probes) {
                return Ok(confirmation);
            }
        }
    }

    /// Like `verify`, but with all saved probes of this load, as the results table shows them.
    fn confirm(&self, spec: ProbeSpec) -> Result<Confirmation<'p, P>, ProbeSpec> {
        let probes = self.all.iter().filter(|probe| probe.result().spec == spec).collect_vec();
        self.decide(&probes).ok_or(spec)
    }

    /// The joint result of `probes`; `None` if it takes another probe.
    fn decide(&self, probes: &[&'p P]) -> Option<Confirmation<'p, P>> {
        let passed =
            Pool::of(probes.iter().map(|probe| probe.result())).confirms(self.percentile)?;
        let typical = probes.iter().rfind(|probe| probe.result().passed == passed);
        Some(Confirmation { passed, probe: typical.or(probes.last())? })
    }

    /// Finds the highest rate that its probes confirm.
    pub(super) fn search(&mut self, shape: &Shape) -> Result<Bracket<'p, P>, ProbeSpec> {
        let bracket = self.bisect(shape)?;
        let Some(start) = bracket.low.map(P::rate) else { return Ok(bracket) };

        // No rate failed, so the bisection ended at the highest rate allowed.
        if bracket.high.is_none() {
            let at_ceiling = self.confirm(shape.probe(Stage::Confirm, start))?;
            if at_ceiling.passed {
                return Ok(Bracket { low: Some(at_ceiling.probe), high: None });
            }
        }

        let estimate = self.estimate(shape, start)?;
        self.confirm_below(shape, estimate)
    }

    /// Lowers the rate from `estimate` until its probes confirm it, or it reaches the floor.
    fn confirm_below(&mut self, shape: &Shape, estimate: f64) -> Result<Bracket<'p, P>, ProbeSpec> {
        // The answer stays below a rate that failed, which is the evidence for the bottleneck.
        let failed = self.searched().filter(|probe| !probe.result().passed);
        let failed = failed.sorted_by(|one, other| one.rate().total_cmp(&other.rate()));
        let mut high = failed.find_or_last(|probe| probe.rate() >= estimate);
        let mut rate = high.map_or(estimate, |probe| probe.rate().min(estimate));

        for failures in 0.. {
            rate = shape.lowered(rate, failures / CONFIRM_FAILURES_PER_DOUBLING);
            let Confirmation { passed, probe } = self.confirm(shape.probe(Stage::Confirm, rate))?;
            if passed {
                // Probes of a target rate belong to this answer only if they ran after it.
                let last =
                    self.all.iter().rposition(|saved| saved.result().spec == probe.result().spec);
                self.next = self.next.max(last.unwrap_or(0));
                return Ok(Bracket { low: Some(probe), high });
            }

            high = Some(probe);
            if rate <= shape.floor() {
                break;
            }
        }
        Ok(Bracket { low: None, high })
    }

    /// Doubles the rate until it fails twice or has a violation, and then bisects.
    fn bisect(&mut self, shape: &Shape) -> Result<Bracket<'p, P>, ProbeSpec> {
        let mut rate = shape.start;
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
                (None, _) if rate > shape.floor() => {
                    round(rate / BISECT_DIVISOR).max(shape.floor())
                }
                _ => return Ok(Bracket { low, high }),
            };
        }
    }

    /// Estimates the rate at which as many operations are late as the SLO allows, by stochastic
    /// approximation (Robbins-Monro).
    fn estimate(&mut self, shape: &Shape, mut rate: f64) -> Result<f64, ProbeSpec> {
        // Short probes miss rare bursts, so `rate` is usually too high.
        let mut failures = 0;
        while !self.probe(shape.probe(Stage::Confirm, rate))?.result().passed {
            if rate <= shape.floor() {
                return Ok(rate);
            }
            rate = shape.lowered(rate, failures / ESTIMATE_FAILURES_PER_DOUBLING);
            failures += 1;
        }

        let samples = self.percentile.samples_needed();
        let enough = ESTIMATE_OPERATIONS * samples.div_ceil(100);
        let mut operations = 0_u64;
        for done in 0..ESTIMATE_PROBES_MAX {
            if done >= ESTIMATE_PROBES_MIN && operations >= enough {
                break;
            }

            let spec = shape.probe(Stage::Confirm, round(rate).min(shape.max_rate));
            let ProbeResult { offered, attainment, backlog_grew, .. } = *self.probe(spec)?.result();
            operations = operations.saturating_add(offered);

            // Raise the rate if fewer operations were late than allowed, and lower it if more were.
            let least = if backlog_grew { EXCESS_OF_BACKLOG } else { 0.0 };
            let excess = ((1.0 - attainment) * samples as f64).clamp(least, EXCESS_MAX);
            rate *= (GAIN * (1.0 - excess) / f64::from(done + DAMPING)).exp();
            rate = rate.min(self.safe_rate(shape)).max(shape.floor());
        }
        Ok(rate)
    }

    /// The probes so far that had the configuration of the scenario and an arrival rate.
    fn searched(&self) -> impl Iterator<Item = &'p P> + use<'p, P> {
        let probes = self.all[..self.next].iter();
        probes.filter(|probe| matches!(probe.result().spec.stage, Stage::Search | Stage::Confirm))
    }

    /// The highest rate that may still be tried: a step below every violation so far.
    fn safe_rate(&self, shape: &Shape) -> f64 {
        let violated = self.searched().filter(|probe| probe.result().violated);
        violated.map(|probe| probe.rate() * STEP_DOWN).fold(shape.max_rate, f64::min)
    }
}

impl Shape {
    /// A probe with the keys and workers of the scenario.
    pub(super) const fn probe(&self, stage: Stage, rate: f64) -> ProbeSpec {
        ProbeSpec { stage, rate, keys: self.keys, workers: self.workers }
    }

    fn floor(&self) -> f64 {
        RATE_MIN.min(self.start / 4.0)
    }

    /// Lowers `rate` by a step that is doubled `doublings` times.
    fn lowered(&self, rate: f64, doublings: i32) -> f64 {
        round(rate * STEP_DOWN.powf(2_f64.powi(doublings))).max(self.floor())
    }
}

/// Rounds to three significant digits.
fn round(rate: f64) -> f64 {
    format!("{rate:.2e}").parse().unwrap_or(rate)
}
