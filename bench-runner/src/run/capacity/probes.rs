//! Chooses the probes of a capacity search. A probe is one trial at one load level.

use std::path::Path;
use std::rc::Rc;

use anyhow::{Context, anyhow};
use results::capacity::{NextProbe, Settings, next_trial};
use results::internal::capacity::Timing;
use results::run::capacity::{ProbeSpec, Stage};
use results::text::message::text;
use serde_json::Value;

use crate::failure::Failure;
use crate::plan::resolved::ResolvedCell;
use crate::plan::{Cell, Load, Plan};
use crate::planning::ceilings::allows;
use crate::run::capacity::plan::CLOSED;
use crate::trial::schedule::seed_of;
use crate::trial::spec::TrialSpec;

/// The next probe of the first unfinished search in the run `directory`.
pub(crate) fn next(
    plan: &Plan,
    settings: &Settings,
    directory: &Path,
) -> Result<Option<TrialSpec>, Failure> {
    for (number, cell) in plan.cells.iter().enumerate() {
        let Some((trial, NextProbe { spec: probe, option, .. })) =
            next_trial(directory, settings, &cell.head).context("could not read the probes")?
        else {
            continue;
        };

        // Base the duration on the scenario's work time, so that a probe that shortens the work is
        // not measured for a shorter time.
        let work = cell.resolve()?.workload.work();
        let cell = with_load(cell, probe, option)?;
        if !allows(plan, &cell) {
            return Err(Failure::usage(anyhow!(text!(
                "stopped-probe-above-ceiling",
                cell = cell.head.id
            ))));
        }

        let Timing { warmup, measure, .. } = Timing::of(probe, settings, work);
        return Ok(Some(TrialSpec {
            cell: Rc::new(cell),
            control: false,
            trial,
            tag: number.to_string(),
            warmup,
            measure,
            seed: seed_of(plan, trial),
            probe: Some(probe),
            rehearsal: false,
        }));
    }
    Ok(None)
}

/// `cell` with the load and the workers of `probe`, and with the workload `option` that the probe
/// changes.
fn with_load(
    cell: &Cell,
    probe: ProbeSpec,
    option: Option<(String, Value)>,
) -> Result<ResolvedCell, Failure> {
    let mut cell = cell.clone();
    cell.load = match cell.load {
        Load::Constant { arrivals, .. } if probe.stage != Stage::ClosedLoop => {
            Load::Constant { rate: probe.rate, arrivals }
        }
        _ => CLOSED,
    };
    cell.clients.workers = probe.workers / cell.clients.instances;
    if let Some((name, value)) = option {
        cell.workload.options[name] = value;
    }
    cell.resolve()
}
