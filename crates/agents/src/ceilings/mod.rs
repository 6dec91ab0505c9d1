//! Enforces ceilings during a run. A *ceiling* limits the commands per second and the connections
//! to an external server. Before the run, `run/limits.rs` checks an estimate of the load against
//! them.
//!
//! Every address with a ceiling refers to a *meter*, a rate limiter at which the built-in clients
//! wait. Drivers (processes of real client libraries) connect through a proxy that waits at the
//! meter for them.
//!
//! `metered` attaches the meters to the addresses of a plan. In a distributed run, `share` gives
//! each load host a part of every ceiling, and the host calls `adopt` to create meters of its own.
//! During a trial, a `Guard` starts the proxies, counts the run's connections in the kernel's
//! tables, and reports the first ceiling that is `Exceeded`.

pub mod estimate;
pub mod guard;
mod sockets;

use anyhow::{Context as _, Result};
use itertools::Itertools as _;
use plan::backend_spec::External;
use plan::{Backends, Ceiling, Plan, RedisBackend, ServiceBackend};
use strategies::net::ceiling::{Allowance, Meter};
use strategies::strategy::{BackendKind, ServerAddress};
use text::message::{Message, message};

use crate::agent::protocol::Assignment;

/// The connections to each server that are reserved for uses other than workers: those of the
/// controller, and the per-instance ones of agents.
pub const CONNECTIONS_ASIDE: u64 = 4;

/// Returns a copy of `plan` with a meter attached to every address that has a ceiling.
pub fn metered(plan: &Plan) -> Result<Plan> {
    let mut plan = plan.clone();
    let cells = plan.cells.iter_mut().chain(plan.controls.iter_mut().map(|it| &mut it.cell));
    for backends in cells.filter_map(|it| it.backends.as_mut()).chain([&mut plan.backends]) {
        for (kind, address, ceiling) in limited(backends) {
            let place = format!("{} at {address}", kind.name());
            let allowance = Allowance::new(place, ceiling.operations, ceiling.connections);
            *address = Meter::attach(address, allowance).context("could not create a meter")?;
        }
    }
    Ok(plan)
}

/// The external servers in `backends` that have a ceiling.
fn limited(backends: &mut Backends) -> Vec<(BackendKind, &mut ServerAddress, Ceiling)> {
    let mut limited = Vec::new();
    let redis = backends.redis.iter_mut().map(|it| (BackendKind::Redis, it));
    let quorum = backends.redis_quorum.iter_mut().map(|it| (BackendKind::RedisQuorum, it));
    for (kind, server) in redis.chain(quorum).chain([(BackendKind::Witness, &mut backends.witness)])
    {
        if let RedisBackend::Address { address, ceiling: Some(ceiling), .. } = server {
            limited.push((kind, address, *ceiling));
        }
    }
    for (kind, server) in &mut backends.services {
        if let ServiceBackend::Address { address, ceiling: Some(ceiling), .. } = server {
            limited.push((*kind, address, *ceiling));
        }
    }
    limited
}

/// Warnings about the locks in `plan` whose commands cannot be counted, or only through a proxy
/// that adds latency.
pub fn warnings(plan: &Plan) -> Vec<Message> {
    let mut warnings = Vec::new();
    for cell in plan.resolved() {
        let specs = plan.backends_of(&cell).specs().filter(|(kind, _)| cell.uses(*kind));
        for (kind, spec) in specs {
            for External { address, .. } in spec.external().iter().filter(|it| it.ceiling.is_some())
            {
                let name = kind.name();
                let lock = &cell.saved.strategy.name;
                let driver = cell.strategy.driver().is_some() && cell.needs.contains(&kind);

                if let Some(why) = why_uncountable(address, driver) {
                    warnings.push(message!("ceiling-uncountable", name, address, lock, why));
                } else if driver && address.is_encrypted() {
                    warnings.push(message!("ceiling-proxied-with-tls", name, lock));
                } else if driver {
                    warnings.push(message!("ceiling-proxied", name, lock));
                }
            }
        }
    }
    warnings.into_iter().unique().collect()
}

