//! The trials of a capacity search.

use std::path::Path;
use std::rc::Rc;
use std::time::Duration;

use anyhow::{Context, anyhow};
use results::capacity::{NextProbe, Settings, next_trial};
use results::run::capacity::{ProbeSpec, Stage};
use serde_json::Value;

use crate::failure::Failure;
use crate::plan::resolved::ResolvedCell;
use crate::plan::{Cell, Load, Plan};
use crate::run::capacity::plan::CLOSED;
use crate::run::limits::allows;
use crate::trial::schedule::seed_of;
use crate::trial::spec::TrialSpec;

/// The later stages have windows this many times as long.
const LONGER: f64 = 4.0;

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
        // From the work of the scenario, so that a shorter hold does not shorten its probe.
        let work = cell.resolve()?.workload.work();
        let cell = with_load(cell, probe, option)?;
        if !allows(plan, &cell) {
            return Err(Failure::usage(anyhow!(
                "a probe of {} would exceed a ceiling",
                cell.head.id
            )));
        }
        let unit = (settings.probe_us / 1e6).max(10.0 * work.as_secs_f64());
        // A low rate gets up to four times as long, to reach the samples that the percentile needs.
        let samples = settings.percentile().samples_needed() as f64;
        let seconds = match probe.stage {
            Stage::Search => (samples / 5.0 / probe.rate).clamp(unit, LONGER * unit),
            Stage::ClosedLoop => LONGER * unit,
            _ => (samples / probe.rate).clamp(LONGER * unit, LONGER * LONGER * unit),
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
