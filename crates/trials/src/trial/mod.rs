//! Runs one trial: initialises the protected resource, starts the agents together, measures, saves
//! the results, and deletes the trial's keys.
//!
//! A `TrialSpec` says what to run, and a `TrialContext` lends it the servers, the run directory and
//! the display. `run_spec` shows the steps. `begin` checks that the trial's keys are unused and
//! marks its folder, so that `footprint` can find the keys even after a crash. `measure` gives each
//! agent its assignment and runs the load: `load.rs` on this host, or `remote/` on load hosts.
//! Meanwhile `monitor` injects the faults and reads the server counters, and `instruments/` pings
//! the servers. If the scenario sets `operations`, a `Countdown` arms the faults and ends the
//! window. `Live` shows the last second of the load, and ends it by a rule of `stop-on`. `save`
//! then reads the final state (`aftermath/`) and writes the facts, and `clean_up` deletes the keys
//! whether or not the load succeeded.
//!
//! No history is checked here: the caller runs the checkers on the saved files. `sliced/` takes the
//! same steps for a trial that shares its time with others, and `application.rs` adds the steps
//! that an application needs.

mod aftermath;
mod application;
mod assignment;
pub mod barrier;
pub mod footprint;
pub(crate) mod host_clocks;
pub mod host_cpu;
pub mod instruments;
mod load;
pub mod monitor;
pub mod names;
pub(crate) mod neighbour;
pub(crate) mod partial;
pub(crate) mod permit_count;
pub mod progress;
mod remote;
pub(crate) mod sampling;
pub mod schedule;
pub mod sliced;
pub mod spec;
pub mod stage;
pub mod status;
pub mod timing;

use std::collections::BTreeMap;
use std::path::Path;
use std::rc::Rc;

use agents::agent::process::AgentEnd;
use anyhow::anyhow;
use history::host::HostFacts;
use history::instruments::INSTRUMENTS_FILE;
use history::instruments::samples::SAMPLES_FILE;
use history::trial::{AgentFacts, TrialFacts};
use plan::Lock;
use plan::checks::checks;
use plan::recordings::visits_of;
use plan::session_length::{as_granted, asked};
use results::capacity::PROBE_FILE;
use results::check::checked_trial::{NEIGHBOUR_FILE, TRIAL_FILE};
use results::check::over_time::terms::{USERS_FILE, UserTerms};
use results::run::environment::DIGESTS_FILE;
use results::run::stops::STOP_FILE;
use servers::backends::capability::Capability;
use servers::backends::catalog::lock_supports;
use servers::backends::lock_objects::Locks;
use servers::network::links::Reach;
use strategies::strategy::Endpoints;
use system::failure::Failure;
use system::json_file::write_json;
use text::message::{Message, message, text};
use tracing::{debug, info};

use crate::faults;
use crate::faults::fault::Target;
use crate::faults::schedule::FaultSchedule;
use crate::fleet::Fleet;
use crate::testbed::Attempt;
use crate::trial::application::ApplicationTrial;
use crate::trial::assignment::{Names, assignments, stage_period};
use crate::trial::instruments::Gauges;
use crate::trial::load::{Load, Loaded};
use crate::trial::monitor::overload::Overload;
use crate::trial::monitor::{Timetable, Watched, stops};
use crate::trial::names::locked_keys;
use crate::trial::neighbour::Visitor;
use crate::trial::schedule::Job;
use crate::trial::spec::TrialSpec;
pub use crate::trial::stage::Stage;
use crate::trial::stage::TrialContext;
use crate::trial::timing::{nanos, timetable};

/// How many keys are checked to be unused before a trial. A sample is enough: all keys share a
/// prefix with a random run id, so a collision would affect all of them.
const KEYS_CHECKED: u32 = 16;

/// A trial that is saved but not checked yet.
#[derive(Debug)]
pub struct Taken {
    /// The recorded facts of the trial.
    pub facts: TrialFacts,
    /// Why later trials would measure nothing (disk full, a server gone), if so.
    pub hopeless: Option<String>,
    /// Warnings to show with the results.
    pub warnings: Vec<Message>,
}

