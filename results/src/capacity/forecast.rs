//! Estimates what is left of a search. A probe is one trial of the search, at one arrival rate.
//!
//! The length of a search depends on the rate that it will find. So the real algorithm is played to
//! its end against several assumed locks, which fit the probes so far. The shortest and the longest
//! of those searches give the range. Where the offline replay has a model of the workload, the lock
//! that it predicts gives the likely duration.

use std::ops::Add;
use std::path::Path;
use std::time::Duration;

use crate::capacity::offline::saved::{OfflineCell, latest};
use crate::capacity::probe;
use crate::capacity::saved::next_trials;
use crate::capacity::scope::{Prediction, Scope, round};
use crate::capacity::search::{GAIN, LISTED_GAIN, Replay};
use crate::capacity::searched::is_modelled;
use crate::capacity::timing::Timing;
use crate::check::checked_trial::CheckError;
use crate::metrics::rate_bounds::RateBounds;
use crate::run::capacity::{ProbeResult, ProbeSpec, Stage};
use crate::run::cell::CellHead;
use crate::run::scenario::search::{Searched, Settings, Shape};

/// While no rate has passed, the capacity is assumed to be at most this many times below the lowest
/// rate that was tried.
const SPAN_BELOW: f64 = 8.0;
/// While no rate has failed, it is assumed to be at most this many times above the highest.
const SPAN_ABOVE: f64 = 16.0;
/// The assumed capacities divide their range into this many equal ratios.
const STEPS: u32 = 4;

/// Short probes miss rare bursts. Long ones are assumed to sustain at least this share of their rate.
const SUSTAINED_OF_SHORT: f64 = 0.7;
/// Once a long probe has passed, later ones are assumed to sustain at least this share of its rate.
const SUSTAINED_OF_LONG: f64 = 0.88;
/// A lock is assumed to sustain between these shares of the rate that an offline replay predicts.
/// The lowest is too far off for the search to rely on its model.
const SUSTAINED_OF_PREDICTED: [f64; 4] = [0.75, 0.9, 0.99, 1.02];
/// The likeliest of those shares.
const LIKELY_OF_PREDICTED: f64 = 0.99;

/// The probes that a target rate is assumed to need at most: four for each of two configurations.
const TARGET_PROBES: usize = 8;

/// The probes that one or more searches still need, and their duration. Both are likely ranges.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Forecast {
    /// The fewest probes.
    pub probes_min: usize,
    /// The most probes.
    pub probes_max: usize,
    /// The shortest duration.
    pub time_min: Duration,
    /// The longest duration.
    pub time_max: Duration,
}

impl Forecast {
    /// The smallest range that covers both.
    fn or(self, other: Self) -> Self {
        Self {
            probes_min: self.probes_min.min(other.probes_min),
            probes_max: self.probes_max.max(other.probes_max),
            time_min: self.time_min.min(other.time_min),
            time_max: self.time_max.max(other.time_max),
        }
    }
}

impl Add for Forecast {
    type Output = Self;

    fn add(self, other: Self) -> Self {
        Self {
            probes_min: self.probes_min + other.probes_min,
            probes_max: self.probes_max + other.probes_max,
            time_min: self.time_min.saturating_add(other.time_min),
            time_max: self.time_max.saturating_add(other.time_max),
        }
    }
}

/// How far an unfinished search is.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Progress {
    /// The rates that passed and failed so far.
    pub bounds: RateBounds,
    /// What is left, the next probe included.
    pub left: Forecast,
}

/// The search of one cell.
#[derive(Debug, Clone, Copy)]
pub struct Search<'a> {
    /// The settings of all searches of its run.
    pub settings: &'a Settings,
    /// The properties of its cell.
    pub shape: &'a Shape,
    /// Its cell.
    pub head: &'a CellHead,
    /// How long an operation works under its lock on average.
    pub work: Duration,
    /// The time of a probe outside its load.
    pub overhead: Duration,
    /// How many of its long probes can run side by side.
    pub lanes: usize,
}

/// An assumed lock: the highest rates at which its probes pass.
#[derive(Debug, Clone, Copy)]
struct Limits {
    short_probes: f64,
    long_probes: f64,
    /// What an offline replay predicts for it.
    prediction: Option<Prediction>,
}

impl Limits {
    /// A lock that sustains this `share` of its `prediction`.
    fn around(prediction: Prediction, share: f64) -> Self {
        Self {
            short_probes: prediction.first_rate,
            long_probes: prediction.rate * share,
            prediction: Some(prediction),
        }
    }
}

