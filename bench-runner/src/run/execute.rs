//! The main sequence of a run: create the directory, start servers, run and check trials, report,
//! and exit.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};

use anyhow::Context;
use results::internal::extension::Objective;
use results::report::model::View;
use results::text::message::text;
use serde_json::Value;

use crate::application::preflight;
use crate::ceilings;
use crate::exit::Exit;
use crate::failure::{Failure, Misuse};
use crate::fleet::Fleet;
use crate::fleet::broker::BrokerArgs;
use crate::os::signals::Signals;
use crate::os::terminal;
use crate::plan::Plan;
use crate::planning::links;
use crate::run::advice;
use crate::run::capacity::plan::widest;
use crate::run::cleanup;
use crate::run::disk::{self, Reserve};
use crate::run::drivers;
use crate::run::environment::Environment;
use crate::run::explore;
use crate::run::judging::Ledger;
use crate::run::limits;
use crate::run::metrics_server::MetricsServer;
use crate::run::output;
use crate::run::source;
use crate::run::testbeds::Testbeds;
use crate::run::trials::Trials;
use crate::store::run_directory::{DEFAULT_OUT, RUN_FILE, RunDirectory, SCENARIO_FILE};
use crate::trial::progress::{Display, Loudness};
use crate::trial::stage::interruptible;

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
    /// The `lockbench` executable, which is started again as the supervisor (the process that owns
    /// the managed servers) and as the agents (the load processes).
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

/// Runs `order` from start to end, with the load on `fleet` if there is one.
async fn execute_on(
    fleet: Option<&Fleet>,
    order: Order<'_>,
    signals: Signals,
    view: View,
) -> Result<Exit, Failure> {
    let mut display =
        Display::new(order.loudness, source::planned(order.plan).len(), order.plan.duration());
    display.percentile = Objective::percentile_of(&order.plan.effective);
    let _metrics = serve_metrics(&order, &display).await?;
    preflight::check_isolation(order.plan).map_err(Failure::environment)?;

    let directory = open(&order)?;
    let plan = effective_plan(&order, &directory, &mut display)?;
    let order = Order { plan: &plan, ..order };
    if let Some(warning) = disk::warning(order.plan, directory.path()) {
        terminal::warn(&warning);
    }
    let reserve = Reserve::new(directory.path());

    let starting = async {
        drivers::build(order.plan, &mut display, fleet).await?;
        let testbeds = Testbeds::start(order.plan, &order.program, &directory, "logs").await?;
        Ok((testbeds, preflight::account_warnings(order.plan).await))
    };
    let started = interruptible(signals.clone(), "anything was measured", starting).await;
    cleanup::after_interrupt(&directory, order.plan, &signals).await;
    let (mut testbeds, account_warnings) = started?;
    display.warn_once(account_warnings.clone());

    let mut environment = Environment::of(testbeds.first()).await?;
    environment.hosts = fleet.map(Fleet::machines);
    let mut interrupt = signals.clone();
    tokio::select! {
        () = testbeds.warm(&mut display, &mut environment) => {}
        _ = interrupt.stop() => {}
    }

    let mut ledger = Ledger::new(order.plan, directory.journal(), &environment)?;
    ledger.warn(account_warnings);
    ledger.follow(directory.path())?;
    let run_file = directory.path().join(RUN_FILE);
    // Save now, so that a run killed in its first trial can be reported. A resumed run keeps its
    // existing result.
    if !run_file.exists() {
        ledger.save(&run_file)?;
    }
    directory.become_latest();

    let mut trials = Trials {
        plan: order.plan,
        directory: &directory,
        testbeds: &mut testbeds,
        fleet,
        program: &order.program,
        signals: signals.clone(),
        display: &mut display,
        loudness: order.loudness,
        clock_step_back_ns: environment.clock_step_back_ns.unwrap_or(0),
        compile_allowance: order.plan.server_warmup / 2,
    };
    let stopped = Box::pin(measure(&mut trials, &mut ledger, &environment)).await.err();

    display.end();
    let interrupted = signals.exit();
    ledger.warn(testbeds.end().await);
    // Free the reserve, so that the stop reason can be saved even on a full disk.
    drop(reserve);
    ledger.warn(stopped.iter().map(Failure::in_one_line).collect());
    conclude(&directory, &ledger, stopped, interrupted, view)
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

/// The plan that the run follows: that of `order`, with the rules that were saved in `directory`
/// and with the meters of its ceilings. Shows the warnings about ceilings and applications.
fn effective_plan(
    order: &Order<'_>,
    directory: &RunDirectory,
    display: &mut Display,
) -> Result<Plan, Failure> {
    let mut plan = ceilings::metered(&directory.with_saved_rules(order.plan)?)?;
    links::renew_warning(order.plan, &mut plan);

    let warnings = [ceilings::warnings(&plan), preflight::warnings(&plan)].concat();
    display.warn_once(warnings.clone());
    plan.warnings.extend(warnings);
    Ok(plan)
}

/// Serves metrics until the run ends.
async fn serve_metrics(
    order: &Order<'_>,
    display: &Display,
) -> Result<Option<MetricsServer>, Failure> {
    let Some(address) = order.metrics else { return Ok(None) };
    let server = MetricsServer::start(address, display.outlook()).await?;
    if order.loudness == Loudness::Normal {
        display.note(&text!("progress-metrics", address = server.address()));
    }
    Ok(Some(server))
}

/// Opens the directory of the run to resume, or creates a new one with the scenario and the plan.
fn open(order: &Order<'_>) -> Result<RunDirectory, Failure> {
    let plan = serde_json::to_value(order.plan).context("could not serialize the plan")?;
    if let Some(run) = order.resume {
        let directory = RunDirectory::resume(run)?;
        directory.must_have_plan(&plan)?;
        return Ok(directory);
    }

    if let Some(hint) = cleanup::hint(order.out.unwrap_or(Path::new(DEFAULT_OUT))) {
        terminal::warn(&hint);
    }
    let directory = RunDirectory::create(order.out, &order.plan.slug, &order.plan.prefix)?;
    directory.write(SCENARIO_FILE, order.scenario.as_bytes())?;
    for reading in order.plan.readings() {
        reading.recording.save(directory.path()).context("could not save a replayed log")?;
    }
    directory.write_json::<Value>("plan.json", &plan)?;
    Ok(directory)
}

/// Saves and prints the final result, and returns the exit status. `stopped` is the failure that
/// ended the run early, if any.
fn conclude(
    directory: &RunDirectory,
    ledger: &Ledger<'_>,
    stopped: Option<Failure>,
    interrupted: Option<Exit>,
    view: View,
) -> Result<Exit, Failure> {
    let complete = stopped.is_none() && interrupted.is_none();
    let (run, mut exit, written) = ledger.close(&directory.path().join(RUN_FILE), complete);
    output::present(
        &run,
        directory.path(),
        view,
        stopped.as_ref().map(Failure::in_one_line).as_deref(),
    )?;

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
