//! What became of the rules of a scenario.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// What became of a rule. Only `pass` is green.
///
/// Ordered so that `max` merges: fail beats no-data beats pass.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "kebab-case")]
pub enum GateOutcome {
    /// Every matching cell keeps it.
    Pass,
    /// Nobody can tell.
    NoData,
    /// A matching cell breaks it.
    Fail,
}

/// A rule and what became of it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct GateResult {
    /// As its author wrote it.
    pub rule: String,
    /// The answer.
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
    /// What was measured, in words.
    pub measured: String,
    /// What is allowed, in words.
    pub allowed: String,
    /// The command that shows it.
    #[serde(default)]
    pub command: String,
}
