//! Validates `versus` gates, which compare cells with a base (another variant or an earlier run):
//! the variants must exist, and there must be enough trials to detect a change.

use plan::Plan;
use results::comparison::trials_needed;
use results::gate::Gate;
use results::gate::versus::Base;
use text::quantity::quantity;

use crate::scenario::Scenario;
use crate::scenario::syntax::diagnostic::{Place, ValidationError};

/// The fewest trials that a comparison with a base gets by default.
const DEFAULT_TRIALS: u32 = 5;

/// Reports unknown base variants and ensures that there are enough trials. The default count is
/// raised; an explicit count that is too low is a validation error.
pub(crate) fn settle(scenario: &Scenario, plan: &mut Plan, errors: &mut Vec<ValidationError>) {
    let mut first_place = None;
    let mut cells = 0;
    let mut only_counts = true;
    for written in scenario.gates.iter().flatten() {
        let Ok(gate) = Gate::parse(&written.value) else { continue };
        let Some(base) = gate.base() else { continue };
        errors.extend(invalid_base(base, scenario, written.place));
        only_counts &= gate.compares_counts();
        cells = cells.max(candidates(&gate, base, plan));
        first_place.get_or_insert(written.place);
    }
    let Some(place) = first_place else { return };

    plan.effective.implied_gates.clone_from(&scenario.implied_gates);
    if plan.repeat.is_some() {
        // Further trials are numbered from `trials` on in every cell.
        errors.push(
            ValidationError::at(place, "a `versus` gate cannot be combined with `repeat`")
                .remedy("use `trials` instead of `repeat`"),
        );
    }

    let needed = u32::try_from(trials_needed(cells)).unwrap_or(u32::MAX);
    match scenario.trials {
        Some(trials) if trials < needed && !only_counts => {
            let problem = format!(
                "{} cannot detect a change in {}",
                quantity(trials, "trial"),
                quantity(cells, "cell")
            );
            let remedy = format!("set trials: {needed}, or omit it");
            errors.push(ValidationError::at(place, problem).remedy(remedy));
        }
        Some(_) => {}
        None => {
            plan.trials = needed.max(DEFAULT_TRIALS).max(plan.trials);
            plan.effective.keys["trials"] = plan.trials.into();
        }
    }
}

/// The number of cells that `gate` compares with `base`.
fn candidates(gate: &Gate, base: &Base, plan: &Plan) -> usize {
    let heads = plan.cells.iter().map(|cell| &cell.head);
    let candidate = |variant: Option<&str>| match base {
        Base::Variant(name) => variant != Some(name.as_str()),
        Base::Baseline(_) => true,
    };
    heads
        .filter(|head| head.applicable && candidate(head.variant.as_deref()) && gate.matches(head))
        .count()
}

/// An error if `base` is a variant that does not exist, or that has no other to be compared with.
fn invalid_base(base: &Base, scenario: &Scenario, place: Place) -> Option<ValidationError> {
    let Base::Variant(name) = base else { return None };
    let mut names: Vec<&str> =
        scenario.versions.iter().filter_map(|version| version.variant.as_deref()).collect();
    names.dedup();

    if !names.contains(&name.as_str()) {
        let error = ValidationError::at(place, format!("there is no variant `{name}`"));
        return Some(error.suggest(name, &names));
    }
    (names.len() < 2).then(|| {
        ValidationError::at(place, format!("there is no variant besides `{name}`"))
            .remedy("add another variant to compare with it")
    })
}
