//! Decides a threshold on `new-defects` from the audits of a run.

use itertools::Itertools as _;
use text::message::{Message, message};

use crate::audit::regression::Regression;
use crate::gate::limit::Limit;
use crate::gate::versus::Decided;
use crate::run::cell::CellHead;
use crate::run::environment::LockAudit;
use crate::run::{GateDetail, GateOutcome, RunResult};

/// A reason names at most this many properties.
const PROPERTIES_SHOWN: usize = 3;

/// The ids of the matching cells outside the base, and the details of those that do not pass.
pub(super) fn evaluate(limit: &Limit, run: &RunResult) -> Decided {
    let audits = &run.environment.audits;
    let mut decided = Decided::default();
    for head in run.cells.iter().map(|cell| &cell.head) {
        let is_base = audits.iter().any(|audit| audit.takes_for_base(head));
        if head.applicable && limit.matches(head) && !is_base {
            decided.cells.push(head.id.clone());
            decided.details.extend(failure(limit, run, head, audits));
        }
    }
    decided
}

/// Why the cell `head` does not pass; `None` if it does.
fn failure(
    limit: &Limit,
    run: &RunResult,
    head: &CellHead,
    audits: &[LockAudit],
) -> Option<GateDetail> {
    let rule = &limit.rule;
    let detail = |outcome, measured, folder: Option<&str>| GateDetail {
        cell: head.id.clone(),
        outcome,
        measured,
        allowed: format!("{} {}", rule.comparison.symbol(), rule.metric.show(rule.value)).into(),
        command: format!("lockbench report {}", [&*run.run].into_iter().chain(folder).join("/")),
    };

    let own = audits.iter().filter(|audit| audit.cells.contains(&head.id)).collect_vec();
    let Some(first) = own.first() else {
        return Some(detail(GateOutcome::NoData, message!("gate-not-audited"), None));
    };
    let folder = Some(&*first.folder);

    // A gap may hide any number of further defects.
    let count = own.iter().map(|audit| audit.found.count()).sum::<usize>() as f64;
    match own.iter().find_map(|audit| gap(&audit.found)) {
        Some(why) if !rule.is_decided_within(&(count..=f64::INFINITY)) => {
            Some(detail(GateOutcome::NoData, why, folder))
        }
        _ if rule.comparison.holds(count, rule.value) => None,
        _ => Some(detail(GateOutcome::Fail, rule.metric.show(count).into(), folder)),
    }
}

/// Why `found` may lack a new defect.
fn gap(found: &Regression) -> Option<Message> {
    let names = |properties: &[String]| {
        let more = (properties.len() > PROPERTIES_SHOWN).then_some("…");
        properties.iter().take(PROPERTIES_SHOWN).map(String::as_str).chain(more).join(", ")
    };

    if !found.is_complete {
        Some(message!("gate-audit-incomplete"))
    } else if !found.unsettled.is_empty() {
        let properties =
            found.unsettled.iter().map(|it| it.property.clone()).unique().collect_vec();
        Some(message!("gate-audit-unsettled", names = names(&properties)))
    } else if !found.untested.is_empty() {
        Some(message!("gate-audit-untested", names = names(&found.untested)))
    } else if !found.untested_on_base.is_empty() {
        Some(message!("gate-audit-untested-on-base", names = names(&found.untested_on_base)))
    } else if !found.new_traits.is_empty() {
        Some(message!("gate-audit-new-trait"))
    } else {
        (found.passed == 0).then(|| message!("gate-audit-nothing-passed"))
    }
}
