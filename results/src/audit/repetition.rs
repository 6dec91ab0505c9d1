//! The scripts and cases that an audit of a lock has failed, which another audit can repeat.

use itertools::Itertools as _;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::audit::Finding;
use crate::audit::impact::Consequence;
use crate::audit::timeline::{Kind, Step};

/// A script or a generated case that did not pass.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "AuditFailedCheck")]
pub struct FailedCheck {
    /// Its name, which may change between versions.
    pub name: String,
    /// What it showed; absent if it could not decide.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub consequence: Option<Consequence>,
    /// The number of the disturbed request.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub request: Option<usize>,
    /// The command of that request, if it was decoded.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub command: Option<String>,
}

impl FailedCheck {
    /// The check with this `name`, which could not decide.
    pub fn undecided(name: String) -> Self {
        Self { name, ..Self::default() }
    }

    /// Whether a lock with this result may have the failure `other` too. A change can renumber the
    /// requests of a call or rename one, so either identifies a request.
    pub fn explains(&self, other: &Self) -> bool {
        let is_same_request = self.request == other.request
            || self.command.is_some() && self.command == other.command;
        let is_as_bad = is_same_request && self.consequence >= other.consequence;
        self.name == other.name && (self.consequence.is_none() || is_as_bad)
    }

    /// Whether this is a defect or an inherent limit that none of `others` explains.
    pub fn is_beyond(&self, others: &[Self]) -> bool {
        self.consequence.is_some() && !others.iter().any(|other| other.explains(self))
    }
}

/// The command of the request that the first fault in `timeline` has hit.
pub fn disturbed_command(timeline: &[Step]) -> Option<String> {
    let (position, fault) = timeline.iter().find_position(|step| step.is_fault())?;
    let is_request = |step: &&Step| step.kind == Kind::Request && step.client == fault.client;
    timeline[..position].iter().rfind(is_request)?.meaning.command.clone()
}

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

#[cfg(test)]
mod tests {
    use super::*;

    fn failed(request: usize, command: &str, consequence: Consequence) -> FailedCheck {
        FailedCheck {
            name: "lost reply".to_owned(),
            consequence: Some(consequence),
            request: Some(request),
            command: Some(command.to_owned()),
        }
    }

    #[test]
    fn a_failure_is_explained_by_one_of_its_request_that_is_no_milder() {
        let own = failed(2, "create", Consequence::Blocked);
        for (other, is_explained) in [
            (failed(2, "create2", Consequence::Blocked), true),
            (failed(1, "create", Consequence::Unsafe), true),
            (FailedCheck::undecided(own.name.clone()), true),
            (failed(3, "getChildren", Consequence::Blocked), false),
            (failed(2, "create", Consequence::Contract), false),
            (FailedCheck { name: "lost request".to_owned(), ..own.clone() }, false),
        ] {
            assert_eq!(!own.is_beyond(std::slice::from_ref(&other)), is_explained, "{other:?}");
        }
    }
}
