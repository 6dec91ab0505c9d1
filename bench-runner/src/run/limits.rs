//! How many files and connections a run needs, and whether this machine and the servers allow them.
//!
//! A ceiling is the limit on connections and operations per second that the scenario sets for an
//! external server.

use std::iter::repeat;

use anyhow::anyhow;
use nix::sys::resource::{Resource, getrlimit, setrlimit};
use results::text::message::text;
use strategies::strategy::BackendKind;

use crate::backends::capability::Capability;
use crate::backends::catalog::supports;
use crate::ceilings::CONNECTIONS_ASIDE;
use crate::failure::Failure;
use crate::failure::Misuse;
use crate::os::terminal;
use crate::plan::backend_spec::BackendSpec;
use crate::plan::demand::Demand;
use crate::plan::resolved::ResolvedCell;
use crate::plan::{Ceiling, Cell, Plan};
use crate::scenario::backends::addresses::place_of_terms;
use crate::scenario::syntax::diagnostic::{Source, ValidationError};

/// Files that a process opens besides its connections: libraries, pipes, logs, timers.
const EXTRA_FILES: u64 = 64;

/// The number of Cluster masters that the estimate assumes, which is the minimum for automatic
/// failover.
const MASTERS: u64 = 3;

/// Connections over all agents that a cell opens to the Redis under test.
pub fn connections(cell: &Cell) -> u64 {
    cell.resolve().map_or(cell.clients.total().into(), |cell| cell.connections())
}

/// The most connections that any cell opens to one server, including the resource store (at most
/// one per worker).
pub fn most_connections(plan: &Plan) -> u64 {
    plan.resolved()
        .map(|cell| {
            let most = cell.connections().max(cell.connections_to(cell.store()));
            most.max(cell.clients.total().into())
        })
        .max()
        .unwrap_or_default()
        + CONNECTIONS_ASIDE
}

/// Raises the soft limit of open files to what the run needs, for this process and its children.
pub fn raise_open_files(plan: &Plan) -> Result<(), Failure> {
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
    raise(busiest_agent.max(both_ends * most_connections(plan)) + EXTRA_FILES)
}

fn raise(needed: u64) -> Result<(), Failure> {
    let (soft, hard) = open_files()?;

    if needed > hard {
        return Err(Failure::environment(anyhow!(
            "this run needs {needed} open files per process, but the hard limit is {hard}; raise it (`ulimit -Hn {needed}` as root, or LimitNOFILE=), or use fewer workers or shared connections"
        )));
    }
    // Leave ample headroom, because clients may connect to every node of a deployment whose size is
    // not known yet.
    setrlimit(Resource::RLIMIT_NOFILE, soft.max(needed.saturating_mul(32)).min(hard), hard).map_err(
        |error| {
            Failure::environment(anyhow!(
                "cannot raise the limit of open files to {needed}: {error}"
            ))
        },
    )
}

/// Soft and hard limit of open files.
pub fn open_files() -> Result<(u64, u64), Failure> {
    getrlimit(Resource::RLIMIT_NOFILE)
        .map_err(|error| Failure::environment(anyhow!(text!("doctor-files-unknown", error))))
}

/// Rejects a plan that exceeds the ceiling of an external server, and points to the location in
/// `source`.
pub fn respect_ceilings(plan: &Plan, source: &Source) -> Result<(), Misuse> {
    let Some((kind, error)) = plan.parts().iter().find_map(|(_, part)| first_excess(part)) else {
        return Ok(());
    };
    let place = place_of_terms(&source.text, kind.backend_name());
    terminal::note(&source.render(&[ValidationError { place, ..error }]));
    Err(Misuse(format!("{} exceeds a server's configured ceiling", source.file)))
}

/// The first exceeded ceiling, and the kind of server it applies to.
fn first_excess(plan: &Plan) -> Option<(BackendKind, ValidationError)> {
    let external = |(kind, spec): (_, BackendSpec)| repeat(kind).zip(spec.external().to_vec());
    plan.backends.specs().flat_map(external).find_map(|(kind, server)| {
        let ceiling = server.ceiling?;
        let mut cells = plan.resolved().filter(|cell| uses(cell, kind));
        let ((what, remedy), cell) =
            cells.find_map(|cell| Some((describe_excess(plan, &cell, kind, ceiling)?, cell)))?;
        let what =
            format!("{} at {}: cell {}: {what}", kind.backend_name(), server.address, cell.head.id);
        Some((kind, ValidationError::of_file(what).remedy(remedy)))
    })
}

