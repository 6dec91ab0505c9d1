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
    /// In the order of the trials.
    pub per_trial: Vec<f64>,
}

impl Spread {
    /// `None` without any value.
    pub(crate) fn of(per_trial: Vec<f64>) -> Option<Self> {
        let min = per_trial.iter().copied().min_by(f64::total_cmp)?;
        let max = per_trial.iter().copied().max_by(f64::total_cmp)?;
        Some(Self { median: median(per_trial.clone())?, min, max, per_trial })
    }
}

/// Handoff counts for exclusive keys.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct HandOvers {
    /// To an operation that was already waiting when the lock was released: the samples of `hand_over_us`.
    pub to_waiter: u64,
    /// To a new arrival, ahead of an existing waiter.
    pub barged: u64,
    /// To a new arrival, with no waiters.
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
    /// Probes without an answer.
    pub failed: u64,
}

/// Distribution of acquisitions among workers.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Fairness {
    /// Jain's index of acquisitions per worker, in the lowest trial: 1 is equal, 1/workers means one worker got them all.
    pub jain: Option<f64>,
    /// Acquisitions that overtook an earlier acquire call, over all trials.
    pub overtakes: Option<u64>,
    /// The longest time from an acquire call to its return or the end of the run.
    pub longest_wait_us: Option<f64>,
}

/// Whether something other than the lock was the bottleneck in any trial; `null` if unknown.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Saturation {
    /// The agents could not keep up with the load.
    pub generator: Option<bool>,
    /// The resource store used at least 90% of a core.
    pub witness: Option<bool>,
}

/// Breakdown of wall time on the busiest key, as fractions of 1 (mean of the trials).
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct TimeSplit {
    /// Held, including resource accesses.
    pub work: f64,
    /// Free, with waiters.
    pub hand_over: f64,
    /// Free, without waiters.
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
