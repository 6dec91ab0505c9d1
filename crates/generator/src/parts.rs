//! Builds the parts of an instance from its assignment.

use std::hash::{DefaultHasher, Hash, Hasher};

use anyhow::{Context, Result, anyhow};
use history::writer::HistoryWriter;
use history::{Header, Origin};
use strategies::strategy::{Endpoints, InstanceSetup, ServerAddress, Strategy};
use workloads::caller::Caller;
use workloads::register::guard::Guard;
use workloads::register::{Register, RegisterSetup};
use workloads::session::Session;
use workloads::surroundings::Terms;
use workloads::workload::Workload;

use crate::assignment::{Assignment, STAGING_KEY};

/// Creates the history file `name` of `instance`, and writes its header.
pub(super) fn writer(assignment: &Assignment, instance: u32, name: &str) -> Result<HistoryWriter> {
    let header = Header::of_this_process(&Origin {
        run: &assignment.run,
        cell: &assignment.cell,
        trial: assignment.trial,
        agent: assignment.agent,
        instance,
        strategy: &assignment.strategy,
    })?;
    Ok(HistoryWriter::create(&assignment.directory.join(name), &header)?)
}

pub(super) fn strategy(assignment: &Assignment) -> Result<Box<dyn Strategy>> {
    let entry = strategies::catalog::roster::find(&assignment.strategy)
        .ok_or_else(|| anyhow!("unknown strategy `{}`", assignment.strategy))?;
    Ok((entry.build)(&assignment.strategy_options)?)
}

pub(super) fn workload(assignment: &Assignment) -> Result<Box<dyn Workload>> {
    let entry = workloads::catalog::find(&assignment.workload)
        .ok_or_else(|| anyhow!("unknown workload `{}`", assignment.workload))?;
    let mut options = assignment.workload_options.clone();
    if let Some(options) = options.as_object_mut() {
        options.remove(STAGING_KEY);
    }
    Ok((entry.build)(&options)?)
}

/// The lock settings and the client behaviour. `readers` depends on the strategy, so it is left
/// `false` here.
pub(super) fn terms(assignment: &Assignment) -> Result<Terms> {
    let caller = Caller::named(&assignment.caller);
    let guard = Guard::ALL.into_iter().find(|guard| guard.name() == assignment.guard);

    let lock = assignment.lock;
    Ok(Terms {
        caller: caller.ok_or_else(|| anyhow!("unknown caller `{}`", assignment.caller))?,
        guard: guard.ok_or_else(|| anyhow!("unknown guard `{}`", assignment.guard))?,
        patience: lock.patience,
        lease: lock.policy(),
        readers: false,
        locks: assignment.lock_prefix.as_str().into(),
    })
}

/// Connects to the Redis resource store; `None` if the workload has no resource, or has it in SQL.
pub(super) async fn register(
    assignment: &Assignment,
    workload: &dyn Workload,
) -> Result<Option<Register>> {
    if !workload.register() || workload.database().is_some() {
        return Ok(None);
    }
    Ok(Some(Register::connect(&store(assignment)?).await?))
}

/// The location of the trial's resource.
fn store(assignment: &Assignment) -> Result<RegisterSetup> {
    let witness = assignment.witness.as_deref().with_context(|| {
        format!("{} needs a witness, but none is configured", assignment.workload)
    })?;
    let prefix = assignment.register_prefix.clone();
    Ok(RegisterSetup { witness: ServerAddress::new(witness), prefix })
}

/// Gives `session` the mistake of the assignment's caller, and its connection to the database.
pub(super) async fn equip(
    session: &mut Session,
    assignment: &Assignment,
    workload: &dyn Workload,
) -> Result<()> {
    if workload.database().is_some() {
        session.connect_database(&store(assignment)?).await?;
    }
    Ok(())
}

/// The settings with which `instance` opens its lock. Its identity and its seed differ for each
/// run, cell, trial and instance.
pub(super) fn setup(assignment: &Assignment, instance: u32) -> InstanceSetup {
    let mut hasher = DefaultHasher::new();
    (&assignment.run, &assignment.cell, assignment.trial, instance).hash(&mut hasher);
    let unique = hasher.finish();

    InstanceSetup {
        endpoints: Endpoints {
            redis: assignment.redis.as_deref().map(ServerAddress::new),
            redis_quorum: assignment.redis_quorum.iter().map(ServerAddress::new).collect(),
            witness: assignment.witness.as_deref().map(ServerAddress::new),
            folder: Some(assignment.folder.clone()),
            services: assignment
                .services
                .iter()
                .map(|(kind, address)| (*kind, ServerAddress::new(address)))
                .collect(),
        },
        identity: format!("{unique:016x}-{:x}-{instance}", std::process::id()).into(),
        workers: assignment.clients.workers,
        seed: assignment.seed ^ unique,
    }
}
