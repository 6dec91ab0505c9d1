//! The main sequence of a run: create the directory, start servers, run and check trials, report,
//! and exit.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, anyhow};
use results::capacity::PROBE_FILE;
use results::report::model::View;
use serde_json::Value;
use strategies::strategy::Role;

use crate::ceilings;
use crate::exit::Exit;
use crate::failure::{Failure, Misuse};
use crate::fleet::Fleet;
use crate::fleet::broker::BrokerArgs;
use crate::os::signals::Signals;
use crate::os::terminal;
use crate::plan::{Keep, Plan};
use crate::run::capacity::plan::widest;
use crate::run::cleanup;
use crate::run::disk::{self, Reserve};
use crate::run::drivers;
use crate::run::environment::Environment;
use crate::run::judging::{self, Ledger};
use crate::run::limits;
use crate::run::metrics_server::MetricsServer;
use crate::run::output;
use crate::run::source::{self, Batch};
use crate::run::testbeds::Testbeds;
use crate::run::warmup;
use crate::store::run_directory::write_json;
use crate::store::run_directory::{DEFAULT_OUT, RUN_FILE, RunDirectory, SCENARIO_FILE};
use crate::trial::progress::{Display, Loudness};
use crate::trial::spec::TrialSpec;
use crate::trial::{self, Stage, Taken};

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
    /// Whether progress is shown.
    pub loudness: Loudness,
    /// The binary `lockbench`, for supervisor and agents.
    pub program: PathBuf,
}

/// Runs a plan, saves everything in the run directory, and returns the exit status.
pub async fn execute(order: Order<'_>, signals: Signals) -> Result<Exit, Failure> {
    execute_with(order, signals, View::default(), None).await
}

/// Like `execute`. With a `broker`, first claims the load hosts there, and releases them however
/// the run ends.
pub(crate) async fn execute_with(
    order: Order<'_>,
    signals: Signals,
    view: View,
    broker: Option<&BrokerArgs>,
) -> Result<Exit, Failure> {
    let Some(broker) = broker else {
        limits::raise_open_files(&widest(order.plan))?;
        return Box::pin(execute_on(None, order, signals, view)).await;
    };
    let failure = |error: anyhow::Error| {
        if error.is::<Misuse>() { Failure::usage(error) } else { error.into() }
    };
    let claiming = async { Fleet::claim(broker, order.plan).await.map_err(failure) };
    let fleet = interruptible(signals.clone(), "the hosts were found", claiming).await?;
    let exit = Box::pin(execute_on(Some(&fleet), order, signals, view)).await;
    fleet.release().await;
    exit
}

async fn execute_on(
    fleet: Option<&Fleet>,
    order: Order<'_>,
    signals: Signals,
    view: View,
) -> Result<Exit, Failure> {
    let mut display =
        Display::new(order.loudness, source::planned(order.plan).len(), order.plan.duration());
    let _metrics = serve_metrics(&order, &display).await?;
    let directory = open(&order)?;
    let mut plan = ceilings::metered(&directory.with_saved_rules(order.plan)?)?;
    display.warn_once(ceilings::warnings(&plan));
    plan.warnings.extend(ceilings::warnings(&plan));
    let order = Order { plan: &plan, ..order };
    if let Some(warning) = disk::warning(order.plan, directory.path()) {
        terminal::note(&format!("warning: {warning}\n"));
    }
    let reserve = Reserve::new(directory.path());
    let starting = async {
        drivers::build(order.plan, &mut display, fleet).await?;
        Testbeds::start(order.plan, &order.program, &directory).await
    };
    let started = interruptible(signals.clone(), "anything was measured", starting).await;
    cleanup::after_interrupt(&directory, order.plan, &signals).await;
    let (mut testbed, mut others) = started?;
    let mut environment = Environment::of(&testbed).await?;
    environment.hosts = fleet.map(Fleet::machines);
    let mut interrupt = signals.clone();
    tokio::select! {
        () = others.warm(&mut testbed, order.plan, &mut display, &mut environment) => {}
        _ = interrupt.stop() => {}
    }

    let mut ledger = Ledger::new(order.plan, directory.journal(), &environment)?;
    ledger.follow_search(directory.path())?;
    let run_file = directory.path().join(RUN_FILE);
    // Save now, so that a run killed in its first trial can be reported. A resumed run keeps its
    // existing result.
    if !run_file.exists() {
        ledger.save(&run_file)?;
    }
    directory.become_latest();
    let mut stage = Stage {
        directory: &directory,
        testbed,
        program: order.program.clone(),
        signals,
        display,
        slo_response: order.plan.slo_response,
        neighbour: order.plan.neighbour,
        clock_step_back_ns: environment.clock_step_back_ns.unwrap_or(0),
    };
    let stopped = measure(&mut stage, &order, &mut ledger, &mut others, fleet).await.err();
    stage.display.end();
    let interrupted = stage.signals.exit();
    ledger.warn(stage.testbed.company().await);
    stage.testbed.end().await;
    others.end().await;
    // Free the reserve, so that the stop reason can be saved even on a full disk.
    drop(reserve);
    ledger.warn(stopped.iter().map(Failure::to_string).collect());
    conclude(&directory, &ledger, stopped, interrupted, view)
}

