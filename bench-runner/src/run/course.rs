//! What a run and an audit within it have in common: start the servers, run and check the trials, and
//! stop the servers.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};

use anyhow::anyhow;
use applications::preflight;
use futures_util::stream::{FuturesUnordered, StreamExt as _};
use plan::Plan;
use servers::backends::redis::external::memory_watch;
use strategies::strategy::ServerAddress;
use system::exit::Exit;
use system::failure::Failure;
use system::machine::Machine;
use system::signals::Signals;
use text::message::text;
use trials::fleet::Fleet;
use trials::store::run_directory::{RUN_FILE, RunDirectory};
use trials::trial::progress::{Display, Loudness};
use trials::trial::stage::interruptible;

use crate::planning::estimates;
use crate::run::admission::Admission;
use crate::run::environment::Environment;
use crate::run::judging::Ledger;
use crate::run::testbeds::Testbeds;
use crate::run::trials::Trials;
use crate::run::{advice, cleanup, drivers, explore, source};

/// What is to be run, and how.
#[derive(Debug, Clone)]
pub struct Order<'a> {
    /// The plan to run.
    pub plan: &'a Plan,
    /// The scenario as its author wrote it, without secrets.
    pub scenario: &'a str,
    /// Where runs are kept; the default folder if `None`.
    pub out: Option<&'a Path>,
    /// The run to resume; `None` starts a new one.
    pub resume: Option<&'a Path>,
    /// The address of the metrics endpoint, if enabled.
    pub metrics: Option<SocketAddr>,
    /// The most trials that run at once.
    pub jobs: usize,
    /// Whether progress is shown.
    pub loudness: Loudness,
    /// The `lockbench` executable, which is started again as the supervisor (the process that owns
    /// the managed servers) and as the agents (the load processes).
    pub program: PathBuf,
}

/// An order, and where it runs.
#[derive(Clone, Copy)]
pub(super) struct Course<'a, 'p> {
    pub(super) order: &'a Order<'p>,
    pub(super) directory: &'a RunDirectory,
    /// The load hosts; `None` if the load is generated locally.
    pub(super) fleet: Option<&'a Fleet>,
    pub(super) signals: &'a Signals,
}

pub(super) fn display_of(order: &Order<'_>) -> Display {
    let Order { plan, loudness, jobs, .. } = *order;
    let mut display =
        Display::new(loudness, source::planned(plan).len(), estimates::duration(plan, jobs));
    display.percentile = plan.effective.slo_percentile();
    display
}

impl<'p> Course<'_, 'p> {
    /// Returns the results, and the failure that ended the trials early, if any. Calls `begun` once
    /// the directory has a result.
    pub(super) async fn follow(
        self,
        display: &mut Display,
        begun: impl FnOnce(),
    ) -> Result<(Ledger<'p>, Option<Failure>), Failure> {
        let Self { order, directory, fleet, signals } = self;
        let plan = order.plan;
        let starting = async {
            drivers::build(plan, display, fleet).await?;
            let testbeds = Testbeds::start(plan, &order.program, directory, "logs").await?;
            preflight::check_accounts(plan).await?;
            Ok(testbeds)
        };
        let started = interruptible(signals.clone(), "anything was measured", starting).await;
        cleanup::after_interrupt(directory, plan, signals).await;
        let testbeds = started?;

        let limited = testbeds.limited_in_memory();
        let loading = Box::pin(self.load(testbeds, display, begun));
        let (loaded, out_of_memory) = within_memory(&limited, signals, loading).await;
        let (mut ledger, stopped) = loaded?;

        let stopped = out_of_memory.or(stopped);
        ledger.warn(stopped.iter().map(Failure::in_one_line).collect());
        Ok((ledger, stopped))
    }

    /// Warms up the `testbeds`, runs the trials on them, and stops them.
    async fn load(
        self,
        mut testbeds: Testbeds,
        display: &mut Display,
        begun: impl FnOnce(),
    ) -> Result<(Ledger<'p>, Option<Failure>), Failure> {
        let Self { order, directory, fleet, signals } = self;
        let plan = order.plan;

        let mut environment = Environment::of(testbeds.first()).await?;
        environment.hosts = fleet.map(Fleet::machines);
        let mut interrupt = signals.clone();
        tokio::select! {
            () = testbeds.warm(display, &mut environment) => {}
            _ = interrupt.stop() => {}
        }

        let mut ledger = Ledger::new(plan, directory.journal(), &environment)?;
        ledger.follow(directory.path())?;
        let run_file = directory.path().join(RUN_FILE);
        // Save now, so that a run killed in its first trial can be reported. A resumed run keeps its
        // existing result.
        if !run_file.exists() {
            ledger.save(&run_file)?;
        }
        begun();

        let mut trials = Trials {
            plan,
            directory,
            testbeds: &mut testbeds,
            admission: &mut Admission::new(Machine::this(), order.jobs),
            fleet,
            program: &order.program,
            signals: signals.clone(),
            display,
            loudness: order.loudness,
            clock_step_back_ns: environment.clock_step_back_ns.unwrap_or(0),
            compile_allowance: plan.server_warmup / 2,
        };
        let stopped = Box::pin(measure(&mut trials, &mut ledger, &environment)).await.err();

        display.end();
        ledger.warn(testbeds.end().await);
        Ok((ledger, stopped))
    }
}

/// Runs `work` to its end. If one of the `deployments` runs out of memory meanwhile, this stops the run as
/// an interrupt does, and also returns that failure.
async fn within_memory<T>(
    deployments: &[ServerAddress],
    signals: &Signals,
    mut work: impl Future<Output = T> + Unpin,
) -> (T, Option<Failure>) {
    let mut watches: FuturesUnordered<_> = deployments.iter().map(memory_watch::watch).collect();
    let why = tokio::select! {
        done = &mut work => return (done, None),
        Some(why) = watches.next() => why,
    };
    drop(watches);

    let error = anyhow!(text!("redis-memory-remedy", why));
    signals.request_stop(Exit::Partial, why);
    (work.await, Some(Failure { exit: Exit::Partial, error }))
}

/// Runs the trials of the plan, and then those that their results call for.
async fn measure(
    trials: &mut Trials<'_>,
    ledger: &mut Ledger<'_>,
    environment: &Environment,
) -> Result<(), Failure> {
    trials.run(ledger).await?;
    Box::pin(explore::run(trials, ledger)).await?;
    Box::pin(advice::run(trials, ledger, environment)).await
}
