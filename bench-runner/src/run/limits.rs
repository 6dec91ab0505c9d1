//! How many files and connections a run needs, and whether this machine and the servers allow them.
//!
//! A ceiling is the limit on connections and operations per second that the scenario sets for an
//! external server.

use std::iter::repeat;

use agents::ceilings::CONNECTIONS_ASIDE;
use agents::ceilings::estimate::{describe_excess, uses};
use anyhow::anyhow;
use audit::runner::CONNECTIONS;
use nix::sys::resource::{Resource, getrlimit, setrlimit};
use plan::Plan;
use plan::backend_spec::BackendSpec;
use plan::blocks::{Peers, peers};
use strategies::strategy::BackendKind;
use system::failure::{Failure, Misuse};
use system::terminal;
use text::message::text;

use crate::scenario::backends::addresses::place_of_terms;
use crate::scenario::syntax::diagnostic::{Source, ValidationError};

/// Files that a process opens besides its connections: libraries, pipes, logs, timers.
const EXTRA_FILES: u64 = 64;

/// The connections that an instance of an application is assumed to open to each server.
const APPLICATION_POOL: u64 = 120;

/// The soft limit of open files is raised to this multiple of the need, because clients may connect
/// to every node of a deployment whose size is not known yet.
const HEADROOM: u64 = 32;

/// The most connections that any cell opens to one server, including the resource store (at most
/// one per worker).
pub(crate) fn most_connections(plan: &Plan) -> u64 {
    plan.resolved()
        .map(|cell| {
            let most = cell.connections().max(cell.connections_to(cell.store()));
            let started = cell.strategy.application().filter(|it| it.is_started());
            let pools = started.map_or(0, |_| u64::from(cell.clients.agents) * APPLICATION_POOL);
            most.max(cell.clients.total().into()).max(pools)
        })
        .chain(peers(plan).iter().filter(|peers| peers.is_sliced).map(Peers::connections))
        .max()
        .unwrap_or_default()
        + CONNECTIONS_ASIDE
}

/// The most connections that the checks of an audit open to one server; 0 for any other run.
pub(super) fn connections_of_checks(plan: &Plan) -> u64 {
    if plan.effective.audit.is_some() { CONNECTIONS } else { 0 }
}

/// Raises the soft limit of open files to what the run needs, for this process and its children.
pub(crate) fn raise_open_files(plan: &Plan) -> Result<(), Failure> {
    let busiest_agent = plan
        .resolved()
        .map(|cell| {
            let clients = cell.clients;
            let instances = u64::from(clients.instances.div_ceil(clients.agents.max(1)));
            let to_redis = instances * cell.connections_per_instance();
            // One connection to the resource store per worker, and two files per instance.
            to_redis + instances * (u64::from(clients.workers) + 2)
        })
        .max()
        .unwrap_or_default();

    // With proxies, the supervisor holds both ends of every connection to each node and to the
    // resource store.
    let nodes = plan
        .cells
        .iter()
        .map(|cell| plan.backends_of(cell))
        .chain([&plan.backends])
        .map(|backends| backends.redis_quorum.len() as u64)
        .fold(1, u64::max);
    let both_ends = if plan.networks().is_empty() { 1 } else { 2 * (nodes + 1) };

    let needed = busiest_agent.max(both_ends * most_connections(plan)) + EXTRA_FILES;
    // The proxies of an audit hold both ends of the connections of many clients.
    raise(needed, needed.max(connections_of_checks(plan)).saturating_mul(HEADROOM))
}

fn raise(needed: u64, wanted: u64) -> Result<(), Failure> {
    let (soft, hard) = open_files()?;

    if needed > hard {
        return Err(Failure::environment(anyhow!(
            "this run needs {needed} open files per process, but the hard limit is {hard}; raise it (`ulimit -Hn {needed}` as root, or LimitNOFILE=), or use fewer workers or shared connections"
        )));
    }

    let raised = soft.max(wanted).min(hard);
    setrlimit(Resource::RLIMIT_NOFILE, raised, hard).map_err(|error| {
        Failure::environment(anyhow!("cannot raise the limit of open files to {needed}: {error}"))
    })
}

/// Soft and hard limit of open files.
pub(crate) fn open_files() -> Result<(u64, u64), Failure> {
    getrlimit(Resource::RLIMIT_NOFILE)
        .map_err(|error| Failure::environment(anyhow!(text!("doctor-files-unknown", error))))
}

/// Rejects a plan that exceeds the ceiling of an external server, and points to the location in
/// `source`.
pub(crate) fn respect_ceilings(plan: &Plan, source: &Source) -> Result<(), Misuse> {
    let Some((kind, error)) = plan.parts().iter().find_map(|(_, part)| first_excess(part)) else {
        return Ok(());
    };
    let place = place_of_terms(&source.text, kind.name());
    terminal::note(&source.render(&[ValidationError { place, ..error }]));
    Err(Misuse(format!("{} exceeds a server's configured ceiling", source.file)))
}

/// The first exceeded ceiling, and the kind of server it applies to.
fn first_excess(plan: &Plan) -> Option<(BackendKind, ValidationError)> {
    let external = |(kind, spec): (_, BackendSpec)| repeat(kind).zip(spec.external().to_vec());
    plan.backends.specs().flat_map(external).find_map(|(kind, server)| {
        let ceiling = server.ceiling?;
        let mut cells = plan.resolved().filter(|cell| uses(cell, kind));
        let ((what, remedy), cell) = cells.find_map(|cell| {
            Some((describe_excess(plan.neighbour, &cell, kind, ceiling)?, cell))
        })?;

        let is_control = plan.controls.iter().any(|control| control.cell.head.id == cell.head.id);
        let remedy = if is_control {
            "ask the server's owner for a higher ceiling, or set `controls: false`"
        } else {
            remedy
        };
        let what = format!("{} at {}: cell {}: {what}", kind.name(), server.address, cell.head.id);
        Some((kind, ValidationError::of_file(what).remedy(remedy)))
    })
}
