//! Reads a saved run directory for the offline commands.

use std::fs::File;
use std::path::{Path, PathBuf};
use std::sync::OnceLock;

use anyhow::Context;
use history::trial::TrialFacts;
use reports::commands;
use results::check::checked_trial::{RESULT_FILE, TRIAL_FILE, read_facts};
use results::run::file::{self as run_file, RunFileError, Unfit};
use results::run::scenario::EffectiveScenario;
use results::run::{FORMAT, RunResult};
use serde_json::Value;
use system::failure::Misuse;
use system::json_file::read_json;
use text::escape::shell;
use text::message::{Message, message, text};
use text::nearest::nearest;

use crate::store::run_directory::{
    DEFAULT_OUT, JOURNAL_FILE, Journal, RUN_FILE, RunDirectory, lock,
};

/// A saved run.
#[derive(Debug)]
pub struct SavedRun {
    path: PathBuf,
    plan: Value,
    scenario: EffectiveScenario,
    /// The content of `journal.json`, which identifies the run, or why it is unreadable. It is
    /// loaded with the first trial, because a run that is kept without trials does not need it.
    journal: OnceLock<Result<Journal, String>>,
    /// The lock that keeps other processes from writing to the run.
    write_lock: Option<File>,
}

/// One trial of a saved run.
#[derive(Debug)]
pub struct SavedTrial {
    /// Its folder.
    pub folder: PathBuf,
    /// The recorded facts of the trial.
    pub facts: TrialFacts,
}

impl SavedTrial {
    /// Whether the trial has a result. It has none if lockbench was killed during the trial, or
    /// before it had checked the trial.
    pub fn is_judged(&self) -> bool {
        self.folder.join(RESULT_FILE).exists()
    }

    /// Fails with a [`Misuse`] that suggests a fix if a history file is missing. Agent processes
    /// that were lost during the trial are exempt.
    pub fn require_histories(&self) -> anyhow::Result<()> {
        let kept = self.facts.agents.iter().filter(|agent| agent.lost.is_none());
        let mut names = kept.flat_map(|agent| &agent.histories);
        let Some(gone) = names.find(|name| !self.folder.join(name).exists()) else { return Ok(()) };
        Err(Misuse(format!(
            "{gone} of trial {} of `{}` no longer exists: `keep: violations` removes the histories \
             of trials without violations; run the scenario again with `keep: all` to keep them",
            self.facts.trial, self.facts.cell
        ))
        .into())
    }
}

impl SavedRun {
    /// The number of load hosts, if the run was distributed.
    pub fn hosts(&self) -> Option<u32> {
        self.scenario.hosts.filter(|hosts| *hosts > 0)
    }

    /// Opens the run in `path`. Also accepts a run name as shown in reports, resolved in the
    /// default output directory.
    pub fn open(path: &Path) -> anyhow::Result<Self> {
        let kept = Path::new(DEFAULT_OUT).join(path);
        let path = if !path.is_dir() && kept.is_dir() { kept } else { path.to_owned() };
        let not_a_run = |error: anyhow::Error| {
            Misuse(format!("{} is not a run directory: {error:#}", path.display()))
        };
        let plan: Value = read_json(&path.join("plan.json")).map_err(not_a_run)?;
        let scenario = serde_path_to_error::deserialize::<_, Option<_>>(&plan["effective"]);
        let scenario = scenario.context("plan.json").map_err(not_a_run)?.unwrap_or_default();
        Ok(Self { path, plan, scenario, journal: OnceLock::new(), write_lock: None })
    }

    /// Opens a run for writing and locks it until dropped. Fails with [`Misuse`] if another
    /// lockbench holds the lock.
    pub fn open_alone(path: &Path) -> anyhow::Result<Self> {
        let saved = Self::open(path)?;
        let write_lock = lock(&saved.path).map_err(|failure| Misuse(failure.to_string()))?;
        Ok(Self { write_lock: Some(write_lock), ..saved })
    }

    /// Its folder.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Its plan.
    pub const fn plan(&self) -> &Value {
        &self.plan
    }

    /// The cell filter, if the run was limited to some cells.
    pub fn asked_for(&self) -> Option<&str> {
        self.plan.pointer("/left_out/only")?.as_str()
    }

