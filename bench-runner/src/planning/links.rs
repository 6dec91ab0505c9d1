//! Plans the proxies between clients and servers for `network`, network faults and `--trace-wire`:
//! which cells use them, which servers can be proxied, and how results record it.

use std::collections::BTreeSet;
use std::time::Duration;

use history::injection::property::Property;
use plan::{Cell, Network, Plan, RedisBackend};
use serde_json::{Value, json};
use servers::backends::capability::Capability;
use servers::backends::catalog::supports;
use text::message::{Message, message};
use trials::faults::fault::Target;

use crate::planning::matrix::expansion::Matrix;
use crate::scenario::Scenario;
use crate::scenario::syntax::diagnostic::ValidationError;
use crate::scenario::syntax::values::show;

/// A link for each agent, without added latency.
const APART: Network =
    Network { rtt: Duration::ZERO, jitter: Duration::ZERO, apart: true, peer_rtt: None };

/// Makes `scenario` record its traffic, for which each agent needs its own links.
pub(crate) fn trace(scenario: &mut Scenario) {
    scenario.network.get_or_insert(APART).apart = true;
    for version in &mut scenario.versions {
        trace(&mut version.scenario);
    }
}

/// Whether [`trace`] was applied. A scenario file has no key that sets `apart`.
fn is_traced(scenario: &Scenario) -> bool {
    scenario.network.is_some_and(|it| it.apart)
}

/// Records in `plan` and in its cells that `scenario` is traced, if it is.
pub(super) fn mark_traced(scenario: &Scenario, plan: &mut Plan) {
    if is_traced(scenario) {
        plan.effective.trace_wire = true;
        for cell in &mut plan.cells {
            cell.head.options.trace_wire = true;
        }
    }
}

/// The network for the cells of `version`, which is `scenario` with one variant and one set of
/// swept values applied. If any cell of the scenario needs a proxy, for latency or for a fault, all
/// cells use proxies, so that they stay comparable. `spare_fault_free` makes the exceptions later.
pub(crate) fn network(scenario: &Scenario, version: &Scenario) -> Option<Network> {
    let apart = is_traced(scenario)
        || any_version(scenario, |it| has_network_fault(it) || isolates_leader(it));
    let proxies_peers = any_version(scenario, |it| {
        isolates_leader(it) || it.network.is_some_and(|it| it.peer_rtt.is_some())
    });
    let needs_proxies = apart || any_version(scenario, |version| version.network.is_some());

    let written = version.network.unwrap_or(APART);
    needs_proxies.then(|| Network {
        apart,
        peer_rtt: proxies_peers.then(|| written.peer_rtt.unwrap_or_default()),
        ..written
    })
}

fn isolates_leader(scenario: &Scenario) -> bool {
    scenario
        .faults
        .iter()
        .flat_map(|at| &at.wanted)
        .any(|wanted| Property::SplitsClients.holds_for(wanted.entry.name))
}

fn any_version(scenario: &Scenario, predicate: fn(&Scenario) -> bool) -> bool {
    predicate(scenario) || scenario.versions.iter().any(|version| predicate(&version.scenario))
}

fn has_network_fault(scenario: &Scenario) -> bool {
    let mut faults = scenario.faults.iter().flat_map(|at| &at.wanted);
    faults.any(|wanted| wanted.entry.target == Target::Link)
}

