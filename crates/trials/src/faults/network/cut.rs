//! The proxied links that must be blocked to partition servers and agents (load processes) into two
//! sides.

use std::collections::BTreeSet;

use anyhow::{Result, ensure};
use proxy::address::port;
use proxy::condition::{Condition, Door};
use servers::network::links::LinkId;
use system::local_ports::SocketTable;
use system::process::Process;
use text::message::text;

use crate::faults::fault::Scene;

pub(super) struct CutLinks {
    /// The name of each server-to-server link, with its proxy settings outside a fault. `clients`
    /// has the same for the links of agents.
    peers: Vec<(String, Condition)>,
    clients: Vec<(String, Condition)>,
}

/// The state of all links of a cut together.
pub(super) struct CutState {
    /// How many links accept connections.
    pub(super) listening: usize,
    /// The total bytes that they have forwarded.
    pub(super) forwarded: u64,
}

impl CutLinks {
    /// The links that connect `servers` and `agents` to the remaining servers and agents.
    pub(super) fn around(
        scene: &mut Scene<'_>,
        servers: &[String],
        agents: &[usize],
    ) -> Result<Self> {
        let (backend, _) = scene.testbed.node(&servers[0])?;
        let nodes = backend.nodes();
        let (links, _) = scene.testbed.links();

        // A link crosses the cut if exactly one of its ends is among `servers` and `agents`.
        let peers = links.peers.all.iter().filter(|link| {
            servers.contains(&link.to)
                != link.from.as_ref().is_some_and(|from| servers.contains(from))
        });
        let peers = peers.map(|link| (link.name.clone(), links.peers.usual.clone())).collect();

        let mut clients = Vec::new();
        for (server, _) in nodes {
            for agent in (0..scene.agents.count())
                .filter(|agent| agents.contains(agent) != servers.contains(&server))
            {
                let link = links.through(&LinkId { server: server.clone(), agent })?;
                clients.push((link.name().to_owned(), link.usual().clone()));
            }
        }
        Ok(Self { peers, clients })
    }

    pub(super) fn all(&self) -> impl Iterator<Item = &(String, Condition)> {
        self.clients.iter().chain(&self.peers)
    }

    /// With `blocked`, holds back all traffic on open connections and refuses new ones. Otherwise
    /// restores the links.
    pub(super) async fn set_blocked(&self, scene: &mut Scene<'_>, blocked: bool) -> Result<()> {
        let (_, supervisor) = scene.testbed.links();
        for (name, usual) in self.all() {
            let condition = if blocked { usual.clone().silenced() } else { usual.clone() };
            supervisor.set_link(name, condition).await?;
            supervisor.refuse(name, blocked).await?;
        }
        Ok(())
    }

    pub(super) async fn reset_clients(&self, scene: &mut Scene<'_>) -> Result<()> {
        let (_, supervisor) = scene.testbed.links();
        for (name, usual) in &self.clients {
            let condition = Condition { door: Door::Reset, ..usual.clone().silenced() };
            supervisor.set_link(name, condition).await?;
        }
        Ok(())
    }

    pub(super) async fn state(&self, scene: &mut Scene<'_>) -> Result<CutState> {
        let (_, supervisor) = scene.testbed.links();
        let mut state = CutState { listening: 0, forwarded: 0 };
        for (name, _) in self.all() {
            let counts = supervisor.counts(name).await?;
            if counts.listening {
                state.listening += 1;
            }
            state.forwarded += counts.to_server.forwarded + counts.to_client.forwarded;
        }
        Ok(state)
    }
}

/// Fails if an agent or a server is connected to a server under test without going through the
/// proxy assigned to it.
pub(super) fn check_no_bypass(scene: &mut Scene<'_>) -> Result<()> {
    // Servers must not connect to each other's real peer ports. Agents must connect neither to a
    // server's real port nor to a link between servers.
    let peers = &scene.testbed.links().0.peers.all;
    let between_servers: BTreeSet<u16> = peers.iter().map(|link| link.upstream).collect();
    let mut from_agents: BTreeSet<u16> = peers.iter().map(|link| link.port).collect();
    for (_, address) in scene.testbed.node(&scene.plan.servers[0])?.0.nodes() {
        from_agents.insert(port(&address)?);
    }

    let table = SocketTable::read()?;
    let check = |who: &str, process: Option<Process>, forbidden: &BTreeSet<u16>| {
        // A process that has exited has no connections.
        for (port, _) in process.into_iter().flat_map(|process| table.connections(process)) {
            ensure!(
                port == 0 || !forbidden.contains(&port),
                text!("fault-proxy-bypassed", what = who, count = port)
            );
        }
        Ok(())
    };

    for process in scene.agents.processes() {
        check(&text!("fault-an-agent"), Some(process), &from_agents)?;
    }
    for name in &scene.plan.servers {
        check(name, Process::now(scene.testbed.pid_of(name)?), &between_servers)?;
    }
    Ok(())
}
