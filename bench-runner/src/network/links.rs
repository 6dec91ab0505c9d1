//! The links between callers and servers when a scenario says how far away the servers are, or breaks them: proxies, calibrated before anything is measured.
//!
//! The controller itself reaches every server directly: its own link is part of no measurement.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::time::Duration;

use anyhow::{Context, Result, anyhow};
use redis::{ConnectionAddr, IntoConnectionInfo, Value};
use serde::Serialize;
use strategies::clock::Moment;
use strategies::strategy::ServerAddress;

use crate::network::redis_connection::{ask, connect};
use crate::plan::{Network, Plan};
use crate::proxy::condition::Condition;
use crate::supervisor::client::SupervisorLink;
use crate::supervisor::protocol::LinkOrder;

/// Round trips of which a median is taken, at most and at least.
const SAMPLES: (usize, usize) = (201, 5);

/// How long they may take together, unless even the fewest take longer.
const SAMPLING: Duration = Duration::from_millis(300);

/// More than this is not the cost of a proxy and its timers but of a busy machine, and is not made up for.
const MOST_OWN: Duration = Duration::from_micros(250);

/// A round trip that is off by a larger share than this is worth a warning.
const TOLERANCE: f64 = 0.1;

/// How servers are reached.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Reach {
    /// Without anything of ours in between.
    Direct,
    /// As the callers of agent so-and-so do: through proxies, if the plan has any in the way.
    ThroughLinks(usize),
}

/// The links of a run.
#[derive(Debug, Default)]
pub struct Links {
    /// By name of their server.
    all: BTreeMap<String, ServerLinks>,
}

/// The links to one server.
#[derive(Debug)]
struct ServerLinks {
    /// One for each agent, or one for all.
    each: Vec<Through>,
    /// What each network of the run is made of.
    calibrated: BTreeMap<Network, Calibrated>,
}

/// What links do so that callers are as far away as a network says.
#[derive(Debug, Clone)]
struct Calibrated {
    condition: Condition,
    facts: LinkFacts,
}

/// The link that the callers of one agent have to one server.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LinkId {
    /// `redis`, `redis-quorum-1`, `witness`.
    pub server: String,
    /// Number of the agent.
    pub agent: usize,
}

impl fmt::Display for LinkId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "the link of agent {} to {}", self.agent, self.server)
    }
}

/// One link.
#[derive(Debug)]
pub struct Through {
    name: String,
    server: ServerAddress,
    address: ServerAddress,
    usual: Condition,
}

impl Through {
    /// What the supervisor calls it.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// Where its server really is.
    pub const fn server(&self) -> &ServerAddress {
        &self.server
    }

    /// Where callers find the server through it.
    pub const fn address(&self) -> &ServerAddress {
        &self.address
    }

    /// What it does as long as no fault befalls it.
    pub const fn usual(&self) -> &Condition {
        &self.usual
    }
}

/// What is known about the links of a run under one of its networks.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct NetworkFacts {
    /// How long a round trip was asked to take, microseconds; 0 if nothing was asked.
    pub rtt_us: f64,
    /// How much more or less than that was asked for, microseconds.
    pub jitter_us: f64,
    /// The proxies, by name of their server.
    pub links: BTreeMap<String, LinkFacts>,
}

/// One proxy, measured with PING on one connection before the run; where several lead to the same host, the first of them.
#[derive(Debug, Clone, Copy, PartialEq, Serialize)]
pub struct LinkFacts {
    /// Median round trip without the proxy, microseconds.
    pub direct_us: f64,
    /// What a proxy without delay adds to that, microseconds: its own cost.
    pub own_cost_us: f64,
    /// Median round trip through the proxy with its delay and without jitter, microseconds, all of the above included.
    pub round_trip_us: f64,
}

impl NetworkFacts {
    /// What a reader should know of links that are not as long as they were asked to be.
    pub fn warnings(&self) -> impl Iterator<Item = String> {
        let asked = self.rtt_us;
        let off = move |link: &LinkFacts| (link.round_trip_us / asked - 1.0).abs() > TOLERANCE;
        let links = self.links.iter().filter(move |(_, link)| asked > 0.0 && off(link));
        links.map(move |(server, link)| {
            let seen = link.round_trip_us;
            format!("network: a round trip to {server} took {seen:.0} µs before the run, not {asked:.0}: the host is busy or slow, or the real latency exceeds the target")
        })
    }
}

