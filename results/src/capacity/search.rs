//! The search algorithm: estimates the limit with long probes, and confirms a rate just below it.
//! The estimate corrects the prediction of an offline replay. A steady load without a fitting one
//! is bracketed with short probes instead. See `docs/decisions/0022-capacity-estimate.md`.
//!
//! A probe is one trial of the search, at one arrival rate. The search keeps no state and is
//! replayed over the saved probes each time. If it needs one that has not run yet, it returns that
//! probe's load as `Err`.

mod unguided;

use std::ops::ControlFlow;

use itertools::Itertools as _;
use text::order::Ordered;

use crate::capacity::correction::{Correction, Step};
use crate::capacity::pool::Pool;
use crate::capacity::probe::Probe;
use crate::capacity::scope::{Listed, Prediction, STEP_DOWN, Scope, WAVE_TOLERANCE, round};
use crate::run::capacity::{ProbeResult, ProbeSpec, Stage};
use crate::stats::percentiles::Percentile;

/// A short probe at the predicted rate refutes the prediction if it serves less than this share of
/// its operations in time.
const ATTAINMENT_MIN: f64 = 0.5;
/// The most probes near the limit that correct the prediction for a steady load.
const STEADY_NEAR_PROBES: usize = 4;
/// The same for a replay or a crowd, whose probes are longer and differ less from each other.
const LISTED_NEAR_PROBES: usize = 3;
/// In a typical queue, raising the rate by this share multiplies the late operations by about e.
pub(super) const GAIN: f64 = 0.07;
/// Like [`GAIN`], for a replay or a crowd, whose late operations are only those around its peaks.
pub(super) const LISTED_GAIN: f64 = 0.15;

