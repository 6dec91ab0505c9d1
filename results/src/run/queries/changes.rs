//! Reads and words the changes that the rules against a base measured.

use std::time::Duration;

use itertools::Itertools as _;
use text::message::text;

use crate::run::changes::{RuleChange, Ruling};
use crate::run::metric::Metric;
use crate::run::queries::rule_kind::has_base;
use crate::run::wording::percent_change;
use crate::run::{ControlResult, GateOutcome, GateResult, RunResult};

impl RuleChange {
    /// Whether it neither shows nor refutes a regression.
    pub const fn is_open(&self) -> bool {
        matches!(self.ruling, Ruling::Undecided | Ruling::Skipped)
    }

    /// The message that describes it.
    pub fn summary(&self) -> String {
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
    pub fn doubt(&self) -> Option<String> {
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
    /// Whether its gates compare a candidate with a base, as those of a pull request do.
    pub fn tests_change(&self) -> bool {
        let has_checkout = self.scenario.invocation.base.is_some() && !self.gates.is_empty();
        has_checkout
            || self.gates.iter().any(|gate| has_base(&gate.rule))
            || self.environment.audits.iter().any(|audit| audit.base.is_some())
    }

    /// Whether its gates give the exit code 1. Missing data is expected in a partial run.
    pub fn fails_gates(&self) -> bool {
        let least = if self.partial { GateOutcome::Fail } else { GateOutcome::NoData };
        self.gates.iter().any(|gate| gate.outcome >= least)
    }

    /// Whether it misses what its scenario requires, which gives the exit code 1.
    pub fn fails_requirements(&self) -> bool {
        match &self.choice {
            // The gates of a choice are meant to fail for some of its candidates.
            Some(choice) => {
                !self.partial && (choice.recommended.is_none() || !choice.skipped_gates.is_empty())
            }
            None => self.fails_gates() || self.fails_audit(),
        }
    }

    /// Whether its own checks fail it. A control is a strategy whose verdict is known in advance, and any run
    /// fails if one got the opposite verdict. A complete run also fails if a control has no definite verdict, or
    /// if its records are inconsistent.
    pub fn fails_own_checks(&self) -> bool {
        self.controls.iter().any(ControlResult::wrong) || !self.trusted && !self.partial
    }

    /// Whether a gate has failed. The exit code is then certain, so an undecided rule gets no further
    /// trials.
    pub fn has_failed_gate(&self) -> bool {
        self.gates.iter().any(|gate| gate.outcome == GateOutcome::Fail)
    }

    /// The changes that `gate` measured.
    pub fn changes_of(&self, gate: &GateResult) -> Vec<RuleChange> {
        let changes = self.changes.iter().cloned();
        changes
            .filter(|change| change.rule == gate.rule)
            .unique_by(|change| change.cell.clone())
            .collect()
    }
}

impl GateResult {
    /// Its outcome in the cell with this `id`.
    pub fn outcome_in(&self, id: &str) -> GateOutcome {
        let detail = self.details.iter().find(|detail| detail.cell == id);
        detail.map_or(GateOutcome::Pass, |detail| detail.outcome)
    }

    /// The reason why this gate has the outcome `pass` although its `changes` do not show that it
    /// holds: one of them is undecided, or all of its cells were skipped. `None` for any other
    /// gate.
    pub fn unearned(&self, changes: &[RuleChange]) -> Option<Ruling> {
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
