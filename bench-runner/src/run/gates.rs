//! The gates of a run (pass/fail rules on its metrics), and the baseline runs that they compare it
//! with.

use std::collections::BTreeSet;
use std::path::Path;

use anyhow::Context;
use plan::Plan;
use results::gate::rulings::{apply, mark_implied};
use results::gate::versus::{Base, Baselines};
use results::gate::{DEFAULT_GATE, Gate};
use results::run::scenario::EffectiveScenario;
use results::run::{CellResult, RunResult};
use serde_json::Value;
use system::failure::Misuse;
use text::message::text;
use trials::store::saved_run::SavedRun;

/// The default rules for a baseline that is named only on the command line.
const DEFAULT_BASELINE_RULES: [&str; 3] = [
    "violations versus baseline RUN",
    "throughput -5% versus baseline RUN",
    "response.p99 +10% versus baseline RUN",
];

/// Rules, ready to be applied.
#[derive(Debug)]
pub(crate) struct Gates {
    rules: Vec<Gate>,
    baselines: Baselines,
}

impl Gates {
    /// Parses `rules` and loads their baselines. If a baseline cannot be read, the rules that
    /// compare with it have the outcome "no data".
    pub(crate) fn read<'a>(rules: impl IntoIterator<Item = &'a str>) -> anyhow::Result<Self> {
        let read = |rule: &str| Gate::parse(rule).with_context(|| format!("gate `{rule}`"));
        Ok(Self::of(rules.into_iter().map(read).collect::<anyhow::Result<_>>()?))
    }

    /// Loads the rules of `plan`, with the safety gate.
    pub(crate) fn of_plan(plan: &Plan) -> anyhow::Result<Self> {
        let left_out = plan.left_out.as_ref().map_or(&[][..], |left_out| &left_out.gates);
        let gates = Self::read(plan.gates.iter().map(String::as_str))?;
        gates.with_safety(plan.default_gates, !left_out.is_empty(), &plan.effective)
    }

    /// Loads the rules of a saved run, with the safety gate. Returns [`Misuse`] if its plan does not
    /// record them, because any run would then pass.
    pub(crate) fn of_run(run: &SavedRun) -> anyhow::Result<Self> {
        let invalid = |why: &str| Misuse(format!("{}/plan.json: {why}", run.path().display()));
        let rules: Option<Vec<&str>> = run.planned("gates")?.iter().map(Value::as_str).collect();
        let rules = rules.ok_or_else(|| invalid("invalid gate rule"))?;
        let gates = Self::read(rules).map_err(|error| invalid(&format!("{error:#}")))?;

        let plan = run.plan();
        let skipped = skipped_by_search(run)?;
        let has_others = !skipped.is_empty() || !listed(&plan["left_out"]["gates"]).is_empty();
        let mut gates =
            gates.with_safety(plan["default_gates"] == true, has_others, run.scenario())?;
        gates.rules.extend(skipped);
        Ok(gates)
    }

    /// Adds the safety gate to the rules of the effective `scenario`, unless that has `gates: []`. If it
    /// has no such key, its plan `lists_safety` already. `has_others` says whether it has gates that
    /// are not among the rules.
    fn with_safety(
        mut self,
        lists_safety: bool,
        has_others: bool,
        scenario: &EffectiveScenario,
    ) -> anyhow::Result<Self> {
        mark_implied(&mut self.rules, scenario);
        // Beside the audit that `--base` adds, it must leave out the base.
        if lists_safety && !self.rules.iter().any(Gate::needs_audit) {
            let marked =
                |gate: Gate| if gate.text() == DEFAULT_GATE { gate.implicit() } else { gate };
            self.rules = self.rules.into_iter().map(marked).collect();
        } else if has_others || !self.rules.is_empty() {
            self.rules.retain(|gate| !lists_safety || gate.text() != DEFAULT_GATE);
            self.rules.push(Gate::safety_beside(&self.rules)?);
        }
        Ok(self)
    }

    fn of(rules: Vec<Gate>) -> Self {
        let mut baselines = Baselines::new();
        for gate in &rules {
            if let Some(Base::Baseline(name)) = gate.base() {
                baselines.entry(name.clone()).or_insert_with(|| baseline(name));
            }
        }
        Self { rules, baselines }
    }

    /// Replaces the baseline of every rule with `baseline`. Adds the default rules if no rule names
    /// a baseline.
    pub(crate) fn against(self, baseline: &str) -> anyhow::Result<Self> {
        let names_baseline = |gate: &Gate| matches!(gate.base(), Some(Base::Baseline(_)));
        let mut rules = self.rules;
        let run = self::baseline(baseline);
        if !rules.iter().any(names_baseline) {
            // Add the `served` rule only if the baseline has that metric; version 0.1.0 did not
            // measure it.
            let has_served =
                run.as_ref().is_ok_and(|run| run.cells.iter().any(|cell| cell.served().is_some()));
            let served = has_served.then_some("served -5% versus baseline RUN");
            let defaults = DEFAULT_BASELINE_RULES.into_iter().chain(served);
            rules.extend(defaults.map(Gate::parse).collect::<Result<Vec<_>, _>>()?);
        }

        let moved = |gate: Gate| gate.against(baseline).unwrap_or(gate);
        let rules = rules.into_iter().map(moved).collect();
        Ok(Self { rules, baselines: [(baseline.to_owned(), run)].into() })
    }

    /// Whether there are no rules.
    pub(crate) const fn is_empty(&self) -> bool {
        self.rules.is_empty()
    }

    /// Returns a [`Misuse`] that names an unreadable baseline, if any, so that the run fails before
    /// measuring starts.
    pub(crate) fn must_have_baselines(&self) -> Result<(), Misuse> {
        match self.baselines.values().find_map(|run| run.as_ref().err()) {
            Some(why) => Err(Misuse(why.clone())),
            None => Ok(()),
        }
    }

    /// Evaluates each rule, and stores the results in `run` with the changes that they measured.
    pub(crate) fn apply(&self, run: &mut RunResult) {
        apply(&self.rules, &self.baselines, run);
    }

    /// The ids of the cells that need another trial, because a rule is undecided.
    pub(crate) fn suspects(&self, run: &RunResult) -> BTreeSet<String> {
        self.rules.iter().flat_map(|gate| gate.suspects(run, &self.baselines)).collect()
    }
}

