//! The steps of one trial on a borrowed testbed: from the start of its servers to its checked result.

use std::cell::Cell as Flag;
use std::fs;
use std::path::Path;
use std::rc::Rc;
use std::time::Duration;

use anyhow::{Context as _, anyhow};
use audit::application;
use audit::runner::audit;
use history::trial::TrialFacts;
use plan::resolved::ResolvedCell;
use plan::{Keep, Plan};
use results::audit::Finding;
use results::check::trial_result::TrialResult;
use results::run::scenario::audit::AuditSettings;
use strategies::clock::Moment;
use system::exit::Exit;
use system::failure::Failure;
use system::process::descendants::cpu_time;
use system::signals::Signals;
use text::message::{Message, message, text};
use tokio::task::spawn_blocking;
use tracing::debug;
use trials::fleet::Fleet;
use trials::store::run_directory::RunDirectory;
use trials::testbed::Testbed;
use trials::trial::monitor::stops;
use trials::trial::progress::Display;
use trials::trial::spec::TrialSpec;
use trials::trial::stage::{TrialContext, interruptible};
use trials::trial::{self, Taken, footprint};

use super::disturbance::is_disturbed;
use crate::planning::overlap::{self, Overlap};
use crate::run::judging::reuse;
use crate::run::testbeds::{Loan, Servers};
use crate::run::{disk, drivers, judging, warmup};

/// The cores that the controller needs for a trial, mostly for its pings and samples.
const CONTROLLER_CORES: f64 = 0.03;

/// Completes the message that says at which point an interrupt stopped the run.
pub(super) const READY: &str = "the servers were ready";

/// What runs one trial at a time.
pub(super) struct Lane<'a> {
    pub(super) plan: &'a Plan,
    pub(super) directory: &'a RunDirectory,
    pub(super) fleet: Option<&'a Fleet>,
    pub(super) program: &'a Path,
    pub(super) clock_step_back_ns: u64,
    pub(super) signals: Signals,
    pub(super) display: Display,
    pub(super) overlap: Overlap,
    /// Whether another lane has run beside it.
    pub(super) has_company: Rc<Flag<bool>>,
    pub(super) report: Report,
}

/// What a lane has for the ledger.
#[derive(Default)]
pub(super) struct Report {
    pub(super) warnings: Vec<Message>,
    /// The warnings that come before all others.
    pub(super) failovers: Vec<Message>,
    pub(super) result: Option<TrialResult>,
    /// The findings of the checks of an audit.
    pub(super) findings: Vec<Finding>,
    /// The cores that its trial took.
    pub(super) cores: Option<f64>,
    /// Whether other trials may have changed its result, so that it must be repeated alone.
    pub(super) is_disturbed: bool,
}

