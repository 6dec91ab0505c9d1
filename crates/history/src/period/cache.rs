//! The steady state of a cache, a model of its late reads, and the expiries that a trial stages.

use std::f64::consts::GOLDEN_RATIO;
use std::ops::Range;
use std::time::Duration;

use itertools::Itertools as _;
use rand::{Rng as _, RngExt as _, SeedableRng as _};
use rand_xoshiro::SplitMix64;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::conditions::{Conditions, NATURAL_PERIODS, keys_around, whole};
use crate::arrivals::work::Work;

/// A cache with a shorter period reaches its steady state in a warm-up, in seconds.
const SHORT_PERIOD: f64 = 0.5;
/// The episodes of the staged keys really take up to this share of the time.
const EPISODE_SHARE_MAX: f64 = 0.4;
/// The seconds that an episode is assumed to last beyond its rebuild.
const EPISODE_EXTRA: f64 = 0.1;
/// The seconds that a staged expiry has for its first read and its retries.
const SLOT_EXTRA: f64 = 0.4;
/// The share of a window that precedes its first staged expiry.
const LEAD_SHARE: f64 = 0.1;
const EXPIRIES_MAX: u32 = 8;
/// Expiries that are all alike need a smaller sample, which leaves their queues more time.
const EQUAL_EXPIRIES_MAX: u32 = 3;
/// Keys whose shares differ by less than this factor can stand for each other.
const ALIKE: f64 = 1.25;
/// The reads per second that find a staged expiry soon enough.
const READS_WANTED: f64 = 10.0;
/// The number of rebuild times that stand for their distribution.
const QUANTILES: u32 = 200;
/// The weight in a sample of a read that is delayed, but in time.
const TIMELY_WEIGHT: f64 = 0.02;
/// The rates per second between which the model looks for a lower limit, and its step.
const RATES: Range<f64> = 1.0..1e5;
const RATE_STEP: f64 = 1.05;

/// The options of a cache that concern its period.
#[derive(Debug, Clone, Copy)]
pub struct CacheCycle {
    /// How long an entry is fresh at least.
    pub ttl: Duration,
    /// A random part of this is added to each TTL.
    pub jitter: Duration,
    /// How long a rebuild takes.
    pub rebuild: Work,
    /// Whether other readers wait for it.
    pub others_wait: bool,
    /// Its state at the start of the window.
    pub start: CacheStart,
}

/// The state of a cache at the start of the window.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum CacheStart {
    /// Its entries have all ages.
    #[default]
    Steady,
    /// It is empty.
    Cold,
    /// Its entries were loaded together, a TTL ago.
    Preloaded,
}

/// How a trial covers the period of a cache.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct CacheStaging {
    /// The TTL and the mean rebuild.
    pub period: f64,
    pub is_cold: bool,
    /// The seconds over which the entries expire, if they were loaded together.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub spread: Option<f64>,
    /// The reads per second, from which the ages of the entries follow.
    rate: f64,
    /// When the entries have these ages.
    origin: f64,
    /// Shifts the ages of all entries, from 0 to 1.
    phase: f64,
    /// The keys below this number expire only as `expiries` say.
    pub staged_keys: u32,
    pub expiries: Vec<StagedExpiry>,
}

/// An expiry that is brought forward.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct StagedExpiry {
    /// From this moment on, the first read of one of `keys` finds its entry expired.
    pub(crate) at: f64,
    pub(crate) keys: Range<u32>,
    /// The time of its rebuild; `None` for that of its reader.
    pub rebuild: Option<Duration>,
    /// The real expiries per second that it stands for; `None` if it is aimed at an incident.
    pub per_second: Option<f64>,
}

impl CacheStaging {
    /// Whether no entry has a value to serve when it first expires.
    pub const fn is_cold(&self) -> bool {
        self.is_cold
    }

    /// Whether the entry of `key` stays fresh between its staged expiries.
    pub const fn is_staged(&self, key: u32) -> bool {
        key < self.staged_keys
    }

    /// When the initial entry of `key` expires, which gets this `share` of the reads.
    pub fn first_expiry(&self, key: u32, share: f64) -> f64 {
        if self.is_cold {
            return 0.0;
        }
        // Multiples of the golden ratio spread evenly over the unit interval.
        if let Some(spread) = self.spread {
            return spread * (f64::from(key) * GOLDEN_RATIO).fract();
        }

        // In each cycle, an entry lies expired until its next read.
        let unread = (self.rate * share).max(f64::EPSILON).recip();
        let position = (self.phase + f64::from(key) * GOLDEN_RATIO).fract();
        self.origin + position * (self.period + unread) - unread
    }

    /// The latest staged expiry at the moment `now` with its index, if it concerns `key`.
    pub fn expiry_of(&self, key: u32, now: f64) -> Option<(usize, &StagedExpiry)> {
        let index = self.expiries.partition_point(|expiry| expiry.at <= now).checked_sub(1)?;
        let expiry = &self.expiries[index];
        expiry.keys.contains(&key).then_some((index, expiry))
    }
}

