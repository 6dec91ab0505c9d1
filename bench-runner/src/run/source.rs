//! Where the trials of a run come from.

use std::collections::BTreeMap;
use std::rc::Rc;

use results::text::quantity::quantity;

use crate::failure::Failure;
use crate::plan::Plan;
use crate::run::judging::Ledger;
use crate::trial::schedule::{Job, again, schedule};
use crate::trial::spec::TrialSpec;

/// Chooses the next trials from the results so far.
///
/// The choice must depend on nothing else: `--resume` asks again and reuses the trials that it finds saved.
pub(crate) trait TrialSource {
    /// Called again when the batch has run, until it returns `None`.
    fn next(&mut self, done: &Ledger<'_>) -> Result<Option<Batch>, Failure>;
}

/// One or more trials whose choice does not depend on each other's results.
pub(crate) struct Batch {
    pub(crate) trials: Vec<TrialSpec>,
    /// Why they run, if the plan did not foresee them.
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

/// The sources of `lockbench run`, in order.
pub(crate) fn of_run(plan: &Plan) -> Vec<Box<dyn TrialSource + '_>> {
    vec![Box::new(Scheduled(Some(plan))), Box::new(Confirmation(Some(plan)))]
}

/// The controls and the planned trials of every cell.
struct Scheduled<'a>(Option<&'a Plan>);

impl TrialSource for Scheduled<'_> {
    fn next(&mut self, _: &Ledger<'_>) -> Result<Option<Batch>, Failure> {
        Batch::of(self.0.take().map(schedule).unwrap_or_default(), None)
    }
}

/// A second set of trials for cells that look worse than their base, to tell a regression from noise.
struct Confirmation<'a>(Option<&'a Plan>);

impl TrialSource for Confirmation<'_> {
    fn next(&mut self, done: &Ledger<'_>) -> Result<Option<Batch>, Failure> {
        let Some(plan) = self.0.take() else { return Ok(None) };
        let suspects = done.suspects();
        let cells = quantity(suspects.len(), "cell");
        Batch::of(
            again(plan, &suspects),
            Some(format!("re-ran {cells} to confirm a suspected regression")),
        )
    }
}
