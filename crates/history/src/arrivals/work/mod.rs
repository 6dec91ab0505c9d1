//! How long an arrival works under its lock: a constant, or a distribution.
//!
//! A scenario states `statistics`. The distribution that has them is log-normal in `pieces`.

mod pieces;
pub mod statistics;

use std::time::Duration;

use pieces::{Pieces, STRAIGHT};
use rand::{Rng as _, SeedableRng as _};
use rand_xoshiro::{SplitMix64, Xoshiro256PlusPlus};
use serde_json::Value;
use statistics::{Misfit, Statistics, Tail};
use statrs::distribution::{ContinuousCDF as _, Normal};

/// A seed salt that makes the work of an arrival independent of its key and its time.
const WORK_SALT: u64 = 0x776f_726b;

/// The upper limit of a distribution that states none. It keeps every draw representable.
const UNSTATED_MAX: Duration = Duration::from_hours(24);

/// How far a mean may bend the distribution from [`STRAIGHT`].
const BEND_MAX: f64 = 0.45;
/// The halvings of a range in which a mean is looked for.
const BISECTIONS: usize = 40;

/// The distribution of the work under a lock.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Work {
    median: Duration,
    /// `None` for a constant.
    spread: Option<Spread>,
}

#[derive(Debug, Clone, Copy, PartialEq)]
struct Spread {
    stated: Statistics,
    pieces: Pieces,
    /// Shorter draws are raised to this.
    min: Duration,
}

impl Spread {
    /// Longer draws are cut to this, which leaves the percentiles below it unchanged.
    fn limit(&self) -> Duration {
        self.stated.max.unwrap_or(UNSTATED_MAX.max(self.stated.longest()))
    }
}

impl Work {
    /// The same `duration` for every arrival.
    pub const fn constant(duration: Duration) -> Self {
        Self { median: duration, spread: None }
    }

    /// The distribution with the `stated` statistics.
    pub fn of(stated: Statistics) -> Result<Self, Misfit> {
        stated.check()?;
        let first = stated.stated_tails().next();

        match (stated.median, first, stated.mean) {
            (Some(median), _, _) if stated.is_flat() => Ok(Self::constant(median)),
            (Some(median), Some(_), None) => Ok(Self::through(stated, median, STRAIGHT)),
            (Some(median), Some(_), Some(mean)) => Self::with_mean(mean, |share| {
                Self::through(stated, median, STRAIGHT + BEND_MAX * (2.0 * share - 1.0))
            }),
            (Some(median), None, Some(mean)) => Self::with_mean(mean, |share| {
                let pieces = Pieces::straight(share * Tail::P99.score);
                Self { median, spread: Some(Spread { stated, pieces, min: Duration::ZERO }) }
            }),
            // A yet smaller median would raise the mean again, through the durations above the tail.
            (None, Some((tail, slow)), Some(mean)) => Self::with_mean(mean, |share| {
                let median = slow.mul_f64((tail.score.powi(2) * (share - 1.0)).exp());
                Self::through(stated, median.max(Duration::from_nanos(1)), STRAIGHT)
            }),
            (None, ..) => Err(Misfit::NoMedian),
            (Some(_), None, None) => Err(Misfit::NoSpread),
        }
    }

    fn through(stated: Statistics, median: Duration, bend: f64) -> Self {
        let point =
            |(tail, slow): (Tail, Duration)| (tail.score, slow.div_duration_f64(median).ln());
        let pieces = Pieces::through(stated.stated_tails().map(point), bend);
        Self { median, spread: Some(Spread { stated, pieces, min: Duration::ZERO }) }
    }

    /// The distribution with this `mean` among those of a `family`, whose mean rises from 0 to 1.
    fn with_mean(mean: Duration, family: impl Fn(f64) -> Self) -> Result<Self, Misfit> {
        let [lowest, highest] = [0.0, 1.0].map(|share| family(share).mean());
        if !(lowest..=highest).contains(&mean) {
            return Err(Misfit::Mean { lowest, highest });
        }

        let mut range = 0.0..1.0;
        for _ in 0..BISECTIONS {
            let middle = f64::midpoint(range.start, range.end);
            range =
                if family(middle).mean() < mean { middle..range.end } else { range.start..middle };
        }
        Ok(family(range.end))
    }

    /// Reads a saved option: a duration, or a mapping of statistics.
    pub fn parse(option: &Value) -> Option<Self> {
        let duration = |value: &Value| humantime::parse_duration(value.as_str()?).ok();
        let Some(block) = option.as_object() else { return duration(option).map(Self::constant) };

        let mut stated = Statistics::default();
        for (name, value) in block {
            *stated.named(name)? = Some(duration(value)?);
        }
        Self::of(stated).ok()
    }

