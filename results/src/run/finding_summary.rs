//! What was found of one kind of violation in a cell, over all its trials.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::history::verdict::Verdict;
use crate::stats::rate::Rate;

/// What was found of one kind of violation, over all trials.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct FindingSummary {
    /// How often it was breached.
    pub count: u64,
    /// Of these, with both leases good (overlaps only).
    pub within_lease: u64,
    /// Of these, after a lease had ended (overlaps only).
    pub past_lease: u64,
    /// How often it could have been breached.
    pub exposures: u64,
    /// In how many of the trials that could be judged it was breached; `null` without any, and in results of older versions.
    #[serde(default)]
    pub trials: Option<Rate>,
    /// Whether a trial could not be judged, or not to its end: then there may be more than was counted.
    #[serde(default)]
    pub incomplete: bool,
    /// With 95 % confidence the share of exposures that are breaches is below this: 3 / exposures. Only where the
    /// verdict is `valid`, and only for exposures that are independent of each other.
    pub upper_bound: Option<f64>,
    /// The answer.
    pub verdict: Verdict,
    /// Why the verdict is `unknown`.
    #[serde(default)]
    pub reason: Option<String>,
    /// The first few breaches in words.
    #[serde(default)]
    pub examples: Vec<String>,
    /// Where the examples are, in the same order; empty in results of older versions.
    #[serde(default)]
    pub places: Vec<Place>,
}

/// Where a breach is found again: `lockbench history RUN CELL --trial TRIAL --violation VIOLATION`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Place {
    /// Which repetition, from 1.
    pub trial: u32,
    /// Its number within the trial, from 1.
    pub violation: u32,
}
