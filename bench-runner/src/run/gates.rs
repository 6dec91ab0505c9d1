//! The gates of a run (pass/fail rules on its metrics), and the baseline runs that they compare it
//! with.

use std::collections::BTreeSet;
use std::path::Path;

use anyhow::Context;
use results::gate::Gate;
use results::gate::versus::{Base, Baselines};
use results::internal::gates::{apply, mark_implied};
use results::run::{GateResult, RunResult};
use results::text::message::text;
use serde_json::Value;

use crate::failure::Misuse;
use crate::store::saved_run::SavedRun;

/// The default rules for a baseline that is named only on the command line.
const DEFAULT_BASELINE_RULES: [&str; 3] = [
    "violations versus baseline RUN",
    "throughput -5% versus baseline RUN",
    "response.p99 +10% versus baseline RUN",
];

/// Rules, ready to be applied.
#[derive(Debug)]
pub struct Gates {
    rules: Vec<Gate>,
    baselines: Baselines,
}

impl Gates {
    /// Parses `rules` and loads their baselines. If a baseline cannot be read, the rules that
    /// compare with it have the outcome "no data".
    pub fn read<'a>(rules: impl IntoIterator<Item = &'a str>) -> anyhow::Result<Self> {
        let read = |rule: &str| Gate::parse(rule).with_context(|| format!("gate `{rule}`"));
        Ok(Self::of(rules.into_iter().map(read).collect::<anyhow::Result<_>>()?))
    }

    /// Loads the rules of a saved run. Returns [`Misuse`] if its plan does not record them, because
    /// any run would then pass.
    pub fn of_run(run: &SavedRun) -> anyhow::Result<Self> {
        let invalid = |why: &str| Misuse(format!("{}/plan.json: {why}", run.path().display()));
        let rules: Option<Vec<&str>> = run.planned("gates")?.iter().map(Value::as_str).collect();
        let rules = rules.ok_or_else(|| invalid("invalid gate rule"))?;
        let gates = Self::read(rules).map_err(|error| invalid(&format!("{error:#}")))?;
        Ok(gates
            .implicit_if(run.plan()["default_gates"] == true)
            .implied_by(&run.plan()["effective"]))
    }

    /// If `implicit`, marks the rules as the default for a scenario without gates.
    pub(crate) fn implicit_if(mut self, implicit: bool) -> Self {
        if implicit {
            self.rules = self.rules.into_iter().map(Gate::implicit).collect();
        }
        self
    }

    /// Marks the rules that a `versus` block of the effective `scenario` added.
    pub(crate) fn implied_by(mut self, scenario: &Value) -> Self {
        mark_implied(&mut self.rules, scenario);
        self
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
    pub fn against(self, baseline: &str) -> anyhow::Result<Self> {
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
    pub const fn is_empty(&self) -> bool {
        self.rules.is_empty()
    }

    /// Returns a [`Misuse`] that names an unreadable baseline, if any, so that the run fails before
    /// measuring starts.
    pub fn must_have_baselines(&self) -> Result<(), Misuse> {
        match self.baselines.values().find_map(|run| run.as_ref().err()) {
            Some(why) => Err(Misuse(why.clone())),
            None => Ok(()),
        }
    }

    /// Evaluates each rule against `run`.
    pub fn evaluate(&self, run: &RunResult) -> Vec<GateResult> {
        self.rules.iter().map(|gate| gate.evaluate(run, &self.baselines)).collect()
    }

    /// Evaluates each rule, and stores the results in `run` with the changes that they measured.
    pub(crate) fn apply(&self, run: &mut RunResult) {
        apply(&self.rules, &self.baselines, run);
    }

    /// The ids of the cells that need another trial, because a rule is undecided.
    pub fn suspects(&self, run: &RunResult) -> BTreeSet<String> {
        self.rules.iter().flat_map(|gate| gate.suspects(run, &self.baselines)).collect()
    }
}

fn baseline(name: &str) -> Result<RunResult, String> {
    let run = SavedRun::open(Path::new(name)).and_then(|run| run.result());
    run.map_err(|error| text!("gate-baseline-unreadable", name, why = format_args!("{error:#}")))
}
