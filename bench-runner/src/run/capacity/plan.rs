//! Converts the plan of a scenario into the plan of a capacity search, which finds the highest rate
//! that each lock sustains.

use std::collections::BTreeSet;

use anyhow::Result;
use history::arrivals::traffic::Traffic;
use history::arrivals::visits::VISITS_MAX;
use plan::checks::scarce_connections;
use plan::load::Spread;
use plan::pattern::Pattern;
use plan::resolved::ResolvedCell;
use plan::{Arrivals, Cell, Load, Plan, period};
use results::advice::need::workers_max;
use results::gate::Gate;
use results::run::scenario::search::{Searched, Settings, Shape, WORKERS_MAX};
use serde_json::json;
use system::failure::Misuse;
use text::message::message;

use crate::planning::ceilings::allows;
use crate::planning::matrix::lease;
use crate::planning::matrix::replays::{cut_warning, fit_to_search};
use crate::run::capacity::searched::{describe, lowest_rate, mean_work, skew};
use crate::scenario::syntax::values::MOST_PER_SECOND;

/// The highest rate at which a search starts.
const START_MAX: f64 = 1000.0;

/// A replay or a crowd with a lower peak is calibrated at this rate, which gives enough samples.
const CALIBRATION_MIN: f64 = 50.0;

/// The factor by which a rate is lowered until the servers' load limits allow it.
const RATE_STEP: f64 = 0.99;

/// The share of the most arrivals that a search uses. The rest allows for the rounding of a multiple.
const FULLEST: f64 = 0.998;

/// Keeps each fault-free cell with a replay or a crowd, and one open-loop cell for each other
/// fault-free configuration. Stores `settings` in the plan, with the search parameters (`Shape`) of
/// each cell. `target_scale` is the multiple of a replay or a crowd to size for.
pub(crate) fn convert(
    plan: &mut Plan,
    mut settings: Settings,
    target_scale: Option<f64>,
) -> Result<()> {
    if !plan.effective.stop_on.is_empty() {
        let problem = "`stop-on` would end a capacity search, which overloads on purpose; remove \
                       it, and protect a shared server with a `ceiling`";
        return Err(Misuse(problem.to_owned()).into());
    }

    let constant = plan.cells.iter().find(|cell| matches!(cell.load, Load::Constant { .. }));
    let arrivals = constant.and_then(|cell| cell.load.arrivals()).unwrap_or(Arrivals::Poisson);

    let (cells, faulted): (Vec<_>, Vec<_>) =
        plan.cells.drain(..).partition(|cell| cell.faults.is_empty());
    if !faulted.is_empty() {
        plan.warnings.push(message!("plan-capacity-without-faults", count = faulted.len()));
    }

    let mut ids = BTreeSet::new();
    settings.cells.clear();
    for cell in cells {
        let mut cell = if cell.traffic().is_some() { cell } else { open_loop(cell, arrivals) };
        if !ids.insert(cell.head.id.clone()) {
            continue;
        }

        fit_to_search(&mut cell);
        let resolved = cell.resolve().map_err(|failure| failure.error)?;
        if resolved.workload.lapses() {
            cell.head.applicable = false;
            cell.head.reason = Some(message!("skipped-no-capacity"));
        }
        if cell.head.applicable {
            // A probe has its own window, whatever `measure` is.
            let outdated = [cut_warning(plan, &cell), period::warning(plan, &resolved)];
            plan.warnings.retain(|warning| !outdated.iter().flatten().any(|it| it == warning));

            let has_target = settings.target.or(target_scale).is_some();
            let searched = describe(&resolved, target_scale, has_target);
            let target = searched.target_rate(&settings);
            check_arrivals(&cell, &searched, target)?;

            if let Some(terms) = lease::terms(&resolved) {
                cell.head.options.lease_terms = Some(terms);
            }
            let allowed = plan.effective.slo_percentile().beyond();
            if let Some(rate) = lowest_rate(&resolved, settings.slo_us, allowed) {
                cell.head.options.lowest_rate = Some(rate);
            }
            let shape = shape(plan, resolved, &searched, target);
            prepare(&mut cell, &searched, &shape, arrivals);
            settings.cells.insert(cell.head.id.clone(), shape);
        }
        plan.cells.push(cell);
    }
    if settings.cells.is_empty() {
        return Err(Misuse(
            "no cell to search: capacity needs a cell without faults whose workload releases its \
             locks; add `none` to `faults`, or use another workload"
                .into(),
        )
        .into());
    }

    if let Some(scale) = target_scale {
        set_target_scale(plan, scale)?;
    }

    check_gates(plan)?;
    drop_operations(plan);
    plan.trials = 1;
    plan.repeat = None;
    plan.effective.capacity = Some(settings);
    Ok(())
}

