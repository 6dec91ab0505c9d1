//! The proxied links between clients and servers, used when a scenario adds latency or has network
//! faults. Before any trial, each link is calibrated: its delay is adjusted until its round trip
//! takes the requested time.
//!
//! Only the controller's pings use them, because its other traffic is not measured.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use anyhow::{Context, Result};
use itertools::Itertools as _;
use plan::{Network, Plan};
use proxy::adapter::{Adapter, Rewrite};
use proxy::address::{host_and_port, port, with_hosts};
use serde::Serialize;
use server_setup::port::free_port;
use strategies::strategy::ServerAddress;
use system::local_ports;
use system::process::Process;
use text::message::{Message, message};

pub(crate) use crate::network::calibration::LinkFacts;
use crate::network::calibration::{Calibrated, calibrate, micros};
use crate::network::peers::PeerLinks;
use crate::network::ping::Connect;
pub(crate) use crate::network::through::Through;
use crate::supervisor::client::SupervisorLink;

/// A warning is shown if a measured round trip differs from the requested one by more than this
/// fraction.
const TOLERANCE: f64 = 0.1;

/// How servers are reached.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Reach {
    /// Without a proxy.
    Direct,
    /// As the clients of this agent do: through proxies, if the plan has any.
    ThroughLinks(usize),
}

/// The links of a run.
#[derive(Debug, Default)]
pub struct Links {
    /// Keyed by server name.
    by_server: BTreeMap<String, ServerLinks>,
    /// The names of the servers of each backend.
    backends: Vec<Vec<String>>,
    pub peers: PeerLinks,
}

/// The links to one server.
#[derive(Debug)]
struct ServerLinks {
    /// One link per agent, or a single shared one.
    per_agent: Vec<Through>,
    /// The calibration for each network setting of the run.
    calibrated: BTreeMap<Network, Calibrated>,
}

/// Identifies the link from one agent to one server.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LinkId {
    /// The server's name, such as `redis`, `redis-quorum-1` or `witness`.
    pub server: String,
    /// Number of the agent.
    pub agent: usize,
}

impl fmt::Display for LinkId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "the link of agent {} to {}", self.agent, self.server)
    }
}

/// The requested and measured latency of a run's links under one network setting.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct NetworkFacts {
    /// The requested round-trip time, microseconds; 0 if none was requested.
    pub rtt_us: f64,
    /// The requested jitter in either direction around it, microseconds.
    pub jitter_us: f64,
    /// The proxies, by name of their server.
    pub links: BTreeMap<String, LinkFacts>,
}

impl NetworkFacts {
    /// Warnings about links whose measured round trip differs from the requested one.
    pub fn warnings(&self) -> impl Iterator<Item = Message> {
        let asked = self.rtt_us;
        let off = move |link: &LinkFacts| (link.round_trip_us / asked - 1.0).abs() > TOLERANCE;
        let links = self.links.iter().filter(move |(_, link)| asked > 0.0 && off(link));
        links.map(move |(server, link)| {
            let seen = link.round_trip_us;
            message!(
                "run-latency-off",
                server,
                seen = format_args!("{seen:.0}"),
                asked = format_args!("{asked:.0}")
            )
        })
    }
}

/// The servers of one backend, to which links are opened.
#[derive(Clone, Copy)]
pub struct Upstreams<'a> {
    pub servers: &'a [(String, ServerAddress)],
    /// Whether the servers send clients to each other. The links then rewrite the announced
    /// addresses.
    pub redirect: bool,
    pub ping: Connect,
}

