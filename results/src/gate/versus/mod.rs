//! Rules that compare a run with a base: another variant of the same run, or a saved run.
//!
//! Examples: `throughput -5% versus variant base`, `response.p99 +10% versus baseline runs/main`,
//! `violations versus variant base`.
//!
//! A metric passes or fails such a rule once its interval lies on one side of the tolerance. Until
//! then it is undecided, which passes unless the scenario is strict, or the interval excludes no change
//! and the estimate is beyond the tolerance. A single violation more than the base fails at once.
//!
//! Against a saved run, a metric can pass but not fail: a regression may be due to the host, so the
//! outcome is `no-data`. Uncontended request and command counts are the exception.
//!
//! `syntax` parses a rule into a `Versus`, and `Sides` pairs the cells that it compares. `Question`
//! decides the rule for each pair: by `counts` if one measurement is conclusive, and otherwise with
//! the statistics of the `comparison` module.

mod answer;
mod counts;
mod sides;
mod syntax;

use answer::{Answer, Question};
pub use sides::Baselines;
use sides::Sides;
pub(super) use syntax::parse;
pub use syntax::{Base, Subject, Versus, is_meant};
use text::escape::shell;
use text::message::text;

use crate::comparison::{differences, side_name};
use crate::run::cell::CellHead;
use crate::run::changes::{RuleChange, Ruling};
use crate::run::{GateDetail, GateOutcome, RunResult};

/// The result of a rule in all its cells.
#[derive(Default)]
pub(super) struct Decided {
    pub(super) cells: Vec<String>,
    pub(super) details: Vec<GateDetail>,
    pub(super) changes: Vec<RuleChange>,
}

impl Versus {
    /// Ids of the cells that need another trial, because the rule is undecided for them, and of
    /// their base cells in the same run. A saved run cannot be measured further, so its candidates
    /// get at most twice the planned trials.
    pub(super) fn suspects(&self, run: &RunResult, baselines: &Baselines) -> Vec<String> {
        let Ok(sides) = Sides::of(self, run, baselines) else { return Vec::new() };
        let question = Question { rule: self, run, sides: &sides, is_implied: false };
        let same_run = matches!(self.base, Base::Variant(_));
        let undecided = sides.pairs.iter().filter(|pair| {
            question.answer(pair).change.is_some_and(|change| change.ruling == Ruling::Undecided)
                && (same_run || (pair.candidate.trials as usize) < sides.planned.saturating_mul(2))
        });

        let mut ids = Vec::new();
        for pair in undecided {
            ids.push(pair.candidate.head.id.clone());
            if same_run {
                ids.push(pair.base.head.id.clone());
            }
        }
        ids
    }

    pub(super) fn decide(
        &self,
        run: &RunResult,
        baselines: &Baselines,
        is_implied: bool,
    ) -> Decided {
        let mut decided = match Sides::of(self, run, baselines) {
            Ok(sides) => self.decide_pairs(run, &sides, is_implied),
            Err(why) => self.without_base(run, &why),
        };

        // `lockbench compare` refuses runs whose scenario or environment differs, so the suggested
        // command needs `--anyway`.
        if let Base::Baseline(name) = &self.base
            && let Some(Ok(base)) = baselines.get(name)
            && !differences(base, run).is_empty()
        {
            for detail in &mut decided.details {
                detail.command.push_str(" --anyway");
            }
        }
        decided
    }

    /// Gives every candidate cell `no-data`, because the sides cannot be compared at all.
    fn without_base(&self, run: &RunResult, why: &str) -> Decided {
        let is_candidate = |head: &&CellHead| {
            head.applicable
                && self.matches(head)
                && self.base != Base::Variant(head.variant.clone().unwrap_or_default())
        };

        let mut decided = Decided::default();
        for head in run.cells.iter().map(|cell| &cell.head).filter(is_candidate) {
            decided.cells.push(head.id.clone());
            decided.details.push(self.detail(run, &head.id, None, Answer::no_data(why.to_owned())));
        }
        decided
    }

    /// Decides the rule for each pair of cells. A cell that only one side has gets `no-data`.
    fn decide_pairs(&self, run: &RunResult, sides: &Sides<'_>, is_implied: bool) -> Decided {
        let question = Question { rule: self, run, sides, is_implied };
        let mut decided = Decided::default();
        for pair in &sides.pairs {
            let head = &pair.candidate.head;
            let mut answer = question.answer(pair);
            decided.cells.push(head.id.clone());
            decided.changes.extend(answer.change.take());
            if answer.outcome != GateOutcome::Pass {
                decided.details.push(self.detail(run, &head.id, head.variant.as_deref(), answer));
            }
        }

        for (cell, side) in &sides.unpaired {
            let why = text!("gate-cell-missing", what = side_name(side));
            decided.details.push(self.detail(run, &cell.head.id, None, Answer::no_data(why)));
        }
        decided
    }

    fn detail(
        &self,
        run: &RunResult,
        cell: &str,
        variant: Option<&str>,
        Answer { outcome, why: measured, .. }: Answer,
    ) -> GateDetail {
        let allowed = match self.subject {
            Subject::Violations => text!("gate-no-more-than-base"),
            Subject::Figure { allowance, .. } => format!("{allowance:+} %"),
        };
        let command = match (&self.base, variant) {
            (Base::Variant(base), Some(variant)) => {
                format!("lockbench compare {} --variants {base},{variant}", run.run)
            }
            (Base::Variant(_), None) => format!("lockbench report {}", run.run),
            (Base::Baseline(base), _) => format!("lockbench compare {} {}", shell(base), run.run),
        };
        GateDetail {
            cell: cell.to_owned(),
            outcome,
            measured: measured.into(),
            allowed: allowed.into(),
            command,
        }
    }
}

#[cfg(any(test, feature = "samples"))]
pub mod sample;
#[cfg(test)]
mod tests;
