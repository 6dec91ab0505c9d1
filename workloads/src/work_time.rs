//! The options `work`, `hold` and `rebuild`: a duration, or the percentiles of one that varies.

use std::borrow::Cow;
use std::fmt;
use std::time::Duration;

use results::internal::arrivals::{Tail, Work};
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::de::{self, Deserializer, IntoDeserializer as _, MapAccess, Visitor};
use serde::{Deserialize, Serialize, Serializer};
use serde_json::Map;
use strategies::units::Period;

const EXAMPLE: &str = "{ p50: 12ms, p99: 120ms }";
/// The keys of a block.
const KEYS: [&str; 6] = ["p50", "p90", "p95", "p99", "p999", "max"];
/// The other spelling of `p999`.
const P999_SPELLED: &str = "p99.9";

/// The option of a workload that sets its work under the lock.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) struct WorkTime(pub(crate) Work);

impl WorkTime {
    pub(crate) const fn millis(milliseconds: u64) -> Self {
        Self(Work::constant(Duration::from_millis(milliseconds)))
    }
}

/// The block of work that varies.
#[derive(Default)]
struct Percentiles {
    median: Option<Period>,
    /// The percentiles above the median.
    higher: Vec<(Tail, Period)>,
    max: Option<Period>,
}

impl Percentiles {
    fn read<'de, A: MapAccess<'de>>(mut block: A) -> Result<Self, A::Error> {
        let mut read = Self::default();
        while let Some(key) = block.next_key::<String>()? {
            let name = if key == P999_SPELLED { "p999" } else { &key };
            if let Some(tail) = Tail::ALL.into_iter().find(|tail| tail.name == name) {
                read.higher.push((tail, block.next_value()?));
                continue;
            }

            match name {
                "p50" => read.median = Some(block.next_value()?),
                "max" => read.max = Some(block.next_value()?),
                "mean" | "avg" | "average" => {
                    return Err(de::Error::custom(format!(
                        "a mean does not say how the durations spread: write two percentiles, as in {EXAMPLE}"
                    )));
                }
                _ => return Err(de::Error::unknown_field(name, &KEYS)),
            }
        }
        Ok(read)
    }

    /// The distribution, or a problem with its remedy.
    fn work(&self) -> Result<Work, String> {
        let Some(median) = self.median else {
            return Err(format!("`p50` is missing: add the median, as in {EXAMPLE}"));
        };
        if median.0.is_zero() {
            return Err("`p50` is zero: write a median above zero, such as 100us".into());
        }

        let (tail, slow) = match self.higher[..] {
            [only] => only,
            [] => {
                return Err(format!(
                    "a second percentile is missing: add `p90`, `p95`, `p99` or `p999`, as in {EXAMPLE}"
                ));
            }
            _ => {
                return Err("two percentiles determine all others: keep `p50` and one more".into());
            }
        };

        let name = tail.name;
        Work::log_normal(median.0, tail, slow.0, self.max.map(|max| max.0)).ok_or_else(|| {
            if slow < median {
                return format!("`{name}` is below `p50`: raise it to at least {median}");
            }
            format!("`max` is below `{name}`: remove it, or raise it to at least {slow}")
        })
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
        let percentiles = Percentiles::read(block)?;
        percentiles.work().map_err(de::Error::custom)
    }
}

impl JsonSchema for WorkTime {
    fn schema_name() -> Cow<'static, str> {
        "WorkTime".into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        let duration = generator.subschema_for::<Period>().to_value();
        let keys = KEYS.into_iter().chain([P999_SPELLED]);
        let properties: Map<_, _> = keys.map(|key| (key.to_owned(), duration.clone())).collect();
        let percentiles = json_schema!({
            "type": "object",
            "properties": properties,
            "required": ["p50"],
            "minProperties": 2,
            "additionalProperties": false
        });
        json_schema!({
            "oneOf": [duration, percentiles],
            "description": format!("a duration, or percentiles such as {EXAMPLE}")
        })
    }
}
