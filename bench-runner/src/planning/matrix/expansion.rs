//! Expands the axes of a scenario into their Cartesian product, the matrix. Each combination, or
//! *point*, becomes a cell.

use std::collections::BTreeSet;

use plan::load::Load;
use plan::pattern::Pattern;
use plan::{Cell, Chosen, Fault};
use results::gate::rule::Field;
use results::run::cell::options::CellOptions;
use serde_json::json;
use strategies::strategy::BackendKind;

use crate::planning::fit::{Fit, Misfit};
use crate::planning::loads::resolve;
use crate::planning::matrix::cells::{Point, cell};
use crate::planning::matrix::names::{cell_id, labels};
use crate::planning::matrix::pairs::Pair;
use crate::planning::matrix::replays::{fit_replay, unfit_capture};
use crate::planning::sense::{endless, impossible, modeless, nonsense};
use crate::planning::{application, faults};
use crate::scenario::Scenario;
use crate::scenario::axes::Wanted;
use crate::scenario::faults::FaultAt;
use crate::scenario::loads::WantedLoad;
use crate::scenario::loads::listed::Listed;
use crate::scenario::syntax::diagnostic::ValidationError;
use crate::scenario::syntax::yaml::Node;

/// The limit on the cells of a scenario.
pub(crate) const MOST: usize = 5_000;

/// The cells of the matrix, and what they need.
#[derive(Default)]
pub(crate) struct Matrix {
    /// In the order of the axes.
    pub cells: Vec<Cell>,
    /// The kinds of backend that the applicable cells need.
    pub needs: BTreeSet<BackendKind>,
}

/// Returns a validation error if the axes expand to more than [`MOST`] cells.
pub(crate) fn too_many(scenario: &Scenario) -> Option<ValidationError> {
    let cells = [
        scenario.strategies.len(),
        scenario.workloads.len(),
        scenario.loads.len(),
        scenario.callers.len(),
        scenario.guards.len(),
        scenario.faults.len(),
    ]
    .into_iter()
    // An empty axis is reported elsewhere, and must not hide that the others are too long.
    .map(|values| values.max(1))
    .fold(1_usize, usize::saturating_mul);
    (cells > MOST).then(|| {
        ValidationError::of_file(format!("the axes expand to {cells} cells"))
            .remedy(format!("at most {MOST}; split the scenario"))
    })
}

/// Expands the axes into cells; `pairs[s][w]` is strategy `s` under workload `w`.
pub(crate) fn expand(
    scenario: &Scenario,
    pairs: &[Vec<Option<Pair>>],
    errors: &mut Vec<ValidationError>,
) -> Matrix {
    let mut fit = Fit::new(scenario);
    let labels = axis_labels(scenario);
    let mut matrix = Matrix::default();

    // Each letter is an index into one axis: strategy, workload, load, caller, guard and fault.
    for (s, row) in pairs.iter().enumerate() {
        for (w, pair) in row.iter().enumerate() {
            let Some(pair) = pair else { continue };
            let faults = faults::of_pair(scenario, pair, errors);
            for (l, entry) in scenario.loads.iter().enumerate() {
                let Some(load) = resolve(entry, pair, errors) else {
                    continue;
                };
                let traffic = entry.value.traffic();
                errors.extend(unfit_capture(
                    traffic,
                    &scenario.workloads[w],
                    &pair.workload_options,
                ));
                for (indices, point) in points(scenario, pair, &load, &faults) {
                    let [c, g, f] = indices;
                    let caller = point.caller;
                    let id = cell_id(&[
                        &labels.strategies[s],
                        &labels.workloads[w],
                        &labels.loads[l],
                        caller.name(),
                        point.guard.name(),
                        &labels.faults[f],
                    ]);
                    let point = Point { id, measure: scenario.measure_for(entry), ..point };

                    let misfit = misfit(scenario, pair, &point, &scenario.faults[f])
                        .or_else(|| impossible(caller, pair));
                    fit.note([s, w, l, c, g, f], misfit);
                    if misfit.is_none() {
                        matrix
                            .needs
                            .extend(pair.needs.iter().copied().chain(pair.workload.database()));
                    }

                    let reason = misfit.map(|misfit| misfit.reason);
                    let mut cell = cell_of_pair(
                        pair,
                        &scenario.strategies[s],
                        &scenario.workloads[w],
                        &point,
                        reason,
                    );
                    cell.measure = Some(point.measure).filter(|it| *it != scenario.measure);
                    if let WantedLoad::Listed(listed) = &entry.value {
                        set_listed(&mut cell, listed);
                        fit_replay(&mut cell, scenario, &scenario.workloads[w], &*pair.workload);
                    }
                    matrix.cells.push(cell);
                }
            }
        }
    }

    // Report unused values only if there is no other error: a value may look unused just because
    // its counterpart was misspelt or rejected.
    if errors.is_empty() {
        errors.extend(fit.errors());
    }
    matrix
}

