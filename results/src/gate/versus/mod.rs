//! Rules that compare a run with a base: another variant of the same run, or a saved run.
//!
//! Examples: `throughput -5% versus variant base`, `response.p99 +10% versus baseline runs/main`,
//! `violations versus variant base`.
//!
//! A metric fails such a rule only if the regression exceeds the tolerance (*effect size*), is
//! detected by the same test that comparisons use (*significance*), and meets both criteria again
//! in additional trials (*confirmation*). A single violation more than the base fails at once.
//!
//! Against a saved run, a metric can pass but not fail: a regression may be due to the host, so the
//! outcome is `no-data`. Uncontended request and command counts are the exception.

mod counts;
mod sides;
mod syntax;

use crate::comparison::{
    APART, Better, Change, Figure, Outcome, SafetyChange, column, differences, safety, side_name,
};
use crate::run::cell::CellHead;
use crate::run::{GateDetail, GateOutcome, RunResult};
use crate::text::escape::shell;
use crate::text::message::text;
use sides::Sides;

pub use sides::Baselines;
pub use syntax::{Base, Subject, Versus, is_meant, parse};

impl Versus {
    /// Ids of the cells that must be rerun before the rule can fail: those that appear to have
    /// regressed, and their base cells if these are in the same run.
    pub fn suspects(&self, run: &RunResult, baselines: &Baselines) -> Vec<String> {
        let Ok(sides) = Sides::of(self, run, baselines) else { return Vec::new() };
        let Subject::Figure { figure, allowance } = self.subject else { return Vec::new() };
        let first = column(figure, &sides.first());
        let regressed = sides
            .pairs
            .iter()
            .zip(&first)
            .filter(|(pair, _)| {
                sides.incomparable.is_none() && counts::decide(figure, allowance, pair).is_err()
            })
            .filter(|(_, change)| regressed(figure.better, allowance, change));
        let same_run = matches!(self.base, Base::Variant(_));
        regressed
            .flat_map(|(pair, _)| [Some(pair.candidate), same_run.then_some(pair.base)])
            .flatten()
            .map(|cell| cell.head.id.clone())
            .collect()
    }

    /// The ids of the candidate cells, and the details of those that do not pass.
    pub fn evaluate(
        &self,
        run: &RunResult,
        baselines: &Baselines,
    ) -> (Vec<String>, Vec<GateDetail>) {
        let (cells, mut details) = self.decide(run, baselines);
        // `lockbench compare` refuses runs whose scenario or environment differs, so the suggested
        // command needs `--anyway`.
        if let Base::Baseline(name) = &self.base
            && let Some(Ok(base)) = baselines.get(name)
            && !differences(base, run).is_empty()
        {
            for detail in &mut details {
                detail.command.push_str(" --anyway");
            }
        }
        (cells, details)
    }

    fn decide(&self, run: &RunResult, baselines: &Baselines) -> (Vec<String>, Vec<GateDetail>) {
        let selected = |head: &CellHead| head.applicable && self.matches(head);
        match Sides::of(self, run, baselines) {
            Ok(sides) => {
                let cells = sides.pairs.iter().map(|pair| pair.candidate.head.id.clone()).collect();
                (cells, self.failures(run, &sides))
            }
            Err(why) => {
                let heads = run.cells.iter().map(|cell| &cell.head).filter(|head| selected(head));
                let cells: Vec<String> = heads
                    .filter(|head| {
                        self.base != Base::Variant(head.variant.clone().unwrap_or_default())
                    })
                    .map(|head| head.id.clone())
                    .collect();
                let details = cells
                    .iter()
                    .map(|cell| self.detail(run, cell, None, (GateOutcome::NoData, why.clone())));
                let details = details.collect();
                (cells, details)
            }
        }
    }

    fn failures(&self, run: &RunResult, sides: &Sides<'_>) -> Vec<GateDetail> {
        let answers: Vec<_> = match self.subject {
            Subject::Violations => sides
                .pairs
                .iter()
                .map(|pair| violations(&safety(pair.base, pair.candidate)))
                .collect(),
            Subject::Figure { figure, allowance } => {
                let answers = pair_outcomes(figure, allowance, sides).into_iter();
                let answers = answers.zip(&sides.pairs).map(|(answer, pair)| {
                    match (counts::decide(figure, allowance, pair), &sides.incomparable) {
                        (Ok(counted), _) => Some(counted).filter(|it| it.0 != GateOutcome::Pass),
                        (Err(why), Some(differences)) => {
                            let why =
                                text!("gate-count-and-baseline-differs", why, what = differences);
                            Some((GateOutcome::NoData, why))
                        }
                        (Err(_), None) => answer.map(|answer| self.downgrade_for_baseline(answer)),
                    }
                });
                answers.collect()
            }
        };
        let pairs = sides.pairs.iter().zip(answers).filter_map(|(pair, answer)| {
            let head = &pair.candidate.head;
            Some(self.detail(run, &head.id, head.variant.as_deref(), answer?))
        });
        let unpaired = sides.unpaired.iter().map(|(cell, side)| {
            let why = text!("gate-cell-missing", what = side_name(side));
            self.detail(run, &cell.head.id, None, (GateOutcome::NoData, why))
        });
        pairs.chain(unpaired).collect()
    }

