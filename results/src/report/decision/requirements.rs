//! Evaluates the gates of a run (the pass/fail rules of its scenario) as requirements on each
//! strategy.

use itertools::Itertools as _;

use crate::gate::Gate;
use crate::report::decision::rows::Condition;
use crate::run::cell::CellHead;
use crate::run::decision::{Candidate, Unmet};
use crate::run::{CellResult, GateOutcome, GateResult, RunResult};
use crate::text::lang::{Lang, tr};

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
        .filter_map(|(name, group)| Some((name, group.cell_of(&candidate.strategy)?)))
        .collect_vec();
    for gate in &run.gates {
        let covered =
            own.iter().filter(|(_, cell)| gate.cells.contains(&cell.head.id)).collect_vec();
        let rule = Gate::parse(&gate.rule).ok();
        let matches = |head: &CellHead| rule.as_ref().is_none_or(|rule| rule.matches(head));
        // The cells that the gate would cover if they had this strategy.
        let wanted = run
            .cells
            .iter()
            .filter(|cell| {
                own.first().is_some_and(|(_, own)| matches(&with_strategy(&cell.head, &own.head)))
            })
            .collect_vec();
        if (wanted.is_empty() && covered.is_empty())
            || rule.as_ref().is_some_and(Gate::expects_violations)
        {
            continue;
        }
        let unmet = if covered.is_empty() {
            let why = own
                .iter()
                .filter(|(_, cell)| matches(&cell.head))
                .find_map(|(_, cell)| Some(lang.show(cell.head.reason.as_ref()?)));
            Some((
                GateOutcome::NoData,
                why.unwrap_or_else(|| lang.pick("not tested", "未测试").to_owned()),
            ))
        } else {
            let faults =
                wanted.iter().filter(|cell| cell.head.applicable).map(|cell| &cell.head.fault);
            candidate.untested.extend(
                faults
                    .filter(|fault| covered.iter().all(|(_, cell)| cell.head.fault != **fault))
                    .cloned(),
            );
            worst(run, gate, &covered, lang).or_else(|| {
                run.partial.then(|| {
                    (
                        GateOutcome::NoData,
                        lang.pick("the run is partial", "本次运行不完整").to_owned(),
                    )
                })
            })
        };
        candidate.requirements = Some(GateOutcome::Pass);
        candidate.unmet.extend(unmet.map(|(outcome, reason)| Unmet {
            rule: gate.rule.clone(),
            outcome,
            reason,
        }));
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

fn with_strategy(head: &CellHead, other: &CellHead) -> CellHead {
    let id = head.id.replacen(head.strategy_label(), other.strategy_label(), 1);
    CellHead { id, strategy: other.strategy.clone(), ..head.clone() }
}

/// The worst outcome of `gate` among `cells`, with what was measured; `None` if all pass. An undecided
/// or skipped rule has no data.
fn worst(
    run: &RunResult,
    gate: &GateResult,
    cells: &[&(&String, &CellResult)],
    lang: Lang,
) -> Option<(GateOutcome, String)> {
    let changes = run.changes_of(gate);
    let details = cells.iter().filter_map(|(name, cell)| {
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
    Some((worst.first()?.0, lang.list(&reasons.iter().map(String::as_str).collect_vec())))
}
