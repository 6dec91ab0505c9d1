//! The main sequence of a run: create the directory, start servers, run and check trials, report,
//! and exit.

use std::path::Path;

use agents::ceilings;
use anyhow::Context;
use applications::preflight;
use plan::Plan;
use reports::model::View;
use serde_json::Value;
use system::exit::Exit;
use system::failure::{Failure, Misuse};
use system::signals::Signals;
use system::terminal;
use text::message::text;
use trials::fleet::Fleet;
use trials::fleet::broker::BrokerArgs;
use trials::store::run_directory::{DEFAULT_OUT, RUN_FILE, RunDirectory, SCENARIO_FILE};
use trials::trial::progress::{Display, Loudness};
use trials::trial::stage::interruptible;

use crate::planning::drivers::inputs;
use crate::run::audits::Audits;
use crate::run::capacity::plan::widest;
pub use crate::run::course::Order;
use crate::run::course::{Course, display_of};
use crate::run::disk::{self, Reserve};
use crate::run::judging::Ledger;
use crate::run::metrics_server::MetricsServer;
use crate::run::{cleanup, limits, output};

/// Runs a plan and then its `audits`, saves everything in the run directory, and returns the exit
/// status. With a `broker`, first claims the load hosts there, and releases them however the run ends.
pub async fn execute(
    order: Order<'_>,
    audits: &Audits,
    signals: Signals,
    view: View,
    broker: Option<&BrokerArgs>,
) -> Result<Exit, Failure> {
    let Some(broker) = broker else {
        limits::raise_open_files(&widest(order.plan))?;
        return Box::pin(execute_on(None, order, audits, signals, view)).await;
    };

    let failure = |error: anyhow::Error| {
        if error.is::<Misuse>() { Failure::usage(error) } else { error.into() }
    };
    let drivers = inputs(order.plan, &|name| std::env::var(name).ok()).map_err(failure)?;
    let claiming = async { Fleet::claim(broker, order.plan, drivers).await.map_err(failure) };
    let fleet = interruptible(signals.clone(), "the hosts were found", claiming).await?;
    let exit = Box::pin(execute_on(Some(&fleet), order, audits, signals, view)).await;
    fleet.release().await;
    exit
}

/// Runs `order` from start to end, with the load on `fleet` if there is one.
async fn execute_on(
    fleet: Option<&Fleet>,
    order: Order<'_>,
    audits: &Audits,
    signals: Signals,
    view: View,
) -> Result<Exit, Failure> {
    let mut display = display_of(&order);
    let _metrics = serve_metrics(&order, &display).await?;
    preflight::check_isolation(order.plan).map_err(Failure::environment)?;

    let directory = open(&order)?;
    let plan = effective_plan(&order, &directory, &mut display)?;
    let order = Order { plan: &plan, ..order };
    if let Some(warning) = disk::warning(order.plan, directory.path()) {
        terminal::warn(&warning);
    }
    let reserve = Reserve::new(order.plan, directory.path())?;

    let course = Course { order: &order, directory: &directory, fleet, signals: &signals };
    let following = course.follow(&mut display, || directory.become_latest());
    let (mut ledger, mut stopped) = Box::pin(following).await?;
    if stopped.is_none() {
        stopped = Box::pin(audits.run(&order, &directory, &signals)).await.err();
        ledger.warn(stopped.iter().map(Failure::in_one_line).collect());
    }

    // Free the reserve, so that the stop reason can be saved even on a full disk.
    drop(reserve);
    conclude(&directory, &ledger, stopped, signals.exit(), view)
}

/// The plan that the run follows: that of `order`, with the settings that were saved in `directory`
/// and with the meters of its ceilings. Shows the warnings about ceilings and applications.
fn effective_plan(
    order: &Order<'_>,
    directory: &RunDirectory,
    display: &mut Display,
) -> Result<Plan, Failure> {
    let mut plan = ceilings::metered(&directory.with_saved_settings(order.plan)?)?;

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
