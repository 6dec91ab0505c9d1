//! Decides which findings fail an audit: all failures, except those that are accepted, known from
//! its baseline, or below its threshold.

use std::cmp::Ordering;

use itertools::Itertools as _;
use serde::{Deserialize, Serialize};

use crate::audit::impact::Consequence;
use crate::audit::standing::{Change, Waiver};
use crate::audit::{Finding, Outcome};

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
    /// The worst consequence that is accepted; any if `None`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub up_to: Option<Consequence>,
    /// The `strategy` of the finding; every lock or endpoint if `None`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub strategy: Option<String>,
}

/// The results of an earlier audit.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Baseline {
    pub(crate) run: String,
    pub(crate) results: Vec<Brief>,
}

/// A finding without its evidence.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Brief {
    pub(crate) strategy: String,
    pub(crate) property: String,
    pub(crate) result: Outcome,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) consequence: Option<Consequence>,
}

/// One property of one lock in two audits.
#[derive(Debug, Clone, Serialize)]
pub(crate) struct Pair {
    pub(crate) strategy: String,
    pub(crate) property: String,
    pub(crate) change: Change,
    pub(crate) base: Option<Brief>,
    pub(crate) candidate: Option<Brief>,
}

impl Brief {
    pub(crate) fn of(finding: &Finding) -> Self {
        let Finding { strategy, property, result, consequence, .. } = finding;
        Self {
            strategy: strategy.clone(),
            property: property.clone(),
            result: *result,
            consequence: *consequence,
        }
    }
}

impl Acceptance {
    /// Whether this is about the property and the lock of `finding`, whatever its consequence.
    pub(crate) fn names(&self, finding: &Finding) -> bool {
        self.property == finding.property
            && self.strategy.as_ref().is_none_or(|strategy| *strategy == finding.strategy)
    }

    /// Whether this accepts `finding`. A check that could not decide may hide any consequence, so
    /// it counts as the worst.
    fn covers(&self, finding: &Finding) -> bool {
        let worst = finding.consequence.unwrap_or(Consequence::Unsafe);
        self.names(finding) && self.up_to.is_none_or(|limit| worst <= limit)
    }
}

impl Baseline {
    /// A pair for each of `findings`, in order, and then for the results that only the baseline
    /// has. If both audits have a single lock, they are paired whatever its name, which may contain
    /// a version.
    pub(crate) fn pairs(&self, findings: &[Finding]) -> Vec<Pair> {
        let is_one_lock = self.results.iter().map(|brief| &brief.strategy).all_equal()
            && findings.iter().map(|finding| &finding.strategy).all_equal();

        let mut unpaired = self.results.clone();
        let mut pairs = Vec::new();
        for candidate in findings.iter().map(Brief::of) {
            let position = unpaired.iter().position(|base| {
                base.property == candidate.property
                    && (is_one_lock || base.strategy == candidate.strategy)
            });
            pairs.extend(Pair::new(position.map(|index| unpaired.remove(index)), Some(candidate)));
        }

        pairs.extend(unpaired.into_iter().filter_map(|base| Pair::new(Some(base), None)));
        pairs
    }
}

impl Pair {
    /// Compares the results of two audits. A missing result counts as not applicable; `None` if
    /// both are missing.
    fn new(base: Option<Brief>, candidate: Option<Brief>) -> Option<Self> {
        use Outcome::{Defect, Inconclusive, Inherent, NotApplicable, Pass};
        let sides = [&base, &candidate].map(Option::as_ref);
        let [before, after] = sides.map(|side| side.map_or(NotApplicable, |brief| brief.result));
        let [old, new] = sides.map(|side| side.and_then(|brief| brief.consequence));

        let change = match (before, after) {
            _ if before == after => match new.cmp(&old) {
                Ordering::Greater => Change::Worse,
                Ordering::Equal => Change::Same,
                Ordering::Less => Change::Better,
            },
            (_, NotApplicable) => Change::Untested,
            // A protection that outlasted a pause or a failover is gone.
            (_, Defect | Inconclusive) | (Pass, Inherent) => Change::New,
            (Defect | Inherent, Pass) => Change::Fixed,
            (Defect | Inconclusive, _) => Change::Better,
            _ => Change::Same,
        };

        let Brief { strategy, property, .. } = candidate.as_ref().or(base.as_ref())?.clone();
        Some(Self { strategy, property, change, base, candidate })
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
        (finding.consequence? < self.fail_on?).then_some(Waiver::FailOn)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::audit::message::Code;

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
            let accept = vec![Acceptance { property, reason, up_to, strategy }];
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
}
