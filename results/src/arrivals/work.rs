//! How long an arrival works under its lock: a constant, or a log-normal distribution.

use std::time::Duration;

use rand::{Rng as _, SeedableRng as _};
use rand_xoshiro::{SplitMix64, Xoshiro256PlusPlus};
use serde_json::{Value, json};
use statrs::distribution::{ContinuousCDF as _, Normal};

/// A seed salt that makes the work of an arrival independent of its key and its time.
const WORK_SALT: u64 = 0x776f_726b;

/// The upper limit of a distribution that states none. It keeps every draw representable.
const UNSTATED_MAX: Duration = Duration::from_hours(24);

/// A percentile above the median, which sets the spread of a distribution.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Tail {
    /// Its key in the option.
    pub name: &'static str,
    /// The share of the durations below it.
    share: f64,
}

impl Tail {
    /// The percentiles that dashboards show.
    pub const ALL: [Self; 4] = [
        Self { name: "p90", share: 0.9 },
        Self { name: "p95", share: 0.95 },
        Self { name: "p99", share: 0.99 },
        Self { name: "p999", share: 0.999 },
    ];
}

/// The distribution of the work under a lock.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Work {
    median: Duration,
    /// `None` for a constant.
    spread: Option<Spread>,
}

#[derive(Debug, Clone, Copy, PartialEq)]
struct Spread {
    tail: Tail,
    /// The duration at `tail`.
    slow: Duration,
    /// Longer draws are cut to this, which leaves the percentiles below it unchanged.
    max: Option<Duration>,
    /// Shorter draws are raised to this.
    min: Duration,
    /// The standard deviation of the logarithm of a duration.
    sigma: f64,
}

impl Spread {
    fn limit(&self) -> Duration {
        self.max.unwrap_or(UNSTATED_MAX.max(self.slow))
    }
}

impl Work {
    /// The same `duration` for every arrival.
    pub const fn constant(duration: Duration) -> Self {
        Self { median: duration, spread: None }
    }

    /// The log-normal distribution with this `median`, and `slow` at the percentile `tail`. `None`
    /// unless the median is above zero and the three durations are in order.
    pub fn log_normal(
        median: Duration,
        tail: Tail,
        slow: Duration,
        max: Option<Duration>,
    ) -> Option<Self> {
        if median.is_zero() || slow < median || max.is_some_and(|max| max < slow) {
            return None;
        }
        let sigma = slow.div_duration_f64(median).ln() / Normal::standard().inverse_cdf(tail.share);
        let spread = Spread { tail, slow, max, min: Duration::ZERO, sigma };
        Some(Self { median, spread: (slow > median).then_some(spread) })
    }

    /// Reads a saved option: a duration, or a mapping of percentiles.
    pub fn parse(option: &Value) -> Option<Self> {
        let duration = |value: &Value| humantime::parse_duration(value.as_str()?).ok();
        if !option.is_object() {
            return duration(option).map(Self::constant);
        }

        let tail = Tail::ALL.into_iter().find(|tail| option.get(tail.name).is_some())?;
        let max = match option.get("max") {
            Some(max) => Some(duration(max)?),
            None => None,
        };
        Self::log_normal(duration(&option["p50"])?, tail, duration(&option[tail.name])?, max)
    }

    /// The option as it is saved.
    pub fn to_value(&self) -> Value {
        let text = |duration| Value::from(humantime::format_duration(duration).to_string());
        let Some(Spread { tail, slow, max, .. }) = self.spread else { return text(self.median) };

        let mut option = json!({ "p50": text(self.median), tail.name: text(slow) });
        if let Some(max) = max {
            option["max"] = text(max);
        }
        option
    }

    /// Whether every arrival gets the same duration.
    pub const fn is_constant(&self) -> bool {
        self.spread.is_none()
    }

    /// The duration that half of the arrivals exceed, or the constant.
    pub fn median(&self) -> Duration {
        self.spread.map_or(self.median, |spread| self.median.max(spread.min))
    }

    /// The longest duration that the option states: `max`, the upper percentile, or the constant.
    pub fn longest_stated(&self) -> Duration {
        self.spread.map_or(self.median, |spread| spread.max.unwrap_or(spread.slow).max(spread.min))
    }

    /// The mean duration.
    pub fn mean(&self) -> Duration {
        let Some(spread) = &self.spread else { return self.median };
        let raised_by = spread.min.saturating_sub(self.mean_cut_at(spread, spread.min));
        self.mean_cut_at(spread, spread.limit()) + raised_by
    }

    /// The mean of the log-normal if longer durations are cut to `limit`.
    fn mean_cut_at(&self, spread: &Spread, limit: Duration) -> Duration {
        let sigma = spread.sigma;
        let score = self.score(spread, limit);
        let uncut_mean = self.median.as_secs_f64() * (sigma * sigma / 2.0).exp();

        let below_limit = uncut_mean * Normal::standard().cdf(score - sigma);
        let at_limit = limit.as_secs_f64() * Normal::standard().sf(score);
        seconds(below_limit + at_limit).min(limit)
    }

    /// The duration that this `share` of the arrivals, from 0 to 1, does not exceed.
    pub fn quantile(&self, share: f64) -> Duration {
        let Some(spread) = &self.spread else { return self.median };
        let score = Normal::standard().inverse_cdf(share.clamp(0.0, 1.0));
        let uncut = seconds(self.median.as_secs_f64() * (spread.sigma * score).exp());
        uncut.min(spread.limit()).max(spread.min)
    }

