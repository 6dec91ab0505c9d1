//! Finds values of a scenario axis (its list of strategies, workloads, faults and so on) that
//! duplicate an earlier one.

use crate::planning::matrix::pairs::Pair;
use crate::scenario::Scenario;
use crate::scenario::syntax::diagnostic::{Place, ValidationError};

/// Validation errors for values that would produce the same cells twice.
pub(crate) fn duplicates(scenario: &Scenario, pairs: &[Vec<Option<Pair>>]) -> Vec<ValidationError> {
    let row = |strategy: usize| {
        pairs
            .get(strategy)
            .map(|row| row.iter().map(Option::as_ref).map(essence).collect::<Vec<_>>())
    };
    let column = |workload: usize| {
        pairs.iter().map(|row| essence(row.get(workload)?.as_ref())).collect::<Vec<_>>()
    };

    let strategies: Vec<_> = scenario
        .strategies
        .iter()
        .enumerate()
        .map(|(strategy, wanted)| (wanted.place, (wanted.name, row(strategy))))
        .collect();
    let workloads: Vec<_> = scenario
        .workloads
        .iter()
        .enumerate()
        .map(|(workload, wanted)| (wanted.place, (wanted.name, column(workload))))
        .collect();

    // A pair that could not be built has no options to compare.
    let is_built = |(_, (_, pairs)): &(Place, (&str, Option<Vec<Option<_>>>))| {
        pairs.as_ref().is_some_and(|pairs| pairs.iter().all(Option::is_some))
    };
    let mut found = Vec::new();
    if strategies.iter().all(is_built) {
        report_repeats(scenario, "strategy", &strategies, &mut found);
        report_repeats(scenario, "workload", &workloads, &mut found);
    }

    let loads: Vec<_> = scenario.loads.iter().map(|it| (it.place, &it.value)).collect();
    report_repeats(scenario, "load", &loads, &mut found);
    let callers: Vec<_> = scenario.callers.iter().map(|it| (it.place, it.value)).collect();
    report_repeats(scenario, "caller", &callers, &mut found);
    let guards: Vec<_> = scenario.guards.iter().map(|it| (it.place, it.value)).collect();
    report_repeats(scenario, "guard", &guards, &mut found);
    let faults: Vec<_> = scenario.faults.iter().map(|it| (it.place, it.essence())).collect();
    report_repeats(scenario, "fault", &faults, &mut found);
    found
}

fn essence(pair: Option<&Pair>) -> Option<(serde_json::Value, serde_json::Value, plan::Lock)> {
    pair.map(Pair::essence)
}

fn report_repeats<T: PartialEq>(
    scenario: &Scenario,
    axis: &str,
    values: &[(Place, T)],
    found: &mut Vec<ValidationError>,
) {
    for (index, (place, value)) in values.iter().enumerate() {
        let Some((first, _)) = values[..index].iter().find(|(_, earlier)| earlier == value) else {
            continue;
        };

        let (line, column) = scenario.source.line_and_column(first.start);
        let problem = format!("duplicate cells: this {axis} is the same as an earlier one");
        let remedy = format!("already defined at {line}:{column} with the same options");
        found.push(ValidationError::at(*place, problem).remedy(remedy));
    }
}
