//! The trial loop of a run: runs each trial on a testbed of its cell, checks it, and records its result.
//!
//! `Trials` asks its sources for batches. `queue` turns a batch into tasks, and the `scheduler` gives each
//! a `lane` once `Admission` finds room for it. `disturbance` tells whether a trial that ran beside others
//! counts. The trials of a `block` take turns in one lane. The checks of an audit and the schedules of an
//! exploration are tasks too.

mod block;
mod disturbance;
mod lane;
mod queue;
mod scheduler;

use std::cell::OnceCell;
use std::collections::VecDeque;
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::time::Duration;

use applications::process::instance::Instance;
use itertools::Itertools as _;
use plan::Plan;
use results::check::trial_result::TrialResult;
use system::failure::Failure;
use system::signals::Signals;
use trials::fleet::Fleet;
use trials::store::run_directory::{RUN_FILE, RunDirectory};
use trials::trial::progress::{Display, Loudness};
use trials::trial::spec::TrialSpec;

use self::lane::{Lane, Report};
use self::queue::{Schedule, Task, Work};
use crate::planning::estimates;
use crate::planning::overlap::{self, Overlap};
use crate::run::admission::Admission;
use crate::run::choice::Rounds;
use crate::run::judging::Ledger;
use crate::run::source::{self, Batch, TrialSource};
use crate::run::testbeds::Testbeds;

/// What all trials of a run share.
pub(super) struct Trials<'a> {
    pub(super) plan: &'a Plan,
    pub(super) directory: &'a RunDirectory,
    pub(super) testbeds: &'a mut Testbeds,
    pub(super) admission: &'a mut Admission,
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

impl<'a> Trials<'a> {
    /// Runs all trials (planned ones, then further ones or a capacity search), until one fails or
    /// the user interrupts.
    pub(super) async fn run(&mut self, ledger: &mut Ledger<'_>) -> Result<(), Failure> {
        if self.plan.effective.audit.is_some() {
            let checks = Box::pin(self.checks(ledger)).await?;
            self.run_tasks(checks, None, ledger).await?;
        }

        let sources: Vec<Box<dyn TrialSource>> = if self.plan.is_choice() {
            vec![Box::new(Rounds::of(self.plan))]
        } else {
            source::of_run(self.plan, self.directory)
        };
        for mut source in sources {
            while self.signals.exit().is_none()
                && let Some(Batch { trials, is_additional, note }) =
                    source.next(ledger, self.admission)?
            {
                if is_additional {
                    self.display.more(trials.len(), estimates::each_trial(self.plan));
                }
                self.tell(note);

                let outcome = self.run_batch(&trials, Some(&mut *source), ledger).await;
                // Merge the finished trials even if the batch stopped early.
                let merged = ledger.merge();
                outcome.and(merged.map_err(Failure::from))?;
            }
        }
        Ok(())
    }

    /// Runs the `jobs` that are not saved yet, and that their `source` still wants.
    pub(super) async fn run_batch(
        &mut self,
        jobs: &[TrialSpec],
        source: Option<&mut dyn TrialSource>,
        ledger: &mut Ledger<'_>,
    ) -> Result<(), Failure> {
        let queue = queue::of(self.plan, jobs, self.admission.jobs);
        self.run_tasks(queue, source, ledger).await
    }

