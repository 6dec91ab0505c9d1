//! Checks saved trials and aggregates them into the result of the run.

pub(crate) mod reuse;

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use history::timeline::wire::WIRE_FILE;
use history::trial::TrialFacts;
use history::verdict::Verdict;
use plan::{Cell, Control, Plan};
use reports::decision;
use results::audit::Finding;
use results::capacity;
use results::check::checked_trial::{self, CheckedTrial};
use results::check::trial_result::TrialResult;
use results::run::cell::CellHead;
use results::run::environment::DIGESTS_FILE;
use results::run::stops::LoadStop;
use results::run::{CellResult, ControlResult, FORMAT, RunResult, file as run_file};
use results::summary::cell_summary::CellSummary;
use strategies::clock::Moment;
use strategies::strategy::{Entry, Role};
use system::exit::Exit;
use system::failure::Failure;
use system::json_file::read_json;
use text::message::{Message, message, text};
use trials::store::run_directory::Journal;
use trials::store::saved_run::SavedRun;
use trials::store::{audits, experiments};
use trials::trial::monitor::stops;

use crate::run::environment::Environment;
use crate::run::gates::Gates;

/// Up to this many trials, run.json is saved after each.
const ALWAYS_SAVED: usize = 12;

/// With more trials, the interval between two saves of run.json (checkpoints) is the duration of
/// the last save times this factor.
const CHECKPOINT_SPACING: u32 = 100;

/// Checks the trial saved in `folder`, and writes the result there.
pub(crate) fn judge(folder: &Path) -> Result<CheckedTrial> {
    let checked = checked_trial::check_trial(folder)
        .with_context(|| text!("could-not-check", what = folder.display()))?;
    reuse::save(folder, &checked)?;
    Ok(checked)
}

/// Runs [`judge`] on another thread, because it is CPU-bound and must not delay signal handling.
pub(crate) async fn judge_aside(folder: &Path) -> Result<CheckedTrial> {
    let folder = folder.to_owned();
    tokio::task::spawn_blocking(move || judge(&folder)).await.context("the checker failed")?
}

/// Removes the histories and the recorded traffic of a complete trial that has no violations.
pub(crate) fn drop_clean_histories(
    folder: &Path,
    facts: &TrialFacts,
    checked: &CheckedTrial,
) -> Result<()> {
    let result = &checked.result;
    let clean =
        result.findings.iter().all(|found| found.verdict == Verdict::Valid || found.untried);
    if !clean || result.partial.is_some() || result.imbalance.is_some() {
        return Ok(());
    }

    let histories = facts.agents.iter().flat_map(|agent| &agent.histories);
    let wire = Some(folder.join(WIRE_FILE)).filter(|it| it.exists());
    for path in histories.map(|name| folder.join(name)).chain(wire) {
        fs::remove_file(&path).with_context(|| format!("could not remove {}", path.display()))?;
    }
    Ok(())
}

/// The results so far. Merged cell results are kept in memory; trial results stay on disk.
#[derive(Debug)]
pub(crate) struct Ledger<'a> {
    plan: &'a Plan,
    run: String,
    environment: results::run::environment::Environment,
    warnings: Vec<Message>,
    cores: Option<f64>,
    /// The folder of each recorded trial, by cell id and trial number.
    trials: BTreeMap<String, BTreeMap<u32, PathBuf>>,
    /// Cells with trials that are not merged yet.
    stale: BTreeMap<String, Cell>,
    /// The violations that the progress counts, by the folder of their trial.
    violations: BTreeMap<PathBuf, u64>,
    next_checkpoint: Moment,
    cells: BTreeMap<String, CellResult>,
    partial_reasons: Vec<Message>,
    /// The first inconsistency in the records of a trial, which is a bug in lockbench.
    imbalance: Option<String>,
    gates: Gates,
    /// The run directory, from which the results of searches and experiments are read.
    directory: Option<PathBuf>,
    /// The findings of an audit, by their place in its report.
    findings: BTreeMap<usize, Vec<Finding>>,
    /// The loads that a rule of `stop-on` ended.
    stops: Vec<LoadStop>,
}

