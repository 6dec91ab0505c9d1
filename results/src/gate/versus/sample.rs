//! Runs with a base and its candidates, for tests.
#![allow(clippy::unwrap_used, clippy::missing_panics_doc, reason = "only tests use it")]

use history::verdict::{Verdict, ViolationKind};
use serde_json::json;

use crate::comparison::difference::sample::{hot_key, set_commands};
use crate::gate::Gate;
use crate::gate::rulings::apply;
use crate::gate::versus::Baselines;
use crate::run::sample::{finding, run};
use crate::run::{CellResult, GateResult, RunResult};

pub const STEADY: [f64; 5] = [100.0, 101.0, 99.0, 102.0, 98.0];

pub const RULE: &str = "throughput -5% versus variant base";

/// A run with five planned trials, no gates and a cell per variant, whose trials had this throughput.
pub fn with(variants: &[(&str, &[f64])]) -> RunResult {
    let mut run = run();
    (run.trusted, run.partial) = (true, false);
    run.scenario.keys["trials"] = json!(5);
    run.gates.clear();
    let cell = run.cells[0].clone();
    run.cells = variants.iter().map(|(name, throughput)| of(&cell, name, throughput)).collect();
    run
}

pub fn of(cell: &CellResult, variant: &str, throughput: &[f64]) -> CellResult {
    let mut cell = cell.clone();
    cell.head.variant = Some(variant.to_owned());
    cell.head.id = format!("{}.{variant}", cell.head.id);
    cell.trials = u32::try_from(throughput.len()).unwrap();
    cell.counted = vec![ViolationKind::MutualExclusion];
    cell.violations.insert(ViolationKind::MutualExclusion, Some(finding(0, 1_000, Verdict::Valid)));
    let each = throughput.iter().map(|value| Some(*value)).collect();
    cell.per_trial = [("throughput".to_owned(), each)].into();
    cell
}

pub fn slower(share: f64) -> Vec<f64> {
    STEADY.map(|value| value * share).to_vec()
}

pub fn evaluated(rule: &str, run: &RunResult) -> GateResult {
    Gate::parse(rule).unwrap().evaluate(run, &Baselines::new())
}

pub fn suspects(rule: &str, run: &RunResult) -> Vec<String> {
    Gate::parse(rule).unwrap().suspects(run, &Baselines::new())
}

/// `STEADY` times `share`, with a noise of 10%.
pub fn noisy(share: f64) -> Vec<f64> {
    STEADY
        .iter()
        .zip([1.0, 1.1, 0.9, 1.1, 0.92])
        .map(|(value, noise)| value * share * noise)
        .collect()
}

pub fn gated(rule: &str, candidate: &[f64]) -> RunResult {
    let mut run = with(&[("base", &STEADY), ("new", candidate)]);
    apply(&[Gate::parse(rule).unwrap()], &Baselines::new(), &mut run);
    run
}

/// A candidate that is 30% slower, because its key stays free for longer, and runs more commands.
pub fn explained(rule: &str) -> RunResult {
    let mut run = with(&[("base", &STEADY), ("new", &slower(0.7))]);
    run.cells[0].time_account = Some(Box::new(hot_key(9_000.0, 500.0, 500.0)));
    run.cells[1].time_account = Some(Box::new(hot_key(9_000.0, 500.0, 4_800.0)));
    set_commands(&mut run.cells[0], &[("EVAL", 2.0)]);
    set_commands(&mut run.cells[1], &[("EVAL", 2.0), ("INFO", 2.0)]);
    apply(&[Gate::parse(rule).unwrap()], &Baselines::new(), &mut run);
    run
}
