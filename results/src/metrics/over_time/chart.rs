//! The data of the charts over time.

use history::instruments::samples::{Owner, Quantity};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::metrics::over_time::period::Period;

/// One window in at most 120 steps. Each list of numbers has one for each step.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Chart {
    /// The length of a step. The last one may be up to half a step longer or shorter.
    pub step_us: u64,
    /// The length of the window.
    pub length_us: u64,
    /// The response time limit of the SLO.
    pub slo_us: Option<u64>,
    /// Requests per second, by their scheduled start.
    pub offered: Vec<f64>,
    /// Requests per second that succeeded or were rejected by the workload, by their end.
    pub served: Vec<f64>,
    /// Requests per second that timed out or that an application rejected as busy, by their end.
    pub timeouts: Vec<f64>,
    /// Requests per second that failed, by their end.
    pub errors: Vec<f64>,
    /// The median time to the end of the requests that were scheduled in the step, whatever their
    /// outcome; `null` if there were none.
    pub p50_us: Vec<Option<u64>>,
    /// The p99 of that time. With fewer than 100 requests in the step, it is the longest.
    pub p99_us: Vec<Option<u64>>,
    /// The steps with requests that still waited when the trial ended. Those count with their time
    /// until then, so the percentiles of these steps are lower bounds.
    #[serde(default)]
    pub unanswered: Vec<Period>,
    /// The mean number of requests that waited for a worker, a lock or an application's reply.
    pub waiting: Vec<f64>,
    /// When a fault was active. One that takes no time, such as a kill, has a length of 0.
    pub faults: Vec<Period>,
    /// When some key was stalled; at most the 50 longest periods.
    pub stalls: Vec<Period>,
    /// What clients and servers used. Empty in runs of 0.4.0 and earlier.
    pub resources: Vec<ResourceLine>,
}

/// One resource over time, summed over the processes or nodes that have its `name`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ResourceLine {
    pub owner: Owner,
    /// The name of the backend, such as `redis`; empty for drivers and applications.
    pub name: String,
    pub quantity: Quantity,
    /// The last sample of each step, in bytes or as a count; `null` for a step without one.
    pub values: Vec<Option<u64>>,
}
