//! Builds a cell from one combination of axis values, and estimates the size of its histories.

use std::time::Duration;

use plan::load::{Leg, Load};
use plan::{Cell, Chosen, Clients, Fault, Lock, Setting};
use results::run::cell::CellHead;
use results::run::cell::options::CellOptions;
use serde_json::{Value, json};
use text::message::Message;
use workloads::caller::Caller;
use workloads::register::guard::Guard;

use crate::planning::loads::load_value;
use crate::planning::sense::counted;
use crate::scenario::faults::{NONE, name_of};
use crate::scenario::syntax::values::show;

/// Compressed history bytes of one operation: up to twelve records of about six bytes.
const BYTES_PER_OPERATION: f64 = 72.0;

/// The fixed size of a history file: its header, plus one file system block.
const BYTES_PER_HISTORY: u64 = 8 << 10;

/// The size of a trial's other files: metadata, result and histograms.
const BYTES_PER_TRIAL: u64 = 32 << 10;
/// The estimated duration of an operation excluding its work, used to estimate history sizes.
const OVERHEAD: Duration = Duration::from_micros(500);
/// An upper bound on the operations per second that one host can generate.
pub(crate) const MOST_PER_SECOND: f64 = 150_000.0;

/// A point in the matrix of scenario axes: the settings of a cell other than its strategy and
/// workload.
#[derive(Debug, Clone)]
pub(crate) struct Point {
    /// Id of the cell.
    pub id: String,
    /// The arrival schedule of operations.
    pub load: Load,
    /// The client behaviour.
    pub caller: Caller,
    /// The resource-side protection.
    pub guard: Guard,
    /// The faults injected concurrently during the load.
    pub faults: Vec<Fault>,
    /// The lock acquisition settings.
    pub lock: Lock,
    /// The numbers of agents, instances and workers.
    pub clients: Clients,
    /// Time before the measured window of a trial.
    pub warmup: Duration,
    /// The measured window of a trial.
    pub measure: Duration,
    /// How long an operation works while it holds the lock.
    pub work: Duration,
}

/// Builds the cell at `point`. `options` are the strategy and workload options, including defaults;
/// `nonsense` is the reason for skipping the cell, if any.
pub(crate) fn cell(
    point: &Point,
    (strategy, workload): (Chosen, Chosen),
    mut options: CellOptions,
    nonsense: Option<&str>,
) -> Cell {
    options.load = load_value(&point.load);
    options.lock = lock_value(point.lock);
    options.clients = clients_value(point.clients);
    if !point.faults.is_empty() {
        options.fault = faults_value(&point.faults);
    }

    let head = CellHead {
        id: point.id.clone(),
        strategy: strategy.name.clone(),
        workload: workload.name.clone(),
        load: point.load.name().to_owned(),
        caller: point.caller.name().to_owned(),
        guard: point.guard.name().to_owned(),
        fault: name_of(point.faults.iter().map(|fault| &*fault.name)),
        variant: None,
        swept: None,
        options,
        applicable: nonsense.is_none(),
        reason: nonsense.map(Message::from),
    };

    let entry = strategies::catalog::roster::find(&strategy.name);
    let mut cell = Cell {
        head,
        strategy,
        workload,
        load: point.load.clone(),
        caller: point.caller.name().to_owned(),
        guard: point.guard.name().to_owned(),
        faults: point.faults.clone(),
        needs: entry.map_or_default(|entry| entry.needs.to_vec()),
        lock: point.lock,
        clients: point.clients,
        counted: Vec::new(),
        network: None,
        measure: None,
        backends: None,
        history_bytes: history_bytes(point),
    };
    cell.counted = counted(&cell);
    cell
}

#[allow(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "bounded above, never negative"
)]
fn history_bytes(point: &Point) -> u64 {
    let fixed = BYTES_PER_TRIAL + BYTES_PER_HISTORY * u64::from(point.clients.instances);
    fixed + (operations(point) * BYTES_PER_OPERATION) as u64
}

/// The estimated number of operations in one trial of `cell`. The plan does not store it, so it is
/// derived from the estimated history size.
pub(crate) fn planned_operations(cell: &Cell) -> f64 {
    let fixed = BYTES_PER_TRIAL + BYTES_PER_HISTORY * u64::from(cell.clients.instances);
    cell.history_bytes.saturating_sub(fixed) as f64 / BYTES_PER_OPERATION
}

/// Estimates the maximum number of operations in a trial.
fn operations(point: &Point) -> f64 {
    let capped =
        |per_second: f64, length: Duration| per_second.min(MOST_PER_SECOND) * length.as_secs_f64();
    let window = point.warmup + point.measure;

    match &point.load {
        Load::Closed { think, .. } => {
            let seconds_per_operation = (*think + point.work + OVERHEAD).as_secs_f64();
            capped(f64::from(point.clients.total()) / seconds_per_operation, window)
        }
        scheduled => {
            let legs = scheduled.legs(point.warmup, point.measure);
            let wanted: f64 = legs.iter().map(Leg::operations).sum();
            wanted.min(capped(MOST_PER_SECOND, window))
        }
    }
}

/// The lock settings in their stored form.
pub(crate) fn lock_value(lock: Lock) -> Value {
    let lease: Value =
        if lock.renewed { json!({ "renewed": show(lock.lease) }) } else { show(lock.lease).into() };
    json!({ "lease": lease, "patience": show(lock.patience) })
}

/// The concurrent faults in their stored form: a single fault or a list.
pub(crate) fn faults_value(faults: &[Fault]) -> Value {
    match faults {
        [] => NONE.into(),
        [fault] => fault_value(fault),
        several => several.iter().map(fault_value).collect(),
    }
}

fn fault_value(fault: &Fault) -> Value {
    let mut block = json!({ "at": show(fault.at) });
    if !fault.lasts.is_zero() {
        block["for"] = show(fault.lasts).into();
    }
    if let Some(every) = fault.every {
        block["every"] = show(every).into();
    }
    if let Some(point) = &fault.point {
        block["point"] = point.clone().into();
    }

    for (option, setting) in &fault.settings {
        block[option] = match setting {
            Setting::Word(word) => word.as_str().into(),
            Setting::Time(time) => show(*time).into(),
        };
    }
    json!({ &fault.name: block })
}

/// The client counts in their stored form.
pub(crate) fn clients_value(clients: Clients) -> Value {
    json!({ "agents": clients.agents, "instances": clients.instances, "workers": clients.workers })
}

/// The history bytes of a trial of this `length` if closed-loop operations skip their work, as
/// cache hits and rejections do.
#[allow(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "the cast saturates")]
pub(crate) fn history_bytes_at_full_speed(cell: &Cell, length: Duration) -> u64 {
    let Load::Closed { think, .. } = cell.load else { return cell.history_bytes };
    let rate = (f64::from(cell.clients.total()) / think.as_secs_f64()).min(MOST_PER_SECOND);
    cell.history_bytes.max((rate * length.as_secs_f64() * BYTES_PER_OPERATION) as u64)
}