/// Runs one trial and saves the input for the checkers in its directory.
pub async fn run(stage: &mut Stage<'_>, job: &Job<'_>) -> Result<Taken, Failure> {
    let spec = TrialSpec::new(job.clone(), Rc::new(job.cell.resolve()?));
    run_spec(&mut stage.context(), &spec, None).await
}

pub async fn run_spec(
    context: &mut TrialContext<'_>,
    job: &TrialSpec,
    fleet: Option<&Fleet>,
) -> Result<Taken, Failure> {
    context.testbed.refresh(job.cell.network).await?;
    let mut names = begin(context, job).await?;
    let taken = Box::pin(measure(context, job, fleet, &mut names)).await;
    clean_up(context, job, names, taken.as_ref().ok()).await;
    taken
}

/// Claims the keys and the folder of `job`. The caller must call [`clean_up`] afterwards.
async fn begin(context: &mut TrialContext<'_>, job: &TrialSpec) -> Result<Names, Failure> {
    info!(cell = %job.cell.head.id, trial = job.trial, seed = job.seed, "starting trial");
    let names = Names::of(context, job)?;

    if footprint::is_uncleaned(&names.folder) {
        // Delete the keys of an earlier attempt now, before its histories are replaced.
        let keys = footprint::saved_keys(&names.folder, names.keys).await;
        delete(context, job, &names, &keys).await?;
    }

    let first: Vec<u32> = (0..names.keys.min(KEYS_CHECKED)).collect();
    let locks = Locks::new(&*job.cell.strategy, &names.lock_prefix, &first);
    context.testbed.claim(&job.cell.needs, locks.objects(), Attempt::First).await?;
    drop(locks);

    footprint::begin(&names.folder)?;
    if let Some(probe) = &job.probe {
        write_json(&names.folder.join(PROBE_FILE), probe)?;
    }
    if let Some(terms) = UserTerms::of(context.scenario, &job.cell.head) {
        write_json(&names.folder.join(USERS_FILE), &terms)?;
    }

    Ok(names)
}

/// Deletes the keys of a trial, and warns if that fails. `taken` is `None` if the trial failed.
async fn clean_up(
    context: &mut TrialContext<'_>,
    job: &TrialSpec,
    mut names: Names,
    taken: Option<&Taken>,
) {
    if taken.is_none() {
        // Kill the drivers first, because a call still in progress could recreate its key.
        context.testbed.drivers.active.clear();
    }

    let keys = match names.used.take() {
        Some(keys) => keys,
        None => footprint::saved_keys(&names.folder, names.keys).await,
    };
    let has_lost_host =
        taken.iter().flat_map(|it| &it.facts.host.remote).any(|host| host.lost.is_some());

    debug!(keys = keys.len(), "deleting the keys of the trial");
    let mut cleaned = delete(context, job, &names, &keys).await;
    // An unreachable load host may still be writing keys, so keep the trial marked for `clean`.
    if !has_lost_host {
        cleaned = cleaned.and_then(|()| footprint::end(&names.folder));
    }
    if let Err(error) = cleaned {
        context.warn_of_keys(&id(job), &error);
    }
}

/// Deletes the keys that the saved trial `job` may have left, as when lockbench was killed.
pub async fn delete_left_keys(
    context: &mut TrialContext<'_>,
    job: &TrialSpec,
) -> Result<(), Failure> {
    let names = Names::of(context, job)?;
    if footprint::is_uncleaned(&names.folder) {
        let keys = footprint::saved_keys(&names.folder, names.keys).await;
        let deleted = delete(context, job, &names, &keys).await;
        if let Err(error) = deleted.and_then(|()| footprint::end(&names.folder)) {
            context.warn_of_keys(&id(job), &error);
        }
    }
    Ok(())
}

