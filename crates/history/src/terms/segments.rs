//! How the stock of a flash sale is split over lock keys.

use std::borrow::Cow;
use std::fmt;

use itertools::Itertools;
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Serialize};

/// The option `segments` of the `seckill` workload: how many parts, each with its own lock key, the
/// stock of an item is split into. `Display` formats it as YAML.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(untagged, expecting = "expected a whole number, or a list of them such as [3, 2]")]
pub enum Segments {
    /// Every item has this many segments.
    Each(u32),
    /// The segment counts of the first items. All other items have one segment.
    First(Vec<u32>),
}

impl Segments {
    /// The shortest form of `counts`, which has a number for every item.
    pub fn shortest(counts: &[u32]) -> Self {
        if let Ok(count) = counts.iter().all_equal_value() {
            return Self::Each(*count);
        }
        let split = counts.iter().rposition(|count| *count > 1).map_or(0, |last| last + 1);
        Self::First(counts[..split].to_vec())
    }

    /// The number of segments of `item`. Items are numbered from 0.
    pub fn of(&self, item: u32) -> u32 {
        match self {
            Self::Each(count) => *count,
            Self::First(counts) => counts.get(item as usize).copied().unwrap_or(1),
        }
    }
}

impl fmt::Display for Segments {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Each(count) => write!(f, "{count}"),
            Self::First(counts) => write!(f, "[{}]", counts.iter().join(", ")),
        }
    }
}

impl JsonSchema for Segments {
    fn schema_name() -> Cow<'static, str> {
        "Segments".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({
            "oneOf": [
                { "type": "integer", "minimum": 1 },
                { "type": "array", "items": { "type": "integer", "minimum": 1 } }
            ],
            "description": "a number for every item, or a list for the first items"
        })
    }
}