impl Links {
    /// Opens and calibrates the links that `plan` wants to each of `servers`, if it wants any.
    pub async fn open(
        supervisor: &mut SupervisorLink,
        plan: &Plan,
        servers: Vec<(String, ServerAddress)>,
    ) -> Result<Self> {
        let networks = plan.networks();
        let Some(apart) = networks.first().map(|network| network.apart) else {
            return Ok(Self::default());
        };
        let mut all = BTreeMap::new();
        let mut hosts: BTreeMap<String, BTreeMap<Network, Calibrated>> = BTreeMap::new();
        for (server, address) in servers {
            let mut each = Vec::new();
            for number in 0..count(plan, apart) {
                let seed = plan.seed.wrapping_add(u64::from(number));
                let name = if apart { format!("{server}-{number}") } else { server.clone() };
                each.push(Through::open(supervisor, name, address.clone(), seed).await?);
            }
            // Links are alike, and servers of one host are equally far: the first is measured for all.
            let host = host_and_port(&each[0].server)?;
            let host = host.rsplit_once(':').map_or("", |(host, _)| host).to_owned();
            let calibrated = if let Some(known) = hosts.get(&host) {
                known.clone()
            } else {
                let measured = calibrate(supervisor, &each[0], &networks).await;
                measured.with_context(|| format!("the link to {server}"))?
            };
            hosts.insert(host, calibrated.clone());
            all.insert(server, ServerLinks { each, calibrated });
        }
        Ok(Self { all })
    }

    /// Puts all callers as far from the servers as `network` says. Without one they do not come through links.
    pub async fn set(
        &mut self,
        supervisor: &mut SupervisorLink,
        network: Option<Network>,
    ) -> Result<()> {
        let Some(network) = network else { return Ok(()) };
        for links in self.all.values_mut() {
            let calibrated = links.calibrated.get(&network).context("an unknown network")?;
            for through in &mut links.each {
                through.usual = calibrated.condition.clone();
                supervisor.set_link(&through.name, through.usual.clone()).await?;
            }
        }
        Ok(())
    }

    /// The links of the callers of one agent.
    pub const fn of_agent(&self, agent: usize) -> AgentLinks<'_> {
        AgentLinks { links: self, agent }
    }

    /// The link of an agent to a server.
    ///
    /// # Errors
    ///
    /// When callers reach that server directly.
    pub fn through(&self, id: &LinkId) -> Result<&Through> {
        self.find(&id.server, id.agent).with_context(|| format!("there is no {id}"))
    }

    fn find(&self, server: &str, agent: usize) -> Option<&Through> {
        let each = &self.all.get(server)?.each;
        each.get(agent).or_else(|| each.first())
    }

    /// What is known about the links under each network, the nearest first; nothing without any.
    pub fn facts(&self) -> Vec<NetworkFacts> {
        // Every server is calibrated for all of them.
        let networks =
            self.all.values().next().into_iter().flat_map(|links| links.calibrated.keys());
        networks.map(|network| self.facts_of(network)).collect()
    }

    fn facts_of(&self, network: &Network) -> NetworkFacts {
        let links = self.all.iter().filter_map(|(server, links)| {
            Some((server.clone(), links.calibrated.get(network)?.facts))
        });
        NetworkFacts {
            rtt_us: micros(network.rtt),
            jitter_us: micros(network.jitter),
            links: links.collect(),
        }
    }

    /// What callers say about servers, with the servers' own addresses instead of those of links.
    pub fn in_real_names(&self, words: &str) -> String {
        self.all.values().flat_map(|links| &links.each).fold(words.to_owned(), |words, through| {
            words.replace(&through.address.to_string(), &through.server.to_string())
        })
    }
}

/// The links of the callers of one agent.
#[derive(Debug, Clone, Copy)]
pub struct AgentLinks<'l> {
    links: &'l Links,
    agent: usize,
}

impl AgentLinks<'_> {
    /// Where they find the server `name`, which really is at `real`.
    pub fn address(&self, name: &str, real: &ServerAddress) -> ServerAddress {
        self.links.find(name, self.agent).map_or(real, Through::address).clone()
    }
}

/// How many links each server gets.
fn count(plan: &Plan, apart: bool) -> u32 {
    let agents = plan.cells.iter().map(|cell| cell.clients.agents);
    if apart { agents.max().unwrap_or(1) } else { 1 }
}

impl Through {
    /// One that passes everything on at once.
    async fn open(
        supervisor: &mut SupervisorLink,
        name: String,
        server: ServerAddress,
        seed: u64,
    ) -> Result<Self> {
        let usual = Condition::default();
        let order = LinkOrder {
            name: name.clone(),
            server: host_and_port(&server)?,
            seed,
            condition: usual.clone(),
        };
        let port = supervisor.open_link(order).await?;
        Ok(Self { name, address: redirected(&server, port)?, server, usual })
    }
}

/// What `link` has to do for each of `networks`.
async fn calibrate(
    supervisor: &mut SupervisorLink,
    link: &Through,
    networks: &BTreeSet<Network>,
) -> Result<BTreeMap<Network, Calibrated>> {
    let direct = round_trips(&link.server).await?;
    let idle = round_trips(&link.address).await?;
    let mut calibrated = BTreeMap::new();
    for network in networks {
        let (condition, seen) = if network.rtt.is_zero() {
            (Condition::default(), idle)
        } else {
            delayed(supervisor, link, (direct, idle), *network).await?
        };
        let facts = LinkFacts {
            direct_us: micros(direct.median),
            own_cost_us: micros(idle.median.saturating_sub(direct.median)),
            round_trip_us: micros(seen.median),
        };
        calibrated.insert(*network, Calibrated { condition, facts });
    }
    Ok(calibrated)
}

