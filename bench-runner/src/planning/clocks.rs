//! Wall clocks that faults of a scenario set: then all its cells run with clocks of their own, so that they can be set beside
//! each other.

use crate::faults::fault::Target;
use crate::plan::Plan;
use crate::scenario::Scenario;

/// What every result of a run with clocks of its own says.
const WARNING: &str = "clocks: a clock fault gives the server under test and all agents adjustable wall clocks; each clock read costs a system call";

/// Whether a fault of any version sets a wall clock.
fn sets_any(scenario: &Scenario) -> bool {
    let mut faults = scenario.faults.iter().flat_map(|at| &at.wanted);
    faults.any(|wanted| wanted.entry.target == Target::Clock)
        || scenario.versions.iter().any(|version| sets_any(&version.scenario))
}

/// Gives the plan of `scenario` clocks of its own if it needs them, and notes it in every cell and for every reader.
pub fn provide(scenario: &Scenario, plan: &mut Plan) {
    if !sets_any(scenario) {
        return;
    }
    plan.own_clocks = true;
    plan.warnings.push(WARNING.to_owned());
    for cell in &mut plan.cells {
        if let Some(options) = cell.head.options.as_object_mut() {
            options.insert("clocks".to_owned(), "own".into());
        }
    }
}
