//! Retry delays of waiters that poll a held lock.

use std::time::Duration;

use rand::{RngExt, SeedableRng};
use rand_xoshiro::Xoshiro256PlusPlus;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::clock::Moment;
use crate::probe::Probe;
use crate::strategy::{OptionError, Strategy};
use crate::units::Period;

/// Delay between attempts. Timers have millisecond resolution, so a delay can be up to 1 ms longer.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Retry {
    /// A constant delay, such as `5ms`.
    Fixed(Period),
    /// Uniformly random between two bounds, using the run's seed.
    Jitter(Jitter),
    /// Exponential backoff from an initial delay to a maximum.
    BackOff(BackOff),
}

/// Bounds of a random delay.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Jitter {
    /// Minimum delay.
    pub from: Period,
    /// Maximum delay.
    pub to: Period,
}

/// Exponential backoff.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct BackOff {
    /// Initial delay of each acquire.
    pub from: Period,
    /// Maximum delay.
    pub to: Period,
    /// Multiplier applied after each attempt, at least 1.
    #[serde(default = "BackOff::default_factor")]
    pub factor: f64,
}

impl BackOff {
    const fn default_factor() -> f64 {
        2.0
    }
}

impl Default for Retry {
    /// `fixed: 5ms`: short enough not to dominate the latency, and long enough that polling does
    /// not dominate the load.
    fn default() -> Self {
        Self::Fixed(Period::millis(5))
    }
}

/// The shortest average pause between the attempts of a waiter of `strategy`, if it is known to poll.
pub fn polling_pause(strategy: &dyn Strategy) -> Option<Duration> {
    Retry::of(strategy).map(|retry| retry.shortest()).or_else(|| strategy.poll_interval())
}

impl Retry {
    /// The option `retry` of `strategy`, if it has one.
    pub fn of(strategy: &dyn Strategy) -> Option<Self> {
        Self::deserialize(&strategy.options()["retry"]).ok()
    }

    /// The maximum delay.
    pub const fn longest(&self) -> Duration {
        match self {
            Self::Fixed(every) => every.0,
            Self::Jitter(jitter) => jitter.to.0,
            Self::BackOff(back_off) => back_off.to.0,
        }
    }

    /// The shortest average delay between attempts.
    pub fn shortest(&self) -> Duration {
        match self {
            Self::Fixed(every) => every.0,
            Self::Jitter(Jitter { from, to }) => (from.0 + to.0) / 2,
            Self::BackOff(back_off) => back_off.from.0,
        }
    }

    /// Checks the bounds and the factor. `path` is this option's path in its block.
    pub fn validate(&self, path: &str) -> Result<(), OptionError> {
        let invalid = |form: &str, message: &str| {
            Err(OptionError { path: format!("{path}.{form}"), message: message.to_owned() })
        };
        match self {
            Self::Fixed(every) if every.0.is_zero() => {
                invalid("fixed", "a delay of 0 would be a busy loop: use at least 1ms")
            }
            Self::Jitter(Jitter { from, to }) if from > to || to.0.is_zero() => invalid(
                "jitter",
                "`from` must not be longer than `to`, and `to` must be greater than 0",
            ),
            Self::BackOff(BackOff { from, to, .. }) if from > to || from.0.is_zero() => {
                invalid("back-off", "`from` must be greater than 0 and no longer than `to`")
            }
            Self::BackOff(BackOff { factor, .. }) if !(*factor >= 1.0 && factor.is_finite()) => {
                invalid("back-off.factor", "the factor must be 1 or more")
            }
            _ => Ok(()),
        }
    }
}

/// The retry delays of one worker, reproducible from a seed.
#[derive(Debug)]
pub struct Pauses {
    retry: Retry,
    rng: Xoshiro256PlusPlus,
}

impl Pauses {
    /// The delays for `worker` of an instance with `seed`.
    pub fn new(retry: Retry, seed: u64, worker: u32) -> Self {
        let seed = seed ^ u64::from(worker).wrapping_mul(0x9e37_79b9_7f4a_7c15);
        Self { retry, rng: Xoshiro256PlusPlus::seed_from_u64(seed) }
    }

    /// The delay after attempt `tries` (from 0) of one acquire.
    pub fn pause(&mut self, tries: u32) -> Duration {
        match self.retry {
            Retry::Fixed(every) => every.0,
            Retry::Jitter(Jitter { from, to }) => self.rng.random_range(from.0..=to.0),
            Retry::BackOff(BackOff { from, to, factor }) => {
                let grown = from.0.as_secs_f64() * factor.powf(f64::from(tries));
                Duration::try_from_secs_f64(grown).map_or(to.0, |grown| grown.min(to.0))
            }
        }
    }

    /// The delay after attempt `tries` (from 0) of an acquire that started at `began`. Returns
    /// `None` if it would exceed the acquire timeout `patience`, or if that is zero.
    pub fn next(&mut self, tries: u32, began: Moment, patience: Duration) -> Option<Duration> {
        self.after(tries, Moment::now().since(began), patience)
    }

