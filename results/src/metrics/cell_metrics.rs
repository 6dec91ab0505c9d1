//! The groups of metrics in the result of a cell.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::stats::median::median;
use crate::stats::percentiles::Percentiles;

/// A per-trial metric with its median and range.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Spread {
    /// Median.
    pub median: f64,
    /// Minimum.
    pub min: f64,
    /// Maximum.
    pub max: f64,
    /// The value of each trial, in trial order.
    pub per_trial: Vec<f64>,
}

impl Spread {
    /// Computes the median and range of `per_trial`; `None` if it is empty.
    pub fn of(per_trial: Vec<f64>) -> Option<Self> {
        let min = per_trial.iter().copied().min_by(f64::total_cmp)?;
        let max = per_trial.iter().copied().max_by(f64::total_cmp)?;
        Some(Self { median: median(per_trial.clone())?, min, max, per_trial })
    }
}

/// How often an exclusive lock passed from one holder to the next, by who acquired it.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct HandOvers {
    /// Handoffs to an operation that was already waiting when the lock was released: the samples of
    /// `hand_over_us`.
    pub to_waiter: u64,
    /// Handoffs to a new arrival, ahead of an existing waiter.
    pub barged: u64,
    /// Handoffs to a new arrival while no client was waiting.
    pub idle: u64,
    /// Acquisitions before the previous holder's release, which are not handoffs.
    pub overlapped: u64,
}

/// Latency of a plain GET on the lock server from its scheduled start, over all trials.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct NeighbourLatency {
    /// Under load, within the measured windows.
    pub loaded: Option<Percentiles>,
    /// Before the load began.
    pub quiet: Option<Percentiles>,
    /// GET requests that got no answer.
    pub failed: u64,
}

/// Distribution of acquisitions among workers.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Fairness {
    /// Jain's fairness index of the acquisitions per worker, for the least fair trial: 1 means that
    /// all workers got equally many, and 1/workers that one worker got them all.
    pub jain: Option<f64>,
    /// Acquisitions that overtook an earlier acquire call, over all trials.
    pub overtakes: Option<u64>,
    /// The longest time from an acquire call to its return or the end of the run.
    pub longest_wait_us: Option<f64>,
    /// The workers that were starved, in the trial with most of them. Omitted if there were none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub starvation: Option<Starvation>,
}

/// The workers of a closed loop that waited for most of a window without getting the lock.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Starvation {
    /// Their number.
    pub starved: u64,
    /// The number of all workers.
    pub workers: u64,
    /// The acquisitions of the worker that had most.
    pub most_acquisitions: u64,
}

impl Starvation {
    pub fn share(self) -> f64 {
        self.starved as f64 / self.workers.max(1) as f64
    }
}

/// The range of a percentile over the successful requests and those that timed out, failed or never ended.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct LatencyRange {
    /// If each of those had succeeded at the moment when it ended.
    pub least: f64,
    /// If none of them ever had; `null` if the percentile is then among them.
    pub most: Option<f64>,
}

/// Whether something other than the lock was the bottleneck in any trial; `null` if unknown.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Saturation {
    /// The load generator could not keep up with the load.
    pub generator: Option<bool>,
    /// The server that stores the protected resource used at least 90% of a core.
    pub witness: Option<bool>,
}

/// Breakdown of wall time on the busiest key, as fractions of 1 (mean of the trials).
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct TimeSplit {
    /// The key was held. This includes the time of resource accesses.
    pub work: f64,
    /// The key was free while clients waited for it.
    pub hand_over: f64,
    /// The key was free and no client waited for it.
    pub idle: f64,
}

/// Throughput limit of the busiest key: 1 / (mean hold time + mean handoff latency).
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct SerialCeiling {
    /// Maximum possible acquisitions per second (mean of the trials).
    pub per_second: f64,
    /// Achieved acquisitions per second.
    pub achieved: f64,
    /// Achieved / possible.
    pub efficiency: f64,
}