impl Links {
    /// Opens and calibrates the links to the servers of one backend, if `plan` needs any.
    pub async fn add(
        &mut self,
        supervisor: &mut SupervisorLink,
        plan: &LinkPlan,
        Upstreams { servers, redirect, ping }: Upstreams<'_>,
    ) -> Result<()> {
        let networks = &plan.networks;
        // A cut of a shared link would reach the agents of both sides.
        let Some(apart) = networks.iter().map(|network| network.apart).max() else { return Ok(()) };
        self.backends.push(servers.iter().map(|(name, _)| name.clone()).collect());

        // Either each agent has its own link to a server, or all agents share one.
        let links_per_server = if apart { plan.agents } else { 1 };
        for number in 0..links_per_server {
            let seed = plan.seed.wrapping_add(u64::from(number));
            let adapters = if redirect {
                self.redirecting(servers)?
            } else {
                vec![Adapter::default(); servers.len()]
            };

            for ((server, address), adapter) in servers.iter().zip(adapters) {
                let name = if apart { format!("{server}-{number}") } else { server.clone() };
                let link = Through::open(supervisor, name, address.clone(), seed, adapter).await?;

                // All proxies behave alike, and servers on one host have the same latency, so only
                // the first is measured.
                let mut known = self.by_server.values();
                let same_host = known.find(|links| host(&links.per_agent[0]) == host(&link));
                let calibrated = match same_host {
                    Some(links) => links.calibrated.clone(),
                    None => calibrate(supervisor, &link, networks, ping)
                        .await
                        .with_context(|| format!("the link to {server}"))?,
                };

                self.by_server
                    .entry(server.clone())
                    .or_insert(ServerLinks { per_agent: Vec::new(), calibrated })
                    .per_agent
                    .push(link);
            }
        }
        Ok(())
    }

    /// Returns the proxy settings for one link to each of `servers`. They rewrite every announced
    /// port to the port of the matching link.
    pub fn redirecting(&self, servers: &[(String, ServerAddress)]) -> Result<Vec<Adapter>> {
        let link_ports = servers.iter().map(|_| free_port()).collect::<Result<Vec<_>, _>>()?;

        // A server may be announced with its real port, or with that of a peer link to it.
        let mut redirects = Vec::new();
        for ((name, address), &link_port) in servers.iter().zip(&link_ports) {
            redirects.push((port(address)?, link_port));
            for peer_link in self.peers.all.iter().filter(|link| link.to == *name) {
                redirects.push((peer_link.port, link_port));
            }
        }

        let adapter =
            |port| Adapter::on_port(port).rewriting(Rewrite::Redirects(redirects.clone()));
        Ok(link_ports.into_iter().map(adapter).collect())
    }

    /// All servers of the backend of `server`.
    pub fn backend_of(&self, server: &str) -> Result<Vec<String>> {
        let found = self.backends.iter().find(|names| names.iter().any(|name| name == server));
        found.cloned().with_context(|| format!("the run has no server {server}"))
    }

    /// The links of all agents to `server`.
    pub fn to(&self, server: &str) -> &[Through] {
        self.by_server.get(server).map_or(&[], |links| &links.per_agent)
    }

    /// The connections of `process` as servers see them: the server's port and the source port.
    pub async fn connections(
        &self,
        supervisor: &mut SupervisorLink,
        process: Process,
    ) -> Result<BTreeSet<(u16, u16)>> {
        let mut connections = local_ports::connections(process)?;
        for link in self.by_server.values().flat_map(|links| &links.per_agent) {
            for (client, upstream) in supervisor.source_ports(&link.name).await? {
                if connections.remove(&(port(&link.address)?, client)) {
                    connections.insert((port(&link.server)?, upstream));
                }
            }
        }
        Ok(connections)
    }

    /// Applies the latency of `network` to all links. With `None`, clients do not use the links.
    pub async fn set(
        &mut self,
        supervisor: &mut SupervisorLink,
        network: Option<Network>,
    ) -> Result<()> {
        let Some(network) = network else { return Ok(()) };
        self.peers.set(supervisor, network.peer_rtt.unwrap_or_default()).await?;

        for links in self.by_server.values_mut() {
            let calibrated = links.calibrated.get(&network).context("an unknown network")?;
            for through in &mut links.per_agent {
                through.usual = calibrated.condition.clone();
                supervisor.set_link(&through.name, through.usual.clone()).await?;
            }
        }
        Ok(())
    }

