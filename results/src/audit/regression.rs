//! What the audit of a candidate shows that the audit of its base does not.

use itertools::Itertools as _;
use serde::{Deserialize, Serialize};

use crate::audit::baseline::{Baseline, Brief};
use crate::audit::failed_check::FailedCheck;
use crate::audit::grouping::{is_remote, mistakes};
use crate::audit::message::Message;
use crate::audit::policy::Policy;
use crate::audit::standing::Waiver;
use crate::audit::{Finding, Outcome};

/// The findings of one lock, against those of its base.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Regression {
    /// Whether both audits ran to their end, and can be trusted.
    pub(crate) is_complete: bool,
    /// The number of properties without a defect.
    pub(crate) passed: usize,
    /// The defects that the base lacks, or has in a milder form or only in other checks.
    pub(crate) new: Vec<Finding>,
    /// The defects that the base has too, or that the scenario accepts.
    pub(crate) known: Vec<Finding>,
    /// The properties that could not be tested, although they could on the base or there is none.
    pub(crate) untested: Vec<String>,
    /// The properties with a defect that could not be tested on the base.
    pub(crate) untested_on_base: Vec<String>,
    /// The properties that could be tested on neither.
    pub(crate) untested_on_both: Vec<String>,
    /// The properties with a new defect that a second audit did not find.
    pub(crate) not_repeated: Vec<String>,
    /// The traits of a kind that the base lacks. The audit allows for a trait, so it can hide a change.
    pub(crate) new_traits: Vec<Message>,
}

/// Whether the base must be audited for the property of `finding`, to tell if that is a change.
pub(crate) fn needs_base(finding: &Finding) -> bool {
    finding.result != Outcome::Pass && !is_accepted(finding)
}

/// Whether the base has a defect with the property and the cause of `finding`.
pub(crate) const fn is_like_base(finding: &Finding) -> bool {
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
    /// Some defects show only by chance, so the base may have them too.
    pub(crate) fn confirm(&mut self, mut second: Self) {
        let repeated = self.objections().cloned().collect_vec();
        second.new.retain(|finding| repeated.contains(&finding.property));
        second.untested.retain(|property| repeated.contains(property));
        second.untested_on_base.retain(|property| repeated.contains(property));

        self.new.retain(|finding| !second.objections().contains(&finding.property));
        let (known, once): (Vec<_>, Vec<_>) = self.new.drain(..).partition(is_like_base);
        self.known.extend(known);
        self.not_repeated = once.into_iter().map(|finding| finding.property).unique().collect();

        self.new = second.new;
        self.untested = second.untested;
        self.untested_on_base = second.untested_on_base;
    }

    /// The number of mistakes behind the new defects.
    pub(crate) fn count(&self) -> usize {
        mistakes(&self.new.iter().collect_vec()).len()
    }
}

fn new_traits(findings: &[Finding], base: Option<&[Finding]>) -> Vec<Message> {
    let Some(base) = base else { return Vec::new() };
    let before = base.iter().flat_map(|finding| &finding.traits).map(|it| it.code).collect_vec();
    let traits = findings.iter().map(|finding| &finding.traits).find(|traits| !traits.is_empty());
    traits.into_iter().flatten().filter(|it| !before.contains(&it.code)).cloned().collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::audit::impact::Trigger;
    use crate::audit::message::Code;

    fn finding(result: &str) -> Finding {
        let result = serde_json::from_value(result.into()).unwrap();
        Finding::new("lock", "lease.clock", result, vec![Code::Overlap.into()]).assessed()
    }

    /// The names of the lists that have the one property.
    fn lists(found: &Regression) -> String {
        let all = serde_json::to_value(found).unwrap();
        let filled = all.as_object().unwrap().iter();
        filled.filter(|(_, list)| list.get(0).is_some()).map(|(name, _)| name).join(" ")
    }

    #[test]
    fn each_pair_of_results_is_new_known_or_untested() {
        for (before, after, expected) in [
            (Some("pass"), "defect", "new"),
            (Some("not-applicable"), "defect", "new"),
            (None, "defect", "new"),
            (Some("pass"), "inherent", "new"),
            (Some("defect"), "defect", "known"),
            (Some("inconclusive"), "defect", "untested_on_base"),
            (Some("pass"), "inconclusive", "untested"),
            (Some("defect"), "not-applicable", "untested"),
            (None, "inconclusive", "untested"),
            (Some("inconclusive"), "inconclusive", "untested_on_both"),
            (Some("inherent"), "inherent", ""),
            (None, "inherent", ""),
            (Some("not-applicable"), "not-applicable", ""),
            (Some("defect"), "pass", ""),
        ] {
            let base = before.map(|result| [Finding { strategy: "old".into(), ..finding(result) }]);
            let base = base.as_ref().map(|findings| &findings[..]);
            let found = Regression::of(vec![finding(after)], base, &Policy::default());
            assert_eq!(lists(&found), expected, "{before:?} to {after}");
        }
    }

    #[test]
    fn an_objection_counts_only_if_a_second_audit_has_one_too() {
        let against_pass = |result| {
            Regression::of(vec![finding(result)], Some(&[finding("pass")]), &Policy::default())
        };
        for (first, second, expected) in [
            ("defect", "defect", "new"),
            ("defect", "inconclusive", "untested"),
            ("defect", "pass", "not_repeated"),
            ("inconclusive", "defect", "new"),
            ("inconclusive", "pass", ""),
        ] {
            let mut found = against_pass(first);
            found.confirm(against_pass(second));
            assert_eq!(lists(&found), expected, "{first}, then {second}");
        }
    }

    #[test]
    fn a_known_defect_is_new_in_a_check_that_the_base_passes() {
        let failing = |names: &[&str]| {
            let defect = finding("defect");
            let failed = |name: &&str| FailedCheck {
                consequence: defect.consequence,
                ..FailedCheck::undecided((*name).to_owned())
            };
            Finding { failed_checks: names.iter().map(failed).collect(), ..defect }
        };
        let compared =
            |own| Regression::of(vec![own], Some(&[failing(&["old"])]), &Policy::default());

        assert_eq!(lists(&compared(failing(&["old"]))), "known");
        let remote = Finding { trigger: Some(Trigger::Coincidence), ..failing(&["further"]) };
        assert_eq!(lists(&compared(remote)), "known");

        let mut found = compared(failing(&["old", "further"]));
        assert_eq!(found.new[0].failed_checks, failing(&["further"]).failed_checks);

        found.confirm(compared(failing(&["further"])));
        assert_eq!(lists(&found), "new");
        found.confirm(compared(finding("pass")));
        assert_eq!(lists(&found), "known");
    }

    #[test]
    fn an_accepted_defect_is_known_without_a_base() {
        let policy = r#"{ "accept": [{ "property": "lease.clock", "reason": "known" }] }"#;
        let found =
            Regression::of(vec![finding("defect")], None, &serde_json::from_str(policy).unwrap());
        assert_eq!(lists(&found), "known");
    }

    #[test]
    fn only_a_trait_that_the_base_lacks_is_new() {
        let with = |traits| Finding { traits, ..finding("pass") };
        let base = [with(vec![Code::ConstantLease.with([10_000])])];
        let candidate = with(vec![Code::ConstantLease.with([30_000]), Code::AlwaysRenews.into()]);
        let found = Regression::of(vec![candidate], Some(&base), &Policy::default());
        assert_eq!(found.new_traits, [Code::AlwaysRenews.into()]);
    }
}
