//! The trials of `lockbench choose`: those of each candidate, in rounds.
//!
//! The first round of a candidate has every test, so that other requirements can be applied to the
//! saved run. The later rounds repeat the faults with a held key, unless it is ruled out by then.
//! Before its faults, it gets lighter loads for as long as this host is its limit.

use std::collections::BTreeSet;

use itertools::Itertools as _;
use plan::Plan;
use results::run::scenario::choice::ChoiceTest;
use system::failure::Failure;
use text::message::text;
use trials::trial::schedule::{Job, schedule};
use trials::trial::spec::TrialSpec;

use crate::run::admission::Admission;
use crate::run::judging::Ledger;
use crate::run::source::{Batch, Dropped, TrialSource};

/// One batch with all trials, of which it drops those that turn out not to be needed.
pub(super) struct Rounds<'a> {
    jobs: Vec<Job<'a>>,
    /// The candidates that the user knows to be ruled out.
    ruled_out: BTreeSet<String>,
}

impl<'a> Rounds<'a> {
    pub(super) fn of(plan: &'a Plan) -> Self {
        let candidates =
            plan.cells.iter().map(|cell| cell.head.strategy_label()).unique().collect_vec();
        let tests = ChoiceTest::all();
        let place = |job: &Job<'_>| {
            let name = job.cell.head.strategy_label();
            let candidate = candidates.iter().position(|it| *it == name);
            // The rounds without a fault have the number 0, and follow each other by their keys.
            let round = match job.cell.choice_test() {
                Some(ChoiceTest::FewerKeys(divisor)) => (0, divisor),
                _ if job.cell.faults.is_empty() => (0, 1),
                _ => (job.trial, 1),
            };
            let test = tests.iter().position(|test| job.cell.choice_test() == Some(*test));
            (!job.control).then_some((candidate, round, test, job.trial))
        };
        Self {
            jobs: schedule(plan).into_iter().sorted_by_key(place).collect(),
            ruled_out: BTreeSet::new(),
        }
    }
}

impl TrialSource for Rounds<'_> {
    fn next(&mut self, _: &Ledger<'_>, _: &Admission) -> Result<Option<Batch>, Failure> {
        Batch::of(std::mem::take(&mut self.jobs))
    }

    fn drops(
        &mut self,
        job: &TrialSpec,
        done: &mut Ledger<'_>,
    ) -> Result<Option<Dropped>, Failure> {
        let name = job.cell.head.strategy_label();
        let is_repetition = job.trial > 1 && !job.cell.faults.is_empty();
        if !is_repetition && !job.cell.is_on_demand() {
            return Ok(None);
        }

        done.merge()?;
        let choice = done.choice();
        if !is_repetition {
            // A lighter load that has begun gets all its trials.
            let is_needed =
                done.last_trial(&job.cell) > 0 || choice.is_some_and(|it| it.overloads_host(name));
            return Ok((!is_needed).then_some(Dropped { note: None }));
        }

        Ok(choice.is_some_and(|it| it.rules_out(name)).then(|| {
            let is_news = self.ruled_out.insert(name.to_owned());
            Dropped { note: is_news.then(|| text!("progress-ruled-out", name)) }
        }))
    }
}