/// The reads that one expiry delays beyond some limit, under an ideal lock.
#[derive(Clone, Copy, Default)]
struct Harm {
    /// The chance that its rebuilder is among them.
    rebuilder: f64,
    /// The seconds in which the others arrive.
    waiting: f64,
}

impl Harm {
    fn reads(self, rate: f64) -> f64 {
        self.rebuilder + rate * self.waiting
    }
}

impl CacheCycle {
    fn period(&self) -> f64 {
        self.mean_ttl() + self.rebuild.mean().as_secs_f64()
    }

    pub fn mean_ttl(&self) -> f64 {
        self.ttl.as_secs_f64() + self.jitter.as_secs_f64() / 2.0
    }

    /// Whether its period is too long for a warm-up.
    pub fn is_long(&self) -> bool {
        self.period() > SHORT_PERIOD
    }

    fn rebuild_times(&self) -> Vec<f64> {
        let shares = (0..QUANTILES).map(|at| (f64::from(at) + 0.5) / f64::from(QUANTILES));
        shares.map(|share| self.rebuild.quantile(share).as_secs_f64()).collect()
    }

    /// The mean harm beyond `limit` of these `rebuilds`.
    fn harm(&self, rebuilds: &[f64], limit: f64) -> Harm {
        let each = (rebuilds.len() as f64).recip();
        let mut harm = Harm::default();
        for rebuild in rebuilds.iter().filter(|rebuild| **rebuild >= limit) {
            harm.rebuilder += each;
            if self.others_wait {
                harm.waiting += each * (rebuild - limit);
            }
        }
        harm
    }

    /// The lowest rate at which at most the share `allowed` of the reads exceed `slo` seconds under an
    /// ideal lock. `None` if that holds at every rate, or at none.
    pub fn lowest_rate(&self, shares: &[f64], slo: f64, allowed: f64) -> Option<f64> {
        let harm = self.harm(&self.rebuild_times(), slo);
        let period = self.period();
        let is_missed = |rate: &f64| {
            let rates = shares.iter().map(|share| rate * share);
            let late = rates.map(|rate| expiries_per_second(period, rate) * harm.reads(rate));
            late.sum::<f64>() > allowed * rate
        };

        let rates = std::iter::successors(Some(RATES.start), |rate| Some(rate * RATE_STEP));
        let rates = rates.take_while(|rate| RATES.contains(rate)).collect_vec();
        let first = rates.partition_point(is_missed);
        if first == 0 { None } else { rates.get(first).map(|rate| rate.ceil()) }
    }

    /// The seconds that a staged expiry needs for this `rebuild` and for its waiters.
    fn slot(&self, rebuild: f64) -> f64 {
        SLOT_EXTRA + if self.others_wait { 2.0 * rebuild } else { rebuild }
    }

    pub(super) fn window_needed(&self) -> f64 {
        if !self.is_long() {
            return self.period();
        }
        self.slot(self.rebuild.longest_stated().as_secs_f64()) / (1.0 - LEAD_SHARE)
    }

    pub(super) fn stage(&self, trial: &Conditions) -> Option<CacheStaging> {
        if !self.is_long() && self.start == CacheStart::Steady {
            return None;
        }

        let mut random = SplitMix64::seed_from_u64(trial.seed);
        let mut random = SplitMix64::seed_from_u64(random.next_u64());
        let natural = CacheStaging {
            period: self.period(),
            is_cold: self.start == CacheStart::Cold,
            spread: (self.start == CacheStart::Preloaded).then_some(self.jitter.as_secs_f64()),
            rate: trial.rate,
            origin: -trial.warmup,
            phase: random.random(),
            staged_keys: 0,
            expiries: Vec::new(),
        };
        if self.start != CacheStart::Steady {
            return Some(natural);
        }
        if !trial.incidents.is_empty() {
            return Some(CacheStaging { expiries: at_incidents(trial), ..natural });
        }

        let episode = self.rebuild.mean().as_secs_f64() + EPISODE_EXTRA;
        let room = EPISODE_SHARE_MAX * natural.period / episode;
        let staged_keys = whole(room.min(trial.shares.len() as f64));
        let shares = &trial.shares[..staged_keys as usize];
        let is_long_enough = trial.window >= NATURAL_PERIODS * self.mean_ttl();
        if is_long_enough || !needs_staging(shares, trial) {
            return Some(natural);
        }

        let sample =
            Sample { cache: self, trial, shares, phases: [random.random(), random.random()] };
        let are_equal = self.rebuild.is_constant() && shares.iter().all_equal();
        let most = if are_equal { EQUAL_EXPIRIES_MAX } else { EXPIRIES_MAX };
        let expiries = (1..=most).rev().find_map(|count| sample.schedule(count))?;
        Some(CacheStaging { staged_keys, expiries, ..natural })
    }
}