/// The delay of `link` with which a round trip takes as long as `network` says, with all that it takes anyway, and what round
/// trips took with it.
async fn delayed(
    supervisor: &mut SupervisorLink,
    link: &Through,
    (direct, idle): (RoundTrips, RoundTrips),
    network: Network,
) -> Result<(Condition, RoundTrips)> {
    let anyway =
        |seen: RoundTrips, delay| seen.median.saturating_sub(delay).min(direct.quick + MOST_OWN);
    let guess = network.rtt.saturating_sub(anyway(idle, Duration::ZERO));
    supervisor.set_link(&link.name, Condition::of_round_trip(guess, Duration::ZERO)).await?;
    // Timers are late by a little, which shows only with a delay.
    let tried = round_trips(&link.address).await?;
    let delay = network.rtt.saturating_sub(anyway(tried, guess));
    supervisor.set_link(&link.name, Condition::of_round_trip(delay, Duration::ZERO)).await?;
    let seen = round_trips(&link.address).await?;
    Ok((Condition::of_round_trip(delay, network.jitter), seen))
}

/// What many round trips took.
#[derive(Debug, Clone, Copy)]
struct RoundTrips {
    /// The quickest quarter took no longer: what others do on the machine disturbs that least.
    quick: Duration,
    median: Duration,
}

/// PINGs on a connection of their own. A server that forbids PING answers just as fast.
async fn round_trips(address: &ServerAddress) -> Result<RoundTrips> {
    let mut connection = connect(address).await.map_err(|error| anyhow!("{error}"))?;
    let (most, fewest) = SAMPLES;
    let give_up = Moment::now() + SAMPLING;
    let mut samples = Vec::with_capacity(most);
    while samples.len() < most && (samples.len() < fewest || Moment::now() < give_up) {
        let before = Moment::now();
        let answer = ask::<Value>(&mut connection, &["PING"]).await;
        samples.push(Moment::now().since(before));
        if let Err(error) = answer
            && (error.is_io_error() || error.is_timeout())
        {
            return Err(anyhow!("connection lost: {:?}", error.kind()));
        }
    }
    samples.sort_unstable();
    Ok(RoundTrips { quick: samples[samples.len() / 4], median: samples[samples.len() / 2] })
}

fn host_and_port(address: &ServerAddress) -> Result<String> {
    // The parser's own words could repeat the credentials, so they are not passed on.
    let info = address.reveal().into_connection_info().ok();
    match info.as_ref().map(redis::ConnectionInfo::addr) {
        Some(ConnectionAddr::Tcp(host, port)) if host.contains(':') && !host.starts_with('[') => {
            Ok(format!("[{host}]:{port}"))
        }
        Some(ConnectionAddr::Tcp(host, port)) => Ok(format!("{host}:{port}")),
        _ => Err(anyhow!("{address} cannot be reached through a proxy")),
    }
}

/// The same server, user, password and database at `port` of 127.0.0.1.
fn redirected(address: &ServerAddress, port: u16) -> Result<ServerAddress> {
    let url = address.reveal();
    let (scheme, rest) = url.split_once("://").context("the address must be a URL")?;
    let (authority, path) = rest.split_at(rest.find(['/', '?', '#']).unwrap_or(rest.len()));
    let who = authority.rsplit_once('@').map_or(String::new(), |(who, _)| format!("{who}@"));
    Ok(ServerAddress::new(format!("{scheme}://{who}127.0.0.1:{port}{path}")))
}

fn micros(duration: Duration) -> f64 {
    duration.as_secs_f64() * 1e6
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_host_and_port_of_an_address_change() {
        for (url, server, through) in [
            ("redis://127.0.0.1:7001", "127.0.0.1:7001", "redis://127.0.0.1:9"),
            ("redis://me:a%40b@db.example/3", "db.example:6379", "redis://me:a%40b@127.0.0.1:9/3"),
            (
                "redis://:pw@[::1]:7001/?protocol=resp3",
                "[::1]:7001",
                "redis://:pw@127.0.0.1:9/?protocol=resp3",
            ),
        ] {
            let address = ServerAddress::new(url);
            assert_eq!(host_and_port(&address).unwrap(), server);
            assert_eq!(redirected(&address, 9).unwrap().reveal(), through);
        }
    }

    #[test]
    fn errors_name_the_real_server() {
        let real = ServerAddress::new("redis://me:secret@redis.example.com:6379");
        let link = redirected(&real, 40_123).unwrap();
        let through = Through {
            name: "redis".into(),
            server: real,
            address: link,
            usual: Condition::default(),
        };
        let redis = ServerLinks { each: vec![through], calibrated: BTreeMap::new() };
        let links = Links { all: [("redis".to_owned(), redis)].into() };
        assert_eq!(
            links.in_real_names("redis://127.0.0.1:40123: timed out"),
            "redis://redis.example.com:6379: timed out"
        );
    }
}
