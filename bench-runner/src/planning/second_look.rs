//! Finds the cells that get further trials while a rule against a base is undecided: those that the
//! rule checks, and their base cells.

use std::collections::HashSet;
use std::time::Duration;

use plan::{Cell, Plan};
use results::gate::Gate;
use results::gate::versus::Base;
use results::run::cell::CellHead;

const DEFAULT_BUDGET: Duration = Duration::from_mins(3);

pub(crate) fn budget(plan: &Plan) -> Duration {
    let written =
        plan.effective.budget.as_ref().and_then(|text| humantime::parse_duration(text).ok());
    if cells(plan).is_empty() { Duration::ZERO } else { written.unwrap_or(DEFAULT_BUDGET) }
}

/// The cells of `plan` that may get further trials.
pub(crate) fn cells(plan: &Plan) -> Vec<&Cell> {
    let gates = plan.gates.iter().filter_map(|rule| Gate::parse(rule).ok());
    let mut ids = HashSet::new();
    for gate in gates.filter(Gate::looks_twice) {
        ids.extend(compared_cells(&gate, plan));
    }
    plan.cells.iter().filter(|cell| ids.contains(cell.head.id.as_str())).collect()
}

/// The cells of other variants with which a rule compares the speed of `cell`.
pub(crate) fn counterparts<'p>(plan: &'p Plan, cell: &Cell) -> impl Iterator<Item = &'p Cell> {
    let is_counterpart = |other: &&Cell| {
        point(&other.head) == point(&cell.head) && other.head.variant != cell.head.variant
    };
    cells(plan).into_iter().filter(is_counterpart)
}

/// Whether `cell` tests an application, and a rule compares its hold or its round trips.
pub(crate) fn compares_request_cost(plan: &Plan, cell: &Cell) -> bool {
    let gates = plan.gates.iter().flat_map(|rule| Gate::parse(rule));
    let mut ids =
        gates.filter(Gate::compares_request_cost).flat_map(|it| compared_cells(&it, plan));
    cell.head.is_application() && ids.any(|id| id == cell.head.id)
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
