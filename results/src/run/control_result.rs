//! What became of a control of a run.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::history::verdict::Verdict;

/// What became of a control.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct ControlResult {
    /// Beside which workload.
    pub workload: String,
    /// Name of the control.
    pub control: String,
    /// What was found; `null` if it could not be run.
    pub verdict: Option<Verdict>,
    /// What had to be found.
    pub expected: Verdict,
    /// Grants per second; `null` if it was not measured. A control is the same in every run, so this says how fast the
    /// machine was.
    #[serde(default)]
    pub throughput: Option<f64>,
    /// Why it did not give the right answer, if it did not.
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
