//! Runs candidates as trials, on one testbed that has the proxies and clocks for all of them.

use std::fs;
use std::rc::Rc;
use std::time::Duration;

use anyhow::{Context as _, anyhow};
use plan::{Network, Plan};
use results::check::trial_result::TrialResult;
use strategies::clock::Moment;
use system::exit::Exit;
use system::failure::Failure;
use text::message::text;
use trials::trial;
use trials::trial::schedule::{Job, seed_of};
use trials::trial::spec::TrialSpec;
use trials::trial::stage::interruptible;
use trials::trial::{Taken, footprint};

use crate::run::explore::candidate::Candidate;
use crate::run::explore::space::Space;
use crate::run::testbeds::Testbeds;
use crate::run::trials::Trials;
use crate::run::{judging, limits};

/// A candidate runs as a trial of the audit's cell, so that `lockbench clean` can derive its keys.
/// Its number is above this one, out of the sequence that results are read from.
const FIRST_TRIAL: u32 = 1000;

pub(super) struct Runner<'a, 'b> {
    audit: &'a mut Trials<'b>,
    space: &'a Space,
    /// The index of the lock's cell.
    index: usize,
    testbeds: Testbeds,
    network: Option<Network>,
    trial: u32,
    /// When the exploration of all locks is expected to end.
    end: Moment,
}

impl<'a, 'b> Runner<'a, 'b> {
    pub(super) async fn start(
        audit: &'a mut Trials<'b>,
        space: &'a Space,
        index: usize,
        end: Moment,
    ) -> Result<Self, Failure> {
        let mut plan = space.widest()?;
        if space.is_masked() {
            plan.backends = audit.plan.backends.clone();
        }
        limits::raise_open_files(&plan)?;
        let logs = format!("logs/explore-{}", index + 1);
        let starting = Testbeds::start(&plan, audit.program, audit.directory, &logs);
        let testbeds = interruptible(audit.signals.clone(), "the exploration", starting).await?;
        let network = plan.networks().pop_first();
        Ok(Self { audit, space, index, testbeds, network, trial: FIRST_TRIAL, end })
    }

    /// Runs `candidate` as its scenario runs trial number `trial`, and removes its files. `label`
    /// names it in the progress display. Fails if the user interrupts.
    pub(super) async fn run(
        &mut self,
        candidate: &Candidate,
        trial: u32,
        label: &str,
    ) -> Result<TrialResult, Failure> {
        let plan = self.space.plan(candidate).context("a schedule is not a valid scenario")?;
        let job = self.job(&plan, trial)?;
        let mut lane = self.audit.lane();
        let mut context = lane.context(&mut self.testbeds.of(&job.cell).testbed);
        context.display.more(1, self.end.since(Moment::now()).max(job.measure));
        context.display.begin(format!("{}: {label}", job.cell.head.strategy), Duration::ZERO);

        let preparing = async { Ok(context.testbed.drivers.check_out(&job.cell).await?) };
        interruptible(context.signals.clone(), "the drivers were ready", preparing).await?;
        let Taken { hopeless, .. } = trial::run_spec(&mut context, &job, None).await?;
        context.testbed.drivers.check_in(&job.cell);

        let folder = context.directory.trial(&job.cell.head.id, job.trial);
        let checked = judging::judge_aside(&folder).await?;
        if !footprint::is_uncleaned(&folder) {
            fs::remove_dir_all(&folder)
                .with_context(|| format!("could not remove {}", folder.display()))?;
        }

        match hopeless.or_else(|| context.signals.exit().map(|_| text!("partial-interrupted"))) {
            Some(why) => Err(Failure {
                exit: Exit::Partial,
                error: anyhow!(text!("stopped-exploring", why)),
            }),
            None => Ok(checked.result),
        }
    }

    fn job(&mut self, plan: &Plan, trial: u32) -> Result<TrialSpec, Failure> {
        let mut cell = plan.cells[0].clone();
        cell.head.id.clone_from(&self.space.cell.head.id);
        cell.network = self.network;
        self.trial += 1;
        let job = Job {
            cell: &cell,
            control: false,
            trial: self.trial,
            tag: self.index.to_string(),
            warmup: plan.warmup,
            measure: plan.measure,
            seed: seed_of(plan, trial),
        };
        Ok(TrialSpec::new(job, Rc::new(cell.resolve()?)))
    }

    /// Stops the servers. Their warnings about other clients are dropped, because they would count
    /// the audit's own testbed, which makes the same check.
    pub(super) async fn end(self) {
        self.testbeds.end().await;
    }
}