impl<'a> Ledger<'a> {
    /// Creates an empty ledger.
    pub(crate) fn new(
        plan: &'a Plan,
        journal: &Journal,
        environment: &Environment,
    ) -> Result<Self> {
        Ok(Self {
            plan,
            run: journal.run.clone(),
            warnings: [plan.warnings.clone(), environment.warnings.clone()].concat(),
            cores: environment.cpu_count.map(|cores| cores as f64),
            environment: environment.saved()?,
            trials: BTreeMap::new(),
            stale: BTreeMap::new(),
            violations: BTreeMap::new(),
            next_checkpoint: Moment::now(),
            cells: BTreeMap::new(),
            partial_reasons: Vec::new(),
            imbalance: None,
            directory: None,
            findings: BTreeMap::new(),
            stops: Vec::new(),
            gates: Gates::of_plan(plan)?,
        })
    }

    /// Adds warnings to the result of the run, without duplicates.
    pub(crate) fn warn(&mut self, warnings: Vec<Message>) {
        for warning in warnings {
            if !self.warnings.contains(&warning) {
                self.warnings.push(warning);
            }
        }
    }

    /// Adds warnings in front of the others, because a summary shows only the first few.
    pub(crate) fn warn_first(&mut self, warnings: impl Iterator<Item = Message>) {
        self.warnings.splice(..0, warnings);
    }

    /// Adds `findings` of an audit. They are reported in the order of their `place`.
    pub(crate) fn found(&mut self, place: usize, findings: Vec<Finding>) {
        self.findings.entry(place).or_default().extend(findings);
    }

    /// Adds a trial whose result is saved in `folder`. A later checkpoint merges it.
    pub(crate) fn record(&mut self, cell: &Cell, folder: &Path, result: &TrialResult) {
        let name = text!("trial-name", cell = result.cell, count = result.trial);
        if let Some(why) = &result.partial
            && !reuse::is_replaced(folder)
        {
            self.partial_reasons.push(message!("labelled", name, what = why));
        }
        if self.imbalance.is_none() {
            self.imbalance = result.imbalance.as_ref().map(|what| format!("{name}: {what}"));
        }

        match stops::saved(folder) {
            Ok(stop) => self.stops.extend(stop),
            Err(error) => {
                self.partial_reasons.push(message!("labelled", name, what = format!("{error:#}")));
            }
        }

        let id = &cell.head.id;
        let is_control = self.plan.controls.iter().any(|control| control.cell.head.id == *id);
        let entry = strategies::catalog::find(&cell.head.strategy);
        if !is_control && entry.is_none_or(|entry| entry.role != Role::NoLock) {
            self.violations.insert(folder.to_owned(), reuse::violations(result, cell));
        }
        if let Ok(loaded) = read_json::<Vec<String>>(&folder.join(DIGESTS_FILE)) {
            self.environment.driver_digests.entry(id.clone()).or_default().extend(loaded);
        }
        self.trials.entry(id.clone()).or_default().insert(result.trial, folder.to_owned());
        self.stale.insert(id.clone(), cell.clone());
    }

    /// The number of the last trial of `cell` that was added, or 0.
    pub(crate) fn last_trial(&self, cell: &Cell) -> u32 {
        let last = self.trials.get(&cell.head.id).and_then(BTreeMap::last_key_value);
        last.map_or(0, |(number, _)| *number)
    }

    /// Includes the searches and the experiments in `directory` in every later run result. For a search,
    /// it also loads the trials that are already finished.
    pub(crate) fn follow(&mut self, directory: &Path) -> Result<()> {
        self.directory = Some(directory.to_owned());
        if self.plan.effective.capacity.is_some() { self.load_trials(directory) } else { Ok(()) }
    }