    fn after(&mut self, tries: u32, elapsed: Duration, patience: Duration) -> Option<Duration> {
        let pause = self.pause(tries);
        (!patience.is_zero() && elapsed + pause <= patience).then_some(pause)
    }
}

/// Sleeps for `pause` between two acquire attempts, and reports the measured length to `probe`,
/// even if the future is dropped first.
pub async fn sleep_before_retry(pause: Duration, probe: &dyn Probe) {
    let _report = SleepReport { probe, began: Moment::now() };
    tokio::time::sleep(pause).await;
}

/// Reports a sleep when dropped.
struct SleepReport<'a> {
    probe: &'a dyn Probe,
    began: Moment,
}

impl Drop for SleepReport<'_> {
    fn drop(&mut self) {
        self.probe.slept(Moment::now().since(self.began));
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};

    use super::*;

    fn retry(block: serde_json::Value) -> Retry {
        from_value(block).unwrap()
    }

    #[tokio::test(start_paused = true)]
    async fn a_cancelled_sleep_is_reported_like_a_finished_one() {
        struct Counter(std::cell::Cell<u32>);

        impl Probe for Counter {
            fn slept(&self, _length: Duration) {
                self.0.update(|count| count + 1);
            }
        }

        let counter = Counter(0.into());
        let pause = Duration::from_secs(2);
        sleep_before_retry(pause, &counter).await;
        tokio::time::timeout(pause / 2, sleep_before_retry(pause, &counter)).await.unwrap_err();
        assert_eq!(counter.0.get(), 2);
    }

    #[test]
    fn every_form_is_read() {
        assert_eq!(retry(json!({ "fixed": "5ms" })), Retry::default());
        let jitter = retry(json!({ "jitter": { "from": "2ms", "to": "10ms" } }));
        assert_eq!(jitter.longest(), Duration::from_millis(10));
        let back_off = retry(json!({ "back-off": { "from": "1ms", "to": "64ms" } }));
        assert_eq!(back_off.longest(), Duration::from_millis(64));
    }

    #[test]
    fn jitter_stays_in_its_bounds_and_repeats_from_its_seed() {
        let form = retry(json!({ "jitter": { "from": "2ms", "to": "10ms" } }));
        let draw = |seed, worker| {
            let mut pauses = Pauses::new(form, seed, worker);
            (0..1000).map(|tries| pauses.pause(tries)).collect::<Vec<_>>()
        };
        let bounds = Duration::from_millis(2)..=Duration::from_millis(10);
        assert!(draw(7, 0).iter().all(|pause| bounds.contains(pause)));
        assert_eq!(draw(7, 0), draw(7, 0));
        assert_ne!(draw(7, 0), draw(7, 1));
        assert_ne!(draw(7, 0), draw(8, 0));
    }

    #[test]
    fn back_off_doubles_up_to_its_longest() {
        let form = retry(json!({ "back-off": { "from": "1ms", "to": "64ms", "factor": 2 } }));
        let mut pauses = Pauses::new(form, 1, 1);
        let drawn: Vec<_> =
            [0, 1, 2, 6, 7, 5000].map(|tries| pauses.pause(tries).as_millis()).to_vec();
        assert_eq!(drawn, [1, 2, 4, 64, 64, 64]);
    }

    #[test]
    fn the_last_retry_starts_within_the_timeout() {
        let mut pauses = Pauses::new(retry(json!({ "fixed": "5ms" })), 1, 1);
        let mut after = |ms| pauses.after(0, Duration::from_millis(ms), Duration::from_millis(600));
        assert_eq!((after(595), after(596)), (Some(Duration::from_millis(5)), None));
    }

    #[test]
    fn zero_timeout_makes_one_attempt() {
        // A random delay can be close to zero.
        let form = retry(json!({ "jitter": { "from": "0ms", "to": "1us" } }));
        let mut pauses = Pauses::new(form, 1, 1);
        assert!((0..1000).all(|tries| pauses.next(tries, Moment::now(), Duration::ZERO).is_none()));
        let patient = Duration::from_mins(1);
        assert!(pauses.next(0, Moment::now(), patient).is_some());
        assert!(pauses.next(0, Moment(1), patient).is_none(), "patience ended long ago");
    }

    #[test]
    fn invalid_options_report_their_path() {
        let path = |block| retry(block).validate("retry").unwrap_err().path;
        assert_eq!(path(json!({ "fixed": "0ms" })), "retry.fixed");
        assert_eq!(path(json!({ "jitter": { "from": "9ms", "to": "2ms" } })), "retry.jitter");
        let back_off = json!({ "back-off": { "from": "1ms", "to": "2ms", "factor": 0.5 } });
        assert_eq!(path(back_off), "retry.back-off.factor");
    }
}