/// Validation errors for servers that cannot be reached through a proxy.
pub(crate) fn errors(
    scenario: &Scenario,
    network: Option<Network>,
    matrix: &Matrix,
) -> Vec<ValidationError> {
    if network.is_none() {
        return Vec::new();
    }

    let (needers, omit) = if is_traced(scenario) {
        ("--trace-wire needs", "omit that flag")
    } else {
        ("`network` and network faults need", "remove them")
    };

    let mut errors = Vec::new();
    let has_peer_latency = network.and_then(|it| it.peer_rtt).is_some_and(|rtt| !rtt.is_zero());
    let backends = scenario.backends.resolve(|kind| matrix.needs.contains(&kind));
    for (kind, spec) in backends.specs() {
        let name = kind.name();
        let external = spec.external();
        let can = |capability| supports(kind, capability);
        let has_peers = can(Capability::Election) || can(Capability::Replication);
        let can_proxy_peers = can(Capability::PeerProxy) && external.is_empty();

        if backends.services.contains_key(&kind)
            && external.iter().any(|it| it.address.is_encrypted())
        {
            let error = ValidationError::of_file(format!(
                "backends.{name}: a TLS address cannot be reached through a proxy, which {needers}: \
                 the certificate would not match the host"
            ));
            errors.push(error.remedy(format!("{omit}, or use an address without TLS")));
        } else if external
            .iter()
            .any(|it| can(Capability::Redirects) || it.address.socket().is_some())
        {
            let error = ValidationError::of_file(format!(
                "backends.{name}: a Unix socket, or an external Sentinel or Cluster, cannot be \
                 reached through a proxy, which {needers}"
            ));
            errors.push(error.remedy(format!("{omit}, or use a managed backend")));
        } else if has_peer_latency && has_peers && !can_proxy_peers {
            let error = ValidationError::of_file(format!(
                "network.peer-rtt: the links between the servers of backends.{name} cannot be \
                 proxied"
            ));
            errors.push(
                error.remedy("remove it, or use a managed zookeeper, etcd or redis-replicated"),
            );
        }
    }

    for backend in scenario.backends.redis_servers() {
        if matches!(&backend.value, RedisBackend::Address { address, .. } if address.is_encrypted())
        {
            let problem = format!(
                "a rediss:// address cannot be reached through a proxy, which {needers}: the \
                 certificate would not match the host"
            );
            let remedy = format!("{omit}, or use a redis:// address");
            errors.push(ValidationError::at(backend.place, problem).remedy(remedy));
        }
    }
    errors
}

/// The network as it is stored; `null` for none.
pub(crate) fn network_value(network: Option<Network>) -> Value {
    let Some(Network { rtt, jitter, apart, peer_rtt }) = network else { return Value::Null };

    let mut block = json!({ "rtt": show(rtt), "jitter": show(jitter) });
    if let Some(rtt) = peer_rtt {
        block["peer-rtt"] = show(rtt).into();
    }
    if apart {
        block["links"] = "one per agent".into();
    }
    block
}

/// Sets the network of `cell`, and records it in the options so that the cell is not compared with
/// an unproxied one.
pub(crate) fn provide(cell: &mut Cell, network: Option<Network>) {
    cell.network = network;
    if network.is_some() {
        cell.head.options.network = network_value(network);
    }
}

/// Connects the locks of cells without faults directly, if only faults need the proxies.
pub(super) fn spare_fault_free(plan: &mut Plan) {
    if plan.effective.trace_wire || plan.networks().into_iter().any(Network::has_latency) {
        return;
    }

    for cell in
        plan.cells.iter_mut().filter(|cell| cell.faults.is_empty() && cell.network.is_some())
    {
        // An application keeps its connections from cell to cell.
        if cell.resolve().is_ok_and(|cell| cell.application().is_none()) {
            cell.head.options.network = Value::Null;
            cell.network = None;
        }
    }
}

/// The warning on every result of a run that uses proxies.
pub(crate) fn warning(plan: &Plan) -> Option<Message> {
    let networks = plan.networks();
    let slowest = networks.last()?;
    if slowest.rtt.is_zero() {
        let traced = plan.effective.trace_wire;
        return Some(if traced {
            message!("plan-proxies-for-wire")
        } else if plan.cells.iter().any(|cell| cell.network.is_none()) {
            message!("plan-proxies-under-faults")
        } else {
            message!("plan-proxies-for-faults")
        });
    }

    let mut lengths: Vec<String> = networks.iter().map(|network| show(network.rtt)).collect();
    lengths.dedup();
    Some(message!("plan-proxies-for-latency", what = lengths.join(" or ")))
}

/// Warnings for locks whose node timeout is no longer than the round trip.
pub(crate) fn too_far(plan: &Plan) -> BTreeSet<Message> {
    let mut found = BTreeSet::new();
    for cell in plan.resolved() {
        let name = cell.entry.name;
        if let Some((patience, network)) = cell.strategy.node_patience().zip(cell.network)
            && patience <= network.rtt
        {
            let patience = show(patience);
            let rtt = show(network.rtt);
            found.insert(message!("plan-node-timeout-too-short", name, patience, rtt));
        }
    }
    found
}
