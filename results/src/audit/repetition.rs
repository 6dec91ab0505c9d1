//! What an audit repeats of an earlier one, to tell whether two locks differ.

use itertools::Itertools as _;
use serde::{Deserialize, Serialize};

use crate::audit::Finding;
use crate::audit::failed_check::FailedCheck;
use crate::audit::property_id::PropertyId;

/// When a repeated check counts as failed. Some checks fail only by chance.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum FailsIn {
    /// One round is enough, to find out whether a lock has the failure at all.
    #[serde(rename = "base")]
    AnyRound,
    /// Every round must show it, to confirm at once that the candidate differs.
    #[serde(rename = "candidate")]
    EveryRound,
}

/// What an audit repeats of an earlier one.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Repetition {
    /// The rounds in which a check must fail.
    #[serde(rename = "side")]
    pub fails_in: FailsIn,
    /// The properties that it reports.
    pub properties: Vec<String>,
    /// The failures that it looks for.
    pub checks: Vec<FailedCheck>,
    /// The properties whose findings name no check, so that all their checks run.
    pub whole: Vec<String>,
}

impl Repetition {
    /// Whether all checks of `property` run.
    pub fn tests_whole(&self, property: PropertyId) -> bool {
        self.whole.iter().any(|name| name == property.name())
    }

    /// Repeats what has led to `findings`.
    pub(crate) fn of(findings: &[Finding], fails_in: FailsIn) -> Self {
        let properties = findings.iter().map(|finding| finding.property.clone()).unique().collect();
        let mut repetition = Self { fails_in, properties, checks: Vec::new(), whole: Vec::new() };
        for finding in findings {
            // A defect stands whatever the undecided checks of its property would show.
            let is_reason =
                |check: &&FailedCheck| check.consequence.is_some() == finding.consequence.is_some();
            let reasons = finding.failed_checks.iter().filter(is_reason).cloned().collect_vec();
            if reasons.is_empty() {
                repetition.whole.push(finding.property.clone());
            }
            repetition.checks.extend(reasons);
        }
        repetition
    }
}
