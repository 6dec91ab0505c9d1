//! The groups of metrics in the result of a cell.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::stats::percentiles::Percentiles;

/// A figure of every trial, with its middle and its ends.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Spread {
    /// The middle.
    pub median: f64,
    /// The smallest.
    pub min: f64,
    /// The largest.
    pub max: f64,
    /// In the order of the trials.
    pub per_trial: Vec<f64>,
}

/// How hand-overs of exclusive keys went.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct HandOvers {
    /// To an operation that was already waiting when the lock was released: the samples of `hand_over_us`.
    pub to_waiter: u64,
    /// To a newcomer although somebody was already waiting.
    pub barged: u64,
    /// To a newcomer while nobody waited.
    pub idle: u64,
    /// Grants before the release of the one before: no hand-over at all.
    pub overlapped: u64,
}

/// What a plain GET on the lock's server took, from when it was due, over all trials.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct NeighbourLatency {
    /// Beside the load, within the windows.
    pub loaded: Option<Percentiles>,
    /// Before the load began.
    pub quiet: Option<Percentiles>,
    /// Probes without an answer.
    pub failed: u64,
}

/// How the grants were shared out among the workers.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Fairness {
    /// Jain's index of the grants per worker: 1 is equal, 1/workers is one worker gets all. The lowest trial.
    pub jain: Option<f64>,
    /// Grants that passed over an operation which had called acquire earlier, all trials.
    pub overtakes: Option<u64>,
    /// The longest time from acquire called to an answer or the end of the run.
    pub longest_wait_us: Option<f64>,
}

/// Whether something else than the lock was the limit, in any trial; `null` where nobody can tell.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Saturation {
    /// The agents could not keep up with the load.
    pub generator: Option<bool>,
    /// The witness used nine tenths of a core or more.
    pub witness: Option<bool>,
}

/// Where a wall second of the busiest key goes, as shares of 1 (mean of the trials).
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct TimeSplit {
    /// Somebody held the lock, steps at the register included.
    pub work: f64,
    /// Free, and wanted.
    pub hand_over: f64,
    /// Free, and not wanted.
    pub idle: f64,
}

/// What the busiest key can carry at most: 1 / (mean hold + mean hand-over).
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct SerialCeiling {
    /// Grants per second that the key could carry (mean of the trials).
    pub per_second: f64,
    /// Grants per second that it carried.
    pub achieved: f64,
    /// Achieved / possible.
    pub efficiency: f64,
}
