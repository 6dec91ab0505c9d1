//! How the users of a sale try again: the options `retries`, `retry-pause` and `backoff`.

use std::borrow::Cow;
use std::time::Duration;

use history::event::Outcome;
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::de::value::MapAccessDeserializer;
use serde::de::{self, Deserializer, MapAccess, Visitor};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use strategies::options;
use strategies::strategy::OptionError;
use strategies::units::Period;

use crate::keys::random_fraction;
use crate::op::{Attempt, Op};
use crate::range::{invalid, within};

/// The default of `retry-pause`.
pub(crate) const DEFAULT_PAUSE: Period = Period::millis(50);

const RETRIES_MAX: u64 = 1_000;

const FACTOR_MAX: f64 = 100.0;

/// A seed salt that makes jitter independent of all other random choices.
const JITTER_SALT: u64 = 0x6a69_7474_6572_0000;

/// When a user who timed out, or found an application busy, tries again.
#[derive(Debug, Clone, Copy, PartialEq, Deserialize)]
#[serde(rename_all = "kebab-case", default)]
pub(crate) struct RetryPolicy {
    retries: u32,
    retry_pause: Period,
    backoff: Backoff,
}

impl Default for RetryPolicy {
    fn default() -> Self {
        Self { retries: 0, retry_pause: DEFAULT_PAUSE, backoff: Backoff::default() }
    }
}

impl RetryPolicy {
    /// Reads and validates the three options in the `block` of a workload, and ignores its others.
    pub(crate) fn read(block: &Value) -> Result<Self, OptionError> {
        let policy: Self = options::read(block)?;
        within("retries", u64::from(policy.retries), 0..=RETRIES_MAX)?;

        // An explicit `retries: 0` is allowed, so that a variant or a sweep can turn retries off.
        if block.get("retries").is_none() {
            if !policy.backoff.is_none() {
                return invalid("backoff", "a back-off needs retries: add `retries`, such as 3");
            }
            if block.get("retry-pause").is_some() {
                return invalid("retry-pause", "a pause needs retries: add `retries`, such as 3");
            }
        }

        let Some(Growth { factor, max, jitter }) = policy.backoff.0 else { return Ok(policy) };
        if policy.retry_pause.0.is_zero() {
            let message = "a back-off cannot lengthen a pause of 0: use one such as 50ms";
            return invalid("retry-pause", message);
        }

        if !(1.0..=FACTOR_MAX).contains(&factor) {
            let message = format!("{factor} is out of range: use a factor from 1 to 100");
            return invalid("backoff.factor", message);
        }
        if !(0.0..=1.0).contains(&jitter) {
            let message = format!("{jitter} is out of range: use a number from 0 to 1");
            return invalid("backoff.jitter", message);
        }
        if max < policy.retry_pause {
            let pause = policy.retry_pause;
            let message = format!(
                "the longest pause, {max}, is shorter than the first, {pause}: raise `backoff.max` \
                 or lower `retry-pause`"
            );
            return invalid("backoff", message);
        }
        Ok(policy)
    }

    /// The most retries of one user.
    pub(crate) const fn most(&self) -> u32 {
        self.retries
    }

    /// How long the user waits after `op` ended with `outcome`; `None` if they do not try again.
    ///
    /// The pause depends only on the arrival and the attempt, so every lock meets the same ones.
    pub(crate) fn pause_after(&self, op: &Op, outcome: Outcome) -> Option<Duration> {
        let retried = match op.attempt {
            Attempt::First => 0,
            Attempt::Retry(retried) => retried,
            Attempt::Double => return None,
        };
        if outcome != Outcome::Denied || retried >= self.retries {
            return None;
        }
        let Some(Growth { factor, max, jitter }) = self.backoff.0 else {
            return Some(self.retry_pause.0);
        };

        let grown = self.retry_pause.0.as_secs_f64() * factor.powf(f64::from(retried));
        let longest = grown.min(max.0.as_secs_f64());
        let draw = random_fraction(JITTER_SALT + u64::from(retried), op.arrival);
        Some(Duration::try_from_secs_f64(longest * (1.0 - jitter * draw)).unwrap_or(max.0))
    }
}

/// How the pause grows from one retry to the next, and how much of it is random.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize)]
#[serde(transparent)]
pub(crate) struct Backoff(Option<Growth>);

impl Backoff {
    /// Whether every pause is `retry-pause`. The option is then left out of the saved options.
    pub(crate) const fn is_none(&self) -> bool {
        self.0.is_none()
    }
}

/// The block form of `backoff`.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
#[schemars(inline)]
struct Growth {
    /// Each pause is this many times as long as the one before it.
    #[schemars(range(min = 1, max = 100))]
    factor: f64,
    /// The longest pause.
    max: Period,
    /// The share of each pause that is random, from 0 to 1. With 1, a pause is anywhere from zero
    /// to its full length.
    #[schemars(range(min = 0, max = 1))]
    jitter: f64,
}

impl Default for Growth {
    fn default() -> Self {
        Self { factor: 2.0, max: Period::millis(10_000), jitter: 1.0 }
    }
}