impl Lane<'_> {
    /// What a trial on `testbed` runs with.
    pub(super) fn context<'c>(&'c mut self, testbed: &'c mut Testbed) -> TrialContext<'c> {
        TrialContext {
            directory: self.directory,
            testbed,
            program: self.program,
            signals: &mut self.signals,
            display: &mut self.display,
            slo_response: self.plan.slo_response,
            scenario: &self.plan.effective,
            neighbour: self.plan.neighbour,
            clock_step_back_ns: self.clock_step_back_ns,
        }
    }

    /// The servers of `loan`, which are started if they are not running.
    pub(super) async fn open(&self, loan: Loan) -> Result<Servers, Failure> {
        match loan {
            Loan::Running(servers) => Ok(*servers),
            Loan::Unstarted(blueprint) => {
                interruptible(self.signals.clone(), READY, blueprint.start(self.directory)).await
            }
        }
    }

    /// Runs the checks of an audit with `settings` on `cell`, which has this `index` in the plan.
    pub(super) async fn check_properties(
        &mut self,
        servers: &mut Servers,
        settings: &AuditSettings,
        (index, cell): (usize, &ResolvedCell),
    ) -> Result<(), Failure> {
        let plan = self.plan;
        let mut findings = Vec::new();
        let found = &mut |finding| findings.push(finding);
        let context = &mut self.context(&mut servers.testbed);

        let warnings = if cell.application().is_some() {
            application::audit(context, plan, settings, cell, found).await
        } else {
            audit(context, plan, settings, cell, &index.to_string(), found)
                .await
                .map(|()| Vec::new())
        };
        self.report.findings = findings;
        self.report.warnings.extend(warnings?);
        Ok(())
    }

    /// Runs and checks `job`.
    pub(super) async fn run(
        &mut self,
        servers: &mut Servers,
        job: &TrialSpec,
    ) -> Result<(), Failure> {
        if let Err(failure) = self.prepare(servers, job).await {
            // A round of warm-up that a rule of `stop-on` ended takes the place of the trial.
            let folder = self.directory.trial(&job.cell.head.id, job.trial);
            if stops::is_stopped(&folder) {
                self.report.result = Some(judging::judge_aside(&folder).await?.result);
            }
            return Err(failure);
        }

        let taken = self.take(servers, job, self.fleet).await?;
        self.check(servers, job, taken).await
    }

    /// Runs and checks the explored schedule `job`, and removes its files. Fails if the user interrupts.
    pub(super) async fn explore(
        &mut self,
        servers: &mut Servers,
        job: &TrialSpec,
    ) -> Result<(), Failure> {
        let signals = self.signals.clone();
        let preparing = async { Ok(servers.testbed.drivers.check_out(&job.cell).await?) };
        interruptible(signals, "the drivers were ready", preparing).await?;
        let Taken { hopeless, .. } = self.take(servers, job, None).await?;
        servers.testbed.drivers.check_in(&job.cell);

        let folder = self.directory.trial(&job.cell.head.id, job.trial);
        let checked = judging::judge_aside(&folder).await?;
        if !footprint::is_uncleaned(&folder) {
            fs::remove_dir_all(&folder)
                .with_context(|| format!("could not remove {}", folder.display()))?;
        }

        if let Some(why) =
            hopeless.or_else(|| self.signals.exit().map(|_| text!("partial-interrupted")))
        {
            let error = anyhow!(text!("stopped-exploring", why));
            return Err(Failure { exit: Exit::Partial, error });
        }
        self.report.is_disturbed = self.has_company.get() && checked.result.partial.is_some();
        self.report.result = Some(checked.result);
        Ok(())
    }

    /// Runs and saves `job`, and notes the cores that it took.
    async fn take(
        &mut self,
        servers: &mut Servers,
        job: &TrialSpec,
        fleet: Option<&Fleet>,
    ) -> Result<Taken, Failure> {
        let processes = servers.testbed.processes();
        let before = (Moment::now(), cpu_time(&processes));
        let taken = trial::run_spec(&mut self.context(&mut servers.testbed), job, fleet).await?;

        let used = cpu_time(&processes).saturating_sub(before.1);
        let of_servers = used.div_duration_f64(Moment::now().since(before.0));
        self.report.cores = Some(of_servers + cores_of_agents(&taken.facts) + CONTROLLER_CORES);
        Ok(taken)
    }

    /// Warms up the servers of `job` if it is timed, and starts and warms up its application or its drivers.
    pub(super) async fn prepare(
        &mut self,
        servers: &mut Servers,
        job: &TrialSpec,
    ) -> Result<(), Failure> {
        if !overlap::is_untimed(&job.cell) {
            let warming = async { Ok(servers.warm(&mut self.display).await) };
            let warmups = interruptible(self.signals.clone(), READY, warming).await?;
            self.report.warnings.extend(servers.warnings(&warmups));
        }

        let Self { plan, fleet, .. } = *self;
        let context = &mut self.context(&mut servers.testbed);
        let mut warnings = Box::pin(warmup::application::prepare(context, plan, job)).await?;
        warnings.extend(context.testbed.company().await);

        let prepared = if let Some(fleet) = fleet {
            Box::pin(drivers::warm_remote(context, plan, job, fleet)).await
        } else {
            let signals = context.signals.clone();
            let preparing = async { Ok(drivers::prepare(context, plan, job).await?) };
            let prepared = interruptible(signals, "the drivers were ready", preparing).await;
            drivers::clean_warmup(context, job, prepared.is_ok()).await;
            prepared
        };
        self.report.warnings.extend(warnings);
        prepared
    }

    /// Returns the drivers of a saved trial to their pool, and checks the trial.
    pub(super) async fn check(
        &mut self,
        servers: &mut Servers,
        job: &TrialSpec,
        Taken { facts, hopeless, mut warnings }: Taken,
    ) -> Result<(), Failure> {
        let Servers { testbed, processes, .. } = servers;
        let folder = self.directory.trial(&job.cell.head.id, job.trial);
        if drivers::are_renewed(self.plan, &job.cell) {
            testbed.drivers.active.clear();
        }
        testbed.drivers.check_in(&job.cell);

        let during = |what: &String| message!("run-during-trial", what, what_trial = job.label());
        self.report.failovers.extend(testbed.take_failovers().iter().map(during));
        warnings.extend(warmup::restart_warning(testbed, processes, &job.cell));

        debug!("checking the histories");
        let mut checked = judging::judge_aside(&folder).await?;
        let is_interrupted = self.signals.exit().is_some() && facts.partial.is_some();
        self.report.is_disturbed = self.has_company.get()
            && !is_interrupted
            && is_disturbed(self.overlap, &job.cell, &facts, &checked.result);
        if self.report.is_disturbed {
            // A resumed run must not keep it either.
            let folder = folder.clone();
            let cell = job.cell.saved.clone();
            let withdrawing = move || reuse::withdraw(&folder, &cell, text!("partial-disturbed"));
            checked = spawn_blocking(withdrawing).await.context("the checker failed")??;
        } else {
            self.report.warnings.extend(warnings);
        }

        let dropped = match self.plan.keep {
            Keep::Violations => judging::drop_clean_histories(&folder, &facts, &checked),
            Keep::All => Ok(()),
        };
        self.report.result = Some(checked.result);
        dropped?;
        if self.signals.exit().is_none() {
            self.signals.spare(disk::compress(&folder, &facts)).await;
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

/// The cores that the agents of a trial took within its window.
fn cores_of_agents(facts: &TrialFacts) -> f64 {
    let used = Duration::from_micros(facts.agents.iter().filter_map(|it| it.cpu_us).sum());
    let window = Duration::from_nanos(facts.window_end.saturating_sub(facts.window_start).max(1));
    used.div_duration_f64(window)
}