/// Why the commands to `address` cannot be counted; `None` if they can. `driver` says whether a
/// driver or a built-in client sends them.
fn why_uncountable(address: &ServerAddress, driver: bool) -> Option<&'static str> {
    if driver {
        return proxy::counting::why_unsupported(address);
    }
    address.is_dialled_by_client().then_some("the address has several hosts or connection options")
}

/// Limits the `assignments` of one load host to a share of each ceiling, in proportion to the
/// instances that the host runs.
///
/// `neighbour` is a server whose latency the controller samples during the load, with the requests
/// per second that this takes. That rate is subtracted first.
pub fn share(
    assignments: &mut [Assignment],
    neighbour: Option<(&ServerAddress, f64)>,
) -> Result<()> {
    let host_instances =
        u32::try_from(assignments.iter().map(|it| it.instances.len()).sum::<usize>())?;
    let all_instances = assignments.first().map_or(1, |it| it.clients.instances.max(1));
    let probed =
        neighbour.and_then(|(server, rate)| Some((Allowance::of(server).ok()??.place, rate)));

    let urls = assignments.iter_mut().flat_map(Assignment::addresses);
    each_allowance(urls, |address, mut allowance| {
        let (operations, connections) = allowance.ceiling;
        let reserved = match &probed {
            Some((place, rate)) if *place == allowance.place => *rate,
            _ => 0.0,
        };

        let operations =
            (operations - reserved) * f64::from(host_instances) / f64::from(all_instances);
        let connections = u64::from(connections).saturating_sub(CONNECTIONS_ASIDE);
        let connections = (connections * u64::from(host_instances)).div_ceil(all_instances.into());
        allowance.share = (operations, connections.try_into().unwrap_or(u32::MAX));
        allowance.on(address)
    })
}

/// Divides the rate limits in `urls` equally among `hosts` load hosts, for use while they measure
/// the latency of their proxies before a trial.
pub fn share_equally<'a>(urls: impl Iterator<Item = &'a mut String>, hosts: usize) -> Result<()> {
    each_allowance(urls, |address, mut allowance| {
        allowance.share.0 /= hosts as f64;
        allowance.on(address)
    })
}

/// Replaces the controller's meters in `urls` with meters of this host.
pub fn adopt<'a>(urls: impl Iterator<Item = &'a mut String>) -> Result<()> {
    each_allowance(urls, Meter::attach)
}

/// Replaces each of `urls` that has a ceiling by the address that `change` makes of it.
fn each_allowance<'a>(
    urls: impl Iterator<Item = &'a mut String>,
    change: impl Fn(&ServerAddress, Allowance) -> std::io::Result<ServerAddress>,
) -> Result<()> {
    for url in urls {
        let address = ServerAddress::new(&*url);
        if let Some(allowance) = Allowance::of(&address)? {
            change(&address, allowance)?.reveal().clone_into(url);
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn uncountable_address_is_explained_by_its_cause() {
        for (url, driver, cause) in [
            ("unix:///run/redis.sock", true, Some("Unix sockets")),
            ("postgres://me@%2Frun%2Fpostgresql/db", true, Some("Unix sockets")),
            ("postgres://me@host/db?sslmode=verify-full", true, Some("TLS")),
            ("etcds://host", true, Some("TLS")),
            ("postgres://me@one,two/db", false, Some("several hosts")),
            ("rediss://host", true, None),
            ("redis-cluster://host?sslmode=require", true, None),
            ("zookeepers://host", true, None),
            ("unix:///run/redis.sock", false, None),
        ] {
            match (why_uncountable(&ServerAddress::new(url), driver), cause) {
                (Some(why), Some(cause)) => assert!(why.contains(cause), "{url}: {why}"),
                (why, cause) => assert_eq!(why, cause, "{url}"),
            }
        }
    }
}