/// Deletes the locks of `keys`, and the data that they protect.
async fn delete(
    context: &mut TrialContext<'_>,
    job: &TrialSpec,
    names: &Names,
    keys: &[u32],
) -> anyhow::Result<()> {
    let TrialContext { testbed, signals, .. } = context;
    let locked = locked_keys(&job.cell, keys);
    let locks = Locks::new(&*job.cell.strategy, &names.lock_prefix, &locked);
    let deleted = testbed.delete_locks(&job.cell.needs, locks.objects(), signals).await;

    // Delete the protected data even if the locks could not be deleted.
    if job.cell.workload.register() {
        let clearing = job.cell.workload.clear_keys(&names.register, keys);
        testbed.clean(&[job.cell.store()], signals, async |_| Ok(clearing.await?)).await?;
    }
    deleted
}

async fn prepare_resource(job: &TrialSpec, names: &Names) -> Result<(), Failure> {
    job.cell.workload.prepare(&names.register).await.map_err(|error| {
        Failure::environment(anyhow!(text!(
            "stopped-resource-not-initialized",
            cell = id(job),
            why = error
        )))
    })
}

/// Runs the load and saves the trial.
async fn measure(
    context: &mut TrialContext<'_>,
    job: &TrialSpec,
    fleet: Option<&Fleet>,
    names: &mut Names,
) -> Result<Taken, Failure> {
    let visits = job.cell.traffic().map(|traffic| visits_of(&traffic, job.seed, job.measure));
    prepare_resource(job, names).await?;
    let visitor = visitor(context, job);
    let quiet = neighbour::quiet(visitor.as_ref(), context.signals).await?;

    let mut assignments =
        assignments(context.testbed, &context.directory.journal().run, job, names);
    stage_period(context, job, names, &mut assignments)?;
    let mut application = ApplicationTrial::open(
        context.testbed,
        job,
        visits.as_deref(),
        false,
        &names.folder,
        &mut assignments,
    )
    .await?;
    let schedule = FaultSchedule::of(&job.cell.faults, job.measure);
    let load = Load {
        job,
        assignments: &assignments,
        visits,
        schedule: &schedule,
        folder: &names.folder,
        visitor,
        stop_rules: stops::rules(context.scenario, job),
        overload: Overload::of(job, context.slo_response, context.scenario.slo_percentile()),
        outline: outline(context, job, names, timetable(job)),
    };

    let logs = context.directory.path().join("logs/hosts");
    let program = context.program;
    let view = context.view();
    let mut loaded = if let Some(fleet) = fleet {
        Box::pin(remote::run(load, view, fleet, &logs)).await?
    } else {
        let running = load.run_locally(view, program);
        Box::pin(ApplicationTrial::beside(application.as_mut(), running)).await?
    };

    if let Some(stop) = &loaded.stop {
        write_json(&names.folder.join(STOP_FILE), stop)?;
    }
    if let Some(facts) = neighbour::facts(quiet, loaded.probe.take()).await {
        write_json(&names.folder.join(NEIGHBOUR_FILE), &facts)?;
        loaded.gauges.note_neighbour(facts.loaded_ns.len() as u64);
    }
    Box::pin(save(context, job, names, loaded, application)).await
}