    /// Adds the trials that are saved in the run `directory`, and need not be repeated.
    pub(crate) fn load_trials(&mut self, directory: &Path) -> Result<()> {
        for cell in &self.plan.cells {
            for trial in 1..=u32::MAX {
                let folder = directory.join("cells").join(&cell.head.id).join(trial.to_string());
                if !folder.exists() {
                    break;
                }
                if let Some(checked) = reuse::keep(&folder, cell, false)? {
                    self.record(cell, &folder, &checked.result);
                }
            }
        }
        self.merge()
    }

    /// Brings the results of all cells up to date.
    pub(crate) fn merge(&mut self) -> Result<()> {
        while let Some((id, cell)) = self.stale.pop_first() {
            let mut summary = CellSummary::new(&cell.head, &cell.counted, self.cores);
            for folder in self.trials[&id].values() {
                reuse::summarise(&mut summary, folder, checked_trial::load(folder)?);
            }
            self.cells.insert(id, summary.finish());
        }
        Ok(())
    }

    /// Merges and saves the results so far, if that is due. The cost of a checkpoint grows with the
    /// number of trials, so checkpoints are spaced to take a fixed share of the run.
    pub(crate) fn checkpoint(&mut self, path: &Path) -> Result<Option<RunResult>, Failure> {
        let began = Moment::now();
        let trials: usize = self.trials.values().map(BTreeMap::len).sum();
        if trials > ALWAYS_SAVED && began < self.next_checkpoint {
            return Ok(None);
        }
        self.merge()?;
        let run = self.save(path)?;
        self.next_checkpoint = began + Moment::now().since(began) * CHECKPOINT_SPACING;
        Ok(Some(run))
    }

    /// The ids of the cells that need another trial, because a rule is undecided.
    pub(crate) fn suspects(&self) -> BTreeSet<String> {
        self.gates.suspects(&self.run_result(!self.partial_reasons.is_empty()))
    }

    /// The result of the trials that are merged.
    pub(crate) fn so_far(&self) -> RunResult {
        self.run_result(true)
    }

    /// The violations in all trials that were added, except those of controls and of cells without a lock.
    pub(crate) fn violations(&self) -> u64 {
        self.violations.values().sum()
    }

    /// Marks the trials of `cell` that ran on cold servers as partial, and forgets all its trials. The
    /// scheduler then keeps or repeats each, as in a resumed run.
    pub(crate) fn withdraw_cold_trials(&mut self, cell: &Cell) -> Result<()> {
        for folder in self.trials.remove(&cell.head.id).unwrap_or_default().values() {
            if checked_trial::load_result(folder)?.figures.cold_servers {
                reuse::withdraw(folder, cell, text!("partial-cold"))?;
            }
        }
        Ok(())
    }

    /// Whether any cell other than a control has a result.
    pub(crate) fn measured(&self) -> bool {
        self.plan.cells.iter().any(|cell| self.cells.contains_key(cell.head.id.as_str()))
    }

    /// Writes the results so far to run.json, marked partial, and returns them.
    pub(crate) fn save(&self, path: &Path) -> Result<RunResult, Failure> {
        let run = self.run_result(true);
        write(path, &run)?;
        Ok(run)
    }

    /// Returns the final result, the exit status and the outcome of writing run.json. `whole` means
    /// that every trial ran.
    pub(crate) fn close(&self, path: &Path, whole: bool) -> (RunResult, Exit, Result<(), Failure>) {
        let run = self.run_result(!whole || !self.partial_reasons.is_empty());
        let written = write(path, &run);
        let bug = if self.imbalance.is_some() { Exit::Internal } else { Exit::Pass };
        let exit = exit(&run).or(bug);
        (run, exit, written)
    }

