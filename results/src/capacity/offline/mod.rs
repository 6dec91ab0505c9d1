//! Replays arrivals against a model of the lock, which takes milliseconds instead of a probe (one
//! trial of a capacity search).
//!
//! The model in `queue` has the costs that a probe measured. It predicts where the search should
//! look, and chooses typical arrivals for each long probe. It never decides the capacity.
//! `cache` adds expiries to it, and only predicts. `sampling` tells how far another sample of a log would
//! move the capacity, and `saturation` where the lock is hardly ever free. `service` replays requests with
//! several locks, and `families` finds the one that limits them. See
//! `docs/decisions/0022-capacity-estimate.md`.

pub mod cache;
mod families;
pub mod queue;
pub mod request;
mod sampling;
mod saturation;
pub mod saved;
mod service;

use std::ops::RangeInclusive;

use rand::{Rng as _, SeedableRng as _};
use rand_xoshiro::SplitMix64;

use self::cache::Cache;
use self::queue::{Queue, Responses};
use self::request::{Request, Served};
use crate::capacity::scope::{Prediction, round};
use crate::run::capacity::ModelledLatency;

/// A prediction replays each rate until it has this many operations, or [`SEEDS_MAX`] probes.
const PREDICTION_OPERATIONS: f64 = 30_000.0;
/// The choice of typical arrivals compares probes until it has this many operations, or
/// [`SEEDS_MAX`] probes.
const CHOICE_OPERATIONS: f64 = 120_000.0;
const SEEDS_MAX: usize = 64;

/// A prediction is narrowed to this factor.
const PRECISION: f64 = 1.01;
/// The slope of the late operations is measured this factor above and below the predicted rate.
const SLOPE_SPAN: f64 = 1.1;
/// The range of a gain. The lowest stands for a queue that fails abruptly.
const GAINS: RangeInclusive<f64> = 0.02..=0.5;
/// Likewise for a cache, whose late share may rise only in proportion to the rate.
const CACHE_GAINS: RangeInclusive<f64> = 0.02..=1.0;
/// The range of the late operations, as a multiple of those allowed, that a slope is taken from.
const EXCESSES: RangeInclusive<f64> = 0.01..=100.0;
/// The highest rate that is predicted for a cache or a log. Above it, a request no longer costs what was measured,
/// and a minute of arrivals takes seconds to replay.
const RATE_MAX: f64 = 10_000.0;

/// A curve has this many steps, each with this many operations or [`SEEDS_MAX`] probes.
const CURVE_STEPS: u32 = 8;
const CURVE_OPERATIONS: usize = 10_000;

/// Gives the arrivals of a long probe, in order, for its rate and its seed.
pub type Requests<'a> = dyn Fn(f64, u64) -> Vec<Request> + 'a;

/// The offline replay of one cell.
pub(super) struct Offline<'a> {
    /// The model of its lock.
    pub(super) queue: Queue,
    pub(super) requests: &'a Requests<'a>,
}

