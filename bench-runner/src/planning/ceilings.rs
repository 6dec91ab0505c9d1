//! Whether a cell stays within the ceilings of its servers and of its application.

use agents::ceilings::estimate::{describe_excess, uses};
use plan::Plan;
use plan::resolved::ResolvedCell;

use crate::planning::application;

/// Whether `cell` stays within the ceilings of all external servers of `plan`.
pub(crate) fn allows(plan: &Plan, cell: &ResolvedCell) -> bool {
    if cell
        .application()
        .is_some_and(|(app, workload)| !application::allows(app, workload, &cell.pattern()))
    {
        return false;
    }

    let mut used = plan.backends_of(cell).specs().filter(|(kind, _)| uses(cell, *kind));
    used.all(|(kind, spec)| {
        spec.external()
            .iter()
            .filter_map(|server| server.ceiling)
            .all(|ceiling| describe_excess(plan.neighbour, cell, kind, ceiling).is_none())
    })
}
