//! Prepares the drivers of a run, the processes that run real client libraries. They are built
//! before any server starts, and JVM drivers are warmed up before their first trial.

use std::time::Duration;

use agents::drivers::build;
use agents::drivers::pool::{key, runs_cold};
use agents::drivers::process::DriverProcess;
use anyhow::{Context as _, Result, anyhow};
use futures_util::future::try_join_all;
use plan::resolved::ResolvedCell;
use plan::{Cell, Clients, Plan};
use servers::backends::lock_objects::Locks;
use servers::network::links::Reach;
use strategies::clock::Moment;
use strategies::strategy::{BackendKind, Endpoints};
use system::exit::Exit;
use system::failure::Failure;
use text::message::text;
use tokio::task::LocalSet;
use tokio::time::timeout;
use trials::fleet::Fleet;
use trials::trial::monitor::stops;
use trials::trial::progress::Display;
use trials::trial::spec::TrialSpec;
use trials::trial::stage::TrialContext;
use trials::trial::{Taken, footprint, run_spec};

use crate::planning::overlap::warms_drivers;
use crate::planning::second_look;
use crate::run::cleanup::{WARMUP_KEYS, warmup_names};
use crate::run::warmup::{COMPILER_IDLE, IDLE_ROUNDS, JVM_ROUND};
use crate::run::{jit, warmup};

const CLIENTS: Clients = Clients { agents: 1, instances: 1, workers: 8 };
const _: () = assert!(CLIENTS.workers as usize == WARMUP_KEYS.len());
const ROUND_TIMEOUT: Duration = Duration::from_mins(1);
/// JVMs that serve a single trial get this part of the time limit for their warm-up.
const RENEWED_WARMUP_DIVISOR: u32 = 3;

/// The time that an estimate allows for the first build of a driver.
const BUILD_TIME: Duration = Duration::from_mins(1);

/// What the drivers of a plan may need before their trials.
#[derive(Clone, Copy, Default)]
pub(crate) struct Preparation {
    pub(crate) builds: u32,
    pub(crate) warmups: u32,
    pub(crate) warmup_time: Duration,
}

impl Preparation {
    pub(crate) fn of(plan: &Plan) -> Self {
        let mut all = Self::default();
        let mut started = Vec::new();
        for cell in plan.resolved().filter(|cell| cell.strategy.driver().is_some()) {
            let is_first = !started.contains(&key(&cell));
            if is_first {
                started.push(key(&cell));
                all.builds += 1;
            }

            let starts =
                if are_renewed(plan, &cell) { plan.trials_of(&cell) } else { is_first.into() };
            if warms_drivers(plan, &cell) {
                all.warmups += starts;
                all.warmup_time += warmup_limit(plan, &cell) * starts;
            }
        }
        all
    }

    pub(crate) fn build_time(&self) -> Duration {
        BUILD_TIME * self.builds
    }
}

fn warmup_limit(plan: &Plan, cell: &ResolvedCell) -> Duration {
    plan.server_warmup / if are_renewed(plan, cell) { RENEWED_WARMUP_DIVISOR } else { 1 }
}

pub(super) async fn build(plan: &Plan, display: &mut Display, fleet: Option<&Fleet>) -> Result<()> {
    if let Some(fleet) = fleet {
        display.status(text!("progress-preparing-hosts"));
        return fleet.build(plan).await;
    }
    for driver in plan.resolved().filter_map(|cell| cell.strategy.driver().cloned()) {
        build::command(&driver, |status| display.status(status)).await?;
    }
    Ok(())
}

/// Whether each trial of `cell` gets new drivers, because a gate compares it with a variant that
/// cannot swap drivers with it. A process that happens to be slow would otherwise fail the gate.
pub(super) fn are_renewed(plan: &Plan, cell: &ResolvedCell) -> bool {
    let differs = |other: ResolvedCell| key(&other) != key(cell) || other.backends != cell.backends;
    cell.strategy.driver().is_some()
        && second_look::counterparts(plan, cell).flat_map(Cell::resolve).any(differs)
}

/// Reuses or starts the driver processes that `job` needs, and warms up those that are new JVMs.
/// The caller must call [`clean_warmup`] afterwards, whether or not this succeeds.
pub(super) async fn prepare(
    context: &mut TrialContext<'_>,
    plan: &Plan,
    job: &TrialSpec,
) -> Result<()> {
    let cell = &*job.cell;
    context.testbed.drivers.check_out(cell).await?;

    let mut has_new_jvm = false;
    for process in &mut context.testbed.drivers.active {
        if process.facts.warm.is_none() && jit::compile_time(process.pid).is_some() {
            process.facts.warm = Some(false);
            has_new_jvm = true;
        }
    }
    let Some(endpoints) = warmup_endpoints(context, plan, cell) else { return Ok(()) };
    if !has_new_jvm || runs_cold(cell) {
        return Ok(());
    }

    let (marker, prefix) = warmup_names(context.directory, &job.tag);
    let limit = warmup_limit(plan, cell);
    context.display.warming(|| Preparation::of(plan).warmup_time, limit);
    tracing::info!(strategy = %cell.head.strategy, ?limit, "warming up drivers");

    let began = Moment::now();
    let mut idle = 0;
    while idle < IDLE_ROUNDS && Moment::now().since(began) < limit {
        context.display.status(text!(
            "progress-warming-jvms",
            name = cell.head.strategy,
            count = Moment::now().since(began).as_secs(),
            count_most = limit.as_secs()
        ));
        footprint::mark(&marker)?;
        let processes = context.testbed.drivers.active.iter();
        let rounds = processes.map(|process| round(process, cell, &endpoints, &prefix));
        let compiling = LocalSet::new().run_until(try_join_all(rounds)).await;
        idle = if compiling?.contains(&true) { 0 } else { idle + 1 };
        tracing::debug!(idle_rounds = idle, "driver warm-up round ended");
    }

    tracing::info!(warm = idle >= IDLE_ROUNDS, "driver warm-up ended");
    for process in &mut context.testbed.drivers.active {
        process.facts.warm = Some(idle >= IDLE_ROUNDS);
        process.greet(ROUND_TIMEOUT).await?;
    }
    Ok(())
}