/// Reads the final state after the load, and saves the trial.
async fn save(
    context: &mut TrialContext<'_>,
    job: &TrialSpec,
    names: &mut Names,
    loaded: Loaded,
    application: Option<ApplicationTrial<'_>>,
) -> Result<Taken, Failure> {
    let Loaded {
        timetable,
        mut watched,
        exceeded,
        stop,
        ends,
        driver,
        driver_cpu_us,
        digests,
        mut gauges,
        ..
    } = loaded;
    gauges.stop().await;
    debug!(interrupted = watched.interrupted, "the load has ended; reading the final state");
    mark_outages(job, &mut watched);

    let agents: Vec<_> = ends.iter().map(|end| end.facts.clone()).collect();
    let crash = application::unexpected_exit(context.testbed, &agents).await;
    let is_remote = !watched.host.remote.is_empty();
    names.used = Some(footprint::used_keys(&names.folder, agents, is_remote, names.keys).await);
    if !digests.is_empty() {
        write_json(&names.folder.join(DIGESTS_FILE), &digests)?;
    }

    // A driver that exceeded a ceiling was cut off, so its leftovers do not count against it.
    let cut_off = driver.is_some() && exceeded.is_some();
    let keys = if cut_off { None } else { names.used.as_deref() };
    let errors = Box::pin(aftermath::save(context, job, names, keys)).await?;
    watched.troubles.extend(errors.permits.map(|error| message!("run-permits-uncounted", error)));
    save_samples(context, job, &names.folder, &mut gauges).await?;

    let hopeless = hopeless(context, &watched, &ends).await.or(crash);
    // The remedy for an exceeded ceiling goes only into the error that stops the run.
    let ceiling_cause = exceeded.as_ref().map(|it| &it.cause);
    let driver_failure = driver.as_ref().and_then(|it| it.failure.as_ref());
    let cause = context.signals.cause().or(ceiling_cause).or(hopeless.as_ref()).or(driver_failure);
    let mut partial = partial::reasons(&watched, &ends, cause.map(String::as_str));
    if partial.is_none() && stop.is_some_and(|stop| stop.in_warmup) {
        partial = Some(text!("partial-stopped-in-warm-up"));
    }
    if partial.is_none() && job.rehearsal {
        partial = Some(text!("partial-only-warm-up"));
    }
    let hopeless = exceeded.map(|it| it.to_string()).or(hopeless);

    let known =
        TrialFacts { partial, driver, driver_cpu_us, ..outline(context, job, names, timetable) };
    let mut facts = facts(context, job, known, &watched, &ends).await?;
    write_json(&names.folder.join(INSTRUMENTS_FILE), &gauges.conclude(&mut facts))?;
    if let Some(application) = application {
        watched.troubles.extend(Box::pin(application.close(context, &names.folder, &facts)).await?);
    }
    write_json(&names.folder.join(TRIAL_FILE), &facts)?;

    let with_trial_name = |what: &Message| message!("labelled", name = id(job), what);
    let warnings = watched.troubles.iter().map(with_trial_name).collect();
    Ok(Taken { facts, hopeless, warnings })
}

/// Samples what remains after the load, unless the user has interrupted it, and saves all samples.
async fn save_samples(
    context: &mut TrialContext<'_>,
    job: &TrialSpec,
    folder: &Path,
    gauges: &mut Gauges,
) -> anyhow::Result<()> {
    if context.signals.exit().is_none() {
        context.signals.spare(Box::pin(gauges.sample_after(job))).await;
    }
    gauges.samples().map_or(Ok(()), |samples| write_json(&folder.join(SAMPLES_FILE), &samples))
}

/// Marks each fault of a server process as an outage, if the lock needs every server: such a lock
/// is unavailable while any of them is down.
fn mark_outages(job: &TrialSpec, watched: &mut Watched) {
    if job.cell.strategy.needs_every_server() {
        for injection in &mut watched.harm.injections {
            injection.away |=
                faults::find(&injection.fault).is_some_and(|it| it.target == Target::Process);
        }
    }
}

/// The name of the trial in messages.
fn id(job: &TrialSpec) -> String {
    text!("trial-name", cell = job.cell.head.id, count = job.trial)
}

/// The probe that measures unrelated requests to the first lock server. `None` if it is disabled,
/// for a control (a trial with a known verdict), or if the lock does not use Redis.
fn visitor(context: &TrialContext<'_>, job: &TrialSpec) -> Option<Visitor> {
    if job.control {
        return None;
    }
    let neighbour = context.neighbour?;

    let Endpoints { redis, redis_quorum, .. } =
        context.testbed.endpoints(&job.cell.needs, Reach::Direct);
    let server = redis.or_else(|| redis_quorum.into_iter().next())?;
    let key = format!("{}:neighbour", context.directory.journal().prefix);
    Some(Visitor { neighbour, server, key })
}

