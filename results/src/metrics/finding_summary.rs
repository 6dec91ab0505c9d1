//! The findings of a cell for one kind of violation.

use std::collections::BTreeMap;

use history::verdict::{Proof, Verdict};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use text::message::Message;

use crate::stats::rate::Rate;

/// Findings for one kind of violation, over all trials.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct FindingSummary {
    /// Number of violations.
    pub count: u64,
    /// Overlapping holds during which both leases were valid; 0 for other kinds of violation.
    pub within_lease: u64,
    /// Overlapping holds that began after a lease had expired; 0 for other kinds of violation.
    pub past_lease: u64,
    /// Opportunities for a violation.
    pub exposures: u64,
    /// How many of the conclusive trials had a violation; `null` if no trial was conclusive, and in
    /// results of older versions.
    #[serde(default)]
    pub trials: Option<Rate>,
    /// Whether a trial could not be fully checked, which makes the count a lower bound.
    #[serde(default)]
    pub incomplete: bool,
    /// 95% upper confidence bound on violations per opportunity: 3 / exposures. Only for the verdict `valid`; assumes independent
    /// opportunities.
    pub upper_bound: Option<f64>,
    /// The result.
    pub verdict: Verdict,
    /// Why the verdict is `unknown`.
    #[serde(default)]
    pub reason: Option<Message>,
    /// Descriptions of the first few violations.
    #[serde(default)]
    pub examples: Vec<Message>,
    /// Where the examples are, in the same order; empty in results of older versions.
    #[serde(default)]
    pub places: Vec<Place>,
    /// The count by type of evidence; only in distributed runs.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub proofs: BTreeMap<Proof, u64>,
}

/// Location of a violation: `lockbench history RUN CELL --trial TRIAL --violation VIOLATION`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Place {
    /// Trial number, from 1.
    pub trial: u32,
    /// The number of the violation within the trial, from 1.
    pub violation: u32,
}
