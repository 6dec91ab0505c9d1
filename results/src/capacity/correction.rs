//! Corrects a predicted rate by the long probes that ran near it. A probe is one trial of a
//! capacity search, at one arrival rate.
//!
//! The rate moves in growing steps until one probe has passed and one has failed. Between them, the
//! late operations of the probes near the limit give the estimate. A queue that fails abruptly has
//! no such probes, and is bisected.

use crate::capacity::scope::Prediction;
use crate::run::capacity::ProbeResult;
use crate::stats::percentiles::Percentile;

/// Bisection ends when the failing rate is within this factor of the passing one.
pub(super) const BRACKET: f64 = 1.045;
/// The cap on a probe's excess: its late operations as a multiple of those allowed. It limits the
/// effect of one stall, and a probe above it is overloaded.
pub const EXCESS_MAX: f64 = 4.5;
/// A probe with a smaller excess says only that the limit is higher.
const EXCESS_MIN: f64 = 0.1;

/// The first step away from a prediction is this share of its gain.
const STEP_OF_GAIN: f64 = 0.4;
/// The smallest and the largest step, as the logarithm of their factor.
const STEP_MIN: f64 = 0.025;
const STEP_MAX: f64 = 1.4;
/// A step goes this many times as far as the predicted slope suggests, so that it crosses the limit.
const OVERSHOOT: f64 = 1.6;
/// A bracket wider than this factor is narrowed first, because a slope holds only nearby.
const WIDE: f64 = 1.25;
/// Probes count towards the estimate up to this factor outside the bracket.
const NEARBY: f64 = 1.15;
/// The estimate is at most this factor outside the bracket, whose two probes are noisy.
const LEEWAY: f64 = 1.03;

/// The standard deviation of a predicted slope, as a share of it. An unfair lock has about half.
const SLOPE_DOUBT: f64 = 0.4;
/// A fitted slope is at least this share of the predicted one.
const FLATTEST: f64 = 0.3;
/// The relative noise of an excess that remains however many operations a probe has.
const PROBE_NOISE: f64 = 0.1;

/// The fewest probes near the limit that give an estimate.
const NEAR_PROBES_MIN: usize = 2;
/// They are enough once the SLO allows them this many late operations together.
const LATE_ENOUGH: f64 = 55.0;
/// No more probes than this are spent within a bracket.
const PROBES_MAX: usize = 12;

/// An estimate within this factor of the prediction supports the model.
const AGREEMENT: f64 = 1.16;
/// So does a probe whose excess is within this share of the expected one, plus [`DEVIATIONS`].
const EXCESS_TOLERANCE: f64 = 0.3;
/// Probes that are expected to have a larger excess are not compared, because the slope flattens there.
const COMPARED_EXCESS_MAX: f64 = 2.0;
/// The standard deviations by which a count of late operations may differ from the expected one.
const DEVIATIONS: f64 = 2.0;

/// What follows the probes so far.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) enum Step {
    /// A probe at this rate.
    Probe(f64),
    /// This estimate of the limit.
    Estimate(f64),
}

/// The long probes of a search that began at a prediction.
pub(super) struct Correction {
    prediction: Prediction,
    /// The first step, as the logarithm of its factor.
    step: f64,
    /// The most probes near the limit that an estimate waits for.
    near_probes_max: usize,
    samples: f64,
    seen: Vec<Seen>,
    /// The probes of a first wave that do not count as steps away from the prediction.
    simultaneous: usize,
}

/// One probe.
#[derive(Debug, Clone, Copy)]
struct Seen {
    rate: f64,
    /// The late operations that the SLO allows it.
    allowed: f64,
    /// Its late operations, as a multiple of those allowed.
    excess: f64,
    passed: bool,
    violated: bool,
    /// Whether it failed by more than its excess can measure.
    is_overloaded: bool,
}

impl Seen {
    fn is_near(&self) -> bool {
        !self.is_overloaded && self.excess >= EXCESS_MIN
    }

    /// The inverse of the variance of the logarithm of its excess.
    fn weight(&self) -> f64 {
        1.0 / (1.0 / (self.allowed * self.excess) + PROBE_NOISE.powi(2))
    }
}

/// The excess as a power of the rate.
struct Line {
    /// The rate at which the excess is 1.
    limit: f64,
    /// The exponent.
    slope: f64,
}

impl Correction {
    pub(super) fn new(
        prediction: Prediction,
        percentile: Percentile,
        near_probes_max: usize,
    ) -> Self {
        Self {
            prediction,
            step: STEP_MIN.max(STEP_OF_GAIN * prediction.gain),
            near_probes_max,
            samples: percentile.samples_needed() as f64,
            seen: Vec::new(),
            simultaneous: 0,
        }
    }

    /// Makes the first step a doubling, for a prediction that is only a guess.
    pub(super) const fn with_wide_steps(mut self) -> Self {
        self.step = std::f64::consts::LN_2;
        self
    }

    pub(super) fn add(&mut self, probe: &ProbeResult) {
        let rate = probe.spec.rate;
        let excess = (1.0 - probe.attainment) * self.samples;
        let is_overloaded =
            probe.violated || probe.backlog_grew || excess > EXCESS_MAX || probe.attainment <= 0.0;

        // A stall can overload any probe, so a later pass overrules that.
        if probe.passed {
            self.seen.retain(|it| !it.is_overloaded || it.violated || it.rate > rate);
        }
        self.seen.push(Seen {
            rate,
            allowed: probe.offered as f64 / self.samples,
            excess,
            passed: probe.passed,
            violated: probe.violated,
            is_overloaded,
        });
    }

