//! Slows a control down until it stays within the ceiling of its resource store.
//!
//! The workers of a control start together, so they contend for the lock however low the rate is.
//! Without a lock they also stay in step, because their think times are equal.

use std::time::Duration;

use itertools::{Itertools as _, iproduct};
use plan::load::{Load, Spread};
use plan::{Control, Plan};
use serde_json::{Value, json};
use workloads::workload::Demand;

use crate::planning::ceilings::allows;
use crate::planning::loads::load_value;
use crate::planning::matrix::cells::clients_value;
use crate::scenario::syntax::values::show;

/// Think times in milliseconds with which a control is otherwise unchanged.
const SHORT_THINKS: [u64; 6] = [0, 2, 5, 10, 20, 50];
/// The think times of a *sparse* control, which is changed to reach its verdict in few operations.
/// Each divides a second, so that every second has the same load.
const LONG_THINKS: [u64; 5] = [100, 200, 250, 500, 1000];
/// The think times for a ceiling that does not admit one operation of each worker in a second.
const LONGEST_THINKS: [u64; 2] = [2000, 5000];

/// The least number of operations of a sparse control.
const SPARSE_OPERATIONS: u32 = 16;
/// The work time of a sparse control, which outlasts the usual delay between two workers.
const SPARSE_WORK: Duration = Duration::from_millis(20);

/// The fastest form of `control` that the ceilings of `plan` allow. If there is none,
/// returns the slowest, whose excess is reported with that of other cells.
pub(crate) fn within(control: &Control, plan: &Plan) -> Control {
    let workers_max = control.cell.clients.workers;
    let millis = Duration::from_millis;
    // A permit is contended only if a third worker waits while the second acquires it.
    let demand = control.cell.resolve().map(|cell| cell.workload.demand());
    let workers_min = workers_max.min(if matches!(demand, Ok(Demand::Permits(_))) { 3 } else { 2 });

    let unchanged = SHORT_THINKS.into_iter().map(|think| with_think_time(control, millis(think)));
    let sparser = iproduct!((workers_min..=workers_max).rev(), LONG_THINKS)
        .chain(iproduct!([workers_min], LONGEST_THINKS))
        .map(|(workers, think)| sparse(control, workers, millis(think)));
    let fits = |control: &Control| control.cell.resolve().is_ok_and(|cell| allows(plan, &cell));
    unchanged.chain(sparser).find_or_last(fits).expect("there are think times")
}

/// Makes each hold last for at least `work`, and any two holds conflict.
pub(crate) fn working_for(mut control: Control, work: Duration) -> Control {
    let work = control.cell.resolve().map_or(work, |cell| cell.workload.work().max(work));
    for option in ["hold", "work", "rebuild"] {
        set_workload_option(&mut control, option, show(work).into());
    }
    set_workload_option(&mut control, "limit", json!(1));
    set_workload_option(&mut control, "reads", json!(0.0));
    control
}

fn with_think_time(control: &Control, think: Duration) -> Control {
    let mut control = control.clone();
    control.cell.load = Load::Closed { think, spread: Spread::None };
    control.cell.head.options.load = load_value(&control.cell.load);
    control
}

/// A form of `control` that reaches its verdict after few operations.
fn sparse(control: &Control, workers: u32, think: Duration) -> Control {
    let mut control = working_for(with_think_time(control, think), SPARSE_WORK);
    set_workload_option(&mut control, "stock", json!(3));

    let cell = &mut control.cell;
    cell.clients.workers = workers;
    cell.head.options.clients = clients_value(cell.clients);
    let rounds = SPARSE_OPERATIONS.div_ceil(cell.clients.total());
    cell.measure = Some((think * rounds).max(2 * Control::MEASURE));

    if let Some(retry) = cell.head.options.strategy.get_mut("retry") {
        *retry = json!({ "fixed": show(think / 10) });
        cell.strategy.options = json!({ "retry": retry });
    }
    control
}

/// Sets an option of the workload, if the control has it.
fn set_workload_option(control: &mut Control, option: &str, value: Value) {
    if let Some(old) = control.cell.workload.options.get_mut(option) {
        old.clone_from(&value);
        control.cell.head.options.workload[option] = value;
    }
}
