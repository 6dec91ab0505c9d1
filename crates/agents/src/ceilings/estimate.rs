//! Compares the estimated load of a cell with the ceilings of its servers.

use plan::Ceiling;
use plan::demand::Demand;
use plan::neighbour::Neighbour;
use plan::resolved::ResolvedCell;
use servers::backends::capability::Capability;
use servers::backends::catalog::supports;
use strategies::strategy::BackendKind;

use crate::ceilings::CONNECTIONS_ASIDE;

/// The number of Cluster masters that the estimate assumes, which is the minimum for automatic
/// failover.
const MASTERS: u64 = 3;

/// Describes how `cell` exceeds `ceiling`, and suggests a fix.
pub fn describe_excess(
    neighbour: Option<Neighbour>,
    cell: &ResolvedCell,
    kind: BackendKind,
    ceiling: Ceiling,
) -> Option<(String, &'static str)> {
    let has_driver = cell.strategy.driver().is_some() && cell.needs.contains(&kind);

    let Connections { per_node: each, nodes } = connections_to(cell, kind);
    let needed = each * nodes + CONNECTIONS_ASIDE;
    if needed > u64::from(ceiling.connections) {
        let spread = if nodes > 1 {
            format!(" ({each} to each of at least {nodes} nodes)")
        } else {
            String::new()
        };
        let limit = ceiling.connections;
        let what = format!("{needed} connections are needed{spread}, but its ceiling is {limit}");
        let remedy = match (has_driver, cell.strategy.connections_aside()) {
            (false, _) => "use fewer workers or shared connections",
            (true, 0) => "use fewer workers",
            (true, _) => "use fewer instances, or a `config` with smaller connection pools",
        };
        return Some((what, remedy));
    }

    let Some(demand) = Demand::of_resolved(cell, kind) else {
        let what = "a closed-loop load without `think` has no maximum rate, so it may exceed the \
            operations ceiling";
        let remedy = "use closed: { think: 10ms }, or an open-loop load such as `constant`";
        return Some((what.to_owned(), remedy));
    };

    let has_neighbour = cell.needs.contains(&kind) && supports(kind, Capability::Neighbour);
    let probe_rate = if has_neighbour { neighbour.map(|it| it.rate) } else { None };
    if demand.total() + probe_rate.unwrap_or(0.0) > ceiling.operations {
        let probes = probe_rate.map_or_default(|it| format!(" and {it}/s of the neighbour"));
        let what = format!("{demand}{probes} exceed its ceiling of {}/s", ceiling.operations);
        let remedy = if has_driver {
            "lower the rate, or use fewer clients"
        } else {
            "lower the rate, use fewer clients, or increase the `retry` interval"
        };
        return Some((what, remedy));
    }
    None
}

/// The connections that a cell opens to one deployment.
struct Connections {
    per_node: u64,
    /// The minimum number of nodes that the cell connects to.
    nodes: u64,
}

/// Estimates the connections of `cell` to the backend `kind`.
fn connections_to(cell: &ResolvedCell, kind: BackendKind) -> Connections {
    let workers = cell.clients.total();
    // The pool sizes of a library with a user-supplied `config` are unknown, so assume one
    // connection per worker. The ceiling is still enforced at run time.
    let configured = cell.strategy.driver().is_some_and(|driver| driver.config.is_some());
    if kind == BackendKind::Witness || (configured && cell.needs.contains(&kind)) {
        return Connections { per_node: workers.into(), nodes: 1 };
    }

    // A library with connection pools fills them for masters and replicas alike. Other clients
    // connect to a master only when they use its keys.
    let pools = cell.strategy.driver().is_some() && cell.strategy.connections_aside() > 0;
    // A driver also rehearses on a key of its own.
    let keys = u64::from(cell.workload.keys(workers)) + u64::from(cell.strategy.driver().is_some());
    let nodes = match kind {
        BackendKind::RedisCluster if pools => MASTERS,
        BackendKind::RedisCluster => MASTERS.min(keys),
        BackendKind::RedisReplicated if pools => 2,
        _ => 1,
    };
    Connections { per_node: cell.connections_to(kind), nodes }
}

/// Whether a cell generates load on servers of this kind. Any cell without a database may use
/// the resource store.
pub fn uses(cell: &ResolvedCell, kind: BackendKind) -> bool {
    kind == BackendKind::Witness && cell.uses_witness() || cell.uses(kind)
}