/// Serves metrics until the run ends.
async fn serve_metrics(
    order: &Order<'_>,
    display: &Display,
) -> Result<Option<MetricsServer>, Failure> {
    let Some(address) = order.metrics else { return Ok(None) };
    let server = MetricsServer::start(address, display.outlook()).await?;
    if order.loudness == Loudness::Normal {
        display.note(&format!("metrics at http://{}/metrics", server.address()));
    }
    Ok(Some(server))
}

fn open(order: &Order<'_>) -> Result<RunDirectory, Failure> {
    let plan = serde_json::to_value(order.plan).context("could not serialize the plan")?;
    if let Some(run) = order.resume {
        let directory = RunDirectory::resume(run)?;
        directory.must_have_plan(&plan)?;
        return Ok(directory);
    }
    if let Some(hint) = cleanup::hint(order.out.unwrap_or(Path::new(DEFAULT_OUT))) {
        terminal::note(&format!("warning: {hint}\n"));
    }
    let directory = RunDirectory::create(order.out, &order.plan.slug, &order.plan.prefix)?;
    directory.write(SCENARIO_FILE, order.scenario.as_bytes())?;
    directory.write_json::<Value>("plan.json", &plan)?;
    Ok(directory)
}

/// The result of `work`, unless the user interrupts first.
async fn interruptible<T>(
    mut signals: Signals,
    before: &str,
    work: impl Future<Output = Result<T, Failure>>,
) -> Result<T, Failure> {
    tokio::select! {
        biased;
        done = Box::pin(work) => done,
        exit = signals.stop() => Err(Failure { exit, error: anyhow!("interrupted before {before}") }),
    }
}

/// Runs all trials (planned ones, then re-runs or a capacity search), until one fails or the user
/// interrupts.
async fn measure(
    stage: &mut Stage<'_>,
    order: &Order<'_>,
    ledger: &mut Ledger<'_>,
    others: &mut Testbeds,
    fleet: Option<&Fleet>,
) -> Result<(), Failure> {
    for mut source in source::of_run(order.plan, stage.directory.path()) {
        while stage.signals.exit().is_none()
            && let Some(Batch { trials, reason }) = source.next(ledger)?
        {
            if let Some(reason) = reason {
                stage.display.more(trials.len(), order.plan.each_trial());
                if order.loudness == Loudness::Normal {
                    stage.display.note(&reason);
                }
            }
            run_batch(stage, order, &trials, ledger, (others, fleet)).await.map_or(Ok(()), Err)?;
        }
    }
    Ok(())
}

/// Runs every trial that has no result yet. Returns the reason for stopping early, if any.
async fn run_batch(
    stage: &mut Stage<'_>,
    order: &Order<'_>,
    jobs: &[TrialSpec],
    ledger: &mut Ledger<'_>,
    (others, fleet): (&mut Testbeds, Option<&Fleet>),
) -> Option<Failure> {
    let mut previous_duration = Duration::ZERO;
    let mut stopped = None;
    for job in jobs {
        if job.probe.is_some() {
            stage.display.more(1, job.warmup + job.measure);
        }
        stage.display.begin(job.label(), previous_duration);
        let quiet = if job.control { Duration::ZERO } else { order.plan.quiet() };
        previous_duration = quiet + job.warmup + job.measure + crate::planning::OVERHEAD;
        previous_duration +=
            crate::planning::cleanup_time::of(&job.cell, order.plan.backends_of(&job.cell));
        if stage.signals.exit().is_some() {
            break;
        }
        let mut swap_testbed = |stage: &mut Stage<'_>, ledger: &mut Ledger<'_>| {
            if let Some(own) = others.of(&job.cell) {
                std::mem::swap(&mut stage.testbed, &mut own.testbed);
                std::mem::swap(&mut ledger.processes, &mut own.processes);
            }
        };
        swap_testbed(stage, ledger);
        stopped = run_trial(stage, order, job, ledger, fleet).await.err();
        swap_testbed(stage, ledger);
        if stopped.is_some() {
            break;
        }
    }
    let merged = ledger.merge();
    stopped.or(merged.err().map(Failure::from))
}