    /// The option as it is saved.
    pub fn to_value(&self) -> Value {
        let text = |duration| Value::from(humantime::format_duration(duration).to_string());
        let Some(Spread { mut stated, .. }) = self.spread else { return text(self.median) };

        let entry = |name: &str| Some((name.to_owned(), text((*stated.named(name)?)?)));
        Value::Object(Statistics::NAMES.into_iter().filter_map(entry).collect())
    }

    /// Whether every arrival gets the same duration.
    pub const fn is_constant(&self) -> bool {
        self.spread.is_none()
    }

    /// The duration that half of the arrivals exceed, or the constant.
    pub fn median(&self) -> Duration {
        self.spread.map_or(self.median, |spread| self.median.max(spread.min))
    }

    /// The longest duration that the option states, such as `max` or the upper percentile.
    pub fn longest_stated(&self) -> Duration {
        self.spread.map_or(self.median, |spread| spread.stated.longest().max(spread.min))
    }

    /// The mean duration.
    pub fn mean(&self) -> Duration {
        let Some(spread) = &self.spread else { return self.median };
        let raised_by = spread.min.saturating_sub(self.mean_cut_at(spread, spread.min));
        self.mean_cut_at(spread, spread.limit()) + raised_by
    }

    /// The mean if longer durations are cut to `limit`.
    fn mean_cut_at(&self, spread: &Spread, limit: Duration) -> Duration {
        let factor = spread.pieces.mean_cut_at(limit.div_duration_f64(self.median));
        seconds(self.median.as_secs_f64() * factor).min(limit)
    }

    /// The duration that this `share` of the arrivals, from 0 to 1, does not exceed.
    pub fn quantile(&self, share: f64) -> Duration {
        let Some(spread) = &self.spread else { return self.median };
        let score = Normal::standard().inverse_cdf(share.clamp(0.0, 1.0));
        let uncut = seconds(self.median.as_secs_f64() * spread.pieces.factor_at(score));
        uncut.min(spread.limit()).max(spread.min)
    }

    /// The share of the arrivals, from 0 to 1, that work for longer than `duration`.
    pub fn share_above(&self, duration: Duration) -> f64 {
        match &self.spread {
            None => f64::from(self.median > duration),
            Some(spread) if duration < spread.min => 1.0,
            Some(spread) if duration >= spread.limit() => 0.0,
            Some(spread) => spread.pieces.share_above(duration.div_duration_f64(self.median)),
        }
    }

    /// The same distribution with every duration multiplied by `factor`.
    #[must_use]
    pub fn scaled(&self, factor: f64) -> Self {
        let scale = |duration: Duration| seconds(duration.as_secs_f64() * factor);
        let median = scale(self.median);
        let spread = self.spread.filter(|_| !median.is_zero()).map(|spread| Spread {
            stated: spread.stated.map(scale),
            min: scale(spread.min),
            ..spread
        });
        Self { median, spread }
    }

    /// The same distribution with shorter durations raised to `min`. No option states that limit, so
    /// [`Self::to_value`] omits it.
    #[must_use]
    pub fn at_least(&self, min: Duration) -> Self {
        match self.spread {
            Some(spread) if min < spread.limit() => {
                Self { spread: Some(Spread { min: min.max(spread.min), ..spread }), ..*self }
            }
            _ => Self::constant(min.max(self.median)),
        }
    }

    /// The work of the arrival with this number in a trial with this `seed`. It depends on nothing
    /// else, so every lock and every attempt gets the same.
    #[inline]
    pub fn of_arrival(&self, seed: u64, arrival: u64) -> Duration {
        if self.is_constant() {
            return self.median;
        }
        self.quantile(random_share(seed, arrival))
    }
}

/// A pseudo-random number between 0 and 1, both excluded.
fn random_share(seed: u64, arrival: u64) -> f64 {
    // The seed is hashed, because consecutive seeds would otherwise give the same numbers, shifted
    // by one arrival.
    let stream = SplitMix64::seed_from_u64(seed ^ WORK_SALT).next_u64();
    let bits = Xoshiro256PlusPlus::seed_from_u64(stream.wrapping_add(arrival)).next_u64();
    ((bits >> 12) as f64 + 0.5) / (1_u64 << 52) as f64
}

fn seconds(seconds: f64) -> Duration {
    Duration::try_from_secs_f64(seconds.max(0.0)).unwrap_or(Duration::MAX)
}

#[cfg(test)]
mod tests;
