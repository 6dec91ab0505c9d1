//! What an audit repeats of an earlier one, to tell whether two locks differ.

use itertools::Itertools as _;
use serde::{Deserialize, Serialize};

use crate::audit::Finding;
use crate::audit::failed_check::FailedCheck;
use crate::audit::property_id::PropertyId;

/// The lock on which failed checks are repeated. Some fail only by chance, and that must count
/// against neither.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Side {
    /// It has a failure that shows in any round.
    Base,
    /// It has a failure that shows in every round.
    Candidate,
}

/// What an audit repeats of an earlier one.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Repetition {
    /// The lock that it audits.
    pub side: Side,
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
    pub(crate) fn of(findings: &[Finding], side: Side) -> Self {
        let properties = findings.iter().map(|finding| finding.property.clone()).unique().collect();
        let mut repetition = Self { side, properties, checks: Vec::new(), whole: Vec::new() };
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
