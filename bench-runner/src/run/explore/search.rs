//! The exploration of one lock: runs random schedules, and reduces and repeats those that fail.

use std::time::Duration;

use itertools::Itertools as _;
use results::check::trial_result::TrialResult;
use strategies::clock::Moment;
use system::failure::Failure;
use text::message::text;

use crate::run::explore::candidate::{Candidate, RUNS};
use crate::run::explore::generator::Generator;
use crate::run::explore::space::Space;
use crate::run::explore::symptom::{GROUPS, Symptom};

/// No further attempt at a reduction begins after this time.
const REDUCTION: Duration = Duration::from_mins(2);

/// How often a schedule must pass before it counts as passing. A fault can miss its moment.
const TRIES: usize = 2;

/// How often in a row a schedule must show a timed symptom again before it counts.
const CONFIRMATIONS: u32 = 2;

/// What the exploration of a lock has found so far.
#[derive(Debug, Default)]
pub(super) struct Search {
    pub(super) schedules: u32,
    /// The injections that were proved to have taken effect.
    pub(super) proved: u64,
    /// The proved injections that were opportunities for a violation.
    pub(super) hit: u64,
    /// Every defect that was pursued. A group of symptoms can have several, until one reproduces in
    /// most runs.
    pursued: Vec<Defect>,
    /// Why schedules were incomplete.
    pub(super) troubles: Vec<String>,
}

#[derive(Debug)]
pub(super) struct Defect {
    pub(super) symptom: Symptom,
    /// The number of the schedule that showed it.
    pub(super) schedule: u32,
    /// The number of injections in that schedule.
    pub(super) injections: usize,
    /// The smallest schedule known to show it.
    pub(super) candidate: Candidate,
    /// How often that schedule was repeated.
    pub(super) runs: u32,
    /// How many of those runs showed the defect.
    pub(super) failed: u32,
}

/// Runs a candidate as the trial with this number, under this label.
pub(super) trait Run:
    AsyncFnMut(&Candidate, u32, &str) -> Result<TrialResult, Failure>
{
}

impl<T: AsyncFnMut(&Candidate, u32, &str) -> Result<TrialResult, Failure>> Run for T {}

impl Search {
    /// Runs schedules until `time` has passed; at least one. After an error, `self` has the results
    /// so far.
    pub(super) async fn explore(
        &mut self,
        space: &Space,
        seed: u64,
        time: Duration,
        run: &mut impl Run,
    ) -> Result<(), Failure> {
        let mut generator = Generator::new(space, seed);
        let deadline = Moment::now() + time;
        while self.schedules == 0 || Moment::now() < deadline {
            let candidate = generator.draw();
            let result =
                run(&candidate, 1, &text!("explore-schedule", count = self.schedules + 1)).await?;
            self.count(&result);

            let shown = |it: &&Symptom| it.counts_for(space, &candidate) && it.is_in(&result);
            for group in GROUPS {
                let settled = self.best(group).is_some_and(|it| 2 * self.pursued[it].failed > RUNS);
                if let Some(&symptom) = group.iter().find(shown)
                    && !settled
                {
                    self.pursue(symptom, &candidate, run).await?;
                }
            }
        }

        // Reduce the defects that will be reported although they did not recur at once.
        for group in GROUPS {
            if let Some(rare) = self.best(group).filter(|it| self.pursued[*it].runs == 0) {
                self.pursued[rare].reduce(run).await?;
            }
        }
        Ok(())
    }

    /// The defects to report: one for each group of symptoms.
    pub(super) fn defects(&self) -> impl Iterator<Item = &Defect> {
        GROUPS.into_iter().filter_map(|group| Some(&self.pursued[self.best(group)?]))
    }

    /// The index of the defect of `group` that reproduces most often.
    fn best(&self, group: &[Symptom]) -> Option<usize> {
        let in_group = self.pursued.iter().positions(|it| group.contains(&it.symptom));
        in_group.max_by_key(|it| (self.pursued[*it].failed, self.pursued[*it].runs))
    }

    fn count(&mut self, result: &TrialResult) {
        self.schedules += 1;
        let injections = result.figures.injections.unwrap_or_default();
        self.proved += injections.proved;
        match result.partial.as_ref().or(result.imbalance.as_ref()) {
            Some(why) => {
                let schedule = text!("explore-schedule", count = self.schedules);
                self.troubles.push(format!("{schedule}: {why}"));
            }
            None => self.hit += injections.hit,
        }
    }

    /// Records the `symptom` that `failing` showed, unless it is timed and does not recur. Reduces
    /// it now only if it recurs, because a later schedule may show it more reliably.
    async fn pursue(
        &mut self,
        symptom: Symptom,
        failing: &Candidate,
        run: &mut impl Run,
    ) -> Result<(), Failure> {
        let schedule = self.schedules;
        let injections = failing.injections.len();
        let candidate = failing.clone();
        let label = text!("explore-confirming", count = schedule);
        let defect = Defect { symptom, schedule, injections, candidate, runs: 0, failed: 0 };

        if symptom.is_timed() {
            for _ in 0..CONFIRMATIONS {
                if !defect.is_in(failing, 1, &label, run).await? {
                    return Ok(());
                }
            }
        }

        let index = self.pursued.len();
        self.pursued.push(defect);
        if symptom.is_timed() || self.pursued[index].is_in(failing, 1, &label, run).await? {
            self.pursued[index].reduce(run).await?;
        }
        Ok(())
    }
}

impl Defect {
    /// Finds the smallest schedule that shows the defect, and measures how often it does.
    async fn reduce(&mut self, run: &mut impl Run) -> Result<(), Failure> {
        let failing = self.candidate.clone();
        let deadline = Moment::now() + REDUCTION;
        let label = text!("explore-reducing", count = self.schedule);
        for candidate in smaller(&failing).take_while(|_| Moment::now() < deadline) {
            if self.is_in(&candidate, 1, &label, run).await? {
                self.candidate = candidate;
                break;
            }
        }

        let label = text!("explore-repeating", count = self.schedule);
        for trial in 1..=RUNS {
            if self.is_in(&self.candidate, trial, &label, run).await? {
                self.failed += 1;
            }
            self.runs += 1;
        }
        Ok(())
    }

    /// Runs `candidate`, and returns whether it shows this defect's symptom.
    async fn is_in(
        &self,
        candidate: &Candidate,
        trial: u32,
        label: &str,
        run: &mut impl Run,
    ) -> Result<bool, Failure> {
        let result = run(candidate, trial, label).await?;
        Ok(self.symptom.is_in(&result))
    }
}

/// The schedules to try instead of `failing`, with the fewest injections first.
fn smaller(failing: &Candidate) -> impl Iterator<Item = Candidate> {
    let all = &failing.injections;
    let sizes = (0..all.len()).flat_map(|size| std::iter::repeat_n(size, TRIES));
    sizes.flat_map(|size| all.iter().cloned().combinations(size)).map(|it| failing.with(it))
}
