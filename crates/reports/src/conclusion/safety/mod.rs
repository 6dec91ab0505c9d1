//! Which cells had violations, and what a verdict alone does not tell.

mod application;
mod releases;

use history::verdict::Verdict;
use itertools::Itertools as _;
use results::run::{CellResult, GateOutcome};
use text::lang::tr;
use text::prose::list;

use crate::findings::counts_by_kind;
use crate::gates::is_told_by_verdicts;
use crate::statement::scope::Scope;
use crate::statement::{Kind, Statement};
use crate::warnings::why_unknown;

/// How much a sentence tells of its cells.
#[derive(Clone, Copy, PartialEq)]
enum Depth {
    Counts,
    Names,
    Reasons,
}

pub(crate) fn statements<'r>(scope: &Scope<'r>) -> Vec<Statement<'r>> {
    let healthy = scope.only(|cell| !cell.head.has_fault());
    let faulted = scope.only(|cell| cell.head.has_fault());

    let mut all = Vec::from_iter(without_faults(&healthy));
    all.extend(under_faults(&faulted));
    all.extend(scope.clauses(Kind::Defect, |cell| {
        let violated = cell.fault_outcomes().filter(|(_, seen, _)| *seen > 0.0);
        let faults = violated.map(|(fault, ..)| fault).unique().collect_vec();
        let names = scope.lang.list(&faults);
        (!faults.is_empty()).then(|| {
            tr!(scope.lang, "the violations followed {names}.", "违规出现在 {names} 之后。")
        })
    }));
    all.extend(application::statements(scope));
    all.extend(releases::statements(scope));
    all
}

fn without_faults<'r>(scope: &Scope<'r>) -> Option<Statement<'r>> {
    scope.cells.first()?;
    let say = |depth| sentence(scope.lang.pick("Without faults", "无故障时"), scope, depth);
    let is_violated = scope.cells.iter().any(|cell| cell.verdict == Some(Verdict::Violated));
    let kind = if is_violated { Kind::Violation } else { Kind::Safety };

    // This statement speaks for the safety gate.
    let mut failed = scope.run.gates.iter().filter(|gate| gate.outcome == GateOutcome::Fail);
    let fails = is_violated && failed.any(|gate| is_told_by_verdicts(scope.run, gate));
    let statement = Statement::new(kind, say(Depth::Reasons)).or(say(Depth::Names));
    Some(statement.or(say(Depth::Counts)).deciding(fails.then_some(GateOutcome::Fail)))
}

fn under_faults<'r>(scope: &Scope<'r>) -> Option<Statement<'r>> {
    let lang = scope.lang;
    scope.cells.first()?;
    let each = |depth| {
        let faults = scope.cells.iter().map(|cell| &cell.head.fault).unique();
        let mut sentences = faults.map(|fault| {
            let when = tr!(lang, "Under {fault}", "注入 {fault} 时");
            sentence(&when, &scope.only(|cell| cell.head.fault == *fault), depth)
        });
        sentences.join(lang.space())
    };
    let together = |depth| sentence(lang.pick("Under faults", "注入故障时"), scope, depth);

    let statement = Statement::new(Kind::Safety, each(Depth::Reasons)).or(each(Depth::Names));
    Some(statement.or(together(Depth::Names)).or(together(Depth::Counts)))
}

/// Says which cells of `scope` are violated or unknown. `when` begins the sentence.
fn sentence(when: &str, scope: &Scope<'_>, depth: Depth) -> String {
    let lang = scope.lang;
    let clause = |verdict| {
        let cells = scope.only(|cell| cell.verdict == Some(verdict)).cells;
        cells.first()?;
        let who = if depth == Depth::Counts { scope.count(&cells) } else { scope.who(&cells) };
        let why = if depth == Depth::Reasons { reason(&cells, scope) } else { None };
        let why = why.map_or_default(|why| lang.colon().to_owned() + &why);
        Some(match verdict {
            Verdict::Violated => tr!(lang, "{who} had violations{why}", "{who} 出现违规{why}"),
            _ => tr!(lang, "safety is unknown for {who}{why}", "{who} 的安全性无法判定{why}"),
        })
    };

    let mut clauses = [Verdict::Violated, Verdict::Unknown].into_iter().filter_map(clause);
    match clauses.join(lang.pick("; ", "；")) {
        none if none.is_empty() => {
            tr!(lang, "{when}, no violation was found.", "{when}未发现违规。")
        }
        clauses => tr!(lang, "{when}, {clauses}.", "{when}，{clauses}。"),
    }
}

/// The violations of `cells` or why their safety is unknown, if that is the same for all.
fn reason(cells: &[&CellResult], scope: &Scope<'_>) -> Option<String> {
    let is_explained_by_gate = |cell: &CellResult| {
        let mut details = scope.run.gates.iter().flat_map(|gate| &gate.details);
        details.any(|it| it.cell == cell.head.id && it.outcome == GateOutcome::NoData)
    };
    let mut reasons = cells.iter().map(|cell| match cell.verdict {
        Some(Verdict::Violated) => {
            let counts = counts_by_kind(cell, |kind| cell.counted.contains(&kind));
            Some(list(counts.into_iter(), scope.lang)).filter(|counts| !counts.is_empty())
        }
        _ => (!is_explained_by_gate(cell)).then(|| why_unknown(cell, scope.lang)),
    });
    reasons.all_equal_value().ok()?
}
