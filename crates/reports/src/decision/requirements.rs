//! Evaluates the gates of a run (the pass/fail rules of its scenario) as requirements on each
//! strategy.

use itertools::Itertools as _;
use results::gate::Gate;
use results::gate::unmet::shortfalls;
use results::run::cell::CellHead;
use results::run::choice::Shortfall;
use results::run::decision::{Candidate, Unmet};
use results::run::{CellResult, GateOutcome, GateResult, RunResult};
use text::lang::Lang;

use crate::decision::rows::Condition;

/// A cell of the strategy that is being evaluated.
struct OwnCell<'a> {
    /// The label of the condition under which it ran.
    condition: &'a str,
    cell: &'a CellResult,
}

/// Fills in which gates `candidate` meets. If a gate would apply to it but was evaluated only for
/// other strategies, the outcome is `no-data`.
pub(super) fn evaluate(
    candidate: &mut Candidate,
    run: &RunResult,
    conditions: &[Condition<'_>],
    lang: Lang,
) {
    let own = conditions
        .iter()
        .filter_map(|it| {
            Some(OwnCell { condition: &it.label, cell: it.group.cell_of(&candidate.strategy)? })
        })
        .collect_vec();
    for gate in &run.gates {
        evaluate_gate(candidate, run, gate, &own, lang);
    }

    let skipped = run.left_out.iter().flat_map(|it| &it.gates);
    candidate.unmet.extend(skipped.map(|rule| Unmet {
        rule: rule.clone(),
        outcome: GateOutcome::NoData,
        reason: lang.pick("skipped by --only", "被 --only 跳过").to_owned(),
    }));

    candidate.requirements =
        candidate.requirements.max(candidate.unmet.iter().map(|it| it.outcome).max());
    candidate.untested = candidate.untested.drain(..).unique().collect();
}

/// Records in `candidate` whether it meets `gate`, and under which faults it was not tested. Does
/// nothing if the gate is no requirement on its strategy.
fn evaluate_gate(
    candidate: &mut Candidate,
    run: &RunResult,
    gate: &GateResult,
    own: &[OwnCell<'_>],
    lang: Lang,
) {
    let rule = Gate::parse(&gate.rule).ok();
    if rule.as_ref().is_some_and(Gate::expects_violations) {
        return;
    }

    // `wanted` are the cells that the gate would cover if they had this strategy.
    let matches = |head: &CellHead| rule.as_ref().is_none_or(|rule| rule.concerns(head));
    let would_match = |cell: &&CellResult| {
        own.first().is_some_and(|own| matches(&with_strategy(&cell.head, &own.cell.head)))
    };
    let wanted = run.cells.iter().filter(would_match).collect_vec();
    let covered = own.iter().filter(|own| gate.cells.contains(&own.cell.head.id)).collect_vec();
    // The safety gate leaves some cells to other gates, so it needs none of a strategy.
    if covered.is_empty() && (wanted.is_empty() || gate.added) {
        return;
    }

    // `evaluate` replaces this with the worst outcome of the unmet gates, if there are any.
    candidate.requirements = Some(GateOutcome::Pass);
    let unmet = |outcome, reason| Unmet { rule: gate.rule.clone(), outcome, reason };

    let shortfalls = shortfalls(run, gate, &candidate.strategy);
    if covered.is_empty() {
        let why = shortfalls.first().map(|it| lang.show(&it.measured));
        let why = why.unwrap_or_else(|| lang.pick("not tested", "未测试").to_owned());
        candidate.unmet.push(unmet(GateOutcome::NoData, why));
        return;
    }

    for cell in wanted.iter().filter(|cell| cell.head.applicable) {
        if covered.iter().all(|own| own.cell.head.fault != cell.head.fault) {
            candidate.untested.push(cell.head.fault.clone());
        }
    }

    if let Some((outcome, reason)) = worst(&shortfalls, own, lang) {
        candidate.unmet.push(unmet(outcome, reason));
    } else if run.partial {
        let why = lang.pick("the run is partial", "本次运行不完整").to_owned();
        candidate.unmet.push(unmet(GateOutcome::NoData, why));
    }
}

/// A copy of `head` with the strategy of `other`.
fn with_strategy(head: &CellHead, other: &CellHead) -> CellHead {
    let id = head.id.replacen(head.strategy_label(), other.strategy_label(), 1);
    CellHead { id, strategy: other.strategy.clone(), ..head.clone() }
}

/// The worst outcome of `shortfalls`, with what was measured under each condition; `None` if there
/// are none.
fn worst(
    shortfalls: &[Shortfall],
    own: &[OwnCell<'_>],
    lang: Lang,
) -> Option<(GateOutcome, String)> {
    let outcome = shortfalls.iter().map(|it| it.outcome).max()?;
    let reasons = own.iter().filter_map(|OwnCell { condition, cell }| {
        let found =
            shortfalls.iter().find(|it| it.cell == cell.head.id && it.outcome == outcome)?;
        Some([*condition, lang.show(&found.measured).as_str()].join(lang.colon()))
    });

    let reasons = reasons.collect_vec();
    Some((outcome, lang.list(&reasons.iter().map(String::as_str).collect_vec())))
}
