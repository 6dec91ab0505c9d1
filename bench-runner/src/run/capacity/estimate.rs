//! Estimates the probes and the time that the capacity searches of a plan need.

use std::time::Duration;

use anyhow::Context as _;
use plan::{Cell, Plan};
use results::capacity::forecast::{Forecast, Search};
use results::metrics::rate_bounds::RateBounds;
use results::run::scenario::search::{Searched, Settings};
use system::failure::Failure;
use trials::store::run_directory::RunDirectory;
use trials::trial::schedule::{Job, schedule};
use trials::trial::status::SearchStanding;

use crate::planning::estimates::OVERHEAD;
use crate::planning::estimates::cleanup_time;
use crate::run::admission::Admission;
use crate::run::capacity::searched::mean_work;
use crate::run::capacity::{offline, probes};

/// The long probes of a search are assumed to have this many times the rate at which it starts.
const ASSUMED_HEADROOM: f64 = 2.0;

/// The search of `cell`; `None` if it has none.
pub(crate) fn search_of<'a>(
    plan: &Plan,
    settings: &'a Settings,
    cell: &'a Cell,
    room: &Admission,
) -> Option<Search<'a>> {
    let shape = settings.cells.get(&cell.head.id)?;
    let resolved = cell.resolve().ok()?;
    Some(Search {
        settings,
        shape,
        lanes: probes::lanes(plan, settings, &resolved, ASSUMED_HEADROOM * shape.start, room),
        head: &cell.head,
        work: mean_work(&resolved, &Searched::of_cell(&cell.head)),
        overhead: plan.quiet() + OVERHEAD + cleanup_time::of(cell, plan.backends_of(cell)),
    })
}

/// All searches of `plan` and its controls, before anything has run.
pub(crate) fn whole(plan: &Plan, settings: &Settings, room: &Admission) -> SearchStanding {
    let searches = plan.cells.iter().filter_map(|cell| search_of(plan, settings, cell, room));
    let left = searches.fold(Forecast::default(), |sum, search| sum + search.forecast());
    with_controls(left, &controls(plan))
}

/// Their likely duration; `None` if one of them has no model.
pub(crate) fn likely_time(plan: &Plan, settings: &Settings, room: &Admission) -> Option<Duration> {
    let mut time = with_controls(Forecast::default(), &controls(plan)).left.time_max;
    for cell in plan.resolved() {
        let Some(search) = search_of(plan, settings, &cell, room) else { continue };
        time = time.saturating_add(offline::likely_time(&search, &cell, plan.seed)?);
    }
    Some(time)
}

/// What is left of the run in `directory`; `None` if it has no unfinished search.
pub(crate) fn remaining(
    plan: &Plan,
    directory: &RunDirectory,
    room: &Admission,
) -> Result<Option<SearchStanding>, Failure> {
    let Some(settings) = plan.effective.capacity.as_ref() else { return Ok(None) };

    let mut unfinished = Vec::new();
    for cell in &plan.cells {
        let Some(search) = search_of(plan, settings, cell, room) else { continue };
        let progress = search.progress(directory.path());
        unfinished.extend(progress.context("could not read the probes")?.map(|it| (cell, it)));
    }

    // The searches run in the order of their cells.
    let Some((cell, current)) = unfinished.first() else { return Ok(None) };
    let left =
        unfinished.iter().fold(Forecast::default(), |sum, (_, progress)| sum + progress.left);

    let mut controls = controls(plan);
    controls.retain(|job| !directory.trial(&job.cell.head.id, job.trial).exists());

    let searched = Searched::of_cell(&cell.head);
    let load = |rate: Option<f64>| rate.map(|rate| searched.scale_at(rate).unwrap_or(rate));
    let mut bounds = RateBounds::default();
    bounds.passed = load(current.bounds.passed);
    bounds.failed = load(current.bounds.failed);
    Ok(Some(SearchStanding {
        bounds,
        is_multiple: searched.traffic.is_some(),
        ..with_controls(left, &controls)
    }))
}

fn controls(plan: &Plan) -> Vec<Job<'_>> {
    schedule(plan).into_iter().filter(|job| job.control).collect()
}

/// The standing of searches that have this much `left`, besides the `controls`.
fn with_controls(mut left: Forecast, controls: &[Job<'_>]) -> SearchStanding {
    let time: Duration = controls.iter().map(|job| job.warmup + job.measure + OVERHEAD).sum();
    left.time_min = left.time_min.saturating_add(time);
    left.time_max = left.time_max.saturating_add(time);
    SearchStanding { left, controls: controls.len(), ..SearchStanding::default() }
}
