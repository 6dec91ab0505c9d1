//! What the rules against a base measured, also where they pass.

use std::time::Duration;

use itertools::Itertools as _;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::run::extension::difference::Difference;
use crate::run::extension::keyed::Extension;
use crate::run::metric::Metric;
use crate::run::wording::percent_change;
use crate::run::{GateOutcome, GateResult, RunResult};
use crate::text::message::text;

/// The changes of all rules, in the environment of a run. `run.json` has them at its top level.
pub(crate) struct RuleChanges;

impl Extension for RuleChanges {
    const KEY: &str = "changes";
    type Data = Vec<RuleChange>;
}

/// Where a change lies relative to the tolerance of its rule.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Ruling {
    /// The whole interval is within the tolerance.
    Within,
    /// The whole interval is beyond it.
    Beyond,
    /// The interval contains the tolerance.
    Undecided,
    /// Violations were not compared, because the load did not test safety.
    #[default]
    Skipped,
}

/// What one rule against a base measured in one cell.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub(crate) struct RuleChange {
    /// The rule as written.
    pub(crate) rule: String,
    /// Id of the candidate's cell.
    pub(crate) cell: String,
    pub(crate) ruling: Ruling,
    /// The values of base and candidate: medians of their trials, or counts per acquisition.
    pub(crate) values: Option<(f64, f64)>,
    /// The estimate of candidate / base.
    pub(crate) ratio: Option<f64>,
    /// Its 95% interval; `null` for an uncontended count, which does not vary.
    pub(crate) interval: Option<(f64, f64)>,
    /// The tolerance, as a ratio.
    pub(crate) limit: Option<f64>,
    /// The trials of the candidate that were compared.
    pub(crate) trials: usize,
    /// The further trials that would decide the rule, and their seconds of load on both sides.
    pub(crate) needed: Option<(u32, u64)>,
    /// What in the scenario caps the compared rate.
    pub(crate) cap: Option<String>,
    /// What explains the change; only if the rule does not pass.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) difference: Option<Difference>,
}

impl RuleChange {
    /// Whether it neither shows nor refutes a regression.
    pub(crate) const fn is_open(&self) -> bool {
        matches!(self.ruling, Ruling::Undecided | Ruling::Skipped)
    }

    /// The message that describes it.
    pub(crate) fn summary(&self) -> String {
        let (Some((metric, measure)), Some((base, candidate))) =
            (Metric::of_rule(&self.rule), self.values)
        else {
            return text!("gate-violations-skipped");
        };
        let base = measure.show(base);
        let candidate = measure.show(candidate);

        let (Some(ratio), Some((low, high))) = (self.ratio, self.interval) else {
            return text!("gate-count-changed", metric, count_base = base, count = candidate);
        };

        let change = percent_change(ratio);
        let low = percent_change(low);
        let high = percent_change(high);
        let measured = text!(
            "gate-change",
            count_change = change,
            low,
            high,
            count = self.trials,
            count_base = base,
            count_candidate = candidate
        );
        // A cap can hide a regression, but casts no doubt on one that was found.
        let cap = self.cap.clone().filter(|_| self.ruling != Ruling::Beyond);
        [measured].into_iter().chain(self.doubt()).chain(cap).join("; ")
    }

    /// What an undecided rule cannot exclude, and what would decide it.
    pub(crate) fn doubt(&self) -> Option<String> {
        if self.ruling != Ruling::Undecided {
            return None;
        }

        let (low, high) = self.interval?;
        let (_, measure) = Metric::of_rule(&self.rule)?;
        let worst = percent_change(if measure.more_is_better() { low } else { high });
        Some(match self.needed {
            Some((count, seconds)) => text!(
                "gate-undecided-until",
                worst,
                count,
                time = humantime::format_duration(Duration::from_secs(seconds))
            ),
            None => text!("gate-undecided", worst),
        })
    }
}

impl RunResult {
    /// The changes that `gate` measured.
    pub(crate) fn changes_of(&self, gate: &GateResult) -> Vec<RuleChange> {
        let changes = RuleChanges::of(&self.environment).into_iter().flatten();
        changes
            .filter(|change| change.rule == gate.rule)
            .unique_by(|change| change.cell.clone())
            .collect()
    }
}

impl GateResult {
    /// The reason why this gate has the outcome `pass` although its `changes` do not show that it
    /// holds: one of them is undecided, or all of its cells were skipped. `None` for any other
    /// gate.
    pub(crate) fn unearned(&self, changes: &[RuleChange]) -> Option<Ruling> {
        let count = |ruling| changes.iter().filter(|change| change.ruling == ruling).count();
        match self.outcome {
            GateOutcome::Pass if count(Ruling::Undecided) > 0 => Some(Ruling::Undecided),
            GateOutcome::Pass if count(Ruling::Skipped) == self.cells.len().max(1) => {
                Some(Ruling::Skipped)
            }
            _ => None,
        }
    }
}