    /// A list from the plan, such as `cells` or `gates`. A missing list is a [`Misuse`] error, and
    /// is not treated as empty.
    pub fn planned(&self, list: &str) -> Result<&[Value], Misuse> {
        let found = self.plan.get(list).and_then(Value::as_array).map(Vec::as_slice);
        found.ok_or_else(|| {
            Misuse(format!(
                "{}/plan.json does not list the {list} of this run",
                self.path.display()
            ))
        })
    }

    /// Reads the result of the run.
    pub fn result(&self) -> anyhow::Result<RunResult> {
        if !self.path.join(RUN_FILE).exists() {
            let path = shell(self.path.display());
            let remedy = if self.has_trials()? {
                format!("`lockbench judge {path}` rebuilds it from the saved trials")
            } else {
                let resume = commands::resume(&self.scenario, &self.path.to_string_lossy());
                format!("the run ended before its first trial; continue with `{resume}`")
            };
            return Err(Misuse(format!("{path} has no {RUN_FILE}: {remedy}")).into());
        }

        let result = match run_file::load(&self.path.join(RUN_FILE)) {
            Err(error) if is_corrupt(&error) && self.has_trials().unwrap_or(false) => {
                let path = shell(self.path.display());
                Err(format!(
                    "{path}/{RUN_FILE} is truncated or damaged: `lockbench judge {path}` rebuilds it from the saved trials"
                ))
            }
            loaded => loaded.map_err(|error| format!("{:#}", anyhow::Error::from(error))),
        };
        let result = result.map_err(Misuse)?;
        Ok(RunResult { folder: Some(self.path.display().to_string()), ..result })
    }

    /// Reads the result. If it is missing or truncated but trials exist, builds a skeleton from the
    /// plan, without metrics or machine details.
    pub fn result_or_frame(&self) -> anyhow::Result<RunResult> {
        let file = self.path.join(RUN_FILE);
        let rebuilt = match run_file::load(&file) {
            _ if !file.exists() => message!("run-file-missing", file = RUN_FILE),
            Err(error) if is_corrupt(&error) => message!("run-file-damaged", file = RUN_FILE),
            _ => return self.result(),
        };
        if !self.has_trials()? {
            return self.result();
        }

        let part = |name: &str| self.plan.get(name).cloned().unwrap_or_default();
        let mut warnings: Vec<Message> = serde_json::from_value(part("warnings"))?;
        warnings.push(rebuilt);
        Ok(RunResult {
            format: FORMAT,
            run: self.journal()?.run.clone(),
            partial: true,
            scenario: self.scenario.clone(),
            left_out: serde_json::from_value(part("left_out"))?,
            warnings,
            ..RunResult::default()
        })
    }

    /// Fails with a [`Misuse`] if `result` rests on trials that the run no longer has, so that a
    /// result from the remaining ones must not replace it.
    pub fn require_trials(&self, result: &RunResult) -> anyhow::Result<()> {
        for cell in &result.cells {
            let found = self.trials_of(&cell.head.id)?.len();
            if found < cell.trials as usize {
                return Err(Misuse(text!(
                    "run-trials-missing",
                    count = found + 1,
                    cell = cell.head.id,
                    path = shell(self.path.display())
                ))
                .into());
            }
        }
        Ok(())
    }