/// The facts of a trial that are known before it starts.
fn outline(
    context: &TrialContext<'_>,
    job: &TrialSpec,
    names: &Names,
    timetable: Timetable,
) -> TrialFacts {
    let sessions = lock_supports(&*job.cell.strategy, &job.cell.needs, Capability::Sessions);
    let Lock { renewed, lease, .. } = job.cell.lock;
    let lease = if renewed { asked(&*job.cell.strategy).unwrap_or(lease) } else { lease };
    let records_lease = (renewed || job.cell.strategy.driver().is_some()) && !sessions;

    TrialFacts {
        renewed_lease_ns: records_lease.then(|| nanos(lease)),
        driver: None,
        driver_cpu_us: None,
        format: 1,
        run: context.directory.journal().run.clone(),
        cell: job.cell.head.id.clone(),
        trial: job.trial,
        window_start: timetable.window_start.0,
        window_end: timetable.window_end.0,
        workers: job.cell.clients.total(),
        keys: names.keys,
        open_load: job.cell.load.arrivals().is_some(),
        scheduled: None,
        slo_response_ns: context.slo_response.map(nanos),
        checks: checks(&job.cell),
        counted: job.cell.counted.clone(),
        agents: Vec::new(),
        servers: BTreeMap::new(),
        servers_seen: None,
        partial: None,
        injections: Vec::new(),
        host: HostFacts { clock_step_back_ns: context.clock_step_back_ns, ..HostFacts::default() },
    }
}

/// Completes the `known` facts with what the agents, the servers and the host reported.
async fn facts(
    context: &mut TrialContext<'_>,
    job: &TrialSpec,
    mut known: TrialFacts,
    watched: &Watched,
    ends: &[AgentEnd],
) -> Result<TrialFacts, Failure> {
    let before = &watched.before;
    let after = &watched.after;
    let snapshots = (&before.counters, &after.counters);
    let server_facts = context.testbed.facts(&job.cell.needs, snapshots);
    let servers = context.signals.spare(server_facts).await.unwrap_or_default();
    let agents: Vec<AgentFacts> = ends.iter().map(|end| end.facts.clone()).collect();

    // Controls (locks with a known verdict) have no expiring lease, so clocks cannot affect them.
    let anomaly = if job.control { None } else { watched.host.anomaly.clone() };
    let clock_step_back_ns = context.clock_step_back_ns.max(watched.host.clock_step_back_ns);
    let cold_servers = context.testbed.is_cold;

    // A server may grant another session timeout than the one that was requested.
    if agents.iter().any(|agent| agent.session_timeout.is_some()) {
        known.checks = checks(&as_granted(&job.cell, &agents).resolve()?);
    }

    Ok(TrialFacts {
        scheduled: ends.iter().map(|end| end.scheduled).sum(),
        agents,
        servers,
        servers_seen: Some((before.at.0, after.at.0)),
        injections: watched.harm.injections.clone(),
        host: HostFacts { clock_step_back_ns, anomaly, cold_servers, ..watched.host.clone() },
        ..known
    })
}

/// Why later trials would measure nothing, if so: a fault could not be healed, an agent had to stop
/// recording, or a server does not respond.
async fn hopeless(
    context: &mut TrialContext<'_>,
    watched: &Watched,
    ends: &[AgentEnd],
) -> Option<String> {
    let stopped = ends.iter().find_map(|end| {
        end.recording_stopped.as_ref().map(|why| format!("agent {}: {why}", end.facts.agent))
    });

    // Nothing is measured after an interrupt, so it does not matter whether a server has recovered
    // from a fault.
    let stopping = context.signals.exit().is_some();
    let silent = if stopping { Vec::new() } else { context.testbed.silent().await };
    let gone = silent.first().map(|server| text!("partial-server-silent", server));

    watched.harm.broken.clone().or(stopped).or(gone)
}