async fn run_trial(
    stage: &mut Stage<'_>,
    order: &Order<'_>,
    job: &TrialSpec,
    ledger: &mut Ledger<'_>,
    fleet: Option<&Fleet>,
) -> Result<(), Failure> {
    let folder = stage.directory.trial(&job.cell.head.id, job.trial);
    let measured = (!job.control).then_some(&job.cell.saved);
    if job.probe.is_none()
        && let Some(checked) = judging::finished(&folder, measured)?
    {
        ledger.record(&job.cell, &folder, &checked.result);
        return Ok(());
    }
    ledger.warn(stage.testbed.company().await);
    if let Some(fleet) = fleet {
        Box::pin(drivers::warm_remote(stage, order.plan, job, fleet)).await?;
    } else {
        let signals = stage.signals.clone();
        let preparing = async { Ok(drivers::prepare(stage, order.plan, job).await?) };
        let prepared = interruptible(signals, "the drivers were ready", preparing).await;
        drivers::clean_warmup(stage, job, prepared.is_ok()).await;
        prepared?;
    }
    let Taken { facts, hopeless, warnings } = trial::run_spec(stage, job, fleet).await?;
    stage.testbed.drivers.check_in(&job.cell);
    if let Some(probe) = &job.probe {
        write_json(&folder.join(PROBE_FILE), probe)?;
    }
    ledger.warn(warnings);
    ledger.warn_first(
        stage
            .testbed
            .take_failovers()
            .iter()
            .map(|it| format!("{it}, during or just before {}", job.label())),
    );
    ledger.warn(Vec::from_iter(warmup::restart_warning(
        &stage.testbed,
        &ledger.processes,
        &job.cell,
    )));
    let checked = judging::judge_aside(&folder).await?;
    if !job.control && job.cell.entry.role != Role::NoLock {
        stage.display.judged(judging::violations(&checked, &job.cell));
    }
    if order.plan.keep == Keep::Violations {
        judging::drop_clean_histories(&folder, &facts, &checked)?;
    }
    ledger.record(&job.cell, &folder, &checked.result);
    if let Some(run) = ledger.checkpoint(&stage.directory.path().join(RUN_FILE))? {
        stage.display.measured(run);
    }
    if stage.signals.exit().is_none() {
        stage.signals.spare(disk::compress(&folder, &facts)).await;
    }
    match hopeless {
        // With the disk full or a server gone, further trials would measure nothing.
        Some(why) => Err(Failure { exit: Exit::Partial, error: anyhow!("stopped: {why}") }),
        None => Ok(()),
    }
}

fn conclude(
    directory: &RunDirectory,
    ledger: &Ledger<'_>,
    stopped: Option<Failure>,
    interrupted: Option<Exit>,
    view: View,
) -> Result<Exit, Failure> {
    let complete = stopped.is_none() && interrupted.is_none();
    let (run, mut exit, written) = ledger.close(&directory.path().join(RUN_FILE), complete);
    output::present(&run, directory.path(), view)?;
    match written {
        // The disk is still full, but the finished trials and the previous run.json are intact.
        Err(failure) if failure.is_disk_full() && stopped.is_some() => exit = exit.or(failure.exit),
        other => other?,
    }
    if let Some(failure) = stopped {
        terminal::error(&failure.error);
        // Earlier measurements are still useful, so the run counts as partial.
        let is_partial = failure.exit == Exit::Environment && ledger.measured();
        exit = exit.or(if is_partial { Exit::Partial } else { failure.exit });
    }
    Ok(interrupted.map_or(exit, |signal_exit| exit.or(signal_exit)))
}
