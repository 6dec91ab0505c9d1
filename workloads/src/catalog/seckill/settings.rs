//! The option block of `seckill`.

use std::borrow::Cow;

use history::terms::segments::Segments;
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::de::{self, Deserializer, Visitor};
use serde::{Deserialize, Serialize, Serializer};
use strategies::sql::dialect::{Dialect, Isolation};
use strategies::units::Period;

use crate::retries::{Backoff, DEFAULT_PAUSE};
use crate::weights::Popularity;
use crate::work_time::WorkTime;

#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
pub(super) struct Options {
    /// Number of items, each with its own lock.
    #[schemars(range(min = 1))]
    pub(super) items: u32,
    /// Units per item and round.
    #[schemars(range(min = 1))]
    pub(super) stock: u32,
    /// Number of locks that an item's stock is split over: one number for all items, or a list with
    /// a number for each of the first items. Default: 1.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) segments: Option<Segments>,
    /// Work time under the lock.
    pub(super) work: WorkTime,
    /// Work time of a granted operation outside the lock. Default: none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) outside: Option<WorkTime>,
    /// Number of sale rounds before an item stays sold out. Each round starts with full stock.
    pub(super) rounds: Rounds,
    /// How buyers choose an item: a rule, or a list of weights.
    pub(super) pick: Popularity,
    /// Maximum retries by a buyer who fails to acquire the lock.
    #[schemars(range(max = 1000))]
    pub(super) retries: u32,
    /// Delay before each retry; with `backoff`, before the first.
    pub(super) retry_pause: Period,
    /// How the pause grows, and how much of it is random. Default: `none`.
    #[serde(skip_serializing_if = "Backoff::is_none")]
    pub(super) backoff: Backoff,
    /// Fraction of buyers who submit their order twice, from 0 to 1.
    #[schemars(range(min = 0, max = 1))]
    pub(super) duplicates: f64,
    /// Where stock and orders are kept. Default: `redis`.
    #[serde(skip_serializing_if = "Store::is_redis")]
    pub(super) store: Store,
    /// Isolation level of the transactions in a SQL store. Default: that of the server.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) isolation: Option<Isolation>,
}

/// Where stock and orders are kept.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub(super) enum Store {
    /// In keys of the resource store, `backends.witness`.
    Redis,
    /// In tables of `backends.mysql`.
    MySql,
    /// In tables of `backends.postgres`.
    Postgres,
}

impl Store {
    #[allow(clippy::trivially_copy_pass_by_ref, reason = "serde passes a reference")]
    fn is_redis(&self) -> bool {
        *self == Self::Redis
    }

    pub(super) const fn dialect(self) -> Option<Dialect> {
        match self {
            Self::Redis => None,
            Self::MySql => Some(Dialect::MySql),
            Self::Postgres => Some(Dialect::Postgres),
        }
    }
}

impl Default for Options {
    fn default() -> Self {
        Self {
            items: 1,
            stock: 100,
            segments: None,
            work: WorkTime::millis(1),
            outside: None,
            rounds: Rounds(None),
            pick: Popularity::UNIFORM,
            retries: 0,
            retry_pause: DEFAULT_PAUSE,
            backoff: Backoff::default(),
            duplicates: 0.0,
            store: Store::Redis,
            isolation: None,
        }
    }
}

/// The number of sale rounds; `None` for no limit.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Rounds(pub(super) Option<u32>);

const UNLIMITED: &str = "unlimited";

impl Serialize for Rounds {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self.0 {
            Some(rounds) => serializer.serialize_u32(rounds),
            None => serializer.serialize_str(UNLIMITED),
        }
    }
}

impl<'de> Deserialize<'de> for Rounds {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct Limit;
        impl Visitor<'_> for Limit {
            type Value = Rounds;

            fn expecting(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                f.write_str("`unlimited` or a number of rounds, at least 1")
            }

            fn visit_str<E: de::Error>(self, text: &str) -> Result<Rounds, E> {
                if text == UNLIMITED {
                    return Ok(Rounds(None));
                }
                Err(E::invalid_value(de::Unexpected::Str(text), &self))
            }

            fn visit_u64<E: de::Error>(self, number: u64) -> Result<Rounds, E> {
                match u32::try_from(number) {
                    Ok(rounds) if rounds > 0 => Ok(Rounds(Some(rounds))),
                    _ => Err(E::invalid_value(de::Unexpected::Unsigned(number), &self)),
                }
            }
        }
        deserializer.deserialize_any(Limit)
    }
}

impl JsonSchema for Rounds {
    fn schema_name() -> Cow<'static, str> {
        "Rounds".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({
            "oneOf": [{ "const": UNLIMITED }, { "type": "integer", "minimum": 1 }],
            "description": "`unlimited` or a number of rounds"
        })
    }
}
