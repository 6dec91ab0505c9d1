//! The time and the disk space that a plan is expected to need.

pub(crate) mod cleanup_time;

use std::time::Duration;

use plan::blocks::peers;
use plan::{Cell, Plan};
use strategies::strategy::BackendKind;
use system::machine::Machine;

use crate::planning::overlap::{self, Overlap};
use crate::planning::second_look;

/// The estimated time of a trial outside its window: connecting, preparing, draining and checking.
pub(crate) const OVERHEAD: Duration = Duration::from_millis(500);

/// The usual start of a managed backend that is more than plain Redis servers.
const SERVER_START: Duration = Duration::from_millis(1_500);
/// The turns of sliced trials add this share to their windows.
const TURNS_SHARE: f64 = 0.4;

/// The estimated duration of the run, including controls, with up to `jobs` trials at once.
pub(crate) fn duration(plan: &Plan, jobs: usize) -> Duration {
    let extra = plan.quiet() + plan.warmup + OVERHEAD;
    let one_by_one = plan.time_of_trials(extra)
        + plan.time_of_controls(OVERHEAD)
        + cleanup(plan)
        + server_starts(plan)
        + turns(plan);

    let machine = Machine::this();
    let mut saved = Duration::ZERO;
    let mut longest = Duration::ZERO;
    for cell in plan.resolved().filter(|cell| !cell.is_on_demand()) {
        let cores = overlap::assumed_cores(&cell, overlap::rate(plan, &cell));
        let lanes = Overlap::of(plan, &cell, plan.measure_of(&cell)).lanes(cores, machine, jobs);
        if lanes > 1.0 {
            let time = plan.measure_of(&cell).saturating_sub(cell.spare_time()) + extra;
            let each = time.mul_f64(1.0 - lanes.recip());
            saved = saved.saturating_add(each.saturating_mul(plan.trials_of(&cell)));
            longest = longest.max(each);
        }
    }
    // The last trials leave lanes empty.
    one_by_one.saturating_sub(saved.saturating_sub(longest))
}

fn server_starts(plan: &Plan) -> Duration {
    let quick = [BackendKind::Redis, BackendKind::RedisQuorum, BackendKind::Witness];
    let parts = plan.parts();
    let backends = parts.iter().flat_map(|(_, part)| part.backends.specs());
    let slow = backends.filter(|(kind, spec)| spec.external().is_empty() && !quick.contains(kind));
    slow.map(|_| SERVER_START).sum()
}

/// The time that sliced trials spend between their slices.
fn turns(plan: &Plan) -> Duration {
    let sets = peers(plan);
    let is_sliced =
        |cell: &&Cell| sets.iter().any(|set| set.is_sliced && set.position(cell).is_some());
    let windows = |cell| plan.measure_of(cell).saturating_mul(plan.trials_of(cell));
    let sliced = plan.cells.iter().filter(is_sliced).map(windows);
    sliced.fold(Duration::ZERO, Duration::saturating_add).mul_f64(TURNS_SHARE)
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
