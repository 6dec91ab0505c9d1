//! Applies the rules of a scenario to its run, and to a comparison of its variants.

use std::collections::BTreeMap;

use itertools::Itertools as _;
use text::message::text;

use super::Gate;
use super::versus::{Base, Baselines};
use crate::comparison::assessed::{Remark, Remarks, Standing};
use crate::comparison::pace::cap_note;
use crate::comparison::{CellChange, Change, Comparison, Outcome};
use crate::run::changes::RuleChange;
use crate::run::metric::Metric;
use crate::run::scenario::EffectiveScenario;
use crate::run::{GateOutcome, GateResult, RunResult};
use crate::stats::margins::NEGLIGIBLE;

/// Marks the `gates` that a `versus` block of the effective `scenario` added.
pub fn mark_implied(gates: &mut [Gate], scenario: &EffectiveScenario) {
    let implied = &scenario.implied_gates;
    for gate in gates {
        gate.is_implied = implied.contains(&gate.text);
    }
}

/// Replaces the gate results of `run`, and the changes that they measured. Each load that a rule
/// of `stop-on` ended comes first, as a failed gate.
pub fn apply(gates: &[Gate], baselines: &Baselines, run: &mut RunResult) {
    let had_failed = run.has_failed_gate();
    decide_all(gates, baselines, run);

    // Whether an undecided rule asks for more trials depends on the outcomes of the others.
    if run.has_failed_gate() != had_failed {
        decide_all(gates, baselines, run);
    }
}

fn decide_all(gates: &[Gate], baselines: &Baselines, run: &mut RunResult) {
    let (results, changes): (Vec<_>, Vec<_>) =
        gates.iter().map(|gate| gate.decide(run, baselines)).unzip();
    let results = results.into_iter().filter(|result| !result.added || !result.cells.is_empty());
    run.gates =
        run.environment.load_stops.iter().map(|stop| stop.as_gate(run)).chain(results).collect();

    run.changes = changes.concat();
}

/// Makes a `comparison` of two variants agree with the rules between them, and returns the remarks
/// on those rules and on capped rates. `run` has the candidate.
pub fn align(comparison: &mut Comparison, run: &RunResult) -> Remarks {
    let base = comparison.base.variant.clone().map(Base::Variant);
    let mut gates = run.gates.iter().filter_map(|gate| Gate::parse(&gate.rule).ok()).collect_vec();
    gates.retain(|gate| base.is_some() && gate.base() == base.as_ref());
    mark_implied(&mut gates, &run.scenario);
    let decided = gates.iter().map(|gate| gate.decide(run, &Baselines::new())).collect_vec();

    let cells = comparison.cells.iter_mut().map(|cell| {
        let id = cell.candidate.clone();
        let rules =
            decided.iter().filter_map(|(result, changes)| RuleResult::of(result, changes, &id));
        let [base, candidate] =
            [&cell.base, &id].map(|id| run.cells.iter().find(|side| side.head.id == *id));
        let uncontended = [base, candidate].iter().flatten().all(|side| side.uncontended);
        let mut remarks = apply_rules(&rules.collect_vec(), cell, uncontended);

        for change in cell.figures.iter().filter(|change| change.ratio.is_some()) {
            if let Some(cap) = candidate.and_then(|side| cap_note(change.figure, side)) {
                remarks.entry(change.figure).or_default().notes.push(cap);
            }
        }
        (id, remarks)
    });
    cells.collect()
}

/// Makes the changes of `cell` agree with its `rules`, and returns a remark for each metric that
/// they affect. Does nothing unless some rule limits a metric. A metric without a rule then counts
/// only if it is significantly worse, by more than the widest tolerance and more than a negligible
/// change.
fn apply_rules(
    rules: &[RuleResult<'_>],
    cell: &mut CellChange,
    uncontended: bool,
) -> BTreeMap<&'static str, Remark> {
    if rules.iter().all(|rule| rule.metric == "violations") {
        return BTreeMap::new();
    }

    let strictest = |metric| {
        let of_metric = rules.iter().filter(|rule| rule.metric == metric);
        of_metric.max_by_key(|rule| (rule.outcome, rule.doubt().is_some()))
    };
    let tolerated =
        |note| Remark { standing: Some(Standing::Tolerated), notes: vec![note], difference: None };

    // Logarithms make an increase and a decrease by the same factor equally large.
    let limits = rules.iter().filter_map(|rule| rule.change?.limit).chain([1.0 - NEGLIGIBLE]);
    let widest = limits.map(|limit| limit.ln().abs()).fold(0.0, f64::max);

    let metrics = cell.figures.iter_mut().filter_map(|change| {
        let is_small = change.ratio.is_some_and(|ratio| ratio.ln().abs() <= widest);
        let is_minor =
            change.outcome == Outcome::NoData || change.outcome == Outcome::Worse && is_small;
        let remark = match strictest(change.figure) {
            Some(rule) => rule.decide(change),
            None if is_minor => tolerated(text!("comparison-no-rule")),
            None => return None,
        };
        Some((change.figure, remark))
    });

    // Without contention, violations cannot be compared. That is tolerated unless a rule objects.
    let is_skipped = uncontended
        && cell.violations.outcome == Outcome::NoData
        && strictest("violations").is_none_or(|rule| rule.outcome == GateOutcome::Pass);
    let skipped = is_skipped.then(|| ("violations", tolerated(text!("gate-violations-skipped"))));
    metrics.chain(skipped).collect()
}

/// The result of a rule in one cell.
struct RuleResult<'a> {
    text: &'a str,
    metric: &'a str,
    outcome: GateOutcome,
    change: Option<&'a RuleChange>,
}

impl<'a> RuleResult<'a> {
    fn of(result: &'a GateResult, changes: &'a [RuleChange], cell: &String) -> Option<Self> {
        let detail = result.details.iter().find(|detail| detail.cell == *cell);
        result.cells.contains(cell).then_some(Self {
            text: &result.rule,
            metric: Metric::of_rule(&result.rule)?.0,
            outcome: detail.map_or(GateOutcome::Pass, |detail| detail.outcome),
            change: changes.iter().find(|change| change.cell == *cell),
        })
    }

    fn doubt(&self) -> Option<String> {
        self.change?.doubt()
    }

    /// Overrides the outcome of `change` with that of the rule, and returns the remark that says
    /// so.
    fn decide(&self, change: &mut Change) -> Remark {
        if let Some(RuleChange { interval: None, .. }) = self.change {
            // An uncontended count needs no test.
            change.p_adjusted = None;
            change.why = None;
        }

        let rule = self.text;
        let (standing, note) = match (self.outcome, self.doubt()) {
            (GateOutcome::Pass, None) => {
                (Standing::Tolerated, Some(text!("comparison-rule-passes", rule)))
            }
            (GateOutcome::Pass, doubt) => (Standing::Undecided, doubt),
            (GateOutcome::NoData | GateOutcome::NotTested, doubt) => {
                change.outcome = Outcome::NoData;
                change.why = doubt.or(change.why.take());
                (Standing::Rejected, None)
            }
            (GateOutcome::Fail, _) => {
                change.outcome = Outcome::Worse;
                (Standing::Rejected, Some(text!("comparison-rule-fails", rule)))
            }
        };
        Remark { standing: Some(standing), notes: note.into_iter().collect(), difference: None }
    }
}
