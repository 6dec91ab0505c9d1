//! The results of a scenario's gates (pass/fail rules).

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use text::message::Message;

/// Status of a gate. `no-data` and `fail` fail the run.
///
/// Ordered from the best to the worst, so that `max` merges.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "kebab-case")]
pub enum GateOutcome {
    /// Every matching cell satisfies the rule.
    Pass,
    /// No cell broke the safety gate, but the load of one gave no opportunity for a violation.
    NotTested,
    /// Not enough data to decide.
    NoData,
    /// A matching cell violates the rule.
    Fail,
}

impl GateOutcome {
    /// Whether it fails a complete run.
    pub const fn fails_run(self) -> bool {
        matches!(self, Self::NoData | Self::Fail)
    }
}

/// A gate and its result.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct GateResult {
    /// The rule as written.
    pub rule: String,
    /// The result.
    pub outcome: GateOutcome,
    /// Ids of the cells that it was applied to.
    pub cells: Vec<String>,
    /// One line for each cell that does not pass.
    #[serde(default)]
    pub details: Vec<GateDetail>,
    /// Whether it is the safety gate, applied beside the gates that the scenario states.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub added: bool,
}

/// Why a cell does not pass a rule.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct GateDetail {
    /// Id of the cell.
    pub cell: String,
    /// `fail`, `no-data` or `not-tested`.
    pub outcome: GateOutcome,
    /// The measured value, as text.
    pub measured: Message,
    /// The threshold, as text.
    pub allowed: Message,
    /// A `lockbench` command for investigating this result.
    #[serde(default)]
    pub command: String,
}
