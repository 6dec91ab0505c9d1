//! Chooses the probes of a capacity search. A probe is one trial at one load level.

use std::path::Path;
use std::rc::Rc;

use anyhow::{Context, anyhow};
use history::arrivals::traffic::Traffic;
use history::arrivals::visits::VISITS_MAX;
use plan::pattern::Pattern;
use plan::resolved::ResolvedCell;
use plan::{Arrivals, Cell, Load, Plan};
use results::capacity::timing::Timing;
use results::capacity::{NextProbe, next_trial};
use results::run::capacity::{ProbeSpec, Stage};
use results::run::scenario::search::{Searched, Settings};
use serde_json::Value;
use system::failure::Failure;
use text::message::text;
use trials::trial::schedule::seed_of;
use trials::trial::spec::TrialSpec;
use workloads::http::terms::Terms;

use crate::planning::ceilings::allows;
use crate::run::capacity::plan::CLOSED;
use crate::run::capacity::searched::mean_work;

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

        let (cell, Timing { warmup, measure, .. }) = cell_at(cell, settings, probe, option)?;
        if !allows(plan, &cell) {
            return Err(Failure::usage(anyhow!(text!(
                "stopped-probe-above-ceiling",
                cell = cell.head.id
            ))));
        }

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

/// The searched `cell` as `probe` runs it, with the workload `option` that the probe changes, and the
/// lengths of its trial.
pub(crate) fn cell_at(
    cell: &Cell,
    settings: &Settings,
    probe: ProbeSpec,
    option: Option<(String, Value)>,
) -> Result<(ResolvedCell, Timing), Failure> {
    // Base the duration on the scenario's work time, so that a probe that shortens the work is not
    // measured for a shorter time.
    let searched = Searched::of_cell(&cell.head);
    let work = mean_work(&cell.resolve()?, &searched);
    let traffic = searched.traffic.as_ref();
    Ok((with_load(cell, traffic, probe, option)?, Timing::of(probe, settings, work, traffic)))
}

/// `cell` with the load and the workers of `probe`, and with the workload `option` that the probe
/// changes. `traffic` is the replay or the crowd that its search multiplies.
fn with_load(
    cell: &Cell,
    traffic: Option<&Traffic>,
    probe: ProbeSpec,
    option: Option<(String, Value)>,
) -> Result<ResolvedCell, Failure> {
    let mut cell = cell.clone();
    let pattern = match (probe.stage, traffic) {
        (Stage::ClosedLoop, _) => Pattern::Basic(CLOSED),
        (Stage::Calibration, _) | (_, None) => {
            let arrivals = cell.load.arrivals().unwrap_or(Arrivals::Poisson);
            Pattern::Basic(Load::Constant { rate: probe.rate, arrivals })
        }
        (_, Some(traffic)) => Pattern::Listed(traffic.at_rate(probe.rate)),
    };
    if let (Some(Traffic::Crowd(stated)), Pattern::Listed(probed)) = (traffic, &pattern) {
        keep_stock(&mut cell, probed.arrivals() / stated.users as f64)?;
    }
    cell.set_pattern(pattern);
    cell.clients.workers = probe.workers / cell.clients.instances;
    if let Some((name, value)) = option {
        cell.workload.options[name] = value;
    }
    cell.resolve()
}

/// Multiplies the buyers of each item in the sale of an application by `scale`, because a larger
/// crowd would otherwise get further items.
#[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "it is a count")]
fn keep_stock(cell: &mut Cell, scale: f64) -> Result<(), Failure> {
    if let Some((_, workload)) = cell.resolve()?.application()
        && let Terms::Sale { stock, buyers, is_hot: false, .. } = workload.terms
    {
        let buyers = ((f64::from(buyers) * scale).round() as usize).min(VISITS_MAX);
        cell.workload.options["buyers"] = buyers.max(stock as usize + 1).into();
    }
    Ok(())
}
