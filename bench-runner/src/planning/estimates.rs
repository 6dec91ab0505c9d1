//! The time and the disk space that a plan is expected to need.

use std::time::Duration;

use plan::{Cell, Plan};

use crate::planning::{cleanup_time, second_look};

/// The estimated time of a trial outside its window: connecting, preparing, draining and checking.
pub(crate) const OVERHEAD: Duration = Duration::from_millis(500);

/// The estimated duration of the run, including controls.
pub(crate) fn duration(plan: &Plan) -> Duration {
    plan.time_of_trials(plan.quiet() + plan.warmup + OVERHEAD)
        + plan.time_of_controls(OVERHEAD)
        + cleanup(plan)
}

/// The estimated part of the duration spent checking and deleting keys.
pub(crate) fn cleanup(plan: &Plan) -> Duration {
    let cells = plan.cells.iter().filter(|cell| cell.head.applicable);
    cells
        .map(|cell| {
            cleanup_time::of(cell, plan.backends_of(cell)).saturating_mul(plan.trials_of(cell))
        })
        .fold(Duration::ZERO, Duration::saturating_add)
}

/// The estimated duration of one trial.
pub(crate) fn each_trial(plan: &Plan) -> Duration {
    plan.quiet() + plan.warmup + plan.measure + OVERHEAD
}

/// The estimated history size of the whole run in bytes, including further trials.
pub(crate) fn history_bytes(plan: &Plan) -> u64 {
    let applicable = plan.cells.iter().filter(|cell| cell.head.applicable);
    let of_all_trials =
        |cell: &Cell| cell.history_bytes.saturating_mul(plan.trials_of(cell).into());
    let cells = applicable.map(of_all_trials).fold(0, u64::saturating_add);
    let controls: u64 = plan.controls.iter().map(|control| control.cell.history_bytes).sum();
    cells.saturating_add(controls).saturating_add(of_second_look(plan))
}

/// The estimated size of the histories if the whole budget for undecided rules is spent.
fn of_second_look(plan: &Plan) -> u64 {
    let trials = second_look::budget(plan).as_millis().div_ceil(each_trial(plan).as_millis());
    let largest = second_look::cells(plan).iter().map(|cell| cell.history_bytes).max().unwrap_or(0);
    largest.saturating_mul(trials.try_into().unwrap_or(u64::MAX))
}
