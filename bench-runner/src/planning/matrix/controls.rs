//! Builds the controls of each workload: cells with a known verdict, which verify the checkers.
//! `control-none` does no locking and must show violations; the other two are correct locks and
//! must pass.

use std::time::Duration;

use plan::load::{Load, Spread};
use plan::{Cell, Chosen, Clients, Control, Lock};
use results::run::cell::options::CellOptions;
use serde_json::Value;
use strategies::strategy::Role;
use workloads::caller::Caller;
use workloads::register::guard::Guard;
use workloads::workload::Workload;

use crate::planning::matrix::cells::{Point, cell};
use crate::planning::matrix::names::cell_id;
use crate::scenario::syntax::diagnostic::{Place, ValidationError};

/// The strategies that run as controls of every workload.
const CONTROLS: [&str; 3] = ["control-none", "control-in-process", "control-witness"];

const LOCK: Lock =
    Lock { lease: Duration::from_secs(5), renewed: false, patience: Duration::from_secs(1) };
const CLIENTS: Clients = Clients { agents: 1, instances: 1, workers: 8 };

/// The controls of `workload`, named `label` in cell ids: one agent, several workers, one key, no
/// fault.
pub(crate) fn controls(
    name: &'static str,
    label: &str,
    workload: &dyn Workload,
    place: Place,
) -> Result<Vec<Control>, ValidationError> {
    // An application has no controls: its probe takes their place.
    if workload.over_http().is_some() {
        return Ok(Vec::new());
    }

    let exposed = workload.exposed();
    let entry = workloads::catalog::find(name)
        .ok_or_else(|| ValidationError::at(place, format!("unknown workload `{name}`")))?;
    let built = (entry.build)(&exposed).map_err(|error| {
        ValidationError::at(place, format!("could not set up {name} for its controls: {error}"))
            .remedy("set controls: false to skip them")
    })?;

    let mut controls = Vec::new();
    for control in CONTROLS {
        let Some(entry) = strategies::catalog::find(control) else { continue };
        let Role::Control { guilty } = entry.role else { continue };
        // With a database, clients have no connection to the Redis resource store.
        if built.database().is_some() && !entry.needs.is_empty() {
            continue;
        }

        let strategy = (entry.build)(&Value::Null).map_err(|error| {
            ValidationError::at(place, format!("{control} cannot be built: {error}"))
        })?;
        let load = Load::Closed { think: Duration::ZERO, spread: Spread::None };
        let point = Point {
            id: cell_id(&[control, label]),
            load,
            caller: Caller::Naive,
            guard: Guard::None,
            faults: Vec::new(),
            lock: LOCK,
            clients: CLIENTS,
            warmup: Control::WARMUP,
            measure: Control::MEASURE,
            work: built.work(),
        };

        let options = CellOptions {
            strategy: strategy.options(),
            workload: built.options(),
            ..CellOptions::default()
        };
        let strategy = Chosen { name: control.to_owned(), options: Value::Null };
        let workload = Chosen { name: name.to_owned(), options: exposed.clone() };
        let cell: Cell = cell(&point, (strategy, workload), options, None);
        controls.push(Control { cell, guilty });
    }
    Ok(controls)
}
