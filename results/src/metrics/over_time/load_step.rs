//! One rate of the load `steps`.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// What became of the requests that were scheduled during one rate of the load `steps`.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct LoadStep {
    /// Those requests per second.
    pub offered_per_second: f64,
    /// The requests per second that ended as served during the step, whenever they were scheduled.
    pub served_per_second: f64,
    /// The median time to their end, whatever their outcome; `null` if there were none.
    pub p50_us: Option<u64>,
    /// The p99 of that time. With fewer than 100 requests, it is the longest.
    pub p99_us: Option<u64>,
    /// Whether some still waited when the trial ended, so that these times are lower bounds.
    pub has_unanswered: bool,
    /// The share of them that were served within the SLO; `null` without one.
    pub attainment: Option<f64>,
}
