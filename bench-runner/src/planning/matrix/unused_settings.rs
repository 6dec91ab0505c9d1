//! Rejects the lock settings that no cell of a plan would use.

use itertools::Itertools as _;
use plan::resolved::ResolvedCell;
use plan::{Cell, Plan};

use crate::scenario::Scenario;
use crate::scenario::asked::Overrides;
use crate::scenario::syntax::diagnostic::ValidationError;

/// The errors for the lock settings of `scenario`, and for those in its strategies and workloads.
pub(crate) fn errors(scenario: &Scenario, plan: &Plan) -> Vec<ValidationError> {
    let cells: Vec<_> = plan.cells.iter().flat_map(Cell::resolve).collect();
    let mut errors = unused(&scenario.lock, &cells.iter().collect_vec());

    for strategy in &scenario.strategies {
        let own = cells.iter().filter(|cell| cell.head.strategy == strategy.name);
        errors.extend(unused(&strategy.overrides, &own.collect_vec()));
    }
    for workload in &scenario.workloads {
        let own = cells.iter().filter(|cell| cell.head.workload == workload.name);
        errors.extend(unused(&workload.overrides, &own.collect_vec()));
    }
    errors
}

/// The errors for `settings`, which apply to `cells`.
fn unused(settings: &Overrides, cells: &[&ResolvedCell]) -> Vec<ValidationError> {
    let all = |is: fn(&ResolvedCell) -> bool| !cells.is_empty() && cells.iter().all(|it| is(it));
    let mut errors = Vec::new();

    if let Some(timeout) = &settings.patience {
        let error =
            |problem| ValidationError::at(timeout.place, problem).remedy("remove this setting");
        if all(|cell| cell.workload.lapses()) {
            errors.push(error("`mode: lapse` tries the lock once, so it has no acquire timeout"));
        } else if all(|cell| cell.application().is_some()) {
            errors.push(error(
                "an application has its own acquire timeout, so this one has no effect",
            ));
        }
    }

    // The times of a fault may be multiples of the lease.
    if let Some(lease) = &settings.lease
        && all(|cell| cell.workload.lapses() && cell.faults.is_empty())
    {
        let problem = "with `mode: lapse`, the `window` is the lease, so this one has no effect";
        errors.push(ValidationError::at(lease.place, problem).remedy("remove this setting"));
    }
    errors
}
