//! Puts a cell into a real run of each command, and decides that run as the command does.

use reports::decision;
use results::comparison::{Better, Outcome, compare, gated};
use results::gate::Gate;
use results::gate::rulings::apply;
use results::gate::versus::Baselines;
use results::run::{CellResult, GateOutcome, RunResult, file};
use serde_json::{Value, json};

use super::metrics::{BAD, Entry, FAILURES, TIMEOUTS};
use super::{Input, patched};
use crate::runs::lifecycle::saved_runs::sixth_release;

/// The flaws that make two cells incomparable if both have them. The others concern a threshold.
const INCOMPARABLE: [&str; 5] = [
    "no work in the window",
    "a saturated generator",
    "unfinished",
    "no opportunity",
    "one client",
];

pub(super) struct Commands {
    run: RunResult,
    search: RunResult,
    /// The result of that search, as it was saved.
    found: Value,
    /// A choice whose first cell is the load of its only candidate, which meets the SLO.
    choice: RunResult,
}

/// A `cell` of `run.json`, as the commands read it.
fn opened(cell: &Value) -> CellResult {
    let run = json!({
        "format": 1, "run": "input", "trusted": true, "partial": false, "environment": {},
        "scenario": {}, "cells": [cell], "controls": [], "gates": [], "warnings": [],
    });
    file::parse(run.to_string().as_bytes()).unwrap().cells.remove(0)
}

impl Commands {
    pub(super) fn new() -> Self {
        let bench = sixth_release();
        let [run, search, mut choice] = ["four-locks", "capacity", "choice"].map(|name| {
            let path = bench.folder.path().join(name).join("run.json");
            file::parse(&std::fs::read(path).unwrap()).unwrap()
        });
        choice.scenario.choose.as_mut().unwrap().candidates.truncate(1);
        Self { run, found: json!(search.capacity[0]), search, choice }
    }

    /// Whether `input` passes, for each command that accepts the metric of `entry`.
    pub(super) fn apply(&mut self, entry: &Entry, input: &Input) -> Vec<(&'static str, bool)> {
        let cell = opened(&input.cell);
        let rule = format!("{} {}", entry.metric, entry.limit);

        let mut results =
            vec![("capacity", self.capacity(&rule, cell.clone(), &input.cell["search"]))];
        if entry.metric == "capacity" {
            return results;
        }

        self.run.cells = vec![cell.clone()];
        results.push(("run and gate", passes(&rule, &mut self.run)));
        results.extend(self.compare(entry, input.flaw, &cell).into_iter().flatten());
        if cell.head.strategy != "app" {
            results.push(("choose", self.choose(&rule, cell, &entry.test)));
        }
        results
    }

    fn capacity(&mut self, rule: &str, mut cell: CellResult, patch: &Value) -> bool {
        if rule.starts_with("capacity") {
            let found =
                if patch.is_null() { self.found.clone() } else { patched(&self.found, patch) };
            self.search.capacity = vec![serde_json::from_value(found).unwrap()];
        }
        cell.head.id.clone_from(&self.search.capacity[0].cell);
        self.search.cells = vec![cell];
        passes(rule, &mut self.search)
    }

    fn choose(&mut self, rule: &str, mut cell: CellResult, test: &Value) -> bool {
        cell.head.strategy.clone_from(&self.choice.cells[0].head.strategy);
        cell.head.id = format!("{}.input", cell.head.strategy);
        cell.head.variant = Some("input".to_owned());
        cell.head.options.choose = serde_json::from_value(test.clone()).unwrap();
        self.choice.cells.splice(1.., [cell]);

        passes(&format!("{rule} where variant == input"), &mut self.choice);
        decision::attach(&mut self.choice);
        self.choice.choice.as_ref().unwrap().recommended.is_some()
    }

    /// Compares `cell` with itself, or with a better one if it has a bad value, timeouts or failures.
    fn compare(
        &mut self,
        entry: &Entry,
        flaw: Option<&str>,
        cell: &CellResult,
    ) -> Option<[(&'static str, bool); 2]> {
        let figure = gated().find(|figure| figure.name == entry.metric);
        let is_compared = figure.is_some() || entry.metric == "violations";
        if !is_compared
            || flaw.is_some_and(|flaw| {
                ![BAD, TIMEOUTS, FAILURES].contains(&flaw) && !INCOMPARABLE.contains(&flaw)
            })
        {
            return None;
        }

        let mut sides = [cell.clone(), cell.clone()];
        let (tolerance, worse) = match figure.map(|figure| figure.better) {
            Some(Better::More) => ("-10%", 0.5),
            Some(Better::Less) => ("+10%", 2.0),
            None => ("", 1.0),
        };
        let factors = [1.0, if flaw == Some(BAD) { worse } else { 1.0 }];
        for ((side, name), factor) in sides.iter_mut().zip(["base", "candidate"]).zip(factors) {
            side.head.id = name.to_owned();
            side.head.variant = Some(name.to_owned());
            side.per_trial.insert(entry.metric.clone(), vec![Some(factor); 8]);
            side.throughput.as_mut().unwrap().per_trial = vec![1.0; 8];
        }
        if flaw == Some(BAD) {
            sides[0] = serde_json::from_value(patched(&json!(sides[0]), &entry.good)).unwrap();
            sides[0].per_trial.insert(entry.metric.clone(), vec![Some(1.0); 8]);
        }
        let outcomes = sides[0].outcomes.as_mut().unwrap();
        outcomes.denied = 0;
        outcomes.unknown = 0;
        self.run.cells = sides.into();

        let rule = format!("{} {tolerance} versus variant base", entry.metric);
        let is_within = passes(&rule, &mut self.run);
        let comparison = compare((&self.run, Some("base")), (&self.run, Some("candidate")));
        let changes = &comparison.cells[0];
        let change = changes.figures.iter().find(|change| change.figure == entry.metric);
        let outcome = change.map_or(changes.violations.outcome, |change| change.outcome);
        Some([("versus", is_within), ("compare", outcome == Outcome::Same)])
    }
}

fn passes(rule: &str, run: &mut RunResult) -> bool {
    apply(&[Gate::parse(rule).unwrap()], &Baselines::new(), run);
    run.gates[0].outcome == GateOutcome::Pass
}
