//! Estimates what is left of a search. A probe is one trial of the search, at one arrival rate.
//!
//! The length of a search depends on the rate that it will find. So the real algorithm is played to
//! its end against several assumed locks, which fit the probes so far. The shortest and the longest
//! of those searches give the range.

use std::ops::Add;
use std::path::Path;
use std::time::Duration;

use crate::capacity::probe;
use crate::capacity::saved::next_trial;
use crate::capacity::search::Replay;
use crate::capacity::settings::{Settings, Shape};
use crate::capacity::timing::Timing;
use crate::check::checked_trial::CheckError;
use crate::metrics::rate_bounds::RateBounds;
use crate::run::capacity::{ProbeResult, ProbeSpec, Stage};
use crate::run::cell::CellHead;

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

/// The probes that a target rate is assumed to need at most: four for each of two configurations.
const TARGET_PROBES: usize = 8;

/// The probes that one or more searches still need, and their duration. Both are likely ranges.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[non_exhaustive]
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
#[non_exhaustive]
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
    /// How long an operation works under its lock.
    pub work: Duration,
    /// The time of a probe outside its load.
    pub overhead: Duration,
}

/// An assumed lock: the highest rates at which its probes pass.
#[derive(Debug, Clone, Copy)]
struct Limits {
    short_probes: f64,
    long_probes: f64,
}

