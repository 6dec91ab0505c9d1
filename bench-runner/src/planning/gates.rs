//! Validates the gates (pass/fail rules) of a scenario: each must parse and match at least one
//! cell.

use results::gate::{Gate, GateError};

use crate::plan::Plan;
use crate::scenario::syntax::diagnostic::{Place, ValidationError};
use crate::scenario::syntax::fields::Placed;
use crate::scenario::{DEFAULT_GATE, Scenario};

/// The rules as written, or the default gate if the scenario has no `gates`.
pub fn rules(scenario: &Scenario, errors: &mut Vec<ValidationError>) -> Vec<String> {
    let Some(gates) = &scenario.gates else { return vec![DEFAULT_GATE.to_owned()] };
    for gate in gates {
        if let Err(error) = Gate::parse(&gate.value) {
            errors.push(parse_error(scenario, gate, error));
        }
    }
    gates.iter().map(|gate| gate.value.clone()).collect()
}

fn parse_error(scenario: &Scenario, gate: &Placed<String>, error: GateError) -> ValidationError {
    let Place { start, end } = gate.place;
    // An offset in the rule maps directly to the file unless the rule is quoted or folded.
    let plain = scenario.source.text.get(start..end) == Some(gate.value.as_str());
    let at = if plain { (start + error.offset).min(end.saturating_sub(1)) } else { start };

    let remedy =
        error.remedy.unwrap_or_else(|| "`lockbench list gates` lists the metrics".to_owned());
    ValidationError::at(Place { start: at, end }, format!("gate: {}", error.message)).remedy(remedy)
}

/// Validation errors for gates that match no cell of `plan`. They would never have data, so the run
/// could not pass.
pub fn idle(scenario: &Scenario, plan: &Plan) -> Vec<ValidationError> {
    let heads: Vec<_> =
        plan.cells.iter().map(|cell| &cell.head).filter(|head| head.applicable).collect();
    // A rule that does not parse and a plan without cells are reported elsewhere.
    let matches_nothing = |rule: &str| {
        !heads.is_empty()
            && Gate::parse(rule).is_ok_and(|gate| !heads.iter().any(|head| gate.matches(head)))
    };

    let Some(gates) = &scenario.gates else {
        let error = matches_nothing(DEFAULT_GATE).then(|| {
            ValidationError::of_file(format!(
                "every cell has a fault, so the default gate matches none of them: \
                 {DEFAULT_GATE}"
            ))
            .remedy(
                "set gates for these faults, such as gates: [error-share < 5%], or gates: [] to \
                 disable them; or add `none` to faults",
            )
        });
        return error.into_iter().collect();
    };

    let unmatched = gates.iter().filter(|gate| matches_nothing(&gate.value));
    let error = |gate: &Placed<String>| {
        let message = format!("no cell matches the gate `{}`", gate.value);
        ValidationError::at(gate.place, message).remedy(
            "correct the `where` clause; run `lockbench plan` without this gate to list the cells",
        )
    };
    unmatched.map(error).collect()
}