/// Describes how `cell` exceeds `ceiling`, and suggests a fix.
fn describe_excess(
    plan: &Plan,
    cell: &ResolvedCell,
    kind: BackendKind,
    ceiling: Ceiling,
) -> Option<(String, &'static str)> {
    let driver = cell.strategy.driver().is_some() && cell.needs.contains(&kind);
    let (each, nodes) = connections_to(cell, kind);
    let needed = each * nodes + CONNECTIONS_ASIDE;
    if needed > u64::from(ceiling.connections) {
        let spread = if nodes > 1 {
            format!(" ({each} to each of at least {nodes} nodes)")
        } else {
            String::new()
        };
        let limit = ceiling.connections;
        let what = format!("{needed} connections are needed{spread}, but its ceiling is {limit}");
        let remedy = match (driver, cell.strategy.connections_aside()) {
            (false, _) => "use fewer workers or shared connections",
            (true, 0) => "use fewer workers",
            (true, _) => "use fewer instances, or a `config` with smaller connection pools",
        };
        return Some((what, remedy));
    }
    let Some(demand) = Demand::of_resolved(cell, kind) else {
        let what = "a closed-loop load without `think` has no maximum rate, so it may exceed the \
            operations ceiling";
        let remedy = "use closed: { think: 10ms }, or an open-loop load such as `constant`; \
            for the controls use another witness or `controls: false`";
        return Some((what.to_owned(), remedy));
    };
    let has_neighbour = cell.needs.contains(&kind) && supports(kind, Capability::Neighbour);
    let probes = plan.neighbour.filter(|_| has_neighbour).map(|it| it.rate);
    (demand.total() + probes.unwrap_or(0.0) > ceiling.operations).then(|| {
        let probes = probes.map(|it| format!(" and {it}/s of the neighbour")).unwrap_or_default();
        let what = format!("{demand}{probes} exceed its ceiling of {}/s", ceiling.operations);
        let native = "lower the rate, use fewer clients, or increase the `retry` interval";
        (what, if driver { "lower the rate, or use fewer clients" } else { native })
    })
}

/// The number of connections that `cell` opens to each node of a deployment, and the minimum number
/// of nodes that it connects to.
fn connections_to(cell: &ResolvedCell, kind: BackendKind) -> (u64, u64) {
    let workers = cell.clients.total();
    // The pool sizes of a library with a user-supplied `config` are unknown, so assume one
    // connection per worker. The ceiling is still enforced at run time.
    let configured = cell.strategy.driver().is_some_and(|driver| driver.config.is_some());
    if kind == BackendKind::Witness || configured && cell.needs.contains(&kind) {
        return (workers.into(), 1);
    }
    // A library with connection pools fills them for masters and replicas alike. Other clients
    // connect to a master only when they use its keys.
    let pools = cell.strategy.driver().is_some() && cell.strategy.connections_aside() > 0;
    let nodes = match kind {
        BackendKind::RedisCluster if pools => MASTERS,
        BackendKind::RedisCluster => MASTERS.min(cell.workload.keys(workers).into()),
        BackendKind::RedisReplicated if pools => 2,
        _ => 1,
    };
    (cell.connections_to(kind), nodes)
}

/// Whether a cell generates load on servers of this kind. Any cell without a database may use
/// the resource store.
fn uses(cell: &ResolvedCell, kind: BackendKind) -> bool {
    kind == BackendKind::Witness && cell.workload.database().is_none() || cell.uses(kind)
}

/// Whether `cell` stays within the ceilings of all external servers of `plan`.
pub(crate) fn allows(plan: &Plan, cell: &ResolvedCell) -> bool {
    let mut used = plan.backends_of(cell).specs().filter(|(kind, _)| uses(cell, *kind));
    used.all(|(kind, spec)| {
        spec.external()
            .iter()
            .filter_map(|it| it.ceiling)
            .all(|it| describe_excess(plan, cell, kind, it).is_none())
    })
}