impl Search<'_> {
    /// The whole search, before its first probe.
    pub fn forecast(&self) -> Forecast {
        self.after(&[], self.shape.probe(Stage::Search, self.shape.start))
    }

    /// How far the search of the cell `head` is in the run `directory`; `None` if it is finished.
    pub fn progress(
        &self,
        directory: &Path,
        head: &CellHead,
    ) -> Result<Option<Progress>, CheckError> {
        let Some((_, next)) = next_trial(directory, self.settings, head)? else { return Ok(None) };

        let folder = directory.join("cells").join(&head.id);
        let probes = probe::load(&folder, self.settings)?;
        let done: Vec<_> = probes.into_iter().map(|probe| probe.result).collect();
        Ok(Some(Progress { bounds: RateBounds::of(&done), left: self.after(&done, next.spec) }))
    }

    /// What is left after the probes `done`, if `next` is the one that follows them.
    fn after(&self, done: &[ProbeResult], next: ProbeSpec) -> Forecast {
        let has_long_pass = done.iter().any(|it| it.spec.stage == Stage::Confirm && it.passed);
        let sustained = if has_long_pass { SUSTAINED_OF_LONG } else { SUSTAINED_OF_SHORT };

        let mut courses = Vec::new();
        for rate in self.capacities(RateBounds::of(done)) {
            courses.push(self.course(done, Limits { short_probes: rate, long_probes: rate }));

            let unlucky = Limits { short_probes: rate, long_probes: rate * sustained };
            courses.push([self.course(done, unlucky), self.sizing(done, unlucky)].concat());
        }

        let costs = courses.iter().map(|course| match course.as_slice() {
            [] => self.cost(&[next]),
            probes => self.cost(probes),
        });
        costs.reduce(Forecast::or).unwrap_or_default()
    }

    /// The capacities to assume within `bounds`.
    fn capacities(&self, bounds: RateBounds) -> impl Iterator<Item = f64> + use<> {
        let Shape { start, max_rate, .. } = *self.shape;
        let lowest = bounds.passed.unwrap_or(bounds.failed.unwrap_or(start) / SPAN_BELOW);
        let highest = bounds.failed.unwrap_or(bounds.passed.unwrap_or(start) * SPAN_ABOVE);

        let ratio = highest.min(max_rate) / lowest;
        (0..=STEPS).map(move |step| lowest * ratio.powf(f64::from(step) / f64::from(STEPS)))
    }

    /// The probes that follow `done` until the capacity of a lock with these `limits` is found.
    #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "it is a count")]
    fn course(&self, done: &[ProbeResult], limits: Limits) -> Vec<ProbeSpec> {
        let mut probes = done.to_vec();
        while let Err(spec) = Replay::new(&probes, self.settings.rank()).search(self.shape) {
            let is_short = spec.stage == Stage::Search;
            let limit = if is_short { limits.short_probes } else { limits.long_probes };
            let window = Timing::of(spec, self.settings, self.work).measure;
            let offered = (spec.rate * window.as_secs_f64()).ceil() as u64;
            probes.push(ProbeResult::assumed(spec, offered, spec.rate <= limit));
        }

        let mut course: Vec<_> = probes[done.len()..].iter().map(|probe| probe.spec).collect();
        let closed_loop = self.shape.probe(Stage::ClosedLoop, 0.0);
        if self.shape.closed_loop && !done.iter().any(|probe| probe.spec == closed_loop) {
            course.push(closed_loop);
        }
        course
    }

    /// The probes at the target rate that a lock with these `limits` may need after `done`.
    fn sizing(&self, done: &[ProbeResult], limits: Limits) -> Vec<ProbeSpec> {
        let Some(target) = self.settings.target.filter(|rate| *rate > limits.long_probes) else {
            return Vec::new();
        };

        let is_search = |stage| matches!(stage, Stage::Search | Stage::Confirm);
        let tried = done.iter().filter(|probe| !is_search(probe.spec.stage)).count();
        vec![self.shape.probe(Stage::Target, target); TARGET_PROBES.saturating_sub(tried)]
    }

    /// The exact cost of `probes`.
    fn cost(&self, probes: &[ProbeSpec]) -> Forecast {
        let times = probes.iter().map(|spec| {
            let Timing { warmup, measure } = Timing::of(*spec, self.settings, self.work);
            warmup + measure + self.overhead
        });
        let time = times.fold(Duration::ZERO, Duration::saturating_add);

        let count = probes.len();
        Forecast { probes_min: count, probes_max: count, time_min: time, time_max: time }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn settings(target: Option<f64>) -> Settings {
        Settings {
            slo_us: 2e5,
            percentile: "p99".into(),
            probe_us: 1.5e6,
            pause_us: 1e6,
            target,
            cells: [].into(),
        }
    }

    fn shape(start: f64) -> Shape {
        Shape { start, max_rate: 1e7, ..Shape::default() }
    }

    fn search<'a>(settings: &'a Settings, shape: &'a Shape, work_ms: u64) -> Search<'a> {
        Search { settings, shape, work: Duration::from_millis(work_ms), overhead: Duration::ZERO }
    }

    /// These are the mean durations of the searches on noisy queues in `tests/simulation.rs`.
    #[test]
    fn the_range_covers_searches_on_simulated_queues() {
        for (work_ms, start, seconds) in [(21, 15.0, 523), (5, 55.0, 273), (1, 166.0, 103)] {
            let forecast = search(&settings(None), &shape(start), work_ms).forecast();
            let range = forecast.time_min.as_secs()..=forecast.time_max.as_secs();
            assert!(range.contains(&seconds), "{seconds} s: {forecast:?}");
        }
    }

    #[test]
    fn the_range_narrows_and_covers_what_is_left_after_every_probe() {
        let settings = settings(None);
        let shape = shape(55.0);
        let search = search(&settings, &shape, 5);
        let course = search.course(&[], Limits { short_probes: 170.0, long_probes: 150.0 });
        assert!(course.len() > 20, "{course:?}");

        let mut done = Vec::new();
        for (index, spec) in course.iter().enumerate() {
            let forecast = search.after(&done, *spec);
            assert_eq!(forecast.or(search.cost(&course[index..])), forecast, "probe {index}");

            let limit = if spec.stage == Stage::Search { 170.0 } else { 150.0 };
            done.push(ProbeResult::assumed(*spec, 2_000, spec.rate <= limit));
        }

        let last = search.after(&done[..course.len() - 1], course[course.len() - 1]);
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