    /// The share of the arrivals, from 0 to 1, that work for longer than `duration`.
    pub fn share_above(&self, duration: Duration) -> f64 {
        match &self.spread {
            None => f64::from(self.median > duration),
            Some(spread) if duration < spread.min => 1.0,
            Some(spread) if duration >= spread.limit() => 0.0,
            Some(spread) => Normal::standard().sf(self.score(spread, duration)),
        }
    }

    /// The same distribution with every duration multiplied by `factor`.
    #[must_use]
    pub fn scaled(&self, factor: f64) -> Self {
        let scale = |duration: Duration| seconds(duration.as_secs_f64() * factor);
        let median = scale(self.median);
        let varying = self.spread.and_then(|spread| {
            Self::log_normal(median, spread.tail, scale(spread.slow), spread.max.map(scale))
        });
        let min = self.spread.map_or(Duration::ZERO, |spread| scale(spread.min));
        varying.unwrap_or(Self::constant(median)).at_least(min)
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

    /// By how many standard deviations the logarithm of `duration` exceeds that of the median.
    fn score(&self, spread: &Spread, duration: Duration) -> f64 {
        duration.div_duration_f64(self.median).ln() / spread.sigma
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
mod tests {
    use super::*;

    const fn millis(count: u64) -> Duration {
        Duration::from_millis(count)
    }

    fn work(option: &Value) -> Work {
        Work::parse(option).unwrap()
    }

    fn assert_close(found: Duration, expected_ms: f64, tolerance: f64) {
        let ratio = found.as_secs_f64() * 1e3 / expected_ms;
        assert!((ratio - 1.0).abs() < tolerance, "{found:?} instead of {expected_ms}ms");
    }

    #[test]
    fn drawn_durations_have_the_stated_percentiles() {
        for (tail, index) in Tail::ALL.into_iter().zip([90_000, 95_000, 99_000, 99_900]) {
            let work = work(&json!({ "p50": "12ms", tail.name: "120ms", "max": "200ms" }));
            let mut drawn: Vec<_> = (0..100_000).map(|number| work.of_arrival(1, number)).collect();
            drawn.sort_unstable();

            assert_close(drawn[50_000], 12.0, 0.03);
            assert_close(drawn[index], 120.0, 0.08);
            assert_eq!(drawn.last(), Some(&millis(200)));
            let mean_ms = work.mean().as_secs_f64() * 1e3;
            assert_close(drawn.iter().sum::<Duration>() / 100_000, mean_ms, 0.02);
        }
    }

    #[test]
    fn mean_and_shares_are_those_of_the_log_normal() {
        let work = work(&json!({ "p50": "12ms 300us", "p99": "123ms" }));
        // Sigma is ln(10) / 2.3263, and the mean is 12.3 * exp(sigma^2 / 2).
        assert_close(work.mean(), 20.074, 1e-4);
        assert_close(work.quantile(0.99), 123.0, 1e-6);
        assert!((work.share_above(millis(123)) - 0.01).abs() < 1e-8);
        assert!((work.share_above(millis(50)) - 0.078_26).abs() < 1e-4);
        assert_close(work.scaled(0.5).mean(), 10.037, 1e-4);
    }

    #[test]
    fn nothing_is_above_the_maximum() {
        let work = work(&json!({ "p50": "12ms", "p99": "120ms", "max": "150ms" }));
        assert_eq!([work.quantile(1.0), work.longest_stated()], [millis(150); 2]);
        assert!(work.share_above(millis(149)) > 0.005 && work.share_above(millis(150)) <= 0.0);
    }

    #[test]
    fn a_lower_limit_raises_the_short_durations() {
        let work = work(&json!({ "p50": "12ms", "p99": "120ms" })).at_least(millis(30));
        let drawn = (0..100_000).map(|number| work.of_arrival(1, number));
        assert_eq!([drawn.clone().min().unwrap(), work.median()], [millis(30); 2]);
        assert_close(drawn.sum::<Duration>() / 100_000, work.mean().as_secs_f64() * 1e3, 0.01);
        assert!(work.share_above(millis(29)) >= 1.0 && work.share_above(millis(120)) < 0.011);
    }

    #[test]
    fn consecutive_seeds_share_no_durations() {
        let work = work(&json!({ "p50": "12ms", "p99": "120ms" }));
        let drawn = |seed| (0..100).map(|number| work.of_arrival(seed, number)).collect::<Vec<_>>();
        let next = drawn(8);
        assert!(drawn(7).iter().all(|duration| !next.contains(duration)));
    }

    #[test]
    fn an_option_is_saved_as_it_was_read() {
        for option in [json!("1ms 500us"), json!({ "p50": "12ms", "p95": "80ms", "max": "1s" })] {
            assert_eq!(work(&option).to_value(), option);
        }
        assert_eq!(work(&json!({ "p50": "5ms", "p99": "5ms" })), Work::constant(millis(5)));
        for bad in [json!(null), json!({ "p50": "5ms" }), json!({ "p50": "5ms", "p99": "4ms" })] {
            assert_eq!(Work::parse(&bad), None, "{bad}");
        }
    }
}
