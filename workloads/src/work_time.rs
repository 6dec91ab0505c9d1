//! The options `work`, `hold`, `rebuild` and `outside`: a duration, or the statistics of one that varies.

use std::borrow::Cow;
use std::fmt;
use std::time::Duration;

use history::arrivals::work::Work;
use history::arrivals::work::statistics::{Misfit, Statistics};
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::de::{self, Deserializer, IntoDeserializer as _, MapAccess, Visitor};
use serde::{Deserialize, Serialize, Serializer};
use serde_json::Map;
use strategies::units::Period;

const EXAMPLE: &str = "{ p50: 12ms, p99: 120ms }";
/// The other spelling of `p999`.
const P999_SPELLED: &str = "p99.9";
/// Makes the work outside the lock independent of that under it.
const OUTSIDE_SALT: u64 = 0x006f_7574_7369_6465;

/// The option of a workload that sets its work under the lock, or outside it.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) struct WorkTime(pub(crate) Work);

impl WorkTime {
    pub(crate) const fn millis(milliseconds: u64) -> Self {
        Self(Work::constant(Duration::from_millis(milliseconds)))
    }
}

/// The duration of the work `outside` the lock for this `arrival` of a trial with this `seed`.
pub fn outside_work_of(outside: &Work, seed: u64, arrival: u64) -> Duration {
    outside.of_arrival(seed ^ OUTSIDE_SALT, arrival)
}

/// Reads the block of work that varies.
fn read_statistics<'de, A: MapAccess<'de>>(mut block: A) -> Result<Statistics, A::Error> {
    let mut stated = Statistics::default();
    while let Some(key) = block.next_key::<String>()? {
        let name = if key == P999_SPELLED { "p999" } else { &key };
        let Some(statistic) = stated.named(name) else {
            return Err(de::Error::unknown_field(name, &Statistics::NAMES));
        };
        *statistic = Some(block.next_value::<Period>()?.0);
    }
    Ok(stated)
}

/// The problem of a block, with its remedy.
fn explain(misfit: Misfit) -> String {
    match misfit {
        Misfit::NoMedian => format!("`p50` is missing: add the median, as in {EXAMPLE}"),
        Misfit::NoSpread => {
            format!(
                "a second percentile is missing: add `p90`, `p95`, `p99` or `p999`, as in {EXAMPLE}"
            )
        }
        Misfit::Zero(name) => {
            format!("`{name}` is zero: write a duration above zero, such as 100us")
        }
        Misfit::Below { name, other, least } => {
            let least = Period(least);
            format!("`{name}` is below `{other}`: raise it to at least {least}")
        }
        Misfit::Mean { lowest, highest } => {
            let [lowest, highest] = [lowest, highest].map(|it| it.as_secs_f64() * 1e3);
            let range = format!("{lowest:.3}ms..{highest:.3}ms");
            format!("`mean` does not fit the percentiles: remove it, or write one within {range}")
        }
    }
}

impl Serialize for WorkTime {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.0.to_value().serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for WorkTime {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(DurationOrPercentiles).map(Self)
    }
}

struct DurationOrPercentiles;

impl<'de> Visitor<'de> for DurationOrPercentiles {
    type Value = Work;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "a duration with a unit, such as 250ms, or percentiles such as {EXAMPLE}")
    }

    fn visit_str<E: de::Error>(self, text: &str) -> Result<Work, E> {
        Period::deserialize(text.into_deserializer()).map(|period| Work::constant(period.0))
    }

    fn visit_u64<E: de::Error>(self, bare: u64) -> Result<Work, E> {
        Period::deserialize(bare.into_deserializer()).map(|period| Work::constant(period.0))
    }

    fn visit_map<A: MapAccess<'de>>(self, block: A) -> Result<Work, A::Error> {
        Work::of(read_statistics(block)?).map_err(|misfit| de::Error::custom(explain(misfit)))
    }
}

impl JsonSchema for WorkTime {
    fn schema_name() -> Cow<'static, str> {
        "WorkTime".into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        let duration = generator.subschema_for::<Period>().to_value();
        let keys = Statistics::NAMES.into_iter().chain([P999_SPELLED]);
        let properties: Map<_, _> = keys.map(|key| (key.to_owned(), duration.clone())).collect();
        let percentiles = json_schema!({
            "type": "object",
            "properties": properties,
            "minProperties": 2,
            "additionalProperties": false
        });
        json_schema!({
            "oneOf": [duration, percentiles],
            "description": format!("a duration, or percentiles such as {EXAMPLE}")
        })
    }
}
