//! The result of a control: a strategy with a known verdict, run to validate the checkers.

use history::verdict::Verdict;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use text::message::Message;

/// Result of a control: a strategy with a known verdict, run to validate the checkers.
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
    pub reason: Option<Message>,
}

impl ControlResult {
    /// Whether it got the expected verdict.
    pub fn right(&self) -> bool {
        self.verdict == Some(self.expected)
    }

    /// Whether it got the opposite verdict. False if it was not run or was inconclusive.
    pub fn wrong(&self) -> bool {
        matches!(self.verdict, Some(Verdict::Valid | Verdict::Violated)) && !self.right()
    }
}