/// Every combination of client behaviour, guard and faults for `pair` under one load, with its
/// indices in those three axes. The ids are left empty.
fn points(
    scenario: &Scenario,
    pair: &Pair,
    load: &Load,
    faults: &[(usize, Vec<Fault>)],
) -> Vec<([usize; 3], Point)> {
    let mut points = Vec::new();
    for (c, caller) in scenario.callers.iter().enumerate() {
        for (g, guard) in scenario.guards.iter().enumerate() {
            for (f, together) in faults {
                let point = Point {
                    id: String::new(),
                    load: load.clone(),
                    caller: caller.value,
                    guard: guard.value,
                    faults: together.clone(),
                    lock: pair.lock,
                    clients: scenario.clients,
                    warmup: scenario.warmup,
                    measure: scenario.measure,
                    work: pair.workload.work_time().mean(),
                };
                points.push(([c, g, *f], point));
            }
        }
    }
    points
}

/// Why the cell at `point` is inapplicable; `None` if it applies.
fn misfit(scenario: &Scenario, pair: &Pair, point: &Point, fault: &FaultAt) -> Option<Misfit> {
    let workload = pair.workload.as_ref();
    if let Some(misfit) = application::misfit(&*pair.strategy, workload) {
        return Some(misfit);
    }

    if pair.strategy.application().is_some() && point.caller.checks_lease() {
        return Some(Misfit::of(Field::Caller, "an application has its own callers"));
    }
    if pair.strategy.driver().is_some() && point.caller.checks_lease() {
        return Some(Misfit::of(
            Field::Caller,
            "a driver reports neither the end nor the loss of a lease",
        ));
    }

    let entry = pair.strategy_entry.refined(&*pair.strategy);
    nonsense(&entry, workload, (point.caller, point.guard), pair.lock, scenario.clients)
        .or_else(|| endless(pair.strategy.as_ref(), workload))
        .or_else(|| modeless(pair.strategy.as_ref(), workload))
        .or_else(|| {
            let reason = faults::nonsense(scenario, fault, pair)?;
            Some(Misfit::of(Field::Fault, reason))
        })
}

/// The cell of `pair`, which was built from `strategy` and `workload`, at `point`. It has a
/// `reason` if it is inapplicable.
fn cell_of_pair(
    pair: &Pair,
    strategy: &Wanted,
    workload: &Wanted,
    point: &Point,
    reason: Option<&str>,
) -> Cell {
    let strategy =
        Chosen { name: strategy.name.to_owned(), options: pair.strategy_options.clone() };
    let workload =
        Chosen { name: workload.name.to_owned(), options: pair.workload_options.clone() };
    let options = CellOptions {
        strategy: pair.all_strategy_options(),
        workload: pair.workload.options(),
        ..CellOptions::default()
    };
    Cell { needs: pair.needs.clone(), ..cell(point, (strategy, workload), options, reason) }
}

/// Gives `cell`, which was built with the outline of a replay or a crowd, that load itself.
fn set_listed(cell: &mut Cell, listed: &Listed) {
    let name = listed.traffic.name();
    name.clone_into(&mut cell.head.load);
    cell.head.options.load = json!({ name: listed.block });
    cell.set_pattern(Pattern::Listed(listed.traffic.clone()));
}

/// The part of a cell's id for each value of the axes that have options.
struct Labels {
    strategies: Vec<String>,
    workloads: Vec<String>,
    loads: Vec<String>,
    faults: Vec<String>,
}

fn axis_labels(scenario: &Scenario) -> Labels {
    let strategies: Vec<(&str, Option<&Node>)> =
        scenario.strategies.iter().map(|wanted| (wanted.name, wanted.written.as_ref())).collect();
    let workloads: Vec<(&str, Option<&Node>)> =
        scenario.workloads.iter().map(|wanted| (wanted.name, wanted.written.as_ref())).collect();
    let loads: Vec<(&str, Option<&Node>)> =
        scenario.loads.iter().map(|load| (load.value.name(), load.written.as_ref())).collect();
    let faults: Vec<(&str, Option<&Node>)> =
        scenario.faults.iter().map(|fault| (&*fault.name, fault.written.as_ref())).collect();

    Labels {
        strategies: labels(&strategies),
        workloads: labels(&workloads),
        loads: labels(&loads),
        faults: labels(&faults),
    }
}