/// A rate of the first wave may exceed the one to confirm by this share of the gain. A queue that fails
/// abruptly needs its whole margin, because its probes still pass just above its capacity.
const RISE_OF_GAIN: f64 = 0.4;
/// The step down doubles after this many rates have failed their confirmation.
const CONFIRM_FAILURES_PER_DOUBLING: i32 = 3;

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
            scale: None,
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
    percentile: Percentile,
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
    pub(super) const fn new(all: &'p [P], percentile: Percentile) -> Self {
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
    pub(super) fn search(&mut self, scope: &Scope<'_>) -> Result<Bracket<'p, P>, ProbeSpec> {
        match (scope.listed, scope.prediction) {
            (Some(listed), _) => self.search_listed(scope, listed),
            (None, Some(prediction)) => self.search_predicted(scope, prediction),
            (None, None) => self.search_blindly(scope, scope.start()),
        }
    }

    /// Searches a replay or a crowd, whose probes are all long.
    fn search_listed(
        &mut self,
        scope: &Scope<'_>,
        listed: Listed,
    ) -> Result<Bracket<'p, P>, ProbeSpec> {
        if listed.calibrates {
            self.probe(scope.first_probe())?;
        }

        let from = |prediction| Correction::new(prediction, self.percentile, LISTED_NEAR_PROBES);
        let guess = Prediction::new(scope.start(), LISTED_GAIN);
        let mut correction = scope.prediction.map_or_else(|| from(guess).with_wide_steps(), from);
        match self.correct(scope, &mut correction)? {
            ControlFlow::Break(bracket) => Ok(bracket),
            ControlFlow::Continue(estimate) => self.confirm_corrected(scope, estimate),
        }
    }

    /// Searches a steady load from the `prediction` that its first probe led to.
    fn search_predicted(
        &mut self,
        scope: &Scope<'_>,
        prediction: Prediction,
    ) -> Result<Bracket<'p, P>, ProbeSpec> {
        self.probe(scope.first_probe())?;

        // The model knows no servers and no CPUs, so a short probe tests it before a long one does.
        let check = scope.shape.probe(Stage::Search, prediction.first_rate);
        let refutes = |probe: &P| probe.result().attainment < ATTAINMENT_MIN;
        if refutes(self.probe(check)?) && refutes(self.probe(check)?) {
            return self.search_blindly(scope, round(check.rate / 2.0).max(scope.floor()));
        }

        let mut correction = Correction::new(prediction, self.percentile, STEADY_NEAR_PROBES);
        let mut estimate = match self.correct(scope, &mut correction)? {
            ControlFlow::Break(bracket) => return Ok(bracket),
            ControlFlow::Continue(estimate) => estimate,
        };
        if scope.lowest.is_some() {
            // A probe of a cache has only a few expiries, so one of them may fail far below the limit.
            estimate = self.refine(scope, estimate, prediction.gain.max(GAIN))?;
        } else if !correction.supports_model(estimate) {
            estimate = self.refine(scope, estimate, GAIN)?;
        }
        self.confirm_corrected(scope, estimate)
    }

    /// Searches a steady load without a prediction, beginning at the rate `start`.
    fn search_blindly(
        &mut self,
        scope: &Scope<'_>,
        start: f64,
    ) -> Result<Bracket<'p, P>, ProbeSpec> {
        let bracket = self.bisect(scope, start)?;
        let Some(start) = bracket.low.map(P::rate) else { return Ok(bracket) };

        // No rate failed, so the bisection ended at the highest rate allowed.
        if bracket.high.is_none()
            && let Some(at_ceiling) = self.confirm_ceiling(scope)?
        {
            return Ok(at_ceiling);
        }

        // The answer stays below a rate that failed, which is the evidence for the bottleneck.
        let estimate = self.estimate(scope, start)?;
        let high = self.failed().find_or_last(|probe| probe.rate() >= estimate);
        self.confirm_below(scope, high.map_or(estimate, |it| it.rate().min(estimate)), high)
    }

    /// Takes the probes that `correction` asks for, and continues with its estimate. The search
    /// ends here if the lowest rate allowed fails, or the highest is confirmed.
    fn correct(
        &mut self,
        scope: &Scope<'_>,
        correction: &mut Correction,
    ) -> Result<ControlFlow<Bracket<'p, P>, f64>, ProbeSpec> {
        let wave: Vec<_> =
            scope.first_wave().into_iter().map(|spec| self.probe(spec)).try_collect()?;
        correction.add_wave(wave.into_iter().map(P::result));

        loop {
            let rate = match correction.next() {
                Step::Probe(rate) => rate,
                Step::Estimate(rate) => return Ok(ControlFlow::Continue(rate)),
            };
            let probe = self.probe(scope.long_probe(rate))?;
            correction.add(probe.result());

            let passed = probe.result().passed;
            if !passed && probe.rate() <= scope.floor() {
                return Ok(ControlFlow::Break(Bracket { low: None, high: Some(probe) }));
            }
            if passed && probe.rate() >= scope.shape.max_rate {
                let at_ceiling = self.confirm_ceiling(scope)?;
                let below = ControlFlow::Continue(probe.rate());
                return Ok(at_ceiling.map_or(below, ControlFlow::Break));
            }
        }
    }

    /// The result of a search whose probes confirm the highest rate allowed; `None` if they do not.
    fn confirm_ceiling(&self, scope: &Scope<'_>) -> Result<Option<Bracket<'p, P>>, ProbeSpec> {
        if self.searched().any(|probe| probe.result().violated) {
            return Ok(None);
        }
        let spec = scope.shape.probe(Stage::Confirm, scope.shape.max_rate);
        let Confirmation { passed, probe } = self.confirm(spec)?;
        Ok(passed.then_some(Bracket { low: Some(probe), high: None }))
    }

    /// Confirms a rate below a corrected `estimate`, and below a long probe that failed.
    fn confirm_corrected(
        &mut self,
        scope: &Scope<'_>,
        estimate: f64,
    ) -> Result<Bracket<'p, P>, ProbeSpec> {
        let estimate = estimate.min(self.safe_rate(scope));
        let first = scope.lowered(estimate, 0);
        if let Some(bracket) = self.confirmed_by_first_wave(scope, first) {
            return Ok(bracket);
        }

        let high = match self.failed_long().find_or_last(|probe| probe.rate() > first) {
            Some(high) => high,
            // Only the confirmation of the ceiling has failed, after the cursor.
            None => self.confirm(scope.long_probe(scope.shape.max_rate))?.probe,
        };

        let from = if high.rate() > first { estimate } else { high.rate() };
        self.confirm_below(scope, from, Some(high))
    }

    /// The result of the search, if its first wave has confirmed a rate close to `wanted`.
    fn confirmed_by_first_wave(&self, scope: &Scope<'_>, wanted: f64) -> Option<Bracket<'p, P>> {
        let distance = |spec: &ProbeSpec| (spec.rate / wanted).ln().abs();
        let close =
            scope.first_wave().into_iter().filter(|spec| distance(spec) <= WAVE_TOLERANCE.ln());
        let highest = wanted * (RISE_OF_GAIN * scope.prediction?.gain).exp();
        let safe = close.filter(|spec| spec.rate <= highest.min(self.safe_rate(scope)));

        // Later probes are left out, so that they cannot change the course that led to them.
        let so_far = Self::new(&self.all[..self.next], self.percentile);
        let mut closest = safe.ordered_by(|one, other| distance(one).total_cmp(&distance(other)));
        let low = closest.find_map(|spec| so_far.confirm(spec).ok().filter(|it| it.passed))?.probe;
        let high = self.failed_long().find(|probe| probe.rate() > low.rate())?;
        Some(Bracket { low: Some(low), high: Some(high) })
    }

    /// Lowers `rate` until its probes confirm it, or it reaches the floor. `high` is a probe that
    /// failed just above the first rate to confirm.
    fn confirm_below(
        &mut self,
        scope: &Scope<'_>,
        mut rate: f64,
        mut high: Option<&'p P>,
    ) -> Result<Bracket<'p, P>, ProbeSpec> {
        for failures in 0.. {
            rate = scope.lowered(rate, failures / CONFIRM_FAILURES_PER_DOUBLING);
            let spec = scope.shape.probe(Stage::Confirm, rate);
            let Confirmation { passed, probe } = self.confirm(spec)?;
            if passed {
                // Probes of a target rate belong to this answer only if they ran after it.
                let last =
                    self.all.iter().rposition(|saved| saved.result().spec == probe.result().spec);
                self.next = self.next.max(last.unwrap_or(0));
                return Ok(Bracket { low: Some(probe), high });
            }

            high = Some(probe);
            if rate <= scope.floor() {
                break;
            }
        }
        Ok(Bracket { low: None, high })
    }

    /// The probes so far that had the configuration of the scenario and an arrival rate.
    fn searched(&self) -> impl Iterator<Item = &'p P> + use<'p, P> {
        let probes = self.all[..self.next].iter();
        probes.filter(|probe| matches!(probe.result().spec.stage, Stage::Search | Stage::Confirm))
    }

    /// Those of them that failed, in ascending order of their rates.
    fn failed(&self) -> impl Iterator<Item = &'p P> + use<'p, P> {
        let failed = self.searched().filter(|probe| !probe.result().passed);
        failed.ordered_by(|one, other| one.rate().total_cmp(&other.rate()))
    }

    /// The long ones among those.
    fn failed_long(&self) -> impl Iterator<Item = &'p P> + use<'p, P> {
        self.failed().filter(|probe| probe.result().spec.stage == Stage::Confirm)
    }

    /// The highest rate that may still be tried: a step below every violation so far.
    fn safe_rate(&self, scope: &Scope<'_>) -> f64 {
        let violated = self.searched().filter(|probe| probe.result().violated);
        violated.map(|probe| probe.rate() * STEP_DOWN).fold(scope.shape.max_rate, f64::min)
    }
}
