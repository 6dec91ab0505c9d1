//! Rejects the scenarios that a choice cannot use.

use history::period::Cycle;
use plan::{Cell, Plan};
use results::gate::Gate;
use strategies::strategy::Role;
use workloads::register::guard::Guard;

use crate::scenario::Scenario;
use crate::scenario::editable::Editable;
use crate::scenario::syntax::diagnostic::ValidationError;
use crate::scenario::syntax::fields::Placed;
use crate::scenario::syntax::yaml::Shape;

/// The keys that would conflict with the tests of a choice.
const OWN_KEYS: [&str; 5] = ["faults", "variants", "sweep", "operations", "stop-on"];
/// The axes that must have one value, because an answer is about one kind of traffic.
const SINGLE_AXES: [&str; 4] = ["workloads", "load", "callers", "guards"];

/// An error for each key that a choice sets itself, and for each axis with several values.
pub(super) fn unsupported_keys(file: &Editable<'_>) -> Vec<ValidationError> {
    let own = OWN_KEYS.into_iter().filter_map(|key| {
        let problem =
            format!("`choose` plans its own trials and faults, so `{key}` does not apply");
        let error = ValidationError::at(file.get(key)?.place, problem);
        Some(error.remedy("remove it, or use `lockbench run`"))
    });

    let several = SINGLE_AXES.into_iter().filter_map(|key| {
        let Shape::List(items) = &file.get(key)?.shape else { return None };
        // The guard of the candidate without a lock may stand beside that of the locks.
        let has_atomic = key == "guards" && file.names(key).contains(&Guard::Atomic.name());
        let problem = format!("`choose` answers for one entry of `{key}`");
        let error = ValidationError::at(items.get(1 + usize::from(has_atomic))?.place, problem);
        Some(error.remedy("keep one, and make a separate choice for each other"))
    });
    own.chain(several).collect()
}

/// The errors of `outline`, which has a cell for each strategy of the `written` scenario.
pub(super) fn unsuitable_cells(written: &Scenario, outline: &Plan) -> Vec<ValidationError> {
    let mut errors = Vec::new();
    let is_job = outline.resolved().any(|cell| matches!(cell.cycle(), Some(Cycle::Job(_))));
    if !is_job && outline.slo_response.is_none() {
        let error = ValidationError::of_file("`choose` needs an SLO");
        errors.push(error.remedy("add a line such as `slo: { response: 100ms }`"));
    }
    if !is_job && !outline.cells.iter().all(|cell| cell.pattern().highest_rate() > Some(0.0)) {
        let error = ValidationError::of_file("`choose` needs the rate of your traffic");
        errors.push(error.remedy("write a load such as `load: [constant: { rate: 300/s }]`"));
    }
    if written.clients.agents < 2 {
        let error = ValidationError::of_file("`choose` needs two agents, so that one can fail");
        errors.push(error.remedy("remove `instances` and `agents` from `clients`, or raise them"));
    }

    for (wanted, cell) in
        written.strategies.iter().zip(outline.cells.iter().flat_map(Cell::resolve))
    {
        if !matches!(cell.entry.role, Role::Lock | Role::NoLock) || cell.application().is_some() {
            let problem = format!("`{}` is not a distributed lock to choose", wanted.name);
            let error = ValidationError::at(wanted.place, problem);
            errors.push(error.remedy("remove it, or use `lockbench run`"));
        }
    }
    errors
}

/// An error for each gate of the `written` scenario that no test of `plan` can decide.
pub(super) fn untestable_gates(written: &Scenario, plan: &Plan) -> Vec<ValidationError> {
    let error = |rule: &Placed<String>| {
        let gate = Gate::parse(&rule.value).ok()?;
        let remedy = if gate.needs_search() {
            "move it to a scenario for `lockbench capacity`"
        } else if gate.base().is_some() || gate.needs_audit() {
            "move it to a scenario for `lockbench run`"
        } else if plan.cells.iter().any(|cell| gate.concerns(&cell.head)) {
            return None;
        } else {
            "correct the `where` clause; `lockbench plan --choose` lists the cells"
        };
        let problem = format!("the gate `{}` applies to no test of `choose`", rule.value);
        Some(ValidationError::at(rule.place, problem).remedy(remedy))
    };
    written.gates.iter().flatten().filter_map(error).collect()
}