impl Offline<'_> {
    /// Predicts the capacity within `rates`, beginning at `start`. `None` if even the lowest rate
    /// misses the SLO.
    pub(super) fn predict(
        &self,
        rates: RangeInclusive<f64>,
        start: f64,
        seed: u64,
    ) -> Option<Prediction> {
        search(rates, start, GAINS, |rate| self.excess(rate, seed, PREDICTION_OPERATIONS))
    }

    /// The late ones among this many `operations` at `rate`, as a multiple of those that the SLO allows.
    fn excess(&self, rate: f64, seed: u64, operations: f64) -> f64 {
        let probes = self.survey(rate, seed, operations);
        self.queue.excess(&probes.iter().map(|probe| &probe.responses).sum())
    }

    /// The response times at evenly spaced `rates`.
    pub(super) fn curve(&self, rates: RangeInclusive<f64>, seed: u64) -> Vec<ModelledLatency> {
        let (lowest, highest) = rates.into_inner();
        let point = |step| {
            let rate = lowest + (highest - lowest) * f64::from(step) / f64::from(CURVE_STEPS);
            let served = self.at_percentile(self.served(rate, seed))?;
            Some(ModelledLatency { rate, latency_us: served.response_ns as f64 / 1e3 })
        };
        (0..=CURVE_STEPS).filter_map(point).collect()
    }

    /// The requests of as many probes at `rate` as a step of a curve has.
    fn served(&self, rate: f64, seed: u64) -> Vec<Served> {
        let mut served = Vec::new();
        let mut seeds = SplitMix64::seed_from_u64(seed);
        for _ in 0..SEEDS_MAX {
            self.queue.serve_each(&(self.requests)(rate, seeds.next_u64()), |it| served.push(it));
            if served.len() >= CURVE_OPERATIONS {
                break;
            }
        }
        served
    }

    /// The request whose response time is at the percentile of the SLO.
    fn at_percentile(&self, mut served: Vec<Served>) -> Option<Served> {
        let slower = served.len() / usize::try_from(self.queue.samples).ok()?;
        let rank = served.len().checked_sub(slower + 1)?;
        Some(*served.select_nth_unstable_by_key(rank, |it| it.response_ns).1)
    }

    /// The seed, among those that follow from `seed`, whose probe at `rate` comes closest to the
    /// mean of all.
    ///
    /// Late operations come in bursts, so most probes have far fewer than the mean, and a few have
    /// far more. A typical one measures what would otherwise take many.
    pub(super) fn typical_seed(&self, rate: f64, seed: u64) -> u64 {
        let probes = self.survey(rate, seed, CHOICE_OPERATIONS);
        let all: Responses = probes.iter().map(|probe| &probe.responses).sum();
        let deviations = |probe: &Surveyed| {
            let own = probe.responses.profile();
            let mean = all.profile();
            std::array::from_fn::<_, { Responses::PROFILE }, _>(|at| (own[at] - mean[at]).powi(2))
        };

        // Each figure of the profile counts in units of its own spread.
        let mut spreads = [f64::MIN_POSITIVE; Responses::PROFILE];
        for probe in &probes {
            spreads.iter_mut().zip(deviations(probe)).for_each(|(sum, square)| *sum += square);
        }
        let distance = |probe: &Surveyed| -> f64 {
            deviations(probe).iter().zip(spreads).map(|(square, spread)| square / spread).sum()
        };

        let closest = probes.iter().min_by(|one, other| distance(one).total_cmp(&distance(other)));
        closest.map_or(seed, |probe| probe.seed)
    }

    /// Replays probes at `rate` until they have this many `operations`.
    fn survey(&self, rate: f64, seed: u64, operations: f64) -> Vec<Surveyed> {
        let mut seeds = SplitMix64::seed_from_u64(SplitMix64::seed_from_u64(seed).next_u64());
        let mut probes = Vec::new();
        let mut replayed = 0.0;

        while replayed < operations && probes.len() < SEEDS_MAX {
            let seed = seeds.next_u64();
            let responses = self.queue.serve(&(self.requests)(rate, seed));
            replayed += responses.count();
            probes.push(Surveyed { seed, responses });
        }
        probes
    }
}

/// A probe that was replayed offline.
struct Surveyed {
    seed: u64,
    responses: Responses,
}

impl Cache {
    /// Like [`Offline::predict`], but also `None` if no rate is too high. The limit is then a server or
    /// a CPU, which the model does not know.
    pub(super) fn predict(
        &self,
        queue: &Queue,
        rates: RangeInclusive<f64>,
        start: f64,
        seed: u64,
    ) -> Option<Prediction> {
        let ceiling = rates.end().min(RATE_MAX);
        let excess = |rate| self.excess(queue, rate, seed);
        let found = search(*rates.start()..=ceiling, start, CACHE_GAINS, excess);
        found.filter(|prediction| prediction.rate < ceiling)
    }
}

/// The highest of `rates` whose `excess` of late operations is at most 1, from `start`.
fn search(
    rates: RangeInclusive<f64>,
    start: f64,
    gains: RangeInclusive<f64>,
    excess: impl Fn(f64) -> f64,
) -> Option<Prediction> {
    let ceiling = *rates.end();
    let rate = highest(rates, start, PRECISION, |rate| excess(rate) <= 1.0)?;

    let bounded = |rate| excess(rate).clamp(*EXCESSES.start(), *EXCESSES.end());
    let above = (rate * SLOPE_SPAN).min(ceiling);
    let below = rate / SLOPE_SPAN;
    let gain = (above / below).ln() / (bounded(above) / bounded(below)).max(1.0).ln();
    let gain = gain.clamp(*gains.start(), *gains.end());

    let rate = if rate < ceiling { round(rate).min(ceiling) } else { ceiling };
    Some(Prediction::new(rate, round(gain)))
}

/// The highest of `rates` that `passes`, from `start` and to within the factor `precision`.
fn highest(
    rates: RangeInclusive<f64>,
    start: f64,
    precision: f64,
    passes: impl Fn(f64) -> bool,
) -> Option<f64> {
    let (floor, ceiling) = rates.into_inner();
    let mut low = None;
    let mut high = None;
    let mut rate = start.min(ceiling);
    loop {
        if passes(rate) {
            low = Some(rate);
        } else {
            high = Some(rate);
        }
        rate = match (low, high) {
            (Some(low), None) if low < ceiling => (low * 2.0).min(ceiling),
            (Some(low), Some(high)) if high / low > precision => (low * high).sqrt(),
            (None, _) if rate > floor => (rate / 2.0).max(floor),
            _ => return low,
        };
    }
}
