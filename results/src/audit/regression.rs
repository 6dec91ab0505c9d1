//! What the audit of a candidate shows that the audit of its base does not.

use itertools::Itertools as _;
use serde::{Deserialize, Serialize};
use text::audit::Message;

use crate::audit::baseline::{Baseline, Brief};
use crate::audit::failed_check::FailedCheck;
use crate::audit::grouping::{is_remote, mistakes};
use crate::audit::impact::Consequence;
use crate::audit::policy::Policy;
use crate::audit::standing::Waiver;
use crate::audit::{Finding, Outcome};

/// The further audits in which the candidate must show an unsettled defect, and the base in none, for it
/// to be new. If both locks had it alike, the chance of that would be below 1 in 2^4.
const SIGHTINGS_MIN: usize = 4;

/// The findings of one lock, against those of its base.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Regression {
    /// Whether both audits ran to their end, and can be trusted.
    pub(crate) is_complete: bool,
    /// The number of properties without a defect.
    pub passed: usize,
    /// The defects that the base lacks, or has in a milder form or only in other checks.
    pub new: Vec<Finding>,
    /// The defects that the base has too, or that the scenario accepts.
    pub known: Vec<Finding>,
    /// The properties that could not be tested, although they could on the base or there is none.
    pub(crate) untested: Vec<String>,
    /// The properties with a defect that could not be tested on the base.
    pub(crate) untested_on_base: Vec<String>,
    /// The properties that could be tested on neither.
    pub untested_on_both: Vec<String>,
    /// The unsafe defects that the candidate has shown and the base has not, too seldom to tell them apart.
    pub(crate) unsettled: Vec<Finding>,
    /// The properties with a milder new defect that a second audit did not find.
    pub not_repeated: Vec<String>,
    /// The traits of a kind that the base lacks. The audit allows for a trait, so it can hide a change.
    pub new_traits: Vec<Message>,
}

/// Whether the base must be audited for the property of `finding`, to tell if that is a change.
pub(crate) fn needs_base(finding: &Finding) -> bool {
    finding.result != Outcome::Pass && !is_accepted(finding)
}

/// Whether the base has a defect with the property and the cause of `finding`.
pub const fn is_like_base(finding: &Finding) -> bool {
    matches!(finding.waiver, Some(Waiver::Baseline))
}

const fn is_accepted(finding: &Finding) -> bool {
    matches!(finding.waiver, Some(Waiver::Accept { .. }))
}

impl Regression {
    /// Compares the `findings` of one lock with those of its `base`, under the `policy` of its audit.
    pub(crate) fn of(
        mut findings: Vec<Finding>,
        base: Option<&[Finding]>,
        policy: &Policy,
    ) -> Self {
        let as_own =
            |finding| Brief { strategy: findings[0].strategy.clone(), ..Brief::of(finding) };
        let baseline = base.filter(|_| !findings.is_empty()).map(|base| Baseline {
            run: String::new(),
            results: base.iter().map(as_own).collect(),
        });
        Policy { baseline, ..policy.clone() }.apply(&mut findings);

        let mut found = Self { new_traits: new_traits(&findings, base), ..Self::default() };
        let base = base.unwrap_or_default();
        let failed_before = base.iter().flat_map(|it| it.failed_checks.clone()).collect_vec();
        for finding in findings {
            let before = base.iter().find(|it| it.property == finding.property).map(|it| it.result);
            found.add(finding, before, &failed_before);
        }
        found
    }

    /// Adds `finding`, whose property had the result `before` on the base.
    fn add(&mut self, finding: Finding, before: Option<Outcome>, failed_before: &[FailedCheck]) {
        let further = finding.failed_checks.iter().filter(|check| check.is_beyond(failed_before));
        let further = further.cloned().collect_vec();
        // A known defect does not become a new one by a further coincidence.
        let has_spread =
            finding.result == Outcome::Defect && !further.is_empty() && !is_remote(&finding);

        let was_undecided = before == Some(Outcome::Inconclusive);
        let properties = match finding.result {
            Outcome::Pass => return self.passed += 1,
            _ if has_spread && !is_accepted(&finding) => {
                return self.new.push(Finding { failed_checks: further, ..finding });
            }
            Outcome::Defect if !finding.fails() => return self.known.push(finding),
            _ if is_accepted(&finding) => return,
            Outcome::Defect if was_undecided => &mut self.untested_on_base,
            Outcome::Defect | Outcome::Inherent if finding.fails() => {
                return self.new.push(finding);
            }
            Outcome::Inconclusive if was_undecided => &mut self.untested_on_both,
            Outcome::Inconclusive => &mut self.untested,
            Outcome::NotApplicable if before.is_some_and(Outcome::is_decided) => &mut self.untested,
            _ => return,
        };
        if !properties.contains(&finding.property) {
            properties.push(finding.property);
        }
    }

