//! A trial second by second.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// What happened in every second of the window of one trial, by when it happened.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct TrialSeries {
    /// Which trial, from 1.
    pub trial: u32,
    /// Grants.
    pub granted: Vec<u64>,
    /// Denials.
    pub denied: Vec<u64>,
    /// Operations that ended in any other way.
    pub other: Vec<u64>,
    /// Violations of the counted kinds, as far as they came about at an instant: two holders at once by the grant of the
    /// later one. What only the books of the register show in the end stands in no second.
    #[serde(default)]
    pub violations: Vec<u64>,
    /// Faults that were at work, if only for a part of the second.
    #[serde(default)]
    pub faults: Vec<u64>,
    /// CPU time of all agents together in microseconds; `null` if one of them did not tell.
    #[serde(default)]
    pub agent_cpu_us: Option<Vec<u64>>,
}
