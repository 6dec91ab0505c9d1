//! The trials of `lockbench choose`: one candidate after another, each in rounds.
//!
//! The first round of a candidate has every test, so that other requirements can be applied to the
//! saved run. The later rounds repeat the faults with a held key, unless it is ruled out by then.

use std::collections::VecDeque;

use itertools::Itertools as _;
use results::internal::choice::ChoiceTest;
use results::text::message::text;

use crate::failure::Failure;
use crate::plan::Plan;
use crate::planning::OVERHEAD;
use crate::run::judging::Ledger;
use crate::run::source::{Batch, Remaining, TrialSource};
use crate::trial::schedule::{Job, schedule};

/// The rounds that have not run yet.
pub(super) struct Rounds<'a>(VecDeque<Round<'a>>);

struct Round<'a> {
    /// The label of its candidate, if it only repeats faults.
    repeats: Option<&'a str>,
    jobs: Vec<Job<'a>>,
}

impl<'a> Rounds<'a> {
    pub(super) fn of(plan: &'a Plan) -> Self {
        let (controls, jobs): (Vec<_>, Vec<_>) =
            schedule(plan).into_iter().partition(|job| job.control);
        let mut rounds = VecDeque::from([Round { repeats: None, jobs: controls }]);

        let tests = ChoiceTest::all();
        let order =
            |job: &Job<'_>| tests.iter().position(|test| job.cell.choice_test() == Some(*test));
        let round_of = |job: &Job<'_>| if job.cell.faults.is_empty() { 1 } else { job.trial };

        for candidate in plan.cells.iter().map(|cell| cell.head.strategy_label()).unique() {
            let own = jobs.iter().filter(|job| job.cell.head.strategy_label() == candidate);
            let own = own.cloned().sorted_by_key(|job| (round_of(job), order(job), job.trial));
            for (number, jobs) in &own.chunk_by(round_of) {
                rounds.push_back(Round {
                    repeats: (number > 1).then_some(candidate),
                    jobs: jobs.collect(),
                });
            }
        }

        rounds.retain(|round| !round.jobs.is_empty());
        Self(rounds)
    }

    /// What is left to do, if no further candidate is ruled out.
    fn remaining(&self) -> Remaining {
        let jobs = || self.0.iter().flat_map(|round| &round.jobs);
        let time = jobs()
            .map(|job| job.warmup + job.measure.saturating_sub(job.cell.spare_time()) + OVERHEAD);
        Remaining { trials: jobs().count(), time: time.sum() }
    }
}

impl TrialSource for Rounds<'_> {
    fn next(&mut self, done: &Ledger<'_>) -> Result<Option<Batch>, Failure> {
        let repeated = self.0.front().and_then(|round| round.repeats);
        let ruled_out = repeated.filter(|candidate| done.rules_out(candidate));
        if ruled_out.is_some() {
            self.0.retain(|round| round.repeats != ruled_out);
        }

        let remaining = Some(self.remaining());
        let reason = ruled_out.map(|name| text!("progress-ruled-out", name));
        let jobs = self.0.pop_front().map(|round| round.jobs).unwrap_or_default();
        Ok(Batch::of(jobs)?.map(|batch| Batch { reason, remaining, ..batch }))
    }
}
