//! Where the trials of a run come from.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::rc::Rc;

use anyhow::anyhow;
use itertools::Itertools as _;
use plan::blocks::peers;
use plan::{Cell, Plan};
use results::run::scenario::search::Settings;
use strategies::clock::Moment;
use system::exit::Exit;
use system::failure::Failure;
use text::message::text;
use trials::store::run_directory::RunDirectory;
use trials::trial::schedule::{Job, TRIALS_MAX, rounds, schedule};
use trials::trial::spec::TrialSpec;

use crate::planning::second_look;
use crate::run::admission::Admission;
use crate::run::capacity::{offline, probes};
use crate::run::judging::Ledger;
use crate::scenario::syntax::values::show;

/// Chooses the next trials from the results so far.
///
/// `--resume` asks again from the start, and a source must then name all trials that are saved.
pub(super) trait TrialSource {
    /// Returns the next batch. It is called again after each batch has run, until it returns
    /// `None`.
    fn next(&mut self, done: &mut Ledger<'_>, room: &Admission) -> Result<Option<Batch>, Failure>;

    /// Whether a `job` of its batch, which is about to begin, can no longer change the answer.
    fn drops(
        &mut self,
        _job: &TrialSpec,
        _done: &mut Ledger<'_>,
    ) -> Result<Option<Dropped>, Failure> {
        Ok(None)
    }
}

/// A trial that does not run.
pub(super) struct Dropped {
    /// What to tell the user.
    pub(super) note: Option<String>,
}

/// One or more trials whose choice does not depend on each other's results.
pub(crate) struct Batch {
    pub(crate) trials: Vec<TrialSpec>,
    /// Whether the plan does not count these trials.
    pub(crate) is_additional: bool,
    /// What to tell the user before it runs.
    pub(crate) note: Option<String>,
}

impl Batch {
    /// Resolves each cell once for all its trials.
    pub(super) fn of(jobs: Vec<Job<'_>>) -> Result<Option<Self>, Failure> {
        let mut cells = BTreeMap::new();
        let mut trials = Vec::new();
        for job in jobs {
            let id = &job.cell.head.id;
            if !cells.contains_key(id) {
                cells.insert(id, Rc::new(job.cell.resolve()?));
            }
            trials.push(TrialSpec::new(job, Rc::clone(&cells[id])));
        }
        Ok((!trials.is_empty()).then(|| Self::new(trials)))
    }

    const fn new(trials: Vec<TrialSpec>) -> Self {
        Self { trials, is_additional: false, note: None }
    }
}

/// Splits `jobs` into those that run together. The trials of peers (cells that are compared) with
/// the same number move up to the first of them.
pub(super) fn blocks<'j>(plan: &Plan, jobs: &'j [TrialSpec]) -> Vec<Vec<&'j TrialSpec>> {
    let peers = peers(plan);
    // Peers share the key `Ok((set, trial))`. Every other job has a key of its own, `Err(index)`.
    let keyed = jobs.iter().enumerate().map(|(index, job)| {
        let set = peers.iter().position(|set| set.position(&job.cell).is_some());
        (set.map(|set| (set, job.trial)).ok_or(index), index)
    });
    let blocks = keyed.into_group_map().into_iter().sorted_by_key(|(_, members)| members[0]);

    let groups = blocks.flat_map(|(key, members)| {
        let members = members.into_iter().map(|index| &jobs[index]);
        match key.ok().map(|(set, _)| &peers[set]).filter(|set| set.is_sliced) {
            // The pool hands out the last drivers first, so in a fixed order the cells swap theirs.
            Some(set) => vec![members.sorted_by_key(|job| set.position(&job.cell)).collect()],
            None => members.map(|job| vec![job]).collect(),
        }
    });
    groups.collect()
}

