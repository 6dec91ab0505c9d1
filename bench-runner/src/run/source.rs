//! Where the trials of a run come from.

use std::collections::BTreeMap;
use std::path::Path;
use std::rc::Rc;

use anyhow::anyhow;
use results::capacity::Settings;
use results::text::message::text;

use crate::exit::Exit;
use crate::failure::Failure;
use crate::plan::Plan;
use crate::run::capacity::probes;
use crate::run::judging::Ledger;
use crate::trial::schedule::{Job, again, schedule};
use crate::trial::spec::TrialSpec;

/// Chooses the next trials from the results so far.
///
/// The choice must depend only on those results, because `--resume` repeats the choices and reuses
/// the trials that are already saved.
pub(crate) trait TrialSource {
    /// Returns the next batch. It is called again after each batch has run, until it returns
    /// `None`.
    fn next(&mut self, done: &Ledger<'_>) -> Result<Option<Batch>, Failure>;
}

/// One or more trials whose choice does not depend on each other's results.
pub(crate) struct Batch {
    pub(crate) trials: Vec<TrialSpec>,
    /// The reason to show the user, if these trials are additional to the plan.
    pub(crate) reason: Option<String>,
}

impl Batch {
    /// Resolves each cell once for all its trials.
    fn of(jobs: Vec<Job<'_>>, reason: Option<String>) -> Result<Option<Self>, Failure> {
        let (mut cells, mut trials) = (BTreeMap::new(), Vec::new());
        for job in jobs {
            let id = &job.cell.head.id;
            if !cells.contains_key(id) {
                cells.insert(id, Rc::new(job.cell.resolve()?));
            }
            trials.push(TrialSpec::new(job, Rc::clone(&cells[id])));
        }
        Ok((!trials.is_empty()).then_some(Self { trials, reason }))
    }
}

/// The sources of the run in `directory`, in order.
pub(crate) fn of_run<'a>(plan: &'a Plan, directory: &'a Path) -> [Box<dyn TrialSource + 'a>; 2] {
    let then: Box<dyn TrialSource> = match Settings::of(&plan.effective) {
        Some(settings) => Box::new(Search { plan, settings, directory, last: None }),
        None => Box::new(Confirmation(Some(plan))),
    };
    [Box::new(Scheduled(Some(plan))), then]
}

/// The trials that are known beforehand: in a capacity search, only the controls.
pub(crate) fn planned(plan: &Plan) -> Vec<Job<'_>> {
    let searching = Settings::of(&plan.effective).is_some();
    schedule(plan).into_iter().filter(|job| job.control || !searching).collect()
}

/// The trials of a capacity search, one at a time, because each result decides the next load.
struct Search<'a> {
    plan: &'a Plan,
    settings: Settings,
    directory: &'a Path,
    last: Option<String>,
}

impl TrialSource for Search<'_> {
    fn next(&mut self, _: &Ledger<'_>) -> Result<Option<Batch>, Failure> {
        let Some(trial) = probes::next(self.plan, &self.settings, self.directory)? else {
            return Ok(None);
        };
        let label = trial.label();
        if self.last.replace(label.clone()).is_some_and(|last| last == label) {
            return Err(Failure {
                exit: Exit::Partial,
                error: anyhow!(text!("stopped-cut-short", what = label)),
            });
        }
        Ok(Some(Batch { trials: vec![trial], reason: None }))
    }
}

/// The planned trials of every cell and of the controls (strategies with a known verdict).
struct Scheduled<'a>(Option<&'a Plan>);

impl TrialSource for Scheduled<'_> {
    fn next(&mut self, _: &Ledger<'_>) -> Result<Option<Batch>, Failure> {
        Batch::of(self.0.take().map(planned).unwrap_or_default(), None)
    }
}

/// A second set of trials for cells that look worse than their baseline, to distinguish a
/// regression from noise.
struct Confirmation<'a>(Option<&'a Plan>);

impl TrialSource for Confirmation<'_> {
    fn next(&mut self, done: &Ledger<'_>) -> Result<Option<Batch>, Failure> {
        let Some(plan) = self.0.take() else { return Ok(None) };
        let suspects = done.suspects();
        let reason = text!("progress-confirming-regression", count = suspects.len());
        Batch::of(again(plan, &suspects), Some(reason))
    }
}