/// Gives `cell` what its search needs, and a load that its servers' ceilings allow.
fn prepare(cell: &mut Cell, searched: &Searched, shape: &Shape, arrivals: Arrivals) {
    match &searched.traffic {
        Some(traffic) if traffic.mean_rate() > shape.max_rate => {
            cell.set_pattern(Pattern::Listed(traffic.at_rate(shape.max_rate)));
        }
        Some(_) => {}
        None => cell.load = Load::Constant { rate: shape.start, arrivals },
    }
    if *searched != Searched::default() {
        cell.head.options.searched = Some(searched.clone());
    }
}

/// Fails if the traffic of `cell` has too many arrivals at the mean rate `target`.
fn check_arrivals(cell: &Cell, searched: &Searched, target: Option<f64>) -> Result<(), Misuse> {
    let Some((traffic, rate)) = searched.traffic.as_ref().zip(target) else { return Ok(()) };
    if traffic.at_rate(rate).arrivals() <= VISITS_MAX as f64 {
        return Ok(());
    }
    Err(Misuse(format!(
        "--target gives {} more than {VISITS_MAX} arrivals, the most that a trial can have; lower \
         it, or select a shorter window",
        cell.head.id
    )))
}

/// Records the multiple to size for. Fails if no searched cell has a traffic to multiply.
fn set_target_scale(plan: &mut Plan, scale: f64) -> Result<(), Misuse> {
    if !plan.cells.iter().any(|cell| Searched::of_cell(&cell.head).traffic.is_some()) {
        return Err(Misuse(format!(
            "--target {scale}x multiplies a replay or a crowd, and no searched cell has one; add \
             one to `load`, or write a rate such as 300/s"
        )));
    }
    let searched = Searched { target_scale: Some(scale), ..Searched::default() };
    plan.effective.searched = Some(searched);
    Ok(())
}

/// Removes `operations`, because a search chooses the length of its trials.
fn drop_operations(plan: &mut Plan) {
    let mut had_operations = plan.effective.operations.take().is_some();
    for cell in &mut plan.cells {
        had_operations |= cell.head.options.operations.take().is_some();
    }
    if had_operations {
        plan.warnings.push(message!("plan-capacity-without-operations"));
    }
}

/// Fails if a gate of `plan` needs a base or an audit, or concerns none of the searched cells.
fn check_gates(plan: &Plan) -> Result<()> {
    for rule in &plan.gates {
        let gate = Gate::parse(rule)?;
        let why = if gate.base().is_some() || gate.needs_audit() {
            "a search has no base and no audit"
        } else if plan.cells.iter().any(|cell| gate.concerns(&cell.head)) {
            continue;
        } else {
            "a search has only open-loop load without faults"
        };
        return Err(Misuse(format!(
            "`capacity` cannot test the gate `{rule}`, because {why}; move the gate to a scenario \
             for `lockbench run`"
        ))
        .into());
    }
    Ok(())
}

/// Replaces the load in the id and options of `cell` with a constant rate, so that cells which
/// differ only in their load get the same id.
fn open_loop(mut cell: Cell, arrivals: Arrivals) -> Cell {
    let head = &mut cell.head;
    let mut parts: Vec<&str> = head.id.split('.').collect();
    if let Some(load) = parts.get_mut(2) {
        *load = "constant";
    }
    if head
        .options
        .sweep
        .as_object()
        .is_some_and(|swept| swept.keys().all(|key| key.starts_with("load.")))
    {
        parts.pop();
        head.swept = None;
        head.options.sweep.take();
    }

    head.id = parts.join(".");
    "constant".clone_into(&mut head.load);
    head.options.load = json!({ "constant": { "arrivals": arrivals.name() } });
    cell
}

