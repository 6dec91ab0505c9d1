//! The trial loop of a run: runs each trial on the testbed of its cell, checks it, and records its
//! result.

mod block;

use std::collections::BTreeMap;
use std::path::Path;
use std::time::Duration;

use anyhow::anyhow;
use audit::application;
use audit::runner::audit;
use plan::{Cell, Keep, Plan};
use results::run::scenario::audit::AuditSettings;
use strategies::strategy::Role;
use system::exit::Exit;
use system::failure::Failure;
use system::signals::Signals;
use text::message::{message, text};
use tracing::debug;
use trials::fleet::Fleet;
use trials::store::run_directory::{RUN_FILE, RunDirectory};
use trials::trial;
use trials::trial::Taken;
use trials::trial::monitor::stops;
use trials::trial::progress::{Display, Loudness};
use trials::trial::schedule::seed_of;
use trials::trial::spec::TrialSpec;
use trials::trial::stage::{TrialContext, interruptible};

use crate::planning::estimates::OVERHEAD;
use crate::planning::{cleanup_time, estimates};
use crate::run::capacity::estimate;
use crate::run::choice::Rounds;
use crate::run::judging::{self, Ledger, reuse};
use crate::run::source::{self, Batch, Remaining, TrialSource};
use crate::run::testbeds::{Servers, Testbeds};
use crate::run::{disk, drivers, warmup};

/// What all trials of a run share.
pub(super) struct Trials<'a> {
    pub(super) plan: &'a Plan,
    pub(super) directory: &'a RunDirectory,
    pub(super) testbeds: &'a mut Testbeds,
    /// The load hosts; `None` if the load is generated locally.
    pub(super) fleet: Option<&'a Fleet>,
    pub(super) program: &'a Path,
    pub(super) signals: Signals,
    pub(super) display: &'a mut Display,
    pub(super) loudness: Loudness,
    pub(super) clock_step_back_ns: u64,
    /// How much longer the slices of this run may wait for JIT compilers.
    pub(super) compile_allowance: Duration,
}

