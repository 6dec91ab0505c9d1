//! The exploration of one lock: runs random schedules, and reduces and repeats those that fail.

use std::time::Duration;

use itertools::{Itertools as _, izip};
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
    /// How many schedules run side by side.
    lanes: usize,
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

/// One run of a candidate.
pub(super) struct Attempt {
    pub(super) candidate: Candidate,
    /// The trial of its scenario, whose seed it has.
    pub(super) trial: u32,
    /// Its name in the progress display.
    pub(super) label: String,
}

/// Runs independent attempts, and returns their results in the same order.
pub(super) trait Run: AsyncFnMut(&[Attempt]) -> Result<Vec<TrialResult>, Failure> {}

impl<T: AsyncFnMut(&[Attempt]) -> Result<Vec<TrialResult>, Failure>> Run for T {}

impl Search {
    pub(super) fn in_lanes(lanes: usize) -> Self {
        Self { lanes, ..Self::default() }
    }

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
            let numbers = (self.schedules + 1..).take(self.lanes);
            let draw = |count| Attempt {
                candidate: generator.draw(),
                trial: 1,
                label: text!("explore-schedule", count),
            };
            let wave = numbers.clone().map(draw).collect_vec();
            let results = run(&wave).await?;
            for result in &results {
                self.count(result);
            }

            for (schedule, Attempt { candidate, .. }, result) in izip!(numbers, &wave, &results) {
                let shown = |it: &&Symptom| it.counts_for(space, candidate) && it.is_in(result);
                for group in GROUPS {
                    let settled =
                        self.best(group).is_some_and(|it| 2 * self.pursued[it].failed > RUNS);
                    if let Some(&symptom) = group.iter().find(shown)
                        && !settled
                    {
                        self.pursue(symptom, schedule, candidate, run).await?;
                    }
                }
            }
        }

        // Reduce the defects that will be reported although they did not recur at once.
        for group in GROUPS {
            if let Some(rare) = self.best(group).filter(|it| self.pursued[*it].runs == 0) {
                self.pursued[rare].reduce(self.lanes, run).await?;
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

    /// Records the `symptom` that `failing` showed as this `schedule`,
    /// unless it is timed and does not recur. Reduces
    /// it now only if it recurs, because a later schedule may show it more reliably.
    async fn pursue(
        &mut self,
        symptom: Symptom,
        schedule: u32,
        failing: &Candidate,
        run: &mut impl Run,
    ) -> Result<(), Failure> {
        let injections = failing.injections.len();
        let candidate = failing.clone();
        let defect = Defect { symptom, schedule, injections, candidate, runs: 0, failed: 0 };

        if symptom.is_timed() {
            for _ in 0..CONFIRMATIONS {
                if !defect.recurs(run).await? {
                    return Ok(());
                }
            }
        }

        let index = self.pursued.len();
        self.pursued.push(defect);
        if symptom.is_timed() || self.pursued[index].recurs(run).await? {
            self.pursued[index].reduce(self.lanes, run).await?;
        }
        Ok(())
    }
}

impl Defect {
    /// Finds the smallest schedule that shows the defect, and measures how often it does.
    async fn reduce(&mut self, lanes: usize, run: &mut impl Run) -> Result<(), Failure> {
        // Other lanes could delay a schedule beyond the time limit of its symptom.
        let lanes = if self.symptom.is_timed() { 1 } else { lanes };
        let failing = self.candidate.clone();
        let deadline = Moment::now() + REDUCTION;
        let label = text!("explore-reducing", count = self.schedule);
        let attempts = smaller(&failing).map(|candidate| Attempt {
            candidate,
            trial: 1,
            label: label.clone(),
        });
        for wave in attempts.collect_vec().chunks(lanes).take_while(|_| Moment::now() < deadline) {
            if let Some(smallest) = self.shown_by(wave, run).await?.first() {
                self.candidate = smallest.candidate.clone();
                break;
            }
        }

        let label = text!("explore-repeating", count = self.schedule);
        let repeat =
            |trial| Attempt { candidate: self.candidate.clone(), trial, label: label.clone() };
        for wave in (1..=RUNS).map(repeat).collect_vec().chunks(lanes) {
            for result in run(wave).await? {
                self.failed += u32::from(self.symptom.is_in(&result));
                self.runs += 1;
            }
        }
        Ok(())
    }

    /// Whether its schedule shows it once more, alone.
    async fn recurs(&self, run: &mut impl Run) -> Result<bool, Failure> {
        let label = text!("explore-confirming", count = self.schedule);
        let again = [Attempt { candidate: self.candidate.clone(), trial: 1, label }];
        Ok(!self.shown_by(&again, run).await?.is_empty())
    }

    /// Runs `attempts`, and returns those that show its symptom.
    async fn shown_by<'a>(
        &self,
        attempts: &'a [Attempt],
        run: &mut impl Run,
    ) -> Result<Vec<&'a Attempt>, Failure> {
        let results = attempts.iter().zip(run(attempts).await?);
        Ok(results.filter(|(_, result)| self.symptom.is_in(result)).map(|(it, _)| it).collect())
    }
}

/// The schedules to try instead of `failing`, with the fewest injections first.
fn smaller(failing: &Candidate) -> impl Iterator<Item = Candidate> {
    let all = &failing.injections;
    let sizes = (0..all.len()).flat_map(|size| std::iter::repeat_n(size, TRIES));
    sizes.flat_map(|size| all.iter().cloned().combinations(size)).map(|it| failing.with(it))
}
