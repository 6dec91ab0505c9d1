//! Derives the state of each capacity search from the probes saved in a run directory.
//!
//! A probe is one trial of the search, at one arrival rate.

use std::path::Path;

use itertools::Itertools;

use crate::capacity::demand::Demand;
use crate::capacity::explanation::{Explained, explain};
use crate::capacity::lease;
use crate::capacity::offline::saved::{Simulated, latest};
use crate::capacity::probe::{self, NextProbe, Probe};
use crate::capacity::scope::Scope;
use crate::capacity::search::{Bracket, Replay};
use crate::capacity::sizing::{Target, peak_factor};
use crate::capacity::splits::Service;
use crate::capacity::usl::fit;
use crate::check::checked_trial::{self, CheckError};
use crate::metrics::saturation::SATURATED;
use crate::run::capacity::{Bottleneck, Capacity, FamilyLimit, ProbeResult, Stage};
use crate::run::cell::CellHead;
use crate::run::scenario::search::{Searched, Settings, Shape};
use crate::run::{CellResult, RunResult};
use crate::summary::cell_summary::CellSummary;

/// The next probes of a cell of the run in `directory`, with their trial numbers; none when its search is
/// finished. They do not depend on each other.
pub fn next_trials(
    directory: &Path,
    settings: &Settings,
    head: &CellHead,
) -> Result<Vec<(u32, NextProbe)>, CheckError> {
    let Some(shape) = settings.cells.get(&head.id) else { return Ok(Vec::new()) };
    let folder = directory.join("cells").join(&head.id);
    let probes = probe::load(&folder, settings, head)?;
    let (prediction, simulated) = latest(&folder)?;
    let scope = Scope::of(shape, settings, head, prediction);
    let Err(next) = conclude(&probes, settings, &scope, head, &simulated.families) else {
        return Ok(Vec::new());
    };

    let done = probes.into_iter().map(|probe| probe.result).collect_vec();
    let wave = scope.wave_of(next.spec, &done, settings.percentile());
    let first = done.last().map_or(0, |probe| probe.trial) + 1;
    Ok((first..).zip(wave.into_iter().map(|spec| NextProbe { spec, ..next.clone() })).collect())
}

/// The result of the search, or as `Err` the probe that is needed next. `limits` are those of the
/// families of a captured service.
pub(super) fn conclude(
    probes: &[Probe],
    settings: &Settings,
    scope: &Scope<'_>,
    head: &CellHead,
    limits: &[FamilyLimit],
) -> Result<Capacity, NextProbe> {
    let shape = scope.shape;
    let searched = Searched::of_cell(head);
    let traffic = searched.traffic.as_ref();

    let mut replay = Replay::new(probes, settings.percentile());
    let Bracket { low, high } = replay.search(scope)?;
    let Explained { limit, account } = explain(probes, low, high);

    let target = match (low, scope.target) {
        (Some(best), Some(rate)) => {
            let target = Target {
                rate,
                scale: searched.scale_at(rate),
                peak_factor: traffic.map_or(1.0, |it| peak_factor(it, best, settings.slo_us)),
                shape,
                demand: Demand::of(head),
                service: Service { head, limits },
                best,
                limit,
            };
            Some(target.size(&mut replay)?)
        }
        _ => None,
    };

    // Only `attach` reads the closed-loop probe, but the search is unfinished without it.
    if shape.closed_loop {
        Replay::new(probes, settings.percentile()).probe(shape.probe(Stage::ClosedLoop, 0.0))?;
    }

    let rate = low.map_or(0.0, |probe| probe.result.spec.rate);
    Ok(Capacity {
        cell: head.id.clone(),
        strategy: head.strategy.clone(),
        workload: head.workload.clone(),
        rate,
        scale: searched.scale_at(rate),
        peak_rate: traffic.map(|it| if low.is_some() { it.at_rate(rate).peak_rate() } else { 0.0 }),
        low: rate,
        high: high.map(|probe| probe.result.spec.rate),
        at_least: limit.bottleneck.hides_capacity(),
        limited_by: limit.bottleneck,
        utilisation: limit.utilisation,
        lease: low.and(lease::suggest(probes, settings, shape, head)),
        target,
        scalability: None,
        hold: probes.last().and_then(|probe| probe.traced.clone()),
        time_account: account,
        modelled: Vec::new(),
        sampling_error: None,
        saturation: None,
        families: limits.to_vec(),
        probes: probes.iter().map(|probe| probe.result.clone()).collect(),
    })
}

/// A cell in a sweep over the number of workers.
struct SweptCell {
    /// The index of its search in `RunResult::capacity`.
    index: usize,
    /// Its workers and its closed-loop throughput, if that can be fitted.
    point: Option<(f64, f64)>,
}