/// The search parameters of `cell`: the first rate, and the limits that the servers' ceilings set.
/// `target` is the rate to verify, if any.
fn shape(plan: &Plan, mut cell: ResolvedCell, searched: &Searched, target: Option<f64>) -> Shape {
    let clients = cell.clients;
    let traffic = cell.traffic();
    let work = mean_work(&cell, searched);
    let skew = skew(&cell);
    let mut allowed = |pattern, workers| {
        cell.saved.set_pattern(pattern);
        cell.saved.clients.workers = workers;
        allows(plan, &cell)
    };

    let steady = |rate| Pattern::Basic(Load::Constant { rate, arrivals: Arrivals::Uniform });
    let at = |rate| traffic.as_ref().map_or(steady(rate), |it| Pattern::Listed(it.at_rate(rate)));
    let steady_max = highest(MOST_PER_SECOND, |rate| allowed(steady(rate), clients.workers));
    let max_rate = traffic.as_ref().map_or(steady_max, |traffic| {
        highest(fullest_rate(traffic), |rate| allowed(at(rate), clients.workers))
    });
    let target_workers_max = target.and_then(|rate| {
        (1..=WORKERS_MAX).rev().find(|all| allowed(at(rate), all.div_ceil(clients.instances)))
    });
    let unlimited = allowed(Pattern::Basic(CLOSED), clients.workers);

    let keys = cell.workload.keys(clients.total());
    let workers = clients.total();
    // Start at a third of the throughput that the keys would allow if each operation held its lock
    // for the work time plus one millisecond.
    let guess = f64::from(keys.min(workers)) / (work.as_secs_f64() + 1e-3) / 3.0;
    let has_holds = cell.application().is_none();
    let guess = if has_holds { guess } else { APPLICATION_START };
    // That guess ignores hot keys, and an overload would distort the costs that calibration measures.
    let peak = traffic.as_ref().map_or(guess, |it| it.peak_rate().max(CALIBRATION_MIN));
    let guess = guess.min(peak);

    Shape {
        start: if guess > 1.0 { guess.floor().min(START_MAX).min(steady_max) } else { guess },
        max_rate,
        target_workers_max: target_workers_max.unwrap_or(0),
        keys,
        skew,
        instances: clients.instances,
        workers,
        pool: scarce_connections(&*cell.strategy, clients)
            .map(|pool| pool * u64::from(clients.instances)),
        lease: lease::kind(&cell),
        closed_loop: unlimited && !cell.head.options.sweep["clients.workers"].is_null(),
    }
}

/// The highest whole rate up to `most` that is `allowed`. If none is, the later check of the
/// servers' load limits rejects the plan and gives the reason.
fn highest(most: f64, mut allowed: impl FnMut(f64) -> bool) -> f64 {
    let rates = std::iter::successors(Some(most), |rate| Some((rate * RATE_STEP).floor()));
    rates.take_while(|rate| *rate >= 1.0).find(|rate| allowed(*rate)).unwrap_or(1.0)
}

/// The mean rate at which `traffic` has nearly the most arrivals that a trial can have.
fn fullest_rate(traffic: &Traffic) -> f64 {
    (FULLEST * VISITS_MAX as f64 / traffic.span().as_secs_f64()).floor()
}

/// The first rate for an application, whose work is unknown.
const APPLICATION_START: f64 = 50.0;

pub(super) const CLOSED: Load =
    Load::Closed { think: std::time::Duration::ZERO, spread: Spread::None };

/// Returns `plan` with the most workers that a remedy may use, or a capacity search to verify its
/// target rate. Connection and open-file limits are sized from this.
pub(crate) fn widest(plan: &Plan) -> Plan {
    let mut widest = plan.clone();
    let shapes = plan.effective.capacity.as_ref().map_or_default(|it| it.cells.clone());
    let advises = plan.effective.invocation.advise;
    for Cell { head, clients, .. } in &mut widest.cells {
        let most = shapes.get(&head.id).map_or(0, |shape| shape.target_workers_max);
        if advises {
            clients.workers = workers_max(clients.workers, clients.instances);
        }
        clients.workers = clients.workers.max(most / clients.instances.max(1));
    }
    widest
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::planning;
    use crate::scenario::{Scenario, builtin};

    #[test]
    fn an_application_gets_no_advice_on_its_lease() {
        let scenario = Scenario::parse("app.yaml", builtin::find("app").unwrap(), &|_| None);
        let plan = planning::plan(&scenario).unwrap();
        let cell = plan.cells[0].resolve().unwrap();
        assert!(shape(&plan, cell, &Searched::default(), None).lease.is_none());
    }
}