/// Deletes the keys of the warm-up for `job`, also those of an earlier attempt at the run.
pub(super) async fn clean_warmup(context: &mut TrialContext<'_>, job: &TrialSpec, finished: bool) {
    if !finished {
        // Kill the drivers first, because a call still in progress could recreate its key.
        context.testbed.drivers.active.clear();
    }

    let (marker, prefix) = warmup_names(context.directory, &job.tag);
    if !marker.exists() {
        return;
    }
    let locks = Locks::new(&*job.cell.strategy, &prefix, &WARMUP_KEYS);
    let deleted =
        context.testbed.delete_locks(&job.cell.needs, locks.objects(), context.signals).await;
    if let Err(error) = deleted.and_then(|()| footprint::unmark(&marker)) {
        context.warn_of_keys(&text!("run-warm-up-of", name = job.cell.head.strategy), &error);
    }
}

/// Warms up the driver JVMs on remote hosts before their first trial. Repeats the load of `job`
/// without its faults, because that load is known to stay within the load limits (ceilings) of the
/// external servers.
pub(super) async fn warm_remote(
    context: &mut TrialContext<'_>,
    plan: &Plan,
    job: &TrialSpec,
    fleet: &Fleet,
) -> Result<(), Failure> {
    if job.cell.strategy.driver().is_none()
        || runs_cold(&job.cell)
        || !context.testbed.drivers.warmed_remotely.insert(key(&job.cell))
    {
        return Ok(());
    }

    let round = job.warm_up_round([JVM_ROUND; IDLE_ROUNDS].iter().sum())?;
    tracing::info!(strategy = %job.cell.head.strategy, "warming up drivers on the hosts");
    let deadline = Moment::now() + plan.server_warmup;
    let label = context.display.relabel(text!(
        "progress-warming-on-hosts",
        name = job.cell.head.strategy,
        count = plan.server_warmup.as_secs()
    ));

    while Moment::now() < deadline && context.signals.exit().is_none() {
        let Taken { facts, hopeless, .. } = run_spec(context, &round, Some(fleet)).await?;
        stops::end_run_if_stopped(&context.directory.trial(&job.cell.head.id, job.trial))?;
        let driver = facts.driver.unwrap_or_default();
        if let Some(why) = hopeless.or(driver.failure) {
            return Err(Failure {
                exit: Exit::Partial,
                error: anyhow!(text!("stopped-in-warm-up", why)),
            });
        }
        if driver.warm != Some(false) {
            break;
        }
    }

    context.display.relabel(label);
    Ok(())
}

/// Returns the endpoints for the warm-up, or `None` if there is no suitable server.
///
/// Warm-up load is unthrottled, so it must not reach a server with a `ceiling` (a load limit set by
/// its owner). If `cell` needs only a standalone Redis and that server has a ceiling, the warm-up
/// uses the resource store (the Redis that holds the workload's data) instead, provided that
/// lockbench started the store.
fn warmup_endpoints(
    context: &TrialContext<'_>,
    plan: &Plan,
    cell: &ResolvedCell,
) -> Option<Endpoints> {
    let mut specs = cell.needs.iter().filter_map(|kind| plan.backends_of(cell).spec(*kind));
    if specs.all(|spec| spec.external().iter().all(|it| it.ceiling.is_none())) {
        return Some(context.testbed.endpoints(&cell.needs, Reach::Direct));
    }

    let witness = Some(context.testbed.witness())
        .filter(|it| it.info.managed && cell.needs == [BackendKind::Redis])?;
    Some(Endpoints { redis: Some(witness.address.clone()), ..Endpoints::default() })
}

/// Runs one round (a short period) of warm-up load through a driver, and returns whether its JIT
/// compiler is still busy.
async fn round(
    process: &DriverProcess,
    cell: &ResolvedCell,
    endpoints: &Endpoints,
    prefix: &str,
) -> Result<bool> {
    let endpoints = Endpoints { folder: Some(process.directory()), ..endpoints.clone() };
    let before = jit::compile_time(process.pid);
    let began = Moment::now();

    let load = warmup::load::round(&*cell.strategy, prefix, endpoints, CLIENTS, JVM_ROUND);
    let done = timeout(ROUND_TIMEOUT, load).await.with_context(|| text!("driver-hung")).flatten();
    done.map_err(|error| {
        anyhow!(text!(
            "driver-failed-in-warm-up",
            name = cell.head.strategy,
            why = format!("{error:#}"),
            path = process.log.display()
        ))
    })?;

    let compiled = jit::compile_time(process.pid)
        .zip(before)
        .and_then(|(now, before)| now.checked_sub(before));
    Ok(compiled.is_none_or(|time| time >= Moment::now().since(began).mul_f64(COMPILER_IDLE)))
}
