//! The proxied links that must be blocked to partition servers and agents (load processes) into two
//! sides.

use std::collections::BTreeSet;

use anyhow::{Result, ensure};
use results::text::message::text;
use traffic::address::port;
use traffic::proxy::condition::{Condition, Door};

use crate::faults::fault::Scene;
use crate::network::links::LinkId;
use crate::os::local_ports::SocketTable;
use crate::os::process::Process;

pub(super) struct CutLinks {
    /// The name of each server-to-server link, with its proxy settings outside a fault. `clients`
    /// has the same for the links of agents.
    peers: Vec<(String, Condition)>,
    clients: Vec<(String, Condition)>,
}

impl CutLinks {
    /// The links that connect `servers` and `agents` to the remaining servers and agents.
    pub(super) fn around(
        scene: &mut Scene<'_>,
        servers: &[String],
        agents: &[usize],
    ) -> Result<Self> {
        let nodes = scene.testbed.node(&servers[0])?.0.nodes();
        let (links, _) = scene.testbed.links();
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
            supervisor
                .set_link(name, if blocked { usual.clone().silenced() } else { usual.clone() })
                .await?;
            supervisor.refuse(name, blocked).await?;
        }
        Ok(())
    }

    pub(super) async fn reset_clients(&self, scene: &mut Scene<'_>) -> Result<()> {
        for (name, usual) in &self.clients {
            scene
                .testbed
                .links()
                .1
                .set_link(name, Condition { door: Door::Reset, ..usual.clone().silenced() })
                .await?;
        }
        Ok(())
    }

    /// Returns how many links accept connections, and the total bytes forwarded.
    pub(super) async fn state(&self, scene: &mut Scene<'_>) -> Result<(usize, u64)> {
        let mut listening = 0;
        let mut bytes = 0;
        for (name, _) in self.all() {
            let counts = scene.testbed.links().1.counts(name).await?;
            listening += usize::from(counts.listening);
            bytes += counts.to_server.forwarded + counts.to_client.forwarded;
        }
        Ok((listening, bytes))
    }
}

/// Fails if an agent or a server is connected to a server under test without going through the
/// proxy assigned to it.
pub(super) fn check_no_bypass(scene: &mut Scene<'_>) -> Result<()> {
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
    scene
        .agents
        .processes()
        .try_for_each(|it| check(&text!("fault-an-agent"), Some(it), &from_agents))?;
    scene.plan.servers.iter().try_for_each(|name| {
        check(name, Process::now(scene.testbed.pid_of(name)?), &between_servers)
    })
}