/// The rules that a run of `plan` applies: its own, and the safety gate if that has a cell.
pub(crate) fn applied_rules(plan: &Plan) -> Vec<String> {
    let mut stated: Vec<Gate> = plan.gates.iter().flat_map(|rule| Gate::parse(rule)).collect();
    mark_implied(&mut stated, &plan.effective);

    let mut cells =
        plan.cells.iter().map(|it| CellResult::empty(it.head.clone(), it.counted.clone()));
    let has_safety = !stated.is_empty()
        && Gate::safety_beside(&stated)
            .is_ok_and(|gate| cells.any(|cell| gate.applies_to(&cell, &[])));
    plan.gates.iter().cloned().chain(has_safety.then(|| DEFAULT_GATE.to_owned())).collect()
}

fn listed(rules: &Value) -> Vec<&str> {
    rules.as_array().into_iter().flatten().filter_map(Value::as_str).collect()
}

/// The gates of its scenario that the saved plan of a capacity search lacks. Up to version 0.6.0, a
/// search dropped those that it could not test.
fn skipped_by_search(run: &SavedRun) -> anyhow::Result<Vec<Gate>> {
    let plan = run.plan();
    if run.scenario().capacity.is_none() {
        return Ok(Vec::new());
    }

    let planned = [listed(&plan["gates"]), listed(&plan["left_out"]["gates"])].concat();
    let skipped =
        listed(&plan["effective"]["gates"]).into_iter().filter(|it| !planned.contains(it));
    skipped.map(|rule| Ok(Gate::parse(rule)?.skipped())).collect()
}

fn baseline(name: &str) -> Result<RunResult, String> {
    let run = SavedRun::open(Path::new(name)).and_then(|run| run.result());
    run.map_err(|error| text!("gate-baseline-unreadable", name, why = format_args!("{error:#}")))
}
