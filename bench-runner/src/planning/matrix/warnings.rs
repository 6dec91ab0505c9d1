//! The warnings that a plan carries because of one of its cells.

use results::history::injection::property::Property;
use results::period::Cycle;
use results::text::message::text;

use crate::backends::capability::Capability;
use crate::backends::catalog::supports;
use crate::plan::resolved::ResolvedCell;
use crate::plan::{Cell, Plan};
use crate::planning::matrix::pairs::lease_too_short;
use crate::planning::matrix::{replays, varying_work};
use crate::planning::sense::scarce_connections;
use crate::scenario::digits;
use crate::scenario::syntax::values::show;

pub(crate) fn warnings_of(plan: &Plan, cell: &Cell) -> Vec<String> {
    let Ok(cell) = cell.resolve() else { return Vec::new() };
    let name = cell.entry.name;
    let window = plan.measure_of(&cell);

    let mut warnings: Vec<String> = digits::warnings(&cell.saved.strategy.options).collect();
    warnings.extend(replays::warnings(plan, &cell));
    warnings.extend(varying_work::warning(&cell));
    if let Some(what) = lease_too_short(cell.entry, cell.lock, &*cell.workload, &cell.head.workload)
    {
        warnings.push(text!("plan-short-lease-allowed", name, what));
    }

    if let Some(count_pooled) = scarce_connections(&*cell.strategy, cell.clients)
        && cell.entry.claims.wake_up
    {
        warnings.push(text!(
            "plan-wake-ups-unchecked",
            name,
            count = cell.clients.workers,
            count_pooled
        ));
    }

    if cell.lock.patience > window {
        warnings.push(text!(
            "plan-timeout-beyond-window",
            timeout = show(cell.lock.patience),
            window = show(window)
        ));
    }

    warnings.extend(of_period(plan, &cell));

    if plan.neighbour.is_some() {
        for kind in cell.needs.iter().filter(|kind| kind.is_lock_server()) {
            if !supports(*kind, Capability::Neighbour) {
                warnings.push(text!("plan-neighbour-unsupported", name = kind.name()));
            }
        }
    }
    warnings
}

/// The warning that a job outlasts its tick, or that the window is too short for the period of `cell`.
pub(crate) fn of_period(plan: &Plan, cell: &ResolvedCell) -> Option<String> {
    let window = plan.measure_of(cell);
    let needed = match (cell.cycle(), cell.application()) {
        (Some(Cycle::Job(job)), _) if job.usual_hold() >= job.every => {
            return Some(text!(
                "plan-hold-beyond-tick",
                hold = show(job.usual_hold()),
                every = show(job.every)
            ));
        }
        (Some(cycle), _) => {
            let mut trial = cell.conditions(plan.warmup, window);
            // A crash lasts for as long as the lease of its holder.
            if cell.faults.iter().any(|fault| fault.has(Property::KillsClient)) {
                trial.incidents.iter_mut().for_each(|at| *at += cell.lock.lease.as_secs_f64());
            }
            cycle.missing_window(&trial)?
        }
        // The clock of an application cannot be moved.
        (None, Some((_, http))) => http
            .terms
            .period()
            .filter(|period| *period > window.saturating_sub(cell.spare_time()))?,
        (None, None) => return None,
    };

    let workload = &cell.head.workload;
    Some(text!("plan-window-too-short", window = show(window), workload, needed = show(needed)))
}
