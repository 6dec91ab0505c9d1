//! The violations of a saved run, traced from its histories.

use anyhow::{Context, Result};
use results::check::judgement;
use results::history::verdict::Violation;
use results::report::commands;
use results::report::model::{Picture, Report};
use results::run::finding_summary::Place;
use results::trace::testimony::lanes;
use results::trace::{Subject, Trace};

use crate::store::saved_run::{SavedRun, SavedTrial};

impl SavedRun {
    /// Passes the trace of `violation`, the one with this `number` in `trial`, to `show`.
    pub(crate) fn trace<T>(
        &self,
        trial: &SavedTrial,
        number: u32,
        violation: &Violation,
        show: impl FnOnce(&Trace<'_>) -> T,
    ) -> Result<T> {
        trial.require_histories()?;
        let replay = replay(self, &trial.facts.cell, trial.facts.trial);
        let run = self.path().display().to_string();
        let subject = Subject {
            run: &run,
            cell: &trial.facts.cell,
            trial: trial.facts.trial,
            window_start: trial.facts.window_start,
            number,
            counted: trial.facts.counted.contains(&violation.kind),
            violation,
            replay: replay.as_deref(),
        };
        let lanes = lanes(&trial.folder, &trial.facts, violation)?;
        let trace = Trace::of(subject, lanes, &trial.facts.injections);
        Ok(show(&trace))
    }

    /// Adds a timeline for each kind of violation to `report`, or the reason why there is none.
    pub(crate) fn add_timelines(&self, report: &mut Report<'_>) {
        report.add_timelines(|cell, place| {
            self.picture(cell, place).map_err(|error| format!("{error:#}"))
        });
    }

    fn picture(&self, cell: &str, place: Place) -> Result<Picture> {
        let trial = self.trial(cell, place.trial)?;
        let result = judgement::load_result(&trial.folder)?;
        let found = result.violations().find(|(number, _)| *number == place.violation);
        let (number, violation) = found.context("the trial has no such violation")?;
        self.trace(&trial, number, violation, |trace| trace.into())
    }
}

/// What to type to carry out the same trial again; a control has no scenario of its own.
fn replay(run: &SavedRun, cell: &str, trial: u32) -> Option<String> {
    // The probes of a capacity search depend on each other.
    if !run.plan()["effective"]["capacity"].is_null() {
        return None;
    }
    let cells = run.plan().get("cells")?.as_array()?;
    cells.iter().find(|known| known.pointer("/head/id").is_some_and(|id| id == cell))?;
    let (folder, seed) = (run.path().display().to_string(), run.plan().get("seed")?);
    let command = commands::reproduce(&run.plan()["effective"], &folder, cell, Some(trial));
    Some(format!("{command}  # seed {seed}"))
}
