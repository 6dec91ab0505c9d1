//! Applies the changes of a remedy to a cell. Its load stays as it is, so it keeps its arrivals.

use std::time::Duration;

use anyhow::{Context as _, Result, anyhow};
use itertools::Itertools as _;
use plan::{Backends, Cell, Plan};
use results::run::advice::Change;
use serde_json::{Value, json};
use strategies::strategy::BackendKind;

use crate::planning;
use crate::planning::links;
use crate::planning::matrix::cells::{clients_value, lock_value};
use crate::planning::matrix::names::cell_id;
use crate::planning::sense::counted;
use crate::scenario::Scenario;
use crate::scenario::backends::WantedBackends;

/// The cell that tries `changes` on the `unchanged` cell of `plan`. It is inapplicable if they cannot be
/// applied.
pub(super) fn remedied(plan: &Plan, unchanged: &Cell, changes: &[Change]) -> Cell {
    let mut cell = unchanged.clone();
    cell.backends = Some(plan.backends_of(unchanged).clone());
    if let Err(error) = changes.iter().try_for_each(|change| apply(&mut cell, change)) {
        cell = unchanged.clone();
        cell.head.applicable = false;
        cell.head.reason = Some(format!("{error:#}").into());
    }

    let name = changes.iter().map(|change| change.kind.name()).join("+");
    cell.head.id = cell_id(&[&unchanged.head.id, &name]);
    cell.head.swept = Some(name);
    cell.head.options.remedy = Some(changes.to_vec());
    cell
}

fn apply(cell: &mut Cell, Change { within, settings, .. }: &Change) -> Result<()> {
    let pairs = settings.as_object().into_iter().flatten();
    for (key, value) in pairs {
        match within {
            Some(name) if *name == cell.head.workload => {
                cell.workload.options[key] = value.clone();
                cell.head.options.workload[key] = value.clone();
            }
            Some(_) if key == "lease" => set_lease(cell, value)?,
            Some(_) => {
                cell.strategy.options[key] = value.clone();
                cell.head.options.strategy[key] = value.clone();
            }
            None => set(cell, key, value)?,
        }
    }

    cell.resolve().map_err(|failure| failure.error)?;
    cell.counted = counted(cell);
    Ok(())
}

fn duration(value: &Value) -> Option<Duration> {
    humantime::parse_duration(value.as_str()?).ok()
}

fn set_lease(cell: &mut Cell, lease: &Value) -> Result<()> {
    let renewed = duration(&lease["renewed"]);
    cell.lock.renewed = renewed.is_some();
    cell.lock.lease = renewed.or_else(|| duration(lease)).context("invalid `lease` in a remedy")?;
    cell.head.options.lock = lock_value(cell.lock);
    Ok(())
}

/// Sets what `value` has below the top-level `key` of a scenario.
fn set(cell: &mut Cell, key: &str, value: &Value) -> Result<()> {
    let fields = || value.as_object().into_iter().flatten();
    let invalid = || format!("invalid `{key}` in a remedy: {value}");

    match key {
        "strategies" => replace_lock(cell, value)?,
        "guards" => {
            value[0].as_str().with_context(invalid)?.clone_into(&mut cell.guard);
            cell.head.guard.clone_from(&cell.guard);
        }
        "clients" => {
            cell.clients.workers =
                serde_json::from_value(value["workers"].clone()).with_context(invalid)?;
            cell.head.options.clients = clients_value(cell.clients);
        }
        "lock" => {
            cell.lock.patience = fields().find_map(|(_, it)| duration(it)).with_context(invalid)?;
            cell.head.options.lock = lock_value(cell.lock);
        }
        "network" => {
            let mut network = cell.network.with_context(invalid)?;
            network.rtt = duration(&value["rtt"]).unwrap_or(network.rtt);
            network.jitter = duration(&value["jitter"]).unwrap_or(network.jitter);
            network.peer_rtt = duration(&value["peer-rtt"]).or(network.peer_rtt);
            links::provide(cell, Some(network));
        }
        "backends" => {
            let backends = cell.backends.as_mut().with_context(invalid)?;
            backends.retain(|kind| fields().all(|(name, _)| name != kind.name()));
            add_managed(backends, &cell.needs);
        }
        _ => return Err(anyhow!(invalid())),
    }
    Ok(())
}

/// Gives `cell` the lock of `strategies`. The planner decides whether that suits the rest of the cell.
fn replace_lock(cell: &mut Cell, strategies: &Value) -> Result<()> {
    let lapses = cell.resolve().is_ok_and(|it| it.workload.lapses());
    let mut lock = if lapses { json!({}) } else { lock_value(cell.lock) };
    lock["allow-short-lease"] = true.into();
    let scenario = json!({
        "name": "remedy",
        "strategies": strategies,
        "workloads": [{ &cell.workload.name: cell.workload.options }],
        "callers": [cell.caller],
        "guards": [cell.guard],
        "clients": clients_value(cell.clients),
        "lock": lock,
        "controls": false,
    });

    let plan = planning::plan(&Scenario::parse("", &scenario.to_string(), &|_| None));
    let plan = plan.map_err(|errors| anyhow!(errors.iter().map(|it| &it.message).join("; ")))?;
    let other = plan.cells.into_iter().next().context("the remedy has no cell")?;

    cell.head.strategy = other.head.strategy;
    cell.head.options.strategy = other.head.options.strategy.clone();
    cell.strategy = other.strategy;
    cell.needs = other.needs;
    if let Some(backends) = &mut cell.backends {
        add_managed(backends, &cell.needs);
    }
    Ok(())
}

/// Adds managed servers for those of the `needed` kinds that `backends` lacks.
fn add_managed(backends: &mut Backends, needed: &[BackendKind]) {
    backends.merge(WantedBackends::default().resolve(|kind| needed.contains(&kind)));
}
