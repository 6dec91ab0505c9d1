//! The results of a scenario's gates (pass/fail rules).

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Status of a gate. Only `pass` is a success.
///
/// Ordered so that `max` merges: fail beats no-data beats pass.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "kebab-case")]
pub enum GateOutcome {
    /// Every matching cell satisfies the rule.
    Pass,
    /// Not enough data to decide.
    NoData,
    /// A matching cell violates the rule.
    Fail,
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
}

/// Why a cell does not pass a rule.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct GateDetail {
    /// Id of the cell.
    pub cell: String,
    /// `fail` or `no-data`.
    pub outcome: GateOutcome,
    /// The measured value, as text.
    pub measured: String,
    /// The threshold, as text.
    pub allowed: String,
    /// A `lockbench` command for investigating this result.
    #[serde(default)]
    pub command: String,
}