    fn run_result(&self, partial: bool) -> RunResult {
        let cells = self.plan.cells.iter().map(|cell| self.cell(cell));
        let cells = cells.filter(|cell| !cell.is_unneeded()).collect();
        let controls: Vec<ControlResult> =
            self.plan.controls.iter().map(|control| self.control(control)).collect();
        let mut warnings = self.warnings.clone();
        warnings.extend(self.partial_reasons.iter().cloned());
        warnings.extend(self.imbalance.iter().map(|what| message!("run-internal-error", what)));

        let mut run = RunResult {
            format: FORMAT,
            run: self.run.clone(),
            trusted: controls.iter().all(ControlResult::right) && self.imbalance.is_none(),
            partial,
            environment: self.environment.clone(),
            scenario: self.plan.effective.clone(),
            cells,
            controls,
            left_out: self.plan.left_out.clone(),
            calibrations: calibrations(self.plan),
            warnings,
            ..RunResult::default()
        };

        if let Some(directory) = &self.directory {
            if let Err(error) = capacity::attach(&mut run, directory) {
                run.partial = true;
                run.warnings.push(message!("run-probes-unreadable", error));
            }
            if let Err(error) = experiments::attach(&mut run, directory, SavedRun::result) {
                run.partial = true;
                run.warnings.push(message!("run-experiments-unreadable", error));
            }
            if let Err(error) = audits::attach(&mut run, directory) {
                run.partial = true;
                run.warnings.push(message!("run-audits-unreadable", error));
            }
        }
        run.set_load_stops(&self.stops);
        self.gates.apply(&mut run);
        decision::attach(&mut run);
        run.attach_audit(self.findings.values().flatten().cloned().collect());
        run
    }

    fn cell(&self, cell: &Cell) -> CellResult {
        let merged = self.cells.get(cell.head.id.as_str()).cloned();
        merged.unwrap_or_else(|| CellResult::empty(cell.head.clone(), cell.counted.clone()))
    }

    fn control(&self, control: &Control) -> ControlResult {
        let head = &control.cell.head;
        control_result(head, control.guilty, self.cells.get(head.id.as_str()))
    }
}

/// The speed of the strategies of `plan` relative to their upstream client libraries, where
/// measured.
fn calibrations(plan: &Plan) -> BTreeMap<String, Message> {
    let entries =
        plan.cells.iter().filter_map(|cell| strategies::catalog::find(&cell.head.strategy));
    let measured =
        |entry: &Entry| Some((entry.name.to_owned(), entry.calibration?.to_string().into()));
    entries.filter_map(measured).collect()
}

fn write(path: &Path, run: &RunResult) -> Result<(), Failure> {
    let saved = run_file::save(path, run).with_context(|| text!("run-cannot-save"));
    saved.map_err(Failure::from)
}

/// The outcome of a control, which is a strategy with a known verdict. `guilty` means that it must
/// show violations. `found` is its measured result, if any.
pub(crate) fn control_result(
    head: &CellHead,
    guilty: bool,
    found: Option<&CellResult>,
) -> ControlResult {
    let verdict = found.and_then(|cell| cell.verdict);
    let expected = if guilty { Verdict::Violated } else { Verdict::Valid };
    ControlResult {
        workload: head.workload.clone(),
        control: head.strategy.clone(),
        verdict,
        expected,
        throughput: found.and_then(|cell| Some(cell.throughput.as_ref()?.median)),
        reason: if verdict == Some(expected) {
            None
        } else {
            found.and_then(CellResult::control_reason)
        },
    }
}

/// Maps a result to an exit status. Internal errors are not covered.
pub(crate) fn exit(run: &RunResult) -> Exit {
    let mut exit = Exit::Pass;
    if run.partial {
        exit = exit.or(Exit::Partial);
    }
    if run.fails_requirements() {
        exit = exit.or(Exit::Gate);
    }
    if run.fails_own_checks() {
        exit = exit.or(Exit::Environment);
    }
    exit
}
