//! Validates the gates (pass/fail rules) of a scenario: each must parse and match at least one
//! cell. Also validates the rules of `stop-on`.

use plan::Plan;
use results::gate::stop::rule::StopRule;
use results::gate::weakness::lacks_percent_sign;
use results::gate::{Gate, GateError};
use text::message::message;

use crate::scenario::syntax::diagnostic::{Place, ValidationError};
use crate::scenario::syntax::fields::Placed;
use crate::scenario::{DEFAULT_GATE, Scenario};

/// The rules as written, or the default gate if the scenario has no `gates`.
pub(crate) fn rules(scenario: &Scenario, errors: &mut Vec<ValidationError>) -> Vec<String> {
    let Some(gates) = &scenario.gates else { return vec![DEFAULT_GATE.to_owned()] };
    for gate in gates {
        if let Err(error) = Gate::parse(&gate.value) {
            let message = format!("gate: {}", error.message);
            let remedy =
                error.remedy.as_deref().unwrap_or("`lockbench list gates` lists the metrics");
            let place = place_of(scenario, gate, &error);
            errors.push(ValidationError::at(place, message).remedy(remedy));
        } else if lacks_percent_sign(&gate.value) {
            let problem = "a share of 1 is 100%, so this gate allows nearly every result";
            errors.push(ValidationError::at(gate.place, problem).remedy("write 1% or 100%"));
        }
    }
    gates.iter().map(|gate| gate.value.clone()).collect()
}

/// Validates the rules of `stop-on`, and warns of those that no trial of `plan` lasts long enough
/// for.
pub(super) fn check_stops(scenario: &Scenario, plan: &mut Plan, errors: &mut Vec<ValidationError>) {
    for rule in &scenario.stop_on {
        if let Err(error) = StopRule::parse(&rule.value) {
            let message = format!("stop-on: {}", error.message);
            let example = "a rule says when to stop, as in `timeout-share > 20% for 10s`";
            let remedy = error.remedy.as_deref().unwrap_or(example);
            let place = place_of(scenario, rule, &error);
            errors.push(ValidationError::at(place, message).remedy(remedy));
        }
    }

    let longest = plan.cells.iter().map(|cell| plan.warmup + plan.measure_of(cell)).max();
    for rule in scenario.stop_rules() {
        if longest.is_some_and(|longest| rule.period() >= longest) {
            plan.warnings.push(message!("plan-stop-never", rule = rule.text()));
        }
    }
}

/// The place in the file of the `error` in `rule`.
fn place_of(scenario: &Scenario, rule: &Placed<String>, error: &GateError) -> Place {
    let Place { start, end } = rule.place;
    // An offset in the rule maps directly to the file unless the rule is quoted or folded.
    let plain = scenario.source.text.get(start..end) == Some(rule.value.as_str());
    let at = if plain { (start + error.offset).min(end.saturating_sub(1)) } else { start };
    Place { start: at, end }
}

/// Validation errors for gates that match no cell of `plan`. They would never have data, so the run
/// could not pass.
pub(crate) fn idle(scenario: &Scenario, plan: &Plan) -> Vec<ValidationError> {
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
