//! What the audit of a candidate shows that the audit of its base does not.

use itertools::Itertools as _;
use serde::{Deserialize, Serialize};

use crate::audit::baseline::{Baseline, Brief};
use crate::audit::grouping::mistakes;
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
    /// The defects that the base lacks, or has in a milder form.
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
        for finding in findings {
            let mut of_base = base.unwrap_or_default().iter();
            let before = of_base.find(|it| it.property == finding.property).map(|it| it.result);
            found.add(finding, before);
        }
        found
    }

    /// Adds `finding`, whose property had the result `before` on the base.
    fn add(&mut self, finding: Finding, before: Option<Outcome>) {
        let was_undecided = before == Some(Outcome::Inconclusive);
        let properties = match finding.result {
            Outcome::Pass => return self.passed += 1,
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

    /// Drops the objections that a `second` audit of their properties does not have. Some defects show
    /// only by chance, so the base may have them too.
    pub(crate) fn confirm(&mut self, second: &Self) {
        let recurs = |property: &String| second.objections().contains(property);
        let once = self.new.extract_if(.., |finding| !recurs(&finding.property));
        self.not_repeated = once.map(|finding| finding.property).unique().collect();
        self.untested.retain(recurs);
        self.untested_on_base.retain(recurs);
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
            ("defect", "inconclusive", "new"),
            ("defect", "pass", "not_repeated"),
            ("inconclusive", "defect", "untested"),
            ("inconclusive", "pass", ""),
        ] {
            let mut found = against_pass(first);
            found.confirm(&against_pass(second));
            assert_eq!(lists(&found), expected, "{first}, then {second}");
        }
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
