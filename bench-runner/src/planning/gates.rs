//! The rules of a plan: those of the scenario, each of which must be understood and be about some cell.

use results::gate::{Gate, GateError};

use crate::plan::Plan;
use crate::scenario::syntax::diagnostic::{Complaint, Place};
use crate::scenario::syntax::fields::Placed;
use crate::scenario::{DEFAULT_GATE, Scenario};

/// The rules as they were written; the usual one if nothing was.
pub fn rules(scenario: &Scenario, complaints: &mut Vec<Complaint>) -> Vec<String> {
    let Some(gates) = &scenario.gates else { return vec![DEFAULT_GATE.to_owned()] };
    for gate in gates {
        if let Err(error) = Gate::parse(&gate.value) {
            complaints.push(misunderstood(scenario, gate, error));
        }
    }
    gates.iter().map(|gate| gate.value.clone()).collect()
}

fn misunderstood(scenario: &Scenario, gate: &Placed<String>, error: GateError) -> Complaint {
    let Place { start, end } = gate.place;
    // An offset in the rule is one in the file unless the rule is quoted or folded.
    let plain = scenario.source.text.get(start..end) == Some(gate.value.as_str());
    let at = if plain { (start + error.offset).min(end.saturating_sub(1)) } else { start };
    let complaint = Complaint::at(Place { start: at, end }, format!("gate: {}", error.message));
    match error.remedy {
        Some(remedy) => complaint.remedy(remedy),
        None => complaint.remedy("`lockbench list gates` lists the metrics"),
    }
}

/// Complaints about rules that are about no cell of `plan`: they never have data, so the run could not end well.
pub fn idle(scenario: &Scenario, plan: &Plan) -> Vec<Complaint> {
    let heads: Vec<_> =
        plan.cells.iter().map(|cell| &cell.head).filter(|head| head.applicable).collect();
    // A rule that is not understood has its own complaint, and so has a plan without cells.
    let idle = |rule: &str| {
        let gate = Gate::parse(rule).ok().filter(|_| !heads.is_empty());
        gate.is_some_and(|gate| !heads.iter().any(|head| gate.matches(head)))
    };
    let Some(gates) = &scenario.gates else {
        let usual = idle(DEFAULT_GATE).then(|| {
            Complaint::of_file(format!(
                "every cell has a fault, so the default gate matches none of them: {DEFAULT_GATE}"
            ))
            .remedy("set gates for these faults, such as gates: [error-share < 5%], or gates: [] to disable them; or add `none` to faults")
        });
        return usual.into_iter().collect();
    };
    let about_none = gates.iter().filter(|gate| idle(&gate.value));
    let complaint = |gate: &Placed<String>| {
        Complaint::at(gate.place, format!("no cell matches the gate `{}`", gate.value)).remedy(
            "correct the `where` clause; run `lockbench plan` without this gate to list the cells",
        )
    };
    about_none.map(complaint).collect()
}