/// Adds the finished searches in `directory` to `run`, and marks the run as partial if one is
/// unfinished. Does nothing if `run` is not a capacity search.
pub fn attach(run: &mut RunResult, directory: &Path) -> Result<(), CheckError> {
    let Some(settings) = run.scenario.capacity.as_ref() else { return Ok(()) };
    let cores = run.environment.facts["cpu_count"].as_f64();

    let mut sweeps = Vec::new();
    let saved_searches = std::mem::take(&mut run.capacity);
    for cell in &mut run.cells {
        let Some(shape) = settings.cells.get(&cell.head.id) else { continue };
        let folder = directory.join("cells").join(&cell.head.id);
        let probes = probe::load(&folder, settings, &cell.head)?;
        let (prediction, Simulated { curve, sampling_error, saturation, families }) =
            latest(&folder)?;
        let scope = Scope::of(shape, settings, &cell.head, prediction);

        let found = conclude(&probes, settings, &scope, &cell.head, &families).ok().or_else(|| {
            let saved = saved_searches.iter().find(|saved| saved.cell == cell.head.id)?;
            let mut capacity = still_holds(saved, &probes, settings)?;
            if capacity.rate > 0.0 {
                capacity.lease = lease::suggest(&probes, settings, shape, &cell.head);
            }
            Some(capacity)
        });
        let Some(capacity) = found else {
            run.partial = true;
            cell.set_unfinished_search(probes.iter().map(|probe| &probe.result));
            continue;
        };

        *cell = at_capacity(cell, &capacity, &folder, cores)?;
        cell.limited_by = Some(capacity.limited_by);
        if let Some(key) = sweep_key(&cell.head) {
            let point = closed_loop_point(&probes, shape);
            sweeps.push((key, SweptCell { index: run.capacity.len(), point }));
        }
        run.capacity.push(Capacity { modelled: curve, sampling_error, saturation, ..capacity });
    }

    // The last cell of each sweep carries its fit.
    for cells in sweeps.into_iter().into_group_map().into_values() {
        let points = cells.iter().filter_map(|cell| cell.point).collect_vec();
        let last = &cells[cells.len() - 1];
        run.capacity[last.index].scalability = Some(fit(&points));
    }
    Ok(())
}

/// The workers and the throughput of the last closed-loop probe; `None` if there is none, or if it
/// had a violation or saturated the load generator.
fn closed_loop_point(probes: &[Probe], shape: &Shape) -> Option<(f64, f64)> {
    let probe = probes.iter().rfind(|probe| probe.result.spec.stage == Stage::ClosedLoop)?;
    let generator_saturated = probe.limit.bottleneck == Bottleneck::Generator
        && probe.limit.utilisation >= Some(SATURATED);
    if !shape.closed_loop || probe.result.violated || generator_saturated {
        return None;
    }
    Some((f64::from(shape.workers), probe.result.served_per_second))
}

/// The `saved` result of a search that an earlier version finished with other probes than this one
/// would choose; `None` if its `probes` no longer support it.
fn still_holds(saved: &Capacity, probes: &[Probe], settings: &Settings) -> Option<Capacity> {
    let probes = probes.iter().map(|probe| probe.result.clone()).collect_vec();
    let outcome = |probe: &ProbeResult| (probe.passed, probe.violated);
    let unchanged = probes.iter().map(outcome).eq(saved.probes.iter().map(outcome));
    let capacity = Capacity { probes, ..saved.clone() };
    (unchanged && !capacity.is_refuted(settings.percentile())).then_some(capacity)
}

/// A key shared by the cells that differ only in their number of workers; `None` if that number is
/// not swept.
fn sweep_key(head: &CellHead) -> Option<String> {
    let mut others = head.options.sweep.as_object()?.clone();
    others.remove("clients.workers")?;
    Some(format!("{} {others:?}", head.id.rsplit_once('.')?.0))
}

/// The result to report for a cell. Its metrics come from the probes that confirmed the capacity,
/// or from the lowest rate if none passed. Its violations come from all probes.
fn at_capacity(
    of_all_probes: &CellResult,
    capacity: &Capacity,
    folder: &Path,
    cores: Option<f64>,
) -> Result<CellResult, CheckError> {
    let shown = if capacity.rate > 0.0 {
        capacity.confirming().collect_vec()
    } else {
        let lowest = capacity.probes.iter().rfind(|probe| Some(probe.spec.rate) == capacity.high);
        let same = |probe: &&ProbeResult| Some(probe.spec) == lowest.map(|lowest| lowest.spec);
        capacity.probes.iter().filter(same).collect_vec()
    };

    let mut summary = CellSummary::new(&of_all_probes.head, &of_all_probes.counted, cores);
    for probe in shown {
        summary.add(checked_trial::load(&folder.join(probe.trial.to_string()))?);
    }
    let cell = summary.finish();

    if !capacity.probes.iter().any(|probe| probe.violated) {
        return Ok(cell);
    }
    Ok(with_violations_of(of_all_probes, cell))
}

/// Replaces the verdict and the findings of `cell` by those of all probes.
fn with_violations_of(of_all_probes: &CellResult, cell: CellResult) -> CellResult {
    let CellResult {
        verdict,
        uncontended,
        counted,
        violations,
        damage,
        stale_writes,
        broken_trials,
        ..
    } = of_all_probes.clone();
    CellResult {
        verdict,
        uncontended,
        counted,
        violations,
        damage,
        stale_writes,
        broken_trials,
        ..cell
    }
}