    /// The properties that keep it from passing.
    pub(crate) fn objections(&self) -> impl Iterator<Item = &String> {
        let new = self.new.iter().map(|finding| &finding.property);
        new.chain(&self.untested).chain(&self.untested_on_base)
    }

    /// Those of the `findings` of its lock that keep it from passing.
    pub(crate) fn disputed(self, mut findings: Vec<Finding>) -> Vec<Finding> {
        let untested = [self.untested, self.untested_on_base].concat();
        findings.retain(|finding| untested.contains(&finding.property));
        [self.new, findings].concat()
    }

    /// Replaces its objections with those of a `second` audit, which has repeated only their checks.
    /// Some defects show only by chance, so the base may have them too. An unsafe one that is not
    /// confirmed stays unsettled.
    pub(crate) fn confirm(&mut self, mut second: Self) {
        let repeated = self.objections().cloned().collect_vec();
        let unexpected = second.new.extract_if(.., |it| !repeated.contains(&it.property));
        self.unsettled = unexpected.filter_map(unsafe_part).collect();
        second.untested.retain(|property| repeated.contains(property));
        second.untested_on_base.retain(|property| repeated.contains(property));

        self.new.retain(|finding| !second.objections().contains(&finding.property));
        let missed = self.new.extract_if(.., |finding| unsafe_part(finding.clone()).is_some());
        self.unsettled.extend(missed.filter_map(unsafe_part));
        let (known, once): (Vec<_>, Vec<_>) = self.new.drain(..).partition(is_like_base);
        self.known.extend(known);
        self.not_repeated = once.into_iter().map(|finding| finding.property).unique().collect();

        self.new = second.new;
        self.untested = second.untested;
        self.untested_on_base = second.untested_on_base;
    }

    /// Decides its unsettled defects as far as further audits allow. Each of `pairs` has the findings
    /// of one audit of the base, and of one of the candidate.
    pub(crate) fn settle(&mut self, pairs: &[[Vec<Finding>; 2]], policy: &Policy) {
        for finding in std::mem::take(&mut self.unsettled) {
            let beyond = |rest: Finding, [base, _]: &[Vec<Finding>; 2]| {
                let found = Self::of(vec![rest.clone()], Some(base), policy);
                match found.new.into_iter().next() {
                    Some(new) => unsafe_part(new),
                    None => found.known.is_empty().then_some(rest),
                }
            };
            let Some(rest) = pairs.iter().try_fold(finding.clone(), beyond) else {
                self.known.push(finding);
                continue;
            };

            // A base that could not be tested has not been shown to lack it.
            let is_sighting = |[base, candidate]: &&[Vec<Finding>; 2]| {
                candidate.iter().any(|it| it.property == rest.property && is_unsafe(it))
                    && base.iter().all(|it| {
                        it.property != rest.property || it.result != Outcome::Inconclusive
                    })
            };
            if pairs.iter().filter(is_sighting).count() >= SIGHTINGS_MIN {
                self.new.push(rest);
            } else {
                self.unsettled.push(rest);
            }
        }
    }

    /// The number of mistakes behind the new defects.
    pub(crate) fn count(&self) -> usize {
        mistakes(&self.new.iter().collect_vec()).len()
    }
}

fn is_unsafe(finding: &Finding) -> bool {
    finding.consequence == Some(Consequence::Unsafe)
}

/// `finding` with only those of its checks that showed two holders or damaged data; `None` if none did.
fn unsafe_part(mut finding: Finding) -> Option<Finding> {
    let had_checks = finding.failed_checks.iter().any(|check| check.consequence.is_some());
    finding.failed_checks.retain(|check| check.consequence == Some(Consequence::Unsafe));
    let remains = !had_checks || !finding.failed_checks.is_empty();
    (is_unsafe(&finding) && remains).then_some(finding)
}

fn new_traits(findings: &[Finding], base: Option<&[Finding]>) -> Vec<Message> {
    let Some(base) = base else { return Vec::new() };
    let before = base.iter().flat_map(|finding| &finding.traits).map(|it| it.code).collect_vec();
    let traits = findings.iter().map(|finding| &finding.traits).find(|traits| !traits.is_empty());
    traits.into_iter().flatten().filter(|it| !before.contains(&it.code)).cloned().collect()
}

#[cfg(test)]
mod tests;