    fn has_trials(&self) -> anyhow::Result<bool> {
        for cell in self.cells() {
            if !self.trials_of(cell)?.is_empty() {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Ids of its cells and controls, in the order of the plan.
    pub fn cells(&self) -> Vec<&str> {
        let ids = |list: &str, pointer: &'static str| {
            let list = self.plan.get(list).and_then(Value::as_array);
            list.into_iter()
                .flatten()
                .filter_map(move |value| value.pointer(pointer).and_then(Value::as_str))
        };
        ids("cells", "/head/id").chain(ids("controls", "/cell/head/id")).collect()
    }

    /// Loads trial `trial` of `cell`. Fails with [`Misuse`] if the run has no such cell or never
    /// reached that trial.
    pub fn trial(&self, cell: &str, trial: u32) -> anyhow::Result<SavedTrial> {
        let cells = self.cells();
        // Accept only ids from the plan, because the id becomes part of a path.
        if !cells.contains(&cell) {
            let hint = nearest(cell, &cells).map_or_else(
                || format!("it has {}", cells.join(", ")),
                |near| format!("did you mean `{near}`?"),
            );
            return Err(Misuse(format!("the run has no cell `{cell}`; {hint}")).into());
        }

        let folder = self.path.join("cells").join(cell).join(trial.to_string());
        let facts = read_facts(&folder).map_err(anyhow::Error::from).map_err(|error| {
            Misuse(format!("there is no trial {trial} of `{cell}` in this run: {error:#}"))
        })?;

        let journal = self.journal()?;
        if (&*facts.run, &*facts.cell, facts.trial) != (&*journal.run, cell, trial) {
            return Err(Misuse(format!(
                "{} contains trial {} of `{}` from the run {}: it was moved manually; \
                 restore the original layout",
                folder.display(),
                facts.trial,
                facts.cell,
                facts.run
            ))
            .into());
        }
        Ok(SavedTrial { folder, facts })
    }

    fn journal(&self) -> Result<&Journal, Misuse> {
        let read =
            || read_json(&self.path.join(JOURNAL_FILE)).map_err(|error| format!("{error:#}"));
        self.journal
            .get_or_init(read)
            .as_ref()
            .map_err(|error| Misuse(format!("cannot identify the run of these trials: {error}")))
    }

    /// Loads the saved trials of `cell` in order, except one that another lockbench is still
    /// running.
    pub fn trials_of(&self, cell: &str) -> anyhow::Result<Vec<SavedTrial>> {
        let folder = self.path.join("cells").join(cell);
        let trials = (1..)
            .take_while(|number: &u32| folder.join(number.to_string()).is_dir())
            .filter(|number| folder.join(number.to_string()).join(TRIAL_FILE).exists())
            .map(|number| self.trial(cell, number));
        let mut trials = trials.collect::<anyhow::Result<Vec<SavedTrial>>>()?;

        let in_progress = self.write_lock.is_none() && RunDirectory::is_busy(&self.path);
        if in_progress {
            trials.retain(SavedTrial::is_judged);
        }
        Ok(trials)
    }

    /// The effective scenario of its plan.
    pub const fn scenario(&self) -> &EffectiveScenario {
        &self.scenario
    }
}

/// Whether a result file is invalid JSON. Valid JSON may come from another version and must not be
/// replaced.
fn is_corrupt(error: &RunFileError) -> bool {
    matches!(error, RunFileError::Unfit { why: Unfit::Malformed(why), .. } if why.is_eof() || why.is_syntax())
}

#[cfg(test)]
mod tests {
    use std::fs;

    use serde_json::json;
    use system::json_file::write_json;

    use super::*;

    /// A saved run of one cell with `trials` trials.
    fn saved(trials: u32) -> tempfile::TempDir {
        let run = tempfile::tempdir().unwrap();
        let write = |name: &str, value: Value| write_json(&run.path().join(name), &value).unwrap();
        write("plan.json", json!({ "cells": [{ "head": { "id": "cell" } }] }));
        write(JOURNAL_FILE, json!({ "format": 1, "id": "0", "run": "run", "prefix": "p" }));
        for trial in 1..=trials {
            let folder = format!("cells/cell/{trial}");
            fs::create_dir_all(run.path().join(&folder)).unwrap();
            let facts = json!({
                "format": 1, "run": "run", "cell": "cell", "trial": trial, "window_start": 0, "window_end": 1,
                "workers": 1, "keys": 1, "open_load": false, "scheduled": null, "slo_response_ns": null,
                "checks": [], "counted": [], "agents": [], "servers": {}, "partial": null
            });
            write(&format!("{folder}/{TRIAL_FILE}"), facts);
        }
        run
    }

    #[test]
    fn the_journal_is_read_once_for_all_trials() {
        let folder = saved(2);
        let run = SavedRun::open(folder.path()).unwrap();
        run.trial("cell", 1).unwrap();
        fs::remove_file(folder.path().join(JOURNAL_FILE)).unwrap();
        assert_eq!(run.trials_of("cell").unwrap().len(), 2);
        let error = SavedRun::open(folder.path()).unwrap().trial("cell", 1).unwrap_err();
        assert!(error.to_string().starts_with("cannot identify the run"), "{error}");
    }
}
