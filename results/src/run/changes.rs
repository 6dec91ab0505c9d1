//! What the rules against a base measured, also where they pass.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::run::difference::Difference;

/// Where a change lies relative to the tolerance of its rule.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Ruling {
    /// The whole interval is within the tolerance.
    Within,
    /// The whole interval is beyond it.
    Beyond,
    /// The interval contains the tolerance, or would after a correction for the number of cells.
    Undecided,
    /// Violations were not compared, because the load did not test safety.
    #[default]
    Skipped,
}

/// What one rule against a base measured in one cell.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct RuleChange {
    /// The rule as written.
    pub rule: String,
    /// Id of the candidate's cell.
    pub cell: String,
    pub ruling: Ruling,
    /// Whether the interval excludes a ratio of 1 and the estimate is beyond the tolerance, in trials that ran
    /// together. The rule then does not pass, even if it is undecided.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub likely_beyond: bool,
    /// The values of base and candidate: medians of their trials, or counts per acquisition.
    pub values: Option<(f64, f64)>,
    /// The estimate of candidate / base.
    pub ratio: Option<f64>,
    /// Its 95% interval; `null` for an uncontended count, which does not vary.
    pub interval: Option<(f64, f64)>,
    /// The tolerance, as a ratio.
    pub limit: Option<f64>,
    /// The trials of the candidate that were compared.
    pub trials: usize,
    /// The further trials that would decide the rule, and their seconds of load on both sides.
    pub needed: Option<(u32, u64)>,
    /// What in the scenario caps the compared rate.
    pub cap: Option<String>,
    /// What explains the change; only if the rule does not pass.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub difference: Option<Difference>,
}
