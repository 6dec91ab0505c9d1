//! Pairs the findings of an audit with those of an earlier one, by lock, property and cause.

use std::cmp::Ordering;

use itertools::Itertools as _;
use serde::{Deserialize, Serialize};

use crate::audit::impact::{Consequence, Trigger};
use crate::audit::standing::Change;
use crate::audit::{Finding, Outcome};

/// The results of an earlier audit.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Baseline {
    pub run: String,
    pub(crate) results: Vec<Brief>,
}

/// A finding without its evidence.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Brief {
    pub(crate) strategy: String,
    pub(crate) property: String,
    pub result: Outcome,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub consequence: Option<Consequence>,
    /// This and the cause are missing in a baseline that 0.4.0 has saved with a run.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub trigger: Option<Trigger>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cause: Option<String>,
}

/// One finding of one lock in two audits.
#[derive(Debug, Clone, Serialize)]
pub struct Pair {
    pub strategy: String,
    pub property: String,
    pub change: Change,
    pub base: Option<Brief>,
    pub candidate: Option<Brief>,
}

impl Brief {
    pub(crate) fn of(finding: &Finding) -> Self {
        Self {
            strategy: finding.strategy.clone(),
            property: finding.property.clone(),
            result: finding.result,
            consequence: finding.consequence,
            trigger: finding.trigger,
            cause: finding.cause.clone(),
        }
    }

    /// How `later`, a finding of the same property, differs from this one.
    fn change_to(&self, later: &Self) -> Change {
        use Outcome::{Defect, Inconclusive, Inherent, NotApplicable, Pass};
        match (self.result, later.result) {
            (Defect, Defect) if self.cause.is_some() && self.cause != later.cause => Change::New,
            (Defect, Defect) if later.trigger < self.trigger => Change::Worse,
            (before, after) if before == after => match later.consequence.cmp(&self.consequence) {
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
        }
    }
}

impl Baseline {
    /// A pair for each of `findings`, in order, and then for the results that only the baseline
    /// has. If both audits have a single lock, they are paired whatever its name, which may contain
    /// a version.
    pub fn pairs(&self, findings: &[Finding]) -> Vec<Pair> {
        let is_one_lock = self.results.iter().map(|brief| &brief.strategy).all_equal()
            && findings.iter().map(|finding| &finding.strategy).all_equal();
        let is_same_property = |base: &Brief, candidate: &Brief| {
            base.property == candidate.property
                && (is_one_lock || base.strategy == candidate.strategy)
        };

        // A property can have several defects. Each result of the baseline excuses only one, so
        // the closest matches are made first.
        let candidates = findings.iter().map(Brief::of).collect_vec();
        let mut unpaired = self.results.clone();
        let mut bases = vec![None; candidates.len()];
        for wanted in [Some(Change::Same), Some(Change::Better), Some(Change::Worse), None] {
            for (candidate, base) in candidates.iter().zip(&mut bases) {
                let position = unpaired.iter().position(|base| {
                    is_same_property(base, candidate)
                        && wanted.is_none_or(|change| base.change_to(candidate) == change)
                });
                if base.is_none() {
                    *base = position.map(|index| unpaired.remove(index));
                }
            }
        }

        let paired = candidates.iter().zip(bases);
        let mut pairs = paired.map(|(candidate, base)| Pair::new(base, candidate)).collect_vec();
        for base in unpaired {
            let others = candidates.iter().filter(|candidate| is_same_property(&base, candidate));
            let change = change_without_partner(&base, &others.collect_vec());
            let Brief { strategy, property, .. } = base.clone();
            pairs.push(Pair { strategy, property, change, base: Some(base), candidate: None });
        }
        pairs
    }
}

/// What has become of `base`, if all the `candidates` of its property are paired with others.
fn change_without_partner(base: &Brief, candidates: &[&Brief]) -> Change {
    if base.result == Outcome::NotApplicable {
        Change::Same
    } else if candidates.iter().any(|other| other.cause.is_some() && other.cause == base.cause) {
        Change::Better
    } else if candidates.iter().any(|other| other.result.is_decided()) {
        Change::Fixed
    } else {
        Change::Untested
    }
}

impl Pair {
    fn new(base: Option<Brief>, candidate: &Brief) -> Self {
        let change = match &base {
            Some(base) => base.change_to(candidate),
            None if candidate.result.fails() => Change::New,
            None => Change::Same,
        };
        let Brief { strategy, property, .. } = candidate.clone();
        Self { strategy, property, change, base, candidate: Some(candidate.clone()) }
    }
}