impl Search<'_> {
    /// The whole search, before its first probe.
    pub fn forecast(&self) -> Forecast {
        self.after(&[], None, self.scope(None).first_probe())
    }

    /// The duration of the whole search, if its lock behaves as the model of `offline` does with requests
    /// that take this `round_trip`. `None` if there is no model, or if it meets the SLO at no rate.
    pub fn likely_time(
        &self,
        offline: &OfflineCell<'_>,
        round_trip: Duration,
        seed: u64,
    ) -> Option<Duration> {
        let prediction = offline.guess(round_trip, seed)?.in_lanes(self.lanes);
        let limits = Limits::around(prediction, LIKELY_OF_PREDICTED);

        // The first configuration that is tried at a target usually meets it.
        let mut waves = self.course(&[], limits);
        waves.extend(self.sizing(&[], limits).into_iter().take(1));
        Some(self.cost(&waves).time_max)
    }

    /// How far the search is in the run `directory`; `None` if it is finished.
    pub fn progress(&self, directory: &Path) -> Result<Option<Progress>, CheckError> {
        let Self { settings, head, .. } = *self;
        let next = next_trials(directory, settings, head)?;
        let Some((_, next)) = next.first() else { return Ok(None) };

        let folder = directory.join("cells").join(&head.id);
        let probes = probe::load(&folder, settings, head)?;
        let done: Vec<_> = probes.into_iter().map(|probe| probe.result).collect();
        let left = self.after(&done, latest(&folder)?.0, next.spec);
        Ok(Some(Progress { bounds: RateBounds::of(&done), left }))
    }

    fn scope(&self, prediction: Option<Prediction>) -> Scope<'_> {
        Scope::of(self.shape, self.settings, self.head, prediction)
    }

    /// What is left after the probes `done`, if `next` is the one that follows them.
    fn after(
        &self,
        done: &[ProbeResult],
        prediction: Option<Prediction>,
        next: ProbeSpec,
    ) -> Forecast {
        let mut courses = Vec::new();
        for limits in self.locks(done, prediction) {
            let course = self.course(done, limits);
            courses.push([course.as_slice(), &self.sizing(done, limits)].concat());
            courses.push(course);
        }

        let costs = courses.iter().map(|course| match course.as_slice() {
            [] => self.cost(&[vec![next]]),
            waves => self.cost(waves),
        });
        costs.reduce(Forecast::or).unwrap_or_default()
    }

    /// The locks to assume after the probes `done`.
    fn locks(&self, done: &[ProbeResult], prediction: Option<Prediction>) -> Vec<Limits> {
        let around =
            |prediction| SUSTAINED_OF_PREDICTED.map(|share| Limits::around(prediction, share));
        if let Some(prediction) = prediction {
            return around(prediction).into();
        }

        let capacities = self.capacities(RateBounds::of(done));
        if done.is_empty() && is_modelled(self.head) {
            let gain = if self.scope(None).listed.is_some() { LISTED_GAIN } else { GAIN };
            let predicted = |rate| {
                Prediction::new(round(rate).min(self.shape.max_rate), gain).in_lanes(self.lanes)
            };
            return capacities.map(predicted).flat_map(around).collect();
        }

        let has_long_pass = done.iter().any(|it| it.spec.stage == Stage::Confirm && it.passed);
        let sustained = if has_long_pass { SUSTAINED_OF_LONG } else { SUSTAINED_OF_SHORT };
        let lucky_and_not = |rate: f64| {
            [rate, rate * sustained].map(|long_probes| Limits {
                short_probes: rate,
                long_probes,
                prediction: None,
            })
        };
        capacities.flat_map(lucky_and_not).collect()
    }

    /// The capacities to assume within `bounds`.
    fn capacities(&self, bounds: RateBounds) -> impl Iterator<Item = f64> + use<> {
        let max_rate = self.shape.max_rate;
        let start = self.scope(None).start();
        let lowest = bounds.passed.unwrap_or(bounds.failed.unwrap_or(start) / SPAN_BELOW);
        let highest = bounds.failed.unwrap_or(bounds.passed.unwrap_or(start) * SPAN_ABOVE);

        let ratio = highest.min(max_rate) / lowest;
        (0..=STEPS).map(move |step| lowest * ratio.powf(f64::from(step) / f64::from(STEPS)))
    }

    /// The waves that follow `done` until the capacity of a lock with these `limits` is found.
    fn course(&self, done: &[ProbeResult], limits: Limits) -> Vec<Vec<ProbeSpec>> {
        let scope = self.scope(limits.prediction);
        let percentile = self.settings.percentile();
        let mut probes = done.to_vec();
        let mut course = Vec::new();
        while let Err(next) = Replay::new(&probes, percentile).search(&scope) {
            let wave = scope.wave_of(next, &probes, percentile);
            probes.extend(wave.iter().map(|spec| self.outcome(*spec, limits)));
            course.push(wave);
        }

        let closed_loop = self.shape.probe(Stage::ClosedLoop, 0.0);
        if self.shape.closed_loop && !done.iter().any(|probe| probe.spec == closed_loop) {
            course.push(vec![closed_loop]);
        }
        course
    }

    /// The result of a probe of a lock with these `limits`.
    #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "it is a count")]
    fn outcome(&self, spec: ProbeSpec, limits: Limits) -> ProbeResult {
        let is_short = spec.stage == Stage::Search;
        let limit = if is_short { limits.short_probes } else { limits.long_probes };
        let offered = (spec.rate * self.timing(spec).measure.as_secs_f64()).ceil() as u64;
        let assumed = ProbeResult::assumed(spec, offered, spec.rate <= limit);

        // The late operations follow the predicted slope.
        let Some(Prediction { gain, .. }) = limits.prediction else { return assumed };
        let late = (spec.rate / limit).powf(1.0 / gain) * self.settings.percentile().beyond();
        ProbeResult { attainment: 1.0 - late.min(1.0), ..assumed }
    }

    fn timing(&self, spec: ProbeSpec) -> Timing {
        let traffic = Searched::of_cell(self.head).traffic;
        Timing::of(spec, self.settings, self.work, traffic.as_ref())
    }

    /// The waves at the target rate that a lock with these `limits` may need after `done`.
    fn sizing(&self, done: &[ProbeResult], limits: Limits) -> Vec<Vec<ProbeSpec>> {
        let target = Searched::of_cell(self.head).target_rate(self.settings);
        let Some(target) = target.filter(|rate| *rate > limits.long_probes) else {
            return Vec::new();
        };

        let is_sizing = |stage| matches!(stage, Stage::Target | Stage::ShorterHold);
        let tried = done.iter().filter(|probe| is_sizing(probe.spec.stage)).count();
        let left = TARGET_PROBES.saturating_sub(tried);
        vec![self.shape.probe(Stage::Target, target); left].chunks(2).map(Vec::from).collect()
    }

    /// The exact cost of `waves`.
    fn cost(&self, waves: &[Vec<ProbeSpec>]) -> Forecast {
        let times = waves.iter().flat_map(|wave| wave.iter().step_by(self.lanes)).map(|spec| {
            let Timing { warmup, measure } = self.timing(*spec);
            warmup + measure + self.overhead
        });
        let time = times.fold(Duration::ZERO, Duration::saturating_add);

        let count = waves.iter().map(Vec::len).sum();
        Forecast { probes_min: count, probes_max: count, time_min: time, time_max: time }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::LazyLock;

    use super::*;
    use crate::run::sample::head;

    static MODELLED: LazyLock<CellHead> = LazyLock::new(|| head("a", "constant", "none"));
    static UNMODELLED: LazyLock<CellHead> =
        LazyLock::new(|| CellHead { workload: "cache-rebuild".into(), ..MODELLED.clone() });

    fn settings(target: Option<f64>) -> Settings {
        Settings {
            slo_us: 2e5,
            percentile: "p99".into(),
            probe_us: 1.5e6,
            pause_us: 1e6,
            target,
            ..Settings::default()
        }
    }

    fn shape(start: f64) -> Shape {
        Shape { start, max_rate: 1e7, ..Shape::default() }
    }

    fn search<'a>(settings: &'a Settings, shape: &'a Shape, work_ms: u64) -> Search<'a> {
        let work = Duration::from_millis(work_ms);
        Search { settings, shape, head: &MODELLED, work, overhead: Duration::ZERO, lanes: 1 }
    }

    /// These are the mean durations of the searches on noisy queues in `tests/simulation.rs`.
    #[test]
    fn the_range_covers_searches_on_simulated_queues() {
        for (work_ms, start, seconds) in [(21, 15.0, 157), (5, 55.0, 76), (1, 166.0, 97)] {
            let forecast = search(&settings(None), &shape(start), work_ms).forecast();
            let range = forecast.time_min.as_secs()..=forecast.time_max.as_secs();
            assert!(range.contains(&seconds), "{seconds} s: {forecast:?}");
        }
    }

    #[test]
    fn the_range_narrows_and_covers_what_is_left_after_every_probe() {
        let settings = settings(None);
        let shape = shape(55.0);
        let search = Search { head: &UNMODELLED, ..search(&settings, &shape, 5) };
        let limits = Limits { short_probes: 170.0, long_probes: 150.0, prediction: None };
        let course = search.course(&[], limits).concat();
        assert!(course.len() > 20, "{course:?}");

        let mut done = Vec::new();
        for (index, spec) in course.iter().enumerate() {
            let forecast = search.after(&done, None, *spec);
            assert_eq!(
                forecast.or(search.cost(&[course[index..].to_vec()])),
                forecast,
                "probe {index}"
            );

            let limit = if spec.stage == Stage::Search { 170.0 } else { 150.0 };
            done.push(ProbeResult::assumed(*spec, 2_000, spec.rate <= limit));
        }

        let last = search.after(&done[..course.len() - 1], None, course[course.len() - 1]);
        assert_eq!(last.probes_min, 1);
        assert!(last.time_max < search.forecast().time_max / 4, "{last:?}");
    }

    #[test]
    fn a_target_and_a_closed_loop_add_their_probes() {
        let plain = search(&settings(None), &shape(55.0), 5).forecast();

        let sized = search(&settings(Some(1e6)), &shape(55.0), 5).forecast();
        assert_eq!(sized.probes_min, plain.probes_min);
        assert_eq!(sized.probes_max, plain.probes_max + TARGET_PROBES);

        let swept = Shape { closed_loop: true, ..shape(55.0) };
        let fitted = search(&settings(None), &swept, 5).forecast();
        assert_eq!(fitted.probes_min, plain.probes_min + 1);
    }
}
