//! Decides which findings fail an audit: all failures, except those that are accepted, known from
//! its baseline, below its threshold, or have a trigger that it ignores.

use serde::{Deserialize, Serialize};

use crate::audit::Finding;
use crate::audit::baseline::Baseline;
use crate::audit::impact::{Consequence, Trigger};
use crate::audit::standing::Waiver;

/// The exceptions that do not fail an audit. They are saved with the run, so a report needs neither
/// the scenario nor the baseline.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, rename_all = "kebab-case")]
pub struct Policy {
    /// The scenario's `accept`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub accept: Vec<Acceptance>,
    /// The least consequence that fails.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub fail_on: Option<Consequence>,
    /// The triggers whose defects do not fail.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub ignore_triggers: Vec<Trigger>,
    /// The earlier audit whose findings are known.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub baseline: Option<Baseline>,
}

/// A property whose finding a team knows and accepts.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct Acceptance {
    /// The id of the property.
    pub property: String,
    /// Why it is accepted.
    pub reason: String,
    /// The id of the cause that is accepted; any if `None`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cause: Option<String>,
    /// The worst consequence that is accepted; any if `None`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub up_to: Option<Consequence>,
    /// The `strategy` of the finding; every lock or endpoint if `None`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub strategy: Option<String>,
}

impl Acceptance {
    /// Whether this is about the property and the lock of `finding`, whatever its cause and its
    /// consequence.
    pub fn names(&self, finding: &Finding) -> bool {
        self.property == finding.property
            && self.strategy.as_ref().is_none_or(|strategy| *strategy == finding.strategy)
    }

    /// Whether this accepts `finding`. A check that could not decide may hide any consequence, so
    /// it counts as the worst.
    pub fn covers(&self, finding: &Finding) -> bool {
        let worst = finding.consequence.unwrap_or(Consequence::Unsafe);
        self.names(finding)
            && (self.cause.is_none() || self.cause == finding.cause)
            && self.up_to.is_none_or(|limit| worst <= limit)
    }
}

impl Policy {
    /// Sets how each of `findings` differs from the baseline, and why it does not fail.
    pub(crate) fn apply(&self, findings: &mut [Finding]) {
        let pairs = self.baseline.as_ref().map(|baseline| baseline.pairs(findings));
        for (index, finding) in findings.iter_mut().enumerate() {
            finding.change = pairs.as_ref().map(|pairs| pairs[index].change);
            finding.waiver = if finding.is_failure() { self.waiver(finding) } else { None };
        }
    }

    /// The first reason for which the failure `finding` does not fail the audit.
    fn waiver(&self, finding: &Finding) -> Option<Waiver> {
        if let Some(acceptance) = self.accept.iter().find(|acceptance| acceptance.covers(finding)) {
            return Some(Waiver::Accept { reason: acceptance.reason.clone() });
        }
        if finding.change.is_some_and(|change| !change.is_regression()) {
            return Some(Waiver::Baseline);
        }
        if self.ignore_triggers.contains(&finding.trigger?) {
            return Some(Waiver::IgnoreTrigger);
        }
        (finding.consequence? < self.fail_on?).then_some(Waiver::FailOn)
    }
}

#[cfg(test)]
mod tests {
    use text::audit::Code;

    use super::*;
    use crate::audit::Outcome;
    use crate::audit::baseline::Brief;
    use crate::audit::standing::Change;

    /// A finding in one property, by its result or the consequence of its defect.
    fn finding(what: &str) -> Finding {
        let (result, code) = match what {
            "unsafe" => (Outcome::Defect, Code::Overlap),
            "blocked" => (Outcome::Defect, Code::BlockedByCrash),
            "contract" => (Outcome::Defect, Code::FalselyRemoved),
            other => (serde_json::from_value(other.into()).unwrap(), Code::Overlap),
        };
        Finding::new("lock", "lease.clock", result, vec![code.into()])
    }

    fn judged(policy: &Policy, finding: Finding) -> Finding {
        let mut findings = [finding];
        policy.apply(&mut findings);
        findings[0].clone()
    }

    fn against(earlier: &[Finding]) -> Policy {
        let results = earlier.iter().map(Brief::of).collect();
        Policy { baseline: Some(Baseline { run: "old".into(), results }), ..Policy::default() }
    }