    /// Adds `probes` that ran side by side, which count as two steps.
    pub(super) fn add_wave<'p>(&mut self, probes: impl Iterator<Item = &'p ProbeResult>) {
        probes.for_each(|probe| self.add(probe));
        self.simultaneous = self.seen.len().saturating_sub(2);

        // The next step starts from the last probe, which must be the outermost.
        if self.seen.iter().all(|it| !it.passed) {
            self.seen.reverse();
        }
    }

    pub(super) fn next(&self) -> Step {
        let rates =
            |passed| self.seen.iter().filter(move |it| it.passed == passed).map(|it| it.rate);
        match (rates(true).reduce(f64::max), rates(false).reduce(f64::min)) {
            (Some(passed), Some(failed)) => self.within(passed, failed),
            (Some(passed), None) => Step::Probe(passed * self.stride()),
            (None, Some(failed)) => Step::Probe(failed / self.stride()),
            (None, None) => Step::Probe(self.prediction.rate),
        }
    }

    /// The factor to the next rate while all probes have passed, or all have failed.
    fn stride(&self) -> f64 {
        let doubled =
            self.seen.iter().skip(1 + self.simultaneous).fold(self.step, |step, _| 2.0 * step);
        let excess = self.seen.last().map_or(1.0, |last| last.excess.max(EXCESS_MIN));
        doubled.max(OVERSHOOT * self.prediction.gain * excess.ln().abs()).min(STEP_MAX).exp()
    }

    /// The step between the highest rate that `passed` and the lowest that `failed`. Near the
    /// limit, noise may have put them in either order.
    fn within(&self, passed: f64, failed: f64) -> Step {
        let low = passed.min(failed);
        let high = passed.max(failed);
        let zone = low / NEARBY..=high * NEARBY;
        let near: Vec<_> =
            self.seen.iter().filter(|it| it.is_near() && zone.contains(&it.rate)).collect();
        let fitted = self.fit(&near).map(|line| line.limit.clamp(low / LEEWAY, high * LEEWAY));

        let width = failed / passed;
        let middle = (low * high).sqrt();
        if self.seen.len() >= PROBES_MAX {
            return Step::Estimate(fitted.unwrap_or(low));
        }
        if width > WIDE {
            let reach = width.powf(0.25);
            return Step::Probe(fitted.unwrap_or(middle).clamp(middle / reach, middle * reach));
        }

        if let Some(fitted) = fitted {
            let allowed: f64 = near.iter().map(|it| it.allowed).sum();
            let is_enough = near.len() >= NEAR_PROBES_MIN && allowed >= LATE_ENOUGH
                || near.len() >= self.near_probes_max;
            let is_bounded = self.seen.iter().any(|it| it.is_overloaded && it.rate <= fitted);
            if !is_bounded {
                return if is_enough { Step::Estimate(fitted) } else { Step::Probe(fitted) };
            }
        }

        if width > BRACKET {
            return Step::Probe(middle);
        }

        // One failure may have been a stall.
        let failures = self.seen.iter().filter(|it| !it.passed);
        let is_certain = failures.clone().count() > 1 || failures.clone().any(|it| it.violated);
        if is_certain { Step::Estimate(low) } else { Step::Probe(failed) }
    }

    /// The line through `probes`, by weighted least squares. Its slope stays near the predicted one
    /// unless their rates are far enough apart to tell otherwise.
    fn fit(&self, probes: &[&Seen]) -> Option<Line> {
        let total = probes.iter().map(|it| it.weight()).reduce(|sum, weight| sum + weight)?;
        let sum =
            |of: &dyn Fn(&Seen) -> f64| probes.iter().map(|it| it.weight() * of(it)).sum::<f64>();
        let log_rate = sum(&|it| it.rate.ln()) / total;
        let log_excess = sum(&|it| it.excess.ln()) / total;

        let predicted = 1.0 / self.prediction.gain;
        let trust = (SLOPE_DOUBT * predicted).powi(-2);
        let covariance = sum(&|it| (it.rate.ln() - log_rate) * (it.excess.ln() - log_excess));
        let variance = sum(&|it| (it.rate.ln() - log_rate).powi(2));
        let slope = (covariance + trust * predicted) / (variance + trust);

        let slope = slope.max(FLATTEST * predicted);
        Some(Line { limit: (log_rate - log_excess / slope).exp(), slope })
    }

    /// Whether the probes behaved as the model of the lock does, with its limit at `estimate`.
    /// Otherwise their arrivals were not typical, and so few probes are too noisy.
    pub(super) fn supports_model(&self, estimate: f64) -> bool {
        let near: Vec<_> = self.seen.iter().filter(|it| it.is_near()).collect();
        let slope = self.fit(&near).map_or(1.0 / self.prediction.gain, |line| line.slope);

        let is_expected = |probe: &Seen| {
            let expected = (probe.rate / estimate).powf(slope);
            let noise = (expected.max(EXCESS_MIN) / probe.allowed).sqrt();
            let tolerance = EXCESS_TOLERANCE * expected.max(1.0) + DEVIATIONS * noise;
            expected > COMPARED_EXCESS_MAX || (probe.excess - expected).abs() <= tolerance
        };
        (1.0 / AGREEMENT..=AGREEMENT).contains(&(estimate / self.prediction.rate))
            && self.seen.iter().all(is_expected)
    }
}
