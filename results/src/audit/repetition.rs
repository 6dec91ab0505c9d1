//! What an audit repeats of an earlier one, to tell whether two locks differ.

use itertools::Itertools as _;
use serde::{Deserialize, Serialize};

use crate::audit::failed_check::FailedCheck;
use crate::audit::property_id::PropertyId;
use crate::audit::{Finding, Outcome};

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
    /// Those of them whose findings are all inherent. On the base, the first case that is inherent and
    /// unsafe shows that none of these is new.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub inherent: Vec<String>,
}

impl Repetition {
    /// Whether all checks of `property` run.
    pub fn tests_whole(&self, property: PropertyId) -> bool {
        self.whole.iter().any(|name| name == property.name())
    }

    /// Whether the check of `property` can end at a case that is inherent and unsafe.
    pub fn ends_if_inherent(&self, property: PropertyId) -> bool {
        self.fails_in == FailsIn::AnyRound
            && self.inherent.iter().any(|name| name == property.name())
    }

    /// Repeats what has led to `findings`.
    pub(crate) fn of(findings: &[Finding], fails_in: FailsIn) -> Self {
        let properties =
            findings.iter().map(|finding| finding.property.clone()).unique().collect_vec();
        let is_inherent = |property: &&String| {
            let mut own = findings.iter().filter(|finding| finding.property == **property);
            own.all(|finding| finding.result == Outcome::Inherent)
        };
        let inherent = properties.iter().filter(is_inherent).cloned().collect();

        let mut repetition =
            Self { fails_in, properties, checks: Vec::new(), whole: Vec::new(), inherent };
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

    #[test]
    fn only_the_base_ends_early_and_only_if_no_candidate_has_more_than_an_inherent_limit() {
        let overrun = PropertyId::HolderOverrun;
        let ends_early = |results: &[Outcome], fails_in| {
            let finding =
                |result: &Outcome| Finding::new("app", overrun.name(), *result, Vec::new());
            Repetition::of(&results.iter().map(finding).collect_vec(), fails_in)
                .ends_if_inherent(overrun)
        };
        assert!(ends_early(&[Outcome::Inherent], FailsIn::AnyRound));
        assert!(!ends_early(&[Outcome::Inherent], FailsIn::EveryRound));
        assert!(!ends_early(&[Outcome::Inherent, Outcome::Defect], FailsIn::AnyRound));
        assert!(!ends_early(&[], FailsIn::AnyRound));
    }
}