    /// Runs the explored schedules `jobs`, each under its label. Returns their results, or none after an
    /// interrupt.
    pub(super) async fn explore(
        &mut self,
        jobs: Vec<(TrialSpec, String)>,
        ledger: &mut Ledger<'_>,
    ) -> Result<Option<Vec<TrialResult>>, Failure> {
        let schedule = |(job, label)| Rc::new(Schedule { job, label, result: OnceCell::new() });
        let schedules = jobs.into_iter().map(schedule).collect_vec();
        let tasks = schedules.iter().map(|schedule| {
            let cell = Rc::clone(&schedule.job.cell);
            Task {
                work: Work::Schedule(Rc::clone(schedule)),
                overlap: Overlap::of_schedule(self.plan, &cell),
                rate: overlap::rate(self.plan, &cell),
                cell,
                is_repeated: false,
            }
        });
        self.run_tasks(tasks.collect(), None, ledger).await?;
        Ok(schedules.iter().map(|it| it.result.get().cloned()).collect())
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
            admission: self.admission,
            fleet: self.fleet,
            program: self.program,
            signals: self.signals.clone(),
            display: self.display,
            loudness: self.loudness,
            clock_step_back_ns: self.clock_step_back_ns,
            compile_allowance: Duration::ZERO,
        }
    }

    /// A lane that runs alone.
    fn lane(&self) -> Lane<'a> {
        Lane {
            plan: self.plan,
            directory: self.directory,
            fleet: self.fleet,
            program: self.program,
            clock_step_back_ns: self.clock_step_back_ns,
            signals: self.signals.clone(),
            display: self.display.lane(),
            overlap: Overlap::Never,
            has_company: Rc::default(),
            report: Report::default(),
        }
    }

    /// Shows a `note`, unless the run is quiet.
    pub(super) fn tell(&self, note: Option<String>) {
        if let Some(note) = note.filter(|_| self.loudness == Loudness::Normal) {
            self.display.note(&note);
        }
    }

    /// Shows the violations of the run. Those of an experiment are no result of it.
    fn show_violations(&mut self, ledger: &Ledger<'_>) {
        if self.plan.effective.goal.is_none() {
            self.display.judged(ledger.violations());
        }
    }

    fn folder_of(&self, job: &TrialSpec) -> PathBuf {
        self.directory.trial(&job.cell.head.id, job.trial)
    }

    /// The tasks for the checks of an audit: one for each lock or endpoint. The trials of its cells follow.
    async fn checks(&mut self, ledger: &mut Ledger<'_>) -> Result<VecDeque<Task>, Failure> {
        let mut tasks = VecDeque::new();
        for (index, cell) in self.plan.cells.iter().enumerate() {
            let cell = Rc::new(cell.resolve()?);
            let overlap = Overlap::of_checks(self.plan, &cell);
            let rate = overlap::rate(self.plan, &cell);
            tasks.push_back(Task {
                work: Work::Checks(index),
                cell,
                overlap,
                rate,
                is_repeated: false,
            });
        }

        // The checks restart instances, and a starting JVM would take the CPUs from all other lanes.
        let mut is_shared = self.admission.jobs > 1 && tasks.len() > 1;
        if is_shared && tasks[0].overlap != Overlap::Never {
            let testbed = &mut self.testbeds.of(&tasks[0].cell).testbed;
            let starting = Box::pin(testbed.start_application(&tasks[0].cell));
            let mut signals = self.signals.clone();
            tokio::select! {
                warnings = starting => ledger.warn(warnings?),
                _ = signals.stop() => return Ok(VecDeque::new()),
            }
            is_shared = !testbed.application()?.instances.iter().any(Instance::is_on_jvm);
        }
        if !is_shared {
            for task in &mut tasks {
                task.overlap = Overlap::Never;
            }
        }
        Ok(tasks)
    }

    /// Enters the `report` of a lane that has done `work` into the `ledger`.
    fn record(
        &mut self,
        work: &Work,
        report: Report,
        ledger: &mut Ledger<'_>,
    ) -> Result<(), Failure> {
        let Report { warnings, failovers, result, findings, .. } = report;
        ledger.warn(warnings);
        ledger.warn_first(failovers.into_iter());

        let run_file = self.directory.path().join(RUN_FILE);
        match (work, result) {
            (Work::Checks(index), _) => {
                ledger.found(*index, findings);
                ledger.save(&run_file)?;
            }
            (Work::Trial(job), Some(result)) => {
                ledger.record(&job.cell, &self.folder_of(job), &result);
                self.show_violations(ledger);
                if let Some(run) = ledger.checkpoint(&run_file)? {
                    self.display.measured(run);
                }
            }
            (Work::Schedule(schedule), Some(result)) => {
                schedule.result.get_or_init(|| result);
            }
            _ => {}
        }
        Ok(())
    }
}