    /// The links of one agent.
    pub const fn of_agent(&self, agent: usize) -> AgentLinks<'_> {
        AgentLinks { links: self, agent }
    }

    /// The link from an agent to a server. Fails if clients connect to that server directly.
    pub fn through(&self, id: &LinkId) -> Result<&Through> {
        self.find(&id.server, id.agent).with_context(|| format!("there is no {id}"))
    }

    fn find(&self, server: &str, agent: usize) -> Option<&Through> {
        let per_agent = &self.by_server.get(server)?.per_agent;
        per_agent.get(agent).or_else(|| per_agent.first())
    }

    /// The measurements for each network setting, lowest latency first; empty without links.
    pub fn facts(&self) -> Vec<NetworkFacts> {
        // Every server is calibrated for every network setting.
        let networks =
            self.by_server.values().next().into_iter().flat_map(|links| links.calibrated.keys());
        networks.map(|network| self.facts_of(network)).collect()
    }

    fn facts_of(&self, network: &Network) -> NetworkFacts {
        let links = self.by_server.iter().filter_map(|(server, links)| {
            Some((server.clone(), links.calibrated.get(network)?.facts))
        });
        NetworkFacts {
            rtt_us: micros(network.rtt),
            jitter_us: micros(network.jitter),
            links: links.collect(),
        }
    }

    /// Replaces the proxy addresses in a client's message with the real server addresses.
    pub fn in_real_names(&self, words: &str) -> String {
        let links = self.by_server.values().flat_map(|links| &links.per_agent);
        links.fold(words.to_owned(), |words, through| {
            words.replace(&through.address.hosts().join(","), &through.server.hosts().join(","))
        })
    }
}

/// The links of one agent.
#[derive(Debug, Clone, Copy)]
pub struct AgentLinks<'l> {
    links: &'l Links,
    agent: usize,
}

impl AgentLinks<'_> {
    /// The address that the agent uses for the server `name`, whose own address is `real`.
    pub fn address(&self, name: &str, real: &ServerAddress) -> ServerAddress {
        self.links.find(name, self.agent).map_or(real, Through::address).clone()
    }

    /// Returns `real` with each host replaced by the agent's link to it, or unchanged without
    /// `links`.
    pub fn route(links: Option<Self>, real: &ServerAddress) -> ServerAddress {
        let Some(Self { links, agent }) = links else { return real.clone() };
        let product = |address: &ServerAddress| address.protocol().map(|it| it.product);
        let mut hosts = real.hosts().map(|host| {
            let mut agent_links =
                links.by_server.keys().filter_map(|server| links.find(server, agent));
            // Compare the product too: different services on one host look alike if their addresses
            // omit the port.
            let link = agent_links.find(|link| {
                link.server.hosts().eq([host]) && product(&link.server) == product(real)
            });
            link.and_then(|link| link.address.hosts().next()).unwrap_or(host)
        });
        with_hosts(real, &hosts.join(","))
    }
}

/// The parts of a plan that determine its links.
#[derive(Debug, Clone, PartialEq, Serialize, serde::Deserialize)]
pub struct LinkPlan {
    networks: BTreeSet<Network>,
    seed: u64,
    /// The most agents on one host.
    agents: u32,
}

impl LinkPlan {
    pub fn of(plan: &Plan) -> Self {
        let agents = plan.cells.iter().map(|cell| cell.clients.agents).max().unwrap_or(1);
        Self {
            networks: plan.networks(),
            seed: plan.seed,
            agents: agents.div_ceil(plan.hosts().unwrap_or(1)),
        }
    }
}

fn host(link: &Through) -> Option<String> {
    Some(host_and_port(&link.server).ok()?.rsplit_once(':')?.0.to_owned())
}

#[cfg(test)]
mod tests {
    use proxy::condition::Condition;

    use super::*;

    #[test]
    fn errors_name_the_real_server() {
        let server = ServerAddress::new("redis://me:secret@redis.example.com:6379");
        let through = Through {
            name: "redis".into(),
            address: with_hosts(&server, "127.0.0.1:40123"),
            server,
            usual: Condition::default(),
        };
        let redis = ServerLinks { per_agent: vec![through], calibrated: BTreeMap::new() };
        let links = Links { by_server: [("redis".to_owned(), redis)].into(), ..Links::default() };
        assert_eq!(
            links.in_real_names("redis://127.0.0.1:40123: timed out"),
            "redis://redis.example.com:6379: timed out"
        );
    }
}
