//! Time series of a trial.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Per-second time series of one trial's measured window, by event time.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct TrialSeries {
    /// Trial number, from 1.
    pub trial: u32,
    /// Acquisitions.
    pub granted: Vec<u64>,
    /// Denials.
    pub denied: Vec<u64>,
    /// Operations that ended in any other way.
    pub other: Vec<u64>,
    /// Violations that decide the cell's verdict and have a timestamp; an overlap is dated by the
    /// later acquisition. Excludes violations visible only in the final state of the resource.
    #[serde(default)]
    pub violations: Vec<u64>,
    /// Faults active during any part of the second.
    #[serde(default)]
    pub faults: Vec<u64>,
    /// Total CPU time of all agents in microseconds; `null` if any agent did not report it.
    #[serde(default)]
    pub agent_cpu_us: Option<Vec<u64>>,
}

/// The measured window of one trial in at most 120 equal steps.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Activity {
    /// The length of a step.
    pub step_us: f64,
    /// Operations in each step that succeeded or were rejected by the workload.
    pub served: Vec<u64>,
    /// Start and end of each fault, from the start of the window.
    pub faults_us: Vec<(f64, f64)>,
    /// The outcome of each fault, if different faults ran one after another.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub by_fault: Vec<FaultOutcome>,
    /// Whether different faults ran one after another; in a cell, whether they did in every trial.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub sequential: bool,
}

/// The injections of one fault of a sequence.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct FaultOutcome {
    /// The name of the fault.
    pub fault: String,
    /// Injections with a confirmed effect.
    pub proved: u64,
    /// Of these, the ones followed by a counted violation before the next injection of any fault.
    pub violated: u64,
}
