//! Chooses the probes of a capacity search. A probe is one trial at one load level.

use std::path::Path;
use std::rc::Rc;
use std::time::Duration;

use anyhow::{Context, anyhow};
use results::capacity::{NextProbe, Settings, next_trial};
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

/// The stages after the initial search measure this many times as long.
const WINDOW_FACTOR: f64 = 4.0;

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
        let unit = (settings.probe_us / 1e6).max(10.0 * work.as_secs_f64());
        // At a low rate, measure up to four times as long, to collect the samples that the
        // percentile needs.
        let samples = settings.percentile().samples_needed() as f64;
        let seconds = match probe.stage {
            Stage::Search => (samples / 5.0 / probe.rate).clamp(unit, WINDOW_FACTOR * unit),
            Stage::ClosedLoop => WINDOW_FACTOR * unit,
            _ => (samples / probe.rate)
                .clamp(WINDOW_FACTOR * unit, WINDOW_FACTOR * WINDOW_FACTOR * unit),
        };
        return Ok(Some(TrialSpec {
            cell: Rc::new(cell),
            control: false,
            trial,
            tag: number.to_string(),
            warmup: Duration::from_secs_f64(unit / 5.0),
            measure: Duration::from_secs_f64(seconds),
            seed: seed_of(plan, trial),
            probe: Some(probe),
            rehearsal: false,
        }));
    }
    Ok(None)
}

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
