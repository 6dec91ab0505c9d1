//! Finds the cells that may be re-run to confirm a regression: those that a gate (a pass/fail rule)
//! compares with a base (another variant or an earlier run), and their base cells. A metric fails
//! such a gate only if it is worse in the re-run too.

use std::collections::HashSet;

use results::gate::Gate;
use results::gate::versus::Base;
use results::run::cell::CellHead;

use crate::plan::{Cell, Plan};

/// The cells of `plan` that are measured again if they look worse.
pub fn cells(plan: &Plan) -> Vec<&Cell> {
    let gates = plan.gates.iter().filter_map(|rule| Gate::parse(rule).ok());
    let mut ids = HashSet::new();
    for gate in gates.filter(Gate::looks_twice) {
        ids.extend(compared_cells(&gate, plan));
    }
    plan.cells.iter().filter(|cell| ids.contains(cell.head.id.as_str())).collect()
}

/// The ids of the cells that `gate` checks, and of their base cells in the same plan.
fn compared_cells<'p>(gate: &Gate, plan: &'p Plan) -> Vec<&'p str> {
    let base = match gate.base() {
        Some(Base::Variant(name)) => Some(name),
        _ => None,
    };
    let heads = plan.cells.iter().map(|cell| &cell.head).filter(|head| head.applicable);
    let (bases, others): (Vec<&CellHead>, Vec<&CellHead>) =
        heads.partition(|head| base.is_some() && head.variant.as_ref() == base);
    let candidates: Vec<&CellHead> = others.into_iter().filter(|head| gate.matches(head)).collect();
    let points: HashSet<_> = candidates.iter().map(|head| point(head)).collect();
    let bases = bases.into_iter().filter(|head| points.contains(&point(head)));
    bases.chain(candidates.iter().copied()).map(|head| head.id.as_str()).collect()
}

/// The coordinates that pair a cell with its counterpart in another variant.
fn point(head: &CellHead) -> [&str; 7] {
    let swept = head.swept.as_deref().unwrap_or_default();
    [&head.strategy, &head.workload, &head.load, &head.caller, &head.guard, &head.fault, swept]
}
