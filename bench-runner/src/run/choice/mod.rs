//! The trials of `lockbench choose`: one candidate after another, each in rounds.
//!
//! The first round of a candidate has every test, so that other requirements can be applied to the
//! saved run. The later rounds repeat the faults with a held key, unless it is ruled out by then.
//! Before its faults, it gets lighter loads for as long as this host is its limit.

use std::collections::VecDeque;

use itertools::Itertools as _;
use plan::Plan;
use results::run::scenario::choice::ChoiceTest;
use system::failure::Failure;
use text::message::text;
use trials::trial::schedule::{Job, schedule};

use crate::planning::estimates::OVERHEAD;
use crate::run::judging::Ledger;
use crate::run::source::{Batch, Remaining, TrialSource};

/// The rounds that have not run yet.
pub(super) struct Rounds<'a>(VecDeque<Round<'a>>);

struct Round<'a> {
    need: Need<'a>,
    jobs: Vec<Job<'a>>,
}

/// When a round runs. The name is that of its candidate.
#[derive(Clone, Copy, PartialEq)]
enum Need<'a> {
    Always,
    IfHostOverloaded(&'a str),
    UnlessRuledOut(&'a str),
}

impl<'a> Rounds<'a> {
    pub(super) fn of(plan: &'a Plan) -> Self {
        let (controls, jobs): (Vec<_>, Vec<_>) =
            schedule(plan).into_iter().partition(|job| job.control);
        let mut rounds = VecDeque::from([Round { need: Need::Always, jobs: controls }]);

        let tests = ChoiceTest::all();
        let order =
            |job: &Job<'_>| tests.iter().position(|test| job.cell.choice_test() == Some(*test));
        // The rounds without a fault have the number 0, and follow each other by their keys.
        let round_of = |job: &Job<'_>| match job.cell.choice_test() {
            Some(ChoiceTest::FewerKeys(divisor)) => (0, divisor),
            _ if job.cell.faults.is_empty() => (0, 1),
            _ => (job.trial, 1),
        };

        for candidate in plan.cells.iter().map(|cell| cell.head.strategy_label()).unique() {
            let own = jobs.iter().filter(|job| job.cell.head.strategy_label() == candidate);
            let own = own.cloned().sorted_by_key(|job| (round_of(job), order(job), job.trial));
            for (round, jobs) in &own.chunk_by(round_of) {
                let need = match round {
                    (_, 2..) => Need::IfHostOverloaded(candidate),
                    (2.., _) => Need::UnlessRuledOut(candidate),
                    _ => Need::Always,
                };
                rounds.push_back(Round { need, jobs: jobs.collect() });
            }
        }

        rounds.retain(|round| !round.jobs.is_empty());
        Self(rounds)
    }

    /// What is left to do, if no further candidate is ruled out, and none overloads the host.
    fn remaining(&self) -> Remaining {
        let later =
            self.0.iter().skip(1).filter(|it| !matches!(it.need, Need::IfHostOverloaded(_)));
        let jobs = || self.0.front().into_iter().chain(later.clone()).flat_map(|round| &round.jobs);
        let time = jobs()
            .map(|job| job.warmup + job.measure.saturating_sub(job.cell.spare_time()) + OVERHEAD);
        Remaining { trials: jobs().count(), time: time.sum() }
    }
}

impl TrialSource for Rounds<'_> {
    fn next(&mut self, done: &Ledger<'_>) -> Result<Option<Batch>, Failure> {
        let need = self.0.front().map_or(Need::Always, |round| round.need);
        let choice = done.choice();
        let (is_needed, note) = match need {
            Need::UnlessRuledOut(name) if choice.as_ref().is_some_and(|it| it.rules_out(name)) => {
                (false, Some(text!("progress-ruled-out", name)))
            }
            Need::IfHostOverloaded(name) => {
                (choice.is_some_and(|it| it.overloads_host(name)), None)
            }
            _ => (true, None),
        };
        if !is_needed {
            self.0.retain(|round| round.need != need);
        }

        let remaining = Some(self.remaining());
        let jobs = self.0.pop_front().map_or_default(|round| round.jobs);
        Ok(Batch::of(jobs)?.map(|batch| Batch { note, remaining, ..batch }))
    }
}
