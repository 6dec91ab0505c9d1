//! What became of a control of a run.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::history::verdict::Verdict;

/// Result of a control.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct ControlResult {
    /// The workload it ran on.
    pub workload: String,
    /// Name of the control.
    pub control: String,
    /// Actual verdict; `null` if it could not be run.
    pub verdict: Option<Verdict>,
    /// Expected verdict.
    pub expected: Verdict,
    /// Acquisitions per second; `null` if not measured. Controls are identical across runs, so this indicates host speed.
    #[serde(default)]
    pub throughput: Option<f64>,
    /// Why the verdict was not as expected, if so.
    #[serde(default)]
    pub reason: Option<String>,
}

impl ControlResult {
    /// Whether it gave the right answer.
    pub fn right(&self) -> bool {
        self.verdict == Some(self.expected)
    }

    /// Whether it gave the wrong answer; one that was not run, or was cut off, gave none.
    pub fn wrong(&self) -> bool {
        matches!(self.verdict, Some(Verdict::Valid | Verdict::Violated)) && !self.right()
    }
}
