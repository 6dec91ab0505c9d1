//! Slows a control down until it stays within the ceiling of its resource store.
//!
//! The workers of a control start together, so they contend for the lock however low the rate is.
//! Without a lock they also stay in step, because their think times are equal.

use std::time::Duration;

use itertools::{Itertools as _, iproduct};
use serde_json::{Value, json};
use workloads::workload::Demand;

use crate::plan::load::{Load, Spread};
use crate::plan::{Control, Plan};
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

impl Control {
    /// Its measured window.
    pub(crate) fn measure(&self) -> Duration {
        self.cell.measure.unwrap_or(Self::MEASURE)
    }

    /// The fastest form of this control that the ceilings of `plan` allow. If there is none,
    /// returns the slowest, whose excess is reported with that of other cells.
    pub(crate) fn within(&self, plan: &Plan) -> Self {
        let workers_max = self.cell.clients.workers;
        let millis = Duration::from_millis;
        // A permit is contended only if a third worker waits while the second acquires it.
        let demand = self.cell.resolve().map(|cell| cell.workload.demand());
        let workers_min =
            workers_max.min(if matches!(demand, Ok(Demand::Permits(_))) { 3 } else { 2 });

        let unchanged = SHORT_THINKS.into_iter().map(|think| self.with_think_time(millis(think)));
        let sparse = iproduct!((workers_min..=workers_max).rev(), LONG_THINKS)
            .chain(iproduct!([workers_min], LONGEST_THINKS))
            .map(|(workers, think)| self.sparse(workers, millis(think)));
        let fits = |control: &Self| control.cell.resolve().is_ok_and(|cell| allows(plan, &cell));
        unchanged.chain(sparse).find_or_last(fits).expect("there are think times")
    }

    /// Makes each hold last for at least `work`, and any two holds conflict.
    pub(crate) fn working_for(mut self, work: Duration) -> Self {
        let work = self.cell.resolve().map_or(work, |cell| cell.workload.work().max(work));
        for option in ["hold", "work", "rebuild"] {
            self.set_workload_option(option, show(work).into());
        }
        self.set_workload_option("limit", json!(1));
        self.set_workload_option("reads", json!(0.0));
        self
    }

    fn with_think_time(&self, think: Duration) -> Self {
        let mut control = self.clone();
        control.cell.load = Load::Closed { think, spread: Spread::None };
        control.cell.head.options.load = load_value(&control.cell.load);
        control
    }

    /// A form of this control that reaches its verdict after few operations.
    fn sparse(&self, workers: u32, think: Duration) -> Self {
        let mut control = self.with_think_time(think).working_for(SPARSE_WORK);
        control.set_workload_option("stock", json!(3));

        let cell = &mut control.cell;
        cell.clients.workers = workers;
        cell.head.options.clients = clients_value(cell.clients);
        let rounds = SPARSE_OPERATIONS.div_ceil(cell.clients.total());
        cell.measure = Some((think * rounds).max(2 * Self::MEASURE));

        if let Some(retry) = cell.head.options.strategy.get_mut("retry") {
            *retry = json!({ "fixed": show(think / 10) });
            cell.strategy.options = json!({ "retry": retry });
        }
        control
    }

    /// Sets an option of the workload, if the control has it.
    fn set_workload_option(&mut self, option: &str, value: Value) {
        if let Some(old) = self.cell.workload.options.get_mut(option) {
            old.clone_from(&value);
            self.cell.head.options.workload[option] = value;
        }
    }
}