    #[test]
    fn only_a_new_finding_or_a_worse_consequence_fails_against_a_baseline() {
        for (before, after, change, fails) in [
            ("blocked", "blocked", Change::Same, false),
            ("blocked", "contract", Change::Better, false),
            ("blocked", "unsafe", Change::Worse, true),
            ("blocked", "pass", Change::Fixed, false),
            ("blocked", "not-applicable", Change::Untested, false),
            ("blocked", "inconclusive", Change::New, true),
            ("inconclusive", "inconclusive", Change::Same, false),
            ("inconclusive", "contract", Change::New, true),
            ("pass", "contract", Change::New, true),
            ("pass", "inherent", Change::New, true),
            ("inherent", "inherent", Change::Same, false),
            ("inherent", "unsafe", Change::New, true),
            ("not-applicable", "inherent", Change::Same, false),
        ] {
            let found = judged(&against(&[finding(before)]), finding(after));
            assert_eq!((found.change, found.fails()), (Some(change), fails), "{before} to {after}");
        }
    }

    #[test]
    fn the_finding_of_one_lock_does_not_excuse_another() {
        let of = |lock: &str, what| Finding { strategy: lock.to_owned(), ..finding(what) };
        assert!(!judged(&against(&[of("old", "unsafe")]), of("new", "unsafe")).fails());
        let both = against(&[of("a", "unsafe"), of("b", "pass")]);
        assert!(!judged(&both, of("a", "unsafe")).fails());
        assert!(
            judged(&both, of("b", "unsafe")).fails() && judged(&both, of("c", "unsafe")).fails()
        );
    }

    #[test]
    fn a_limit_on_the_consequence_never_excuses_an_undecided_check() {
        let accept = |up_to, strategy: Option<&str>| {
            let property = "lease.clock".to_owned();
            let reason = "known".to_owned();
            let strategy = strategy.map(str::to_owned);
            let accept = vec![Acceptance { property, reason, cause: None, up_to, strategy }];
            Policy { accept, ..Policy::default() }
        };
        let threshold = |least| Policy { fail_on: Some(least), ..Policy::default() };
        for (policy, expected) in [
            (Policy::default(), [true, true, true, true]),
            (threshold(Consequence::Blocked), [false, true, true, true]),
            (threshold(Consequence::Unsafe), [false, false, true, true]),
            (accept(None, None), [false, false, false, false]),
            (accept(Some(Consequence::Blocked), Some("lock")), [false, false, true, true]),
            (accept(None, Some("other")), [true, true, true, true]),
        ] {
            let all = ["contract", "blocked", "unsafe", "inconclusive"];
            assert_eq!(
                all.map(|what| judged(&policy, finding(what)).fails()),
                expected,
                "{policy:?}"
            );
        }
    }

    fn unsafe_by(cause: &str, trigger: Trigger) -> Finding {
        Finding { cause: Some(cause.to_owned()), trigger: Some(trigger), ..finding("unsafe") }
    }

    #[test]
    fn a_known_cause_excuses_neither_another_nor_an_easier_trigger() {
        let known = unsafe_by("shared-owner", Trigger::Coincidence);
        let new = unsafe_by("get-then-del", Trigger::Coincidence);
        let easier = unsafe_by("shared-owner", Trigger::SlowRequest);
        for (mut findings, expected) in [
            (vec![new.clone()], vec![Change::New]),
            (vec![new.clone(), known.clone()], vec![Change::New, Change::Same]),
            (vec![easier], vec![Change::Worse]),
            (vec![known.clone(), known.clone()], vec![Change::Same, Change::New]),
        ] {
            against(std::slice::from_ref(&known)).apply(&mut findings);
            let changes: Vec<_> = findings.iter().filter_map(|finding| finding.change).collect();
            assert_eq!(changes, expected);
        }

        let baseline = against(&[new, known.clone()]).baseline.unwrap();
        let changes: Vec<_> = baseline.pairs(&[known]).iter().map(|pair| pair.change).collect();
        assert_eq!(changes, [Change::Same, Change::Fixed]);
    }

    #[test]
    fn a_baseline_that_was_saved_without_causes_excuses_what_it_did() {
        let saved = r#"{ "baseline": { "run": "old", "results": [
            { "strategy": "lock", "property": "lease.clock", "result": "defect", "consequence": "unsafe" }
        ] } }"#;
        let policy = serde_json::from_str(saved).unwrap();
        assert!(!judged(&policy, unsafe_by("client-clock", Trigger::ClockStep)).fails());
    }

    #[test]
    fn an_accepted_cause_and_an_ignored_trigger_excuse_nothing_else() {
        for policy in [
            r#"{ "accept": [{ "property": "lease.clock", "reason": "known", "cause": "shared-owner" }] }"#,
            r#"{ "ignore-triggers": ["coincidence"] }"#,
        ] {
            let policy = serde_json::from_str(policy).unwrap();
            let findings = [
                unsafe_by("shared-owner", Trigger::Coincidence),
                unsafe_by("get-then-del", Trigger::SlowRequest),
                finding("inconclusive"),
            ];
            assert_eq!(findings.map(|it| judged(&policy, it).fails()), [false, true, true]);
        }
    }
}