impl Trials<'_> {
    /// Runs all trials (planned ones, then further ones or a capacity search), until one fails or
    /// the user interrupts.
    pub(super) async fn run(&mut self, ledger: &mut Ledger<'_>) -> Result<(), Failure> {
        if let Some(settings) = self.plan.effective.audit.clone() {
            Box::pin(self.check_properties(&settings, ledger)).await?;
        }

        let sources: Vec<Box<dyn TrialSource>> = if self.plan.is_choice() {
            vec![Box::new(Rounds::of(self.plan))]
        } else {
            source::of_run(self.plan, self.directory)
        };
        for mut source in sources {
            while self.signals.exit().is_none()
                && let Some(Batch { trials, is_additional, note, remaining }) =
                    source.next(ledger)?
            {
                if is_additional {
                    self.display.more(trials.len(), estimates::each_trial(self.plan));
                }
                if let Some(Remaining { trials, time }) = remaining {
                    self.display.expect(trials, time);
                }
                if let Some(note) = note
                    && self.loudness == Loudness::Normal
                {
                    self.display.note(&note);
                }

                let outcome = self.run_batch(&trials, ledger).await;
                // Merge the finished trials even if the batch stopped early.
                let merged = ledger.merge();
                outcome.and(merged.map_err(Failure::from))?;
            }
        }
        Ok(())
    }

    /// The same servers and display, for the trials of another `plan` in its own `directory`.
    pub(super) fn nested<'n>(
        &'n mut self,
        plan: &'n Plan,
        directory: &'n RunDirectory,
    ) -> Trials<'n> {
        Trials {
            plan,
            directory,
            testbeds: self.testbeds,
            fleet: self.fleet,
            program: self.program,
            signals: self.signals.clone(),
            display: self.display,
            loudness: self.loudness,
            clock_step_back_ns: self.clock_step_back_ns,
            compile_allowance: Duration::ZERO,
        }
    }

    /// Runs the checks of an audit on each lock. The trials of its cells follow.
    async fn check_properties(
        &mut self,
        settings: &AuditSettings,
        ledger: &mut Ledger<'_>,
    ) -> Result<(), Failure> {
        let plan = self.plan;
        let run_file = self.directory.path().join(RUN_FILE);
        for (number, cell) in plan.cells.iter().enumerate() {
            if self.signals.exit().is_some() {
                break;
            }

            let (mut context, _) = self.context(cell, None);
            let tag = number.to_string();
            let resolved = cell.resolve()?;
            let found = &mut |it| ledger.found(it);
            if resolved.application().is_some() {
                let warnings =
                    application::audit(&mut context, plan, settings, &resolved, found).await?;
                ledger.warn(warnings);
            } else {
                audit(&mut context, plan, settings, cell, &tag, found).await?;
            }
            ledger.save(&run_file)?;
        }
        Ok(())
    }

    /// What a trial of `cell` runs with, and the process ids that its servers had at their warm-up.
    /// `other` replaces the testbeds of the run.
    pub(super) fn context<'c>(
        &'c mut self,
        cell: &Cell,
        other: Option<&'c mut Testbeds>,
    ) -> (TrialContext<'c>, &'c BTreeMap<String, u32>) {
        let Servers { testbed, processes, .. } = other.unwrap_or(self.testbeds).of(cell);
        let context = TrialContext {
            directory: self.directory,
            testbed,
            program: self.program,
            signals: &mut self.signals,
            display: self.display,
            slo_response: self.plan.slo_response,
            scenario: &self.plan.effective,
            neighbour: self.plan.neighbour,
            clock_step_back_ns: self.clock_step_back_ns,
        };
        (context, processes)
    }

    /// Runs the `jobs` that are not saved yet, block by block. A block with several of them runs in
    /// slices.
    pub(super) async fn run_batch(
        &mut self,
        jobs: &[TrialSpec],
        ledger: &mut Ledger<'_>,
    ) -> Result<(), Failure> {
        let plan = self.plan;
        let mut previous_duration = Duration::ZERO;
        for block in source::blocks(plan, jobs) {
            let mut wanted = Vec::new();
            for job in block {
                if let Some(search) = estimate::remaining(plan, self.directory)? {
                    self.display.searching(search);
                }
                self.display.abbreviate(job.label(), job.caption(plan));
                self.display.begin(job.label(), previous_duration);
                if self.signals.exit().is_some() {
                    return Ok(());
                }

                let switching = self.testbeds.switch_to(&job.cell, self.directory);
                ledger.warn(
                    interruptible(self.signals.clone(), "the servers were ready", switching)
                        .await?,
                );

                let (mut context, _) = self.context(&job.cell, None);
                wanted.extend(Box::pin(unmeasured(&mut context, plan, job, ledger)).await?);

                // The display subtracts this estimate from the remaining time when the next trial
                // begins.
                let quiet = if job.control { Duration::ZERO } else { plan.quiet() };
                let window = job.measure.saturating_sub(job.cell.spare_time());
                previous_duration = quiet + job.warmup + window + OVERHEAD;
                previous_duration += cleanup_time::of(&job.cell, plan.backends_of(&job.cell));
            }

            match &wanted[..] {
                [] => {}
                [job] => Box::pin(self.run_whole(job, ledger)).await?,
                jobs => Box::pin(self.run_sliced(jobs, ledger)).await?,
            }
        }
        Ok(())
    }

    async fn run_whole(&mut self, job: &TrialSpec, ledger: &mut Ledger<'_>) -> Result<(), Failure> {
        if let Err(failure) = self.prepare(job, ledger).await {
            // A round of warm-up that a rule of `stop-on` ended takes the place of the trial.
            let folder = self.directory.trial(&job.cell.head.id, job.trial);
            if stops::is_stopped(&folder) {
                ledger.record(&job.cell, &folder, &judging::judge_aside(&folder).await?.result);
            }
            return Err(failure);
        }

        let fleet = self.fleet;
        let (mut context, _) = self.context(&job.cell, None);
        let taken = trial::run_spec(&mut context, job, fleet).await?;
        self.check(job, taken, ledger).await
    }

    /// Starts and warms up the application or the drivers of `job`, and warms up its servers if
    /// they were started for it.
    async fn prepare(&mut self, job: &TrialSpec, ledger: &mut Ledger<'_>) -> Result<(), Failure> {
        let warming = async { Ok(self.testbeds.of(&job.cell).warm(self.display).await) };
        ledger.warn(interruptible(self.signals.clone(), "the servers were ready", warming).await?);

        let plan = self.plan;
        let fleet = self.fleet;
        let context = &mut self.context(&job.cell, None).0;
        ledger.warn(Box::pin(warmup::application::prepare(context, plan, job)).await?);
        ledger.warn(context.testbed.company().await);

        if let Some(fleet) = fleet {
            Box::pin(drivers::warm_remote(context, plan, job, fleet)).await?;
        } else {
            let signals = context.signals.clone();
            let preparing = async { Ok(drivers::prepare(context, plan, job).await?) };
            let prepared = interruptible(signals, "the drivers were ready", preparing).await;
            drivers::clean_warmup(context, job, prepared.is_ok()).await;
            prepared?;
        }
        Ok(())
    }

    /// Returns the drivers of a saved trial to their pool, checks the trial, and records its
    /// result.
    async fn check(
        &mut self,
        job: &TrialSpec,
        Taken { facts, hopeless, warnings }: Taken,
        ledger: &mut Ledger<'_>,
    ) -> Result<(), Failure> {
        let plan = self.plan;
        let (context, processes) = self.context(&job.cell, None);
        let folder = context.directory.trial(&job.cell.head.id, job.trial);

        if drivers::are_renewed(plan, &job.cell) {
            context.testbed.drivers.active.clear();
        }
        context.testbed.drivers.check_in(&job.cell);

        ledger.warn(warnings);
        let failovers = context.testbed.take_failovers();
        ledger.warn_first(
            failovers
                .iter()
                .map(|it| message!("run-during-trial", what = it, what_trial = job.label())),
        );
        ledger.warn(Vec::from_iter(warmup::restart_warning(context.testbed, processes, &job.cell)));

        debug!("checking the histories");
        let checked = judging::judge_aside(&folder).await?;
        if !job.control && job.cell.entry.role != Role::NoLock {
            context.display.judged(judging::violations(&checked, &job.cell));
        }
        if plan.keep == Keep::Violations {
            judging::drop_clean_histories(&folder, &facts, &checked)?;
        }

        ledger.record(&job.cell, &folder, &checked.result);
        if let Some(run) = ledger.checkpoint(&context.directory.path().join(RUN_FILE))? {
            context.display.measured(run);
        }
        if context.signals.exit().is_none() {
            context.signals.spare(disk::compress(&folder, &facts)).await;
        }

        match hopeless {
            // With the disk full or a server gone, further trials would measure nothing.
            Some(why) => {
                Err(Failure { exit: Exit::Partial, error: anyhow!(text!("stopped-because", why)) })
            }
            None => stops::end_run_if_stopped(&folder),
        }
    }
}

/// The trial to run for `job`; `None` if a saved one takes its place. Each replaced trial moves the
/// later ones of its cell up by one number.
async fn unmeasured(
    context: &mut TrialContext<'_>,
    plan: &Plan,
    job: &TrialSpec,
    ledger: &mut Ledger<'_>,
) -> Result<Option<TrialSpec>, Failure> {
    let mut job = job.clone();
    while job.probe.is_none() {
        let next = ledger.last_trial(&job.cell) + 1;
        if !job.control && next > job.trial {
            job.trial = next;
            job.seed = seed_of(plan, next);
        }

        let folder = context.directory.trial(&job.cell.head.id, job.trial);
        let Some(checked) = reuse::keep(&folder, &job.cell, job.control)? else { break };
        ledger.record(&job.cell, &folder, &checked.result);
        if checked.result.partial.is_none() {
            return Ok(None);
        }

        // The saved trial ended early and is replaced, so try the next number.
        trial::delete_left_keys(context, &job).await?;
    }
    Ok(Some(job))
}
