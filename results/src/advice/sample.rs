//! Runs with remedies, for tests.
#![allow(clippy::unwrap_used, clippy::missing_panics_doc, reason = "only tests use it")]

use history::terms::remedy::RemedyKind;
use history::verdict::{Verdict, ViolationKind};
use serde_json::json;

use crate::run::advice::{Change, Experiment, Goal};
use crate::run::queries::serving::{REQUESTS, SERVED, SLO_ATTAINMENT};
use crate::run::{CellResult, RunResult, sample};

pub(super) fn change(kind: RemedyKind) -> Change {
    let (within, settings) = match kind {
        RemedyKind::Segments => (Some("seckill"), json!({ "segments": 4 })),
        RemedyKind::LessWork => (Some("seckill"), json!({ "work": "2ms" })),
        RemedyKind::ShorterRetry => (Some("redis-lua"), json!({ "retry": { "fixed": "1ms" } })),
        RemedyKind::FairLock => (None, json!({ "strategies": ["redisson-fair"] })),
        _ => (None, json!({ "clients": { "workers": 32 } })),
    };
    Change { kind, within: within.map(str::to_owned), settings }
}

/// A cell with these remedies, whose trials of a thousand requests had these `values` of the `goal`.
pub(super) fn cell(goal: Goal, kinds: &[RemedyKind], values: &[f64]) -> CellResult {
    let mut cell = sample::run().cells.remove(0);
    if !kinds.is_empty() {
        cell.head.options.remedy = Some(kinds.iter().copied().map(change).collect());
        cell.head.id = format!("{}.{}", cell.head.id, kinds[0].name());
    }

    let each = |value: f64| vec![Some(value); values.len()];
    cell.trials = values.len().try_into().unwrap();
    cell.per_trial = [(REQUESTS, each(1e3)), (SLO_ATTAINMENT, each(1.0)), (SERVED, each(1e3))]
        .map(|(name, values)| (name.to_owned(), values))
        .into();
    let metric = if goal == Goal::Served { SERVED } else { SLO_ATTAINMENT };
    cell.per_trial.insert(metric.to_owned(), values.iter().copied().map(Some).collect());
    cell
}

pub(super) fn in_time(kinds: &[RemedyKind], shares: &[f64]) -> CellResult {
    cell(Goal::SloAttainment, kinds, shares)
}

pub(super) fn run_of(goal: Goal, cells: Vec<CellResult>) -> RunResult {
    let mut run = RunResult { cells, partial: false, ..sample::run() };
    run.scenario.goal = Some(goal);
    run
}

pub(super) fn experiment(goal: Goal, cells: Vec<CellResult>) -> Experiment {
    Experiment::of(&run_of(goal, cells), "advice/0".to_owned()).unwrap()
}

pub(super) fn violated(mut cell: CellResult) -> CellResult {
    let finding = sample::finding(3, 100, Verdict::Violated);
    cell.violations.insert(ViolationKind::Oversell, Some(finding));
    cell
}

/// A run whose first cell had an experiment with every effect.
pub fn advised_run() -> RunResult {
    use RemedyKind::{FairLock, LessWork, MoreWorkers, Segments, ShorterRetry};

    let cells = vec![
        in_time(&[], &[0.5, 0.6, 0.4]),
        in_time(&[MoreWorkers], &[0.5]),
        in_time(&[LessWork], &[0.8, 0.9, 0.85]),
        violated(in_time(&[FairLock], &[1.0])),
        in_time(&[ShorterRetry], &[0.7, 0.55, 0.5]),
        in_time(&[Segments], &[1.0, 1.0, 1.0]),
    ];
    let mut run = RunResult { cells: vec![cells[0].clone()], ..sample::run() };
    run.advice = vec![experiment(Goal::SloAttainment, cells)];
    run
}