impl<'de> Deserialize<'de> for Backoff {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct Spelling;
        impl<'de> Visitor<'de> for Spelling {
            type Value = Backoff;

            fn expecting(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                f.write_str("`exponential`, `none`, or a block with `factor`, `max` and `jitter`")
            }

            fn visit_str<E: de::Error>(self, text: &str) -> Result<Backoff, E> {
                match text {
                    "exponential" => Ok(Backoff(Some(Growth::default()))),
                    "none" => Ok(Backoff(None)),
                    _ => Err(E::invalid_value(de::Unexpected::Str(text), &self)),
                }
            }

            fn visit_map<A: MapAccess<'de>>(self, block: A) -> Result<Backoff, A::Error> {
                Growth::deserialize(MapAccessDeserializer::new(block)).map(Some).map(Backoff)
            }
        }
        deserializer.deserialize_any(Spelling)
    }
}

impl JsonSchema for Backoff {
    fn schema_name() -> Cow<'static, str> {
        "Backoff".into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        json_schema!({
            "oneOf": [{ "enum": ["none", "exponential"] }, generator.subschema_for::<Growth>()],
            "description": "`exponential`, `none`, or a block with `factor`, `max` and `jitter`"
        })
    }
}

#[cfg(test)]
mod tests {
    use history::event::OpId;
    use serde_json::json;

    use super::*;

    /// The pause after the timeout of `attempt`, in milliseconds.
    fn pause(block: &Value, arrival: u64, attempt: Attempt) -> Option<u128> {
        let op = Op { id: OpId(0), arrival, attempt, key: 0, intended: 0, released: 0, taken: 0 };
        let pause = RetryPolicy::read(block).unwrap().pause_after(&op, Outcome::Denied)?;
        Some((pause.as_micros() + 500) / 1_000)
    }

    fn pauses(block: &Value) -> Vec<u128> {
        let attempts = [Attempt::First].into_iter().chain((1..).map(Attempt::Retry));
        attempts.map_while(|attempt| pause(block, 7, attempt)).collect()
    }

    #[test]
    fn without_a_backoff_every_pause_is_the_same() {
        assert_eq!(pauses(&json!({ "retries": 3, "stock": 1 })), [50, 50, 50]);
        assert_eq!(pauses(&json!({ "retries": 2, "backoff": "none" })), [50, 50]);
        assert_eq!(pause(&json!({ "retries": 3 }), 0, Attempt::Double), None);
    }

    #[test]
    fn pauses_grow_up_to_the_longest() {
        let backoff = json!({ "factor": 3, "max": "1s", "jitter": 0 });
        let all = pauses(&json!({ "retries": 1_000, "backoff": backoff }));
        assert_eq!(all[..5], [50, 150, 450, 1_000, 1_000]);
        assert_eq!(all[999..], [1_000]);
    }

    #[test]
    fn jitter_spreads_users_evenly_and_draws_anew_for_each_retry() {
        let block =
            json!({ "retries": 2, "retry-pause": "1s", "backoff": { "factor": 1, "jitter": 0.5 } });
        let mut quarters = [0_u32; 4];
        for arrival in 0..4_000 {
            let is_long = |attempt| {
                let pause = pause(&block, arrival, attempt).unwrap();
                assert!((500..=1_000).contains(&pause), "{pause}");
                usize::from(pause > 750)
            };
            quarters[2 * is_long(Attempt::First) + is_long(Attempt::Retry(1))] += 1;
        }
        assert!(quarters.iter().all(|count| count.abs_diff(1_000) < 120), "{quarters:?}");
    }

    #[test]
    fn the_short_spelling_is_saved_as_a_block_that_reads_the_same() {
        let short: Backoff = serde_json::from_value(json!("exponential")).unwrap();
        assert_eq!(json!(short), json!({ "factor": 2.0, "max": "10s", "jitter": 1.0 }));
        assert_eq!(serde_json::from_value::<Backoff>(json!(short)).unwrap(), short);
    }

    #[test]
    fn errors_name_the_option() {
        let path = |block| RetryPolicy::read(&block).unwrap_err().path;
        let with = |backoff| path(json!({ "retries": 3, "backoff": backoff }));
        assert_eq!(with(json!("linear")), "backoff");
        assert_eq!(with(json!({ "factor": 0.5 })), "backoff.factor");
        assert_eq!(with(json!({ "jitter": 20 })), "backoff.jitter");
        assert_eq!(with(json!({ "max": 2 })), "backoff.max");
        assert_eq!(with(json!({ "max": "10ms" })), "backoff");
        assert_eq!(path(json!({ "backoff": "exponential" })), "backoff");
        assert_eq!(path(json!({ "retries": 1_001 })), "retries");
        assert_eq!(
            path(json!({ "retries": 1, "retry-pause": "0s", "backoff": {} })),
            "retry-pause"
        );
        assert!(RetryPolicy::read(&json!({ "retries": 0, "backoff": "exponential" })).is_ok());
    }
}
