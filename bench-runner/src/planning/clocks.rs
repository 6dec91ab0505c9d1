//! Adjustable wall clocks. If any fault sets a clock, all cells of the scenario use them, so that
//! they stay comparable.

use plan::Plan;
use trials::faults::fault::Target;

use crate::scenario::Scenario;

/// The warning on every result of a run with adjustable clocks.
const WARNING: &str = "clocks: a clock fault gives the server under test and all agents \
    adjustable wall clocks; each clock read costs a system call";

/// Whether any fault sets a wall clock, including those in variants and sweeps.
fn sets_any(scenario: &Scenario) -> bool {
    let mut faults = scenario.faults.iter().flat_map(|at| &at.wanted);
    faults.any(|wanted| wanted.entry.target == Target::Clock)
        || scenario.versions.iter().any(|version| sets_any(&version.scenario))
}

/// Enables adjustable clocks if `scenario` needs them, and records that in each cell's options and
/// in the plan's warnings.
pub(crate) fn provide(scenario: &Scenario, plan: &mut Plan) {
    if !sets_any(scenario) {
        return;
    }

    plan.own_clocks = true;
    plan.warnings.push(WARNING.into());
    for cell in &mut plan.cells {
        cell.head.options.clocks = Some("own".to_owned());
    }
}
