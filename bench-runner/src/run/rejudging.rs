//! Re-checks a saved run, using only its files.

use std::fs;
use std::sync::Mutex;

use anyhow::{Context, Result};
use history::paging::parallel;
use history::verdict::ViolationKind;
use itertools::Itertools as _;
use plan::Control;
use reports::decision;
use results::check::checked_trial::{self, CheckedTrial};
use results::run::cell::CellHead;
use results::run::stops::LoadStop;
use results::run::{CellResult, ControlResult, RunResult, file as run_file};
use results::summary::cell_summary::CellSummary;
use serde_json::Value;
use trials::store::run_directory::{CUT_OFF, RUN_FILE};
use trials::store::saved_run::{SavedRun, SavedTrial};
use trials::store::{audits, experiments};
use trials::trial::monitor::stops;

use crate::run::gates::Gates;
use crate::run::judging::{control_result, judge, reuse};

/// Trials with a longer window are checked one at a time.
const LONG_WINDOW_NS: u64 = 10_000_000_000;

/// Which trials to check.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Scope {
    /// All trials; their results are saved.
    All,
    /// Only trials without a result; nothing is saved.
    Missing,
}

/// The result of `saved` as it was written, together with the trials that ran after it was last
/// saved, including one during which lockbench was killed. Writes nothing.
pub(crate) fn completed(saved: &SavedRun) -> Result<RunResult> {
    let run = saved.result()?;
    if !run.partial {
        return Ok(run);
    }

    for cell in saved.cells() {
        let trials = saved.trials_of(cell)?;
        let behind = |it: &CellResult| it.head.id == cell && (it.trials as usize) < trials.len();
        if run.cells.iter().any(behind) || trials.iter().any(|trial| !trial.is_judged()) {
            return recompute(saved, run, Scope::Missing);
        }
    }
    Ok(run)
}

/// Recomputes the result of `saved` from its histories. Replaces the trial results and the run's
/// metrics, controls and gates; keeps the environment, scenario and warnings of `before`.
///
/// A trial whose histories were deleted after the first check (`keep: violations`) keeps its
/// original result.
pub(crate) fn rejudge(saved: &SavedRun, before: RunResult) -> Result<RunResult> {
    recompute(saved, before, Scope::All)
}

fn recompute(saved: &SavedRun, before: RunResult, scope: Scope) -> Result<RunResult> {
    if scope == Scope::All {
        saved.require_trials(&before)?;
    }

    let cores = before.environment.facts.get("cpu_count").and_then(Value::as_f64);
    let trials = saved.plan().get("trials").and_then(Value::as_u64);
    let trials = trials.context("plan.json has no trial count")?;
    let repeat = saved.plan().get("repeat").and_then(Value::as_u64);
    let drops_histories = saved.plan().get("keep").and_then(Value::as_str) == Some("violations");
    let rejudging =
        Rejudging { saved, scope, cores, repeat, drops_histories, long_check: Mutex::new(()) };
    let cells = rejudging.cells("cells", "", trials)?;
    let controls = rejudging.cells("controls", "/cell", Control::TRIALS.into())?;

    let all = || cells.iter().chain(&controls);
    let lacks_data = all().any(|cell| cell.lacks_data);
    let counts_match = all().all(|cell| cell.counts_match);
    let stops = all().flat_map(|cell| cell.stops.clone()).collect_vec();

    let mut run = before;
    run.cells = cells.into_iter().map(|cell| cell.result).filter(|it| !it.is_unneeded()).collect();
    let guilty =
        saved.planned("controls")?.iter().map(|control| control["guilty"] == Value::Bool(true));
    run.controls = controls
        .iter()
        .zip(guilty)
        .map(|(cell, guilty)| control_result(&cell.result.head, guilty, Some(&cell.result)))
        .collect();

    // The checks of an audit leave no trials, and a choice or an experiment skips repetitions. So only
    // their earlier result tells whether all ran.
    let is_experiment = run.scenario.goal.is_some();
    let trusts_earlier = run.is_audit() || run.scenario.choose.is_some() || is_experiment;
    run.partial = lacks_data && !is_experiment || trusts_earlier && run.partial;
    run.trusted = counts_match && run.controls.iter().all(ControlResult::right);

    run.set_load_stops(&stops);
    results::capacity::attach(&mut run, saved.path())?;
    experiments::attach(&mut run, saved.path(), |experiment| {
        let result = recompute(experiment, experiment.result()?, scope)?;
        if scope == Scope::All {
            run_file::save(&experiment.path().join(RUN_FILE), &result)?;
        }
        Ok(result)
    })?;
    audits::attach(&mut run, saved.path())?;
    Gates::of_run(saved)?.apply(&mut run);
    decision::attach(&mut run);
    run.attach_audit(run.audit());
    Ok(run)
}