/// Whether the keys with these `shares` are read often enough to stage their expiries. Otherwise they are
/// a small part of many keys, which expire all the time.
fn needs_staging(shares: &[f64], trial: &Conditions) -> bool {
    let share: f64 = shares.iter().sum();
    share * trial.rate >= READS_WANTED || share > 0.5
}

/// The expiries per second of an entry that is read at this `rate`.
fn expiries_per_second(period: f64, rate: f64) -> f64 {
    rate / (rate * period + 1.0)
}

/// The keys that can stand for `key`, among those with these `shares`.
fn alike(shares: &[f64], key: usize, trial: &Conditions) -> Range<u32> {
    let similar = shares[key] / ALIKE..=shares[key] * ALIKE;
    keys_around(shares, key, |share| similar.contains(&share), READS_WANTED / trial.rate)
}

/// An expiry of the hottest key for each incident.
fn at_incidents(trial: &Conditions) -> Vec<StagedExpiry> {
    let keys = alike(&trial.shares, trial.hottest(), trial);
    let expiry =
        |at: &f64| StagedExpiry { at: *at, keys: keys.clone(), rebuild: None, per_second: None };
    trial.incidents.iter().map(expiry).collect()
}

/// A systematic sample of the real expiries, in proportion to their harm.
struct Sample<'a> {
    cache: &'a CacheCycle,
    trial: &'a Conditions,
    /// The shares of the staged keys.
    shares: &'a [f64],
    /// Where the samples of the keys and of the rebuild times begin, from 0 to 1.
    phases: [f64; 2],
}

impl Sample<'_> {
    /// Spreads `count` expiries over the window; `None` if they are several, and do not fit.
    fn schedule(&self, count: u32) -> Option<Vec<StagedExpiry>> {
        let mut expiries = (0..count).map(|number| self.draw(number, count)).collect_vec();
        let slot = |expiry: &StagedExpiry| {
            let rebuild = expiry.rebuild.unwrap_or(self.cache.rebuild.mean());
            self.cache.slot(rebuild.as_secs_f64()) + self.trial.rate.recip()
        };

        let mut at = LEAD_SHARE * self.trial.window;
        let spare = self.trial.window - at - expiries.iter().map(slot).sum::<f64>();
        for expiry in &mut expiries {
            expiry.at = at;
            at += slot(expiry) + spare / f64::from(count);
        }
        (spare >= 0.0 || count == 1).then_some(expiries)
    }

    /// The weight in the sample of an expiry with one of these `rebuilds`, by the rate of its key.
    fn size(&self, rebuilds: &[f64]) -> impl Fn(f64) -> f64 + use<> {
        let delayed = self.cache.harm(rebuilds, 0.0);
        let late = self.trial.slo.map_or_default(|slo| self.cache.harm(rebuilds, slo));
        move |rate| late.reads(rate) + TIMELY_WEIGHT * delayed.reads(rate)
    }

    /// Expiry `number` of `count`, so far without its time.
    fn draw(&self, number: u32, count: u32) -> StagedExpiry {
        let Self { cache, trial, shares, phases } = *self;
        let position = |phase: f64| (phase + f64::from(number) / f64::from(count)).fract();
        let rebuilds = cache.rebuild_times();
        let period = cache.period();

        let size = self.size(&rebuilds);
        let rates = shares.iter().map(|share| trial.rate * share);
        let sizes = rates.map(|rate| expiries_per_second(period, rate) * size(rate));
        let key = Drawn::at(position(phases[0]), &sizes.collect_vec());

        let rate = trial.rate_of(key.index);
        let sizes = rebuilds.iter().map(|rebuild| self.size(&[*rebuild])(rate));
        let time = Drawn::at(position(phases[1]), &sizes.collect_vec());

        let draws = f64::from(count) * key.chance * time.chance * f64::from(QUANTILES);
        let rebuild = Duration::try_from_secs_f64(rebuilds[time.index]).ok();
        StagedExpiry {
            at: 0.0,
            keys: alike(shares, key.index, trial),
            rebuild: if cache.rebuild.is_constant() { None } else { rebuild },
            per_second: Some(expiries_per_second(period, rate) / draws),
        }
    }
}

/// An item that was drawn in proportion to its size.
struct Drawn {
    index: usize,
    chance: f64,
}

impl Drawn {
    /// The item at this `position`, from 0 to 1, of all `sizes` laid end to end.
    fn at(position: f64, sizes: &[f64]) -> Self {
        let total: f64 = sizes.iter().sum();
        let mut sum = 0.0;
        let index = sizes.iter().position(|size| {
            sum += size;
            sum > position * total
        });
        let index = index.unwrap_or(0);
        Self { index, chance: sizes[index] / total }
    }
}
