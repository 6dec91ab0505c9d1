//! Builds the assignment of each agent in a trial.

use std::path::PathBuf;

use agents::agent::protocol::Assignment;
use agents::drivers::process::DriverProcess;
use history::period::PERIOD_FILE;
use history::period::conditions::Conditions;
use servers::network::links::Reach;
use strategies::strategy::ServerAddress;
use system::failure::Failure;
use system::json_file::write_json;
use workloads::register::RegisterSetup;

use crate::testbed::Testbed;
use crate::trial::names::TrialNames;
use crate::trial::spec::TrialSpec;
use crate::trial::stage::TrialContext;
use crate::trial::timing::{drain, nanos};

/// One assignment for each agent of `job`. The instances are dealt out to the agents in turn.
pub(super) fn assignments(
    testbed: &Testbed,
    run: &str,
    job: &TrialSpec,
    names: &Names,
) -> Vec<Assignment> {
    let cell = &job.cell.saved;
    let agents = cell.clients.agents.clamp(1, cell.clients.instances.max(1));
    let revealed = |address: &ServerAddress| address.reveal().to_owned();

    let assignment_of = |agent: u32| {
        let endpoints = testbed.endpoints(&cell.needs, job.reach(agent));
        let driver = testbed.drivers.active.get(agent as usize);
        Assignment {
            format: 1,
            run: run.to_owned(),
            cell: cell.head.id.clone(),
            trial: job.trial,
            agent,
            clients: cell.clients,
            instances: (0..cell.clients.instances).filter(|i| i % agents == agent).collect(),
            strategy: cell.strategy.name.clone(),
            strategy_options: cell.strategy.options.clone(),
            workload: cell.workload.name.clone(),
            workload_options: cell.workload.options.clone(),
            load: cell.load.clone(),
            caller: cell.caller.clone(),
            guard: cell.guard.clone(),
            lock: cell.lock,
            redis: endpoints.redis.as_ref().map(revealed),
            redis_quorum: endpoints.redis_quorum.iter().map(revealed).collect(),
            services: endpoints
                .services
                .iter()
                .map(|(kind, address)| (*kind, address.reveal().to_owned()))
                .collect(),
            witness: Some(revealed(&testbed.store(job.cell.store(), job.reach(agent)))),
            folder: driver.map_or_else(|| names.lock_folder.clone(), DriverProcess::directory),
            lock_prefix: names.lock_prefix.clone(),
            register_prefix: names.register.prefix.clone(),
            seed: job.seed,
            directory: names.folder.clone(),
            warmup_ns: nanos(job.warmup),
            measure_ns: nanos(job.measure),
            drain_ns: nanos(drain(job)),
        }
    };
    (0..agents).map(assignment_of).collect()
}

/// Stages the period of the workload of `job`, if it needs that. Saves the staging, and adds it to the
/// `assignments`.
pub(super) fn stage_period(
    context: &TrialContext<'_>,
    job: &TrialSpec,
    names: &Names,
    assignments: &mut [Assignment],
) -> anyhow::Result<()> {
    let cycle = if job.control { None } else { job.cell.cycle() };
    let staging = cycle.and_then(|cycle| {
        let slo = context.slo_response.map(|slo| slo.as_secs_f64());
        cycle.stage(&Conditions {
            slo,
            seed: job.seed,
            ..job.cell.conditions(job.warmup, job.measure)
        })
    });
    let Some(staging) = staging else { return Ok(()) };

    for assignment in assignments {
        assignment.set_staging(&staging);
    }
    write_json(&names.folder.join(PERIOD_FILE), &staging)
}

/// The folders and key prefixes that a trial uses, and its number of keys.
pub(super) struct Names {
    pub(super) folder: PathBuf,
    pub(super) lock_folder: PathBuf,
    pub(super) lock_prefix: String,
    pub(super) register: RegisterSetup,
    pub(super) keys: u32,
    /// The keys that its load used, once they are known.
    pub(super) used: Option<Vec<u32>>,
}

impl Names {
    pub(super) fn of(context: &TrialContext<'_>, job: &TrialSpec) -> Result<Self, Failure> {
        let prefix = &context.directory.journal().prefix;
        let named = TrialNames::of(prefix, &job.job(), &*job.cell.workload);
        Ok(Self {
            folder: context.directory.trial(&job.cell.head.id, job.trial),
            lock_folder: context.testbed.folder(&format!("locks-{}-{}", job.tag, job.trial))?,
            register: RegisterSetup {
                witness: context.testbed.store(job.cell.store(), Reach::Direct),
                prefix: named.register_prefix,
            },
            lock_prefix: named.lock_prefix,
            keys: named.keys,
            used: None,
        })
    }
}