    /// Downgrades a performance failure against a saved run to `no-data`, because the host may have
    /// changed since.
    fn downgrade_for_baseline(
        &self,
        (outcome, why): (GateOutcome, String),
    ) -> (GateOutcome, String) {
        match (&self.base, outcome) {
            (Base::Baseline(_), GateOutcome::Fail) => {
                (GateOutcome::NoData, format!("{why}; {APART}"))
            }
            _ => (outcome, why),
        }
    }

    fn detail(
        &self,
        run: &RunResult,
        cell: &str,
        variant: Option<&str>,
        (outcome, measured): (GateOutcome, String),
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
        GateDetail { cell: cell.to_owned(), outcome, measured, allowed, command }
    }
}

/// For each pair, `None` if it passes, or else its outcome and the reason.
fn pair_outcomes(
    figure: &Figure,
    allowance: f64,
    sides: &Sides<'_>,
) -> Vec<Option<(GateOutcome, String)>> {
    let first = column(figure, &sides.first());
    let suspected: Vec<usize> = (0..first.len())
        .filter(|place| regressed(figure.better, allowance, &first[*place]))
        .collect();
    let again: Vec<_> = suspected.iter().map(|place| sides.rerun(&sides.pairs[*place])).collect();
    let again = column(figure, &again);
    let mut answers: Vec<_> = first.iter().map(|change| inconclusive(figure, change)).collect();
    for (place, second) in suspected.into_iter().zip(again) {
        let rerun_complete = sides.is_rerun_complete(&sides.pairs[place]);
        answers[place] = confirmed((figure, allowance), &first[place], &second, rerun_complete);
    }
    answers
}

/// Whether the change is significantly worse and exceeds the tolerance.
fn regressed(better: Better, allowance: f64, change: &Change) -> bool {
    let beyond = |ratio: f64| match better {
        Better::More => ratio < 1.0 + allowance / 100.0,
        Better::Less => ratio > 1.0 + allowance / 100.0,
    };
    // There is no ratio if the base is 0. Any significant regression then exceeds the tolerance.
    change.outcome == Outcome::Worse && change.ratio.is_none_or(beyond)
}

fn inconclusive(figure: &Figure, change: &Change) -> Option<(GateOutcome, String)> {
    let why = match change.outcome {
        Outcome::NotMeasured => {
            change.why.clone().unwrap_or_else(|| text!("gate-neither-side-measured"))
        }
        Outcome::NoData => change.why.clone().unwrap_or_else(|| describe(figure, change)),
        Outcome::Same | Outcome::Better | Outcome::Worse => return None,
    };
    Some((GateOutcome::NoData, why))
}

/// The outcome of a suspected regression, given the change `again` that the rerun measured.
/// `rerun_complete` is whether all planned trials of the rerun finished.
fn confirmed(
    (figure, allowance): (&Figure, f64),
    first: &Change,
    again: &Change,
    rerun_complete: bool,
) -> Option<(GateOutcome, String)> {
    let before = describe(figure, first);
    if !rerun_complete {
        return Some((GateOutcome::NoData, text!("gate-regression-unconfirmed", change = before)));
    }
    if regressed(figure.better, allowance, again) {
        let again = describe(figure, again);
        return Some((
            GateOutcome::Fail,
            text!("gate-regression-confirmed", change = before, again),
        ));
    }
    let (outcome, why) = inconclusive(figure, again)?;
    Some((outcome, text!("gate-repeat-inconclusive", change = before, why)))
}

/// Describes a change, such as `throughput 402.5/s -> 350.1/s (-13.0 %, p 0.008)`.
fn describe(figure: &Figure, change: &Change) -> String {
    let show =
        |value: Option<f64>| value.map_or_else(|| "nothing".into(), |v| figure.metric.show(v));
    let percent = change.ratio.map(|ratio| format!("{:+.1} %", (ratio - 1.0) * 100.0));
    let p = change.p_adjusted.map(|p| format!("p {p:.3}"));
    let proof: Vec<String> = percent.into_iter().chain(p).collect();
    let (base, candidate) = (show(change.base), show(change.candidate));
    format!("{} {base} -> {candidate} ({})", figure.name, proof.join(", "))
}

fn violations(change: &SafetyChange) -> Option<(GateOutcome, String)> {
    let outcome = match change.outcome {
        Outcome::Worse => GateOutcome::Fail,
        Outcome::NoData | Outcome::NotMeasured => GateOutcome::NoData,
        Outcome::Same | Outcome::Better => return None,
    };
    Some((outcome, change.why.clone().unwrap_or_default()))
}

#[cfg(test)]
mod tests;