/// The sources of the run in `directory`, in order, unless it is a choice.
pub(super) fn of_run<'a>(
    plan: &'a Plan,
    directory: &'a RunDirectory,
) -> Vec<Box<dyn TrialSource + 'a>> {
    let scheduled = Scheduled(Some(plan));
    if let Some(settings) = plan.effective.capacity.clone() {
        let directory = directory.path();
        return vec![Box::new(Search {
            plan,
            settings,
            directory,
            last: None,
            controls: scheduled,
        })];
    }
    let undecided = Undecided { plan, directory, trial: plan.trials, deadline: None };
    vec![Box::new(scheduled), Box::new(undecided)]
}

/// The trials that are known beforehand: in a capacity search, only the controls.
pub(crate) fn planned(plan: &Plan) -> Vec<Job<'_>> {
    let searching = plan.effective.capacity.is_some();
    schedule(plan).into_iter().filter(|job| job.control || !searching).collect()
}

/// The trials of capacity searches, in waves, because their results decide the next loads.
struct Search<'a> {
    plan: &'a Plan,
    settings: Settings,
    directory: &'a Path,
    /// The labels of the previous wave; `None` before the first.
    last: Option<Vec<String>>,
    /// They follow the first probe, so that its estimate is shown early.
    controls: Scheduled<'a>,
}

impl TrialSource for Search<'_> {
    fn next(&mut self, done: &mut Ledger<'_>, room: &Admission) -> Result<Option<Batch>, Failure> {
        let Self { plan, settings, directory, .. } = self;
        let note = offline::predict(plan, settings, directory, room)?;
        let mut trials = probes::next(plan, settings, directory, room)?;
        let has_begun = self.last.is_some() || trials.first().is_none_or(|probe| probe.trial > 1);
        if has_begun && let Some(controls) = self.controls.next(done, room)? {
            return Ok(Some(Batch { note, ..controls }));
        }

        for trial in &mut trials {
            trial.seed = offline::typical_seed(trial, settings, directory)?;
        }

        // The same probe is chosen twice if its trial was cut short, so stop instead of repeating
        // it.
        let labels = trials.iter().map(TrialSpec::label).collect_vec();
        if let Some(label) = self.last.iter().flatten().find(|label| labels.contains(label)) {
            return Err(Failure {
                exit: Exit::Partial,
                error: anyhow!(text!("stopped-cut-short", what = label)),
            });
        }
        self.last = Some(labels);
        Ok((!trials.is_empty()).then(|| Batch { note, ..Batch::new(trials) }))
    }
}

/// The planned trials of every cell and of the controls (strategies with a known verdict).
struct Scheduled<'a>(Option<&'a Plan>);

impl TrialSource for Scheduled<'_> {
    fn next(&mut self, _: &mut Ledger<'_>, _: &Admission) -> Result<Option<Batch>, Failure> {
        Batch::of(self.0.take().map_or_default(planned))
    }
}

/// One more trial at a time for the cells of undecided rules, until the budget is spent.
struct Undecided<'a> {
    plan: &'a Plan,
    directory: &'a RunDirectory,
    trial: u32,
    deadline: Option<Moment>,
}

impl TrialSource for Undecided<'_> {
    fn next(&mut self, done: &mut Ledger<'_>, _: &Admission) -> Result<Option<Batch>, Failure> {
        let is_saved =
            |cell: &Cell| self.directory.trial(&cell.head.id, done.last_trial(cell) + 1).exists();
        let now = Moment::now();
        let budget = second_look::budget(self.plan);
        // The budget begins after the trials that a resumed run already has.
        let begins = self.deadline.is_none() && !self.plan.cells.iter().any(is_saved);
        if begins {
            self.deadline = Some(now + budget);
        }

        self.trial += 1;
        let has_time = now < self.deadline.unwrap_or(now + budget) && self.trial <= TRIALS_MAX;
        let undecided = if has_time { done.suspects() } else { BTreeSet::new() };
        let is_wanted = |cell: &Cell, _| undecided.contains(&cell.head.id) || is_saved(cell);
        let jobs = rounds(self.plan, self.trial..=self.trial, is_wanted);

        let note = begins.then(|| text!("progress-undecided", time = show(budget)));
        Ok(Batch::of(jobs)?.map(|batch| Batch { is_additional: true, note, ..batch }))
    }
}
