//! Runs the trials of compared cells together, in turns.

use std::collections::BTreeSet;

use applications::running::Running;
use history::instruments::responses::{Recent, Responses};
use itertools::Itertools as _;
use rand::SeedableRng as _;
use rand::seq::SliceRandom as _;
use rand_xoshiro::Xoshiro256PlusPlus;
use strategies::clock::Moment;
use system::failure::Failure;
use text::message::text;
use trials::trial::delete_left_keys;
use trials::trial::sliced::SlicedTrial;
use trials::trial::sliced::rhythm::next_slice;
use trials::trial::spec::TrialSpec;
use trials::trial::stage::interruptible;

use super::Trials;
use super::lane::{Lane, READY};
use super::queue::Work;
use super::scheduler::Unmeasured;
use crate::run::jit::Compilers;
use crate::run::judging::Ledger;
use crate::run::testbeds;

impl Trials<'_> {
    /// Runs and checks what is `unmeasured` of a block. No other lane may be running.
    pub(super) async fn run_block(
        &mut self,
        mut lane: Lane<'_>,
        unmeasured: Vec<Unmeasured>,
        ledger: &mut Ledger<'_>,
    ) -> Result<(), Failure> {
        ledger.warn(testbeds::end_all(self.testbeds.retire(&BTreeSet::new())).await);
        for job in unmeasured.iter().flat_map(|it| it.replaced.iter().chain(&it.job)) {
            interruptible(
                self.signals.clone(),
                READY,
                self.testbeds.open(&job.cell, self.directory),
            )
            .await?;
        }
        for job in unmeasured.iter().flat_map(|it| &it.replaced) {
            delete_left_keys(&mut lane.context(&mut self.testbeds.of(&job.cell).testbed), job)
                .await?;
        }

        match &unmeasured.into_iter().filter_map(|it| it.job).collect_vec()[..] {
            [] => Ok(()),
            [job] => {
                let outcome = Box::pin(lane.run(self.testbeds.of(&job.cell), job)).await;
                self.record(&Work::Trial(job.clone()), lane.report, ledger).and(outcome)
            }
            jobs => Box::pin(self.run_sliced(&mut lane, jobs, ledger)).await,
        }
    }

    /// Runs and checks `jobs`, whose windows have the same length.
    async fn run_sliced(
        &mut self,
        lane: &mut Lane<'_>,
        jobs: &[TrialSpec],
        ledger: &mut Ledger<'_>,
    ) -> Result<(), Failure> {
        let mut trials = Vec::new();
        let mut outcome = self.connect(lane, jobs, &mut trials).await;
        ledger.warn(std::mem::take(&mut lane.report.warnings));
        if outcome.is_ok() {
            let count = jobs.len() - 1;
            let label = text!("trial-label-sliced", what = jobs[0].label(), count);
            lane.display
                .abbreviate(label.clone(), format!("{} +{count}", jobs[0].caption(self.plan)));
            lane.display.relabel(label);
            self.take_turns(lane, &mut trials, &jobs[0]).await;
        }

        if outcome.is_err() || self.signals.exit().is_some() {
            for trial in &mut trials {
                trial.load.stop().await;
            }
        }

        // Close every trial, also after a failure, because that deletes its keys.
        for (job, trial) in jobs.iter().zip(trials) {
            let closing = async {
                let servers = self.testbeds.of(&job.cell);
                let taken = trial.close(&mut lane.context(&mut servers.testbed)).await?;
                lane.check(servers, job, taken).await
            };
            let closed = Box::pin(closing).await;
            let report = std::mem::take(&mut lane.report);
            outcome =
                outcome.and(self.record(&Work::Trial(job.clone()), report, ledger)).and(closed);
        }
        outcome
    }

    /// Adds a trial for each of `jobs` to `trials`, until one fails.
    async fn connect<'j>(
        &mut self,
        lane: &mut Lane<'_>,
        jobs: &'j [TrialSpec],
        trials: &mut Vec<SlicedTrial<'j>>,
    ) -> Result<(), Failure> {
        // Warm-ups and resets need servers without clients.
        let mut drivers = Vec::new();
        for job in jobs {
            let servers = self.testbeds.of(&job.cell);
            lane.prepare(servers, job).await?;
            drivers.push(std::mem::take(&mut servers.testbed.drivers.active));
            servers.testbed.refresh(job.cell.network).await?;
        }

        for (job, drivers) in jobs.iter().zip(drivers) {
            let mut context = lane.context(&mut self.testbeds.of(&job.cell).testbed);
            context.testbed.drivers.active = drivers;
            trials.push(SlicedTrial::open(&mut context, job).await?);
        }
        Ok(())
    }

    /// Gives each trial one turn in every round: first its warm-up, then its slices.
    async fn take_turns(
        &mut self,
        lane: &mut Lane<'_>,
        trials: &mut [SlicedTrial<'_>],
        first: &TrialSpec,
    ) {
        let mut loads = trials.iter_mut().map(|trial| &mut trial.load).collect_vec();
        let mut pids = Vec::new();
        if !self.compile_allowance.is_zero() {
            for load in &loads {
                let testbed = &self.testbeds.of(&load.job.cell).testbed;
                pids.extend(testbed.pids().values().copied());
                pids.extend(testbed.application().into_iter().flat_map(Running::pids));
                pids.extend(load.drivers.iter().map(|driver| driver.pid));
            }
        }
        let compilers = Compilers::of(pids.into_iter().unique());

        let mut random = Xoshiro256PlusPlus::seed_from_u64(first.seed);
        let began = Moment::now();
        let mut recent = Recent::default();
        let mut left = first.measure;
        // The first round has no slice: it is the warm-up.
        let mut slice = None;
        while !left.is_zero() {
            loads.shuffle(&mut random);
            for load in &mut loads {
                // JIT compilation that the previous turn triggered must not slow down this one.
                self.signals.spare(compilers.wait(&mut self.compile_allowance)).await;
                let mut context = lane.context(&mut self.testbeds.of(&load.job.cell).testbed);
                match slice {
                    _ if context.signals.exit().is_some() => return,
                    Some(length) => load.measure(&mut context, length).await,
                    None => load.warm_up(&mut context).await,
                }
            }

            left = left.saturating_sub(slice.unwrap_or_default());
            // All trials get slices of the same length, which must suit the slowest of them.
            let shortest = loads.iter().map(|load| load.rhythm.shortest_slice()).max();
            slice = shortest.map(|shortest| next_slice(left, shortest));

            let granted = loads.iter().map(|load| load.granted()).sum();
            let since = Moment::now().since(began);
            let responses = loads.iter().map(|load| load.responses()).collect_vec();
            recent.note(since, Responses::sum(&responses));
            lane.display.show_last_second(&recent.last_second());
            lane.display.show(granted, since, None);
        }
    }
}
