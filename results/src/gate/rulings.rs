//! Applies the rules of a scenario to its run, and to a comparison of its variants.

use itertools::Itertools as _;
use serde_json::Value;

use super::Gate;
use super::versus::{Base, Baselines};
use crate::comparison::{Change, Comparison, NEGLIGIBLE, Outcome};
use crate::run::extension::changes::{RuleChange, RuleChanges, Ruling};
use crate::run::extension::keyed::Extension as _;
use crate::run::extension::scenario::ImpliedGates;
use crate::run::measure::Measure;
use crate::run::{GateOutcome, RunResult};
use crate::text::message::text;

/// Marks those of `gates` that a `versus` block of the effective `scenario` added.
pub fn mark_implied(gates: &mut [Gate], scenario: &Value) {
    let implied = ImpliedGates::of(scenario).unwrap_or_default();
    for gate in gates {
        gate.is_implied = implied.contains(&gate.text);
    }
}

/// Replaces the gate results of `run`, and the changes that they measured.
pub fn apply(gates: &[Gate], baselines: &Baselines, run: &mut RunResult) {
    let (results, changes): (_, Vec<_>) =
        gates.iter().map(|gate| gate.decide(run, baselines)).unzip();
    run.gates = results;
    RuleChanges::take(&mut run.environment);
    let changes = changes.concat();
    if !changes.is_empty() {
        RuleChanges::set(&mut run.environment, &changes);
    }
}

/// Makes a `comparison` of two variants of `run` agree with the rules between them.
///
/// A metric without a rule then counts only if it is significantly worse, by more than any tolerance
/// of its cell and more than a negligible change.
pub fn align(comparison: &mut Comparison, run: &RunResult) {
    let base = comparison.base.variant.clone().map(Base::Variant);
    let mut gates = run.gates.iter().filter_map(|gate| Gate::parse(&gate.rule).ok()).collect_vec();
    gates.retain(|gate| gate.base() == base.as_ref());
    mark_implied(&mut gates, &run.scenario);
    let decided =
        gates.iter().map(|gate| (gate, gate.decide(run, &Baselines::new()))).collect_vec();
    for cell in &mut comparison.cells {
        let own = decided.iter().filter(|(_, (result, _))| result.cells.contains(&cell.candidate));
        if !own.clone().any(|(gate, _)| gate.looks_twice()) {
            continue;
        }
        let rules = own.map(|(_, (result, changes))| Rule {
            metric: Measure::of_rule(&result.rule).map_or("", |(name, _)| name),
            outcome: result
                .details
                .iter()
                .find(|detail| detail.cell == cell.candidate)
                .map_or(GateOutcome::Pass, |detail| detail.outcome),
            change: changes.iter().find(|change| change.cell == cell.candidate),
        });
        let rules = rules.collect_vec();
        let strictest = |metric| {
            rules.iter().filter(|rule| rule.metric == metric).max_by_key(|rule| rule.outcome)
        };
        let limits = rules.iter().filter_map(|rule| rule.change?.limit).chain([1.0 - NEGLIGIBLE]);
        let widest = limits.map(|limit| limit.ln().abs()).fold(0.0, f64::max);
        for change in &mut cell.figures {
            let is_small = change.ratio.is_some_and(|ratio| ratio.ln().abs() <= widest);
            match strictest(change.figure) {
                Some(rule) => rule.decide(change),
                None if change.outcome == Outcome::NoData
                    || change.outcome == Outcome::Worse && is_small =>
                {
                    tolerate(&mut change.why);
                }
                None => {}
            }
        }
        let mut sides =
            run.cells.iter().filter(|side| [&cell.base, &cell.candidate].contains(&&side.head.id));
        if sides.all(|side| side.uncontended)
            && strictest("violations").is_none_or(|rule| rule.outcome == GateOutcome::Pass)
        {
            tolerate(&mut cell.violations.why);
        }
    }
}

/// The result of a rule in one cell.
struct Rule<'a> {
    metric: &'a str,
    outcome: GateOutcome,
    change: Option<&'a RuleChange>,
}

impl Rule<'_> {
    fn decide(&self, change: &mut Change) {
        if let Some(measured @ RuleChange { rule, ruling, cap, .. }) = self.change {
            // An uncontended count needs no test.
            change.p_adjusted = measured.interval.and(change.p_adjusted);
            let decided = if *ruling == Ruling::Within {
                text!("comparison-rule-passes", rule)
            } else {
                text!("comparison-rule-fails", rule)
            };
            change.why = Some([measured.doubt().unwrap_or(decided)].iter().chain(cap).join("; "));
        }
        match self.outcome {
            GateOutcome::Fail => change.outcome = Outcome::Worse,
            GateOutcome::NoData => change.outcome = Outcome::NoData,
            GateOutcome::Pass => tolerate(&mut change.why),
        }
    }
}

fn tolerate(reason: &mut Option<String>) {
    let why = reason.take().unwrap_or_else(|| text!("comparison-no-rule"));
    *reason = Some(text!("comparison-tolerated", why));
}