/// What the checks of all cells share.
struct Rejudging<'a> {
    saved: &'a SavedRun,
    scope: Scope,
    cores: Option<f64>,
    /// The number of trials of each cell with a fault, if it differs from that of other cells.
    repeat: Option<u64>,
    /// Whether histories of trials without a violation were not kept.
    drops_histories: bool,
    /// Held while a long trial is checked, which uses all cores and much memory.
    long_check: Mutex<()>,
}

/// One cell, after its trials were checked.
struct Rejudged {
    result: CellResult,
    /// Whether any planned data is missing, because it was never measured or was corrupted later.
    lacks_data: bool,
    /// Whether every history matches the counts reported by its agents.
    counts_match: bool,
    /// The loads that a rule of `stop-on` ended.
    stops: Vec<LoadStop>,
}

impl Rejudging<'_> {
    /// The results of the cells in `list` (`cells` or `controls`) of `plan.json`, in order. `at` is
    /// the JSON pointer to the cell within a list item, and `planned` the expected number of
    /// trials. A cell without trials has an empty result.
    fn cells(&self, list: &str, at: &str, planned: u64) -> Result<Vec<Rejudged>> {
        let entries = self.saved.planned(list)?.iter();
        parallel::map(entries, |entry| self.cell(entry, at, planned)).into_iter().collect()
    }

    fn cell(&self, entry: &Value, at: &str, planned: u64) -> Result<Rejudged> {
        let part = |name: &str| entry.pointer(&format!("{at}/{name}")).cloned().unwrap_or_default();
        let head: CellHead = serde_json::from_value(part("head")).context("a cell of plan.json")?;
        let counted: Vec<ViolationKind> =
            serde_json::from_value(part("counted")).context("a cell of plan.json")?;
        let trials = self.saved.trials_of(&head.id)?;

        let faulted = part("faults").as_array().is_some_and(|faults| !faults.is_empty());
        let planned = match head.options.choose {
            Some(test) => test.least_trials(planned),
            None if faulted => self.repeat.unwrap_or(planned),
            None => planned,
        };
        let measured = trials.iter().filter(|trial| !reuse::is_replaced(&trial.folder));
        // A capacity search chooses its number of trials, and reports whether it is finished.
        let searched = at.is_empty() && self.saved.scenario().capacity.is_some();
        let mut lacks_data = head.applicable && !searched && (measured.count() as u64) < planned;

        let counted = trials.first().map_or(&counted, |trial| &trial.facts.counted);
        let mut summary = CellSummary::new(&head, counted, self.cores);
        let mut counts_match = true;
        let mut stops = Vec::new();
        for trial in &trials {
            let is_long =
                trial.facts.window_end.saturating_sub(trial.facts.window_start) > LONG_WINDOW_NS;
            let _turn = is_long.then(|| self.long_check.lock());
            let checked = trial_result(trial, self.scope, self.drops_histories)?;
            lacks_data |= checked.result.partial.is_some() && !reuse::is_replaced(&trial.folder);
            counts_match &= checked.result.imbalance.is_none();
            stops.extend(stops::saved(&trial.folder)?);
            reuse::summarise(&mut summary, &trial.folder, checked);
        }

        let result = if trials.is_empty() {
            CellResult::empty(head, counted.clone())
        } else {
            summary.finish()
        };
        Ok(Rejudged { result, lacks_data, counts_match, stops })
    }
}

/// The result of one trial: checked again if `scope` and its histories allow that, or else as it
/// was saved.
fn trial_result(trial: &SavedTrial, scope: Scope, drops_histories: bool) -> Result<CheckedTrial> {
    let folder = &trial.folder;
    if !trial.is_judged() {
        if scope == Scope::Missing {
            return checked_trial::check_trial(folder)
                .with_context(|| format!("could not check {}", folder.display()));
        }
        let marker = folder.join(CUT_OFF);
        fs::write(&marker, "").with_context(|| format!("could not write {}", marker.display()))?;
        return judge(folder);
    }

    let mut histories = trial.facts.agents.iter().flat_map(|agent| &agent.histories);
    let dropped = drops_histories && !histories.all(|name| folder.join(name).exists());
    if dropped || scope == Scope::Missing {
        return checked_trial::load(folder)
            .with_context(|| format!("could not read {}", folder.display()));
    }
    judge(folder)
}
