//! Evaluates the gates of a run (the pass/fail rules of its scenario) as requirements on each
//! strategy.

use itertools::Itertools as _;

use crate::gate::Gate;
use crate::report::decision::rows::Condition;
use crate::run::cell::CellHead;
use crate::run::decision::{Candidate, Unmet};
use crate::run::{CellResult, GateOutcome, GateResult, RunResult};
use crate::text::lang::{Lang, tr};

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
    if wanted.is_empty() && covered.is_empty() {
        return;
    }

    // `evaluate` replaces this with the worst outcome of the unmet gates, if there are any.
    candidate.requirements = Some(GateOutcome::Pass);
    let unmet = |outcome, reason| Unmet { rule: gate.rule.clone(), outcome, reason };

    if covered.is_empty() {
        let why = own
            .iter()
            .filter(|own| matches(&own.cell.head))
            .find_map(|own| Some(lang.show(own.cell.head.reason.as_ref()?)));
        let why = why.unwrap_or_else(|| lang.pick("not tested", "未测试").to_owned());
        candidate.unmet.push(unmet(GateOutcome::NoData, why));
        return;
    }

    for cell in wanted.iter().filter(|cell| cell.head.applicable) {
        if covered.iter().all(|own| own.cell.head.fault != cell.head.fault) {
            candidate.untested.push(cell.head.fault.clone());
        }
    }

    if let Some((outcome, reason)) = worst(run, gate, &covered, lang) {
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

/// The worst outcome of `gate` among `cells`, with what was measured; `None` if all pass. An
/// undecided or skipped rule has no data.
fn worst(
    run: &RunResult,
    gate: &GateResult,
    cells: &[&OwnCell<'_>],
    lang: Lang,
) -> Option<(GateOutcome, String)> {
    let changes = run.changes_of(gate);
    let details = cells.iter().filter_map(|OwnCell { condition: name, cell }| {
        if let Some(detail) = gate.details.iter().find(|detail| detail.cell == cell.head.id) {
            return Some((detail.outcome, name, detail.measured.clone()));
        }
        let open = changes.iter().find(|change| change.cell == cell.head.id && change.is_open())?;
        Some((GateOutcome::NoData, name, open.summary()))
    });

    let worst = details.max_set_by_key(|(outcome, ..)| *outcome);
    let reasons = worst
        .iter()
        .map(|(_, name, measured)| {
            let measured = lang.show(measured);
            tr!(lang, "{name}: {measured}", "{name}：{measured}")
        })
        .collect_vec();
    let (outcome, ..) = worst.first()?;
    Some((*outcome, lang.list(&reasons.iter().map(String::as_str).collect_vec())))
}
