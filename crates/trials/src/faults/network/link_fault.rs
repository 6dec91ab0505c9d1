//! Shared steps of network faults: choosing the links (the proxies between a load process, or
//! *agent*, and a server), testing each with a PING, and restoring them.
//!
//! A fault with a `point` starts when the first client reaches that injection point, a named step
//! of an operation.

use std::time::Duration;

use anyhow::{Context, Result, bail};
use proxy::condition::Condition;
use proxy::counts::Counts;
use servers::backends::catalog;
use servers::network::links::LinkId;
use servers::network::ping::Pinger;
use servers::network::redis_connection::PATIENCE;
use strategies::clock::Moment;
use text::message::text;
use tokio::time::timeout;

use crate::faults::breakpoint::Breakpoint;
use crate::faults::fault::{AUTO, FaultOption, Hit, NODES, Scene, Takes};
use crate::faults::network::echo::Echo;

/// The option that selects the destination of the affected links.
pub const LINK: FaultOption = FaultOption {
    name: "link",
    takes: Takes::Word(&["redis", "lock", RESOURCE, REGISTER]),
    default: "redis",
    goes_with: None,
    meaning: "link to affect: to the lock servers of any backend (redis or lock), or to the \
              resource store (resource or register)",
};

/// The value of [`LINK`] that selects the link to the resource store, the server that holds the
/// data that the lock protects.
pub const REGISTER: &str = "register";

/// The server name of the Redis resource store.
const WITNESS: &str = "witness";

/// Another name for [`REGISTER`]. Plans and results do not use it.
pub const RESOURCE: &str = "resource";

/// The option that selects the agents whose links are affected.
pub const AGENTS: FaultOption = FaultOption {
    name: "agents",
    takes: Takes::Word(&[ONE, "all"]),
    default: ONE,
    goes_with: None,
    meaning: "agents to affect: one, at random or the first to reach `point`, or all",
};

/// The option that selects the number of servers whose links are affected.
pub(crate) const SERVERS: FaultOption = FaultOption {
    default: AUTO,
    takes: Takes::Word(&[AUTO, ONE, "minority", "majority", "all"]),
    meaning: "how many servers to affect; auto: one of independent Redis servers, and all of any \
        other backend",
    ..NODES
};

/// The value of [`AGENTS`] that selects a single agent.
pub const ONE: &str = "one";

/// The timeout for a direct connection to a server. A server that exceeds it counts as down.
const SERVER_TIMEOUT: Duration = Duration::from_millis(500);

/// The links that a network fault affects.
#[derive(Debug)]
pub(crate) struct LinkFault {
    fault: plan::Fault,
    /// Whether the fault affects the links of one agent only.
    one_agent: bool,
    pings: bool,
    links: Vec<Link>,
    /// Whether the settings of the links have been changed.
    is_applied: bool,
    breakpoint: Breakpoint,
    /// The names of the target servers, for messages.
    servers: String,
    /// The time and target of the injection, if it happened at an injection point.
    aimed: Option<(Moment, Hit)>,
}

/// One affected link.
#[derive(Debug)]
pub(crate) struct Link {
    id: LinkId,
    before: Counts,
    /// The PING that is sent right after the injection.
    pub echo: Echo,
}

impl LinkFault {
    /// Prepares `fault`, with no links chosen yet. Each link is probed with a PING on injection.
    pub(crate) fn of(fault: &plan::Fault) -> Self {
        Self {
            fault: fault.clone(),
            one_agent: fault.word(AGENTS.name) == Some(ONE),
            pings: true,
            links: Vec::new(),
            is_applied: false,
            breakpoint: Breakpoint::of(fault),
            servers: String::new(),
            aimed: None,
        }
    }

    /// Like [`LinkFault::of`], but without the PING, whose loss would be counted as client traffic.
    pub(crate) fn without_ping(fault: &plan::Fault) -> Self {
        Self { pings: false, ..Self::of(fault) }
    }

    /// Chooses the links and starts connecting through them. With an injection point, it chooses
    /// those of all agents, because any of them may reach the point first.
    ///
    /// Fails if no agent is left or a link does not exist.
    pub(crate) fn choose(&mut self, scene: &mut Scene<'_>) -> Result<Hit> {
        let chosen = if self.one_agent && self.fault.point.is_none() {
            let (agent, _) = scene.agents.one_of_them(scene.random)?;
            Some(agent)
        } else {
            None
        };
        let agents = chosen.map_or(0..scene.agents.count(), |agent| agent..agent + 1);
        let servers = self.target_servers(scene)?;

        let (links, _) = scene.testbed.links();
        for agent in agents {
            for server in &servers {
                let id = LinkId { server: server.clone(), agent };
                let echo = Echo::begin(links.through(&id)?.address());
                self.links.push(Link { id, before: Counts::default(), echo });
            }
        }

        self.servers = servers.join(", ");
        self.aimed = None;
        Ok(self.hit_of(scene, chosen))
    }

    /// The names of the servers at the far end of the affected links.
    fn target_servers(&self, scene: &mut Scene<'_>) -> Result<Vec<String>> {
        if self.fault.word(LINK.name) == Some(REGISTER) {
            // If the resource is in a database, the plan lists that after the name `witness`.
            return Ok(match self.fault.servers.as_slice() {
                [first, database] if first == WITNESS => vec![database.clone()],
                _ => vec![WITNESS.to_owned()],
            });
        }

        if self.fault.strikes == self.fault.servers.len() {
            // All servers are affected, including any sentinels.
            let (links, _) = scene.testbed.links();
            return links.backend_of(&self.fault.servers[0]);
        }
        Ok(scene.choose_servers(&self.fault))
    }

    fn hit_of(&self, scene: &Scene<'_>, agent: Option<usize>) -> Hit {
        let servers = &self.servers;
        match agent {
            Some(agent) => Hit {
                target: text!("fault-target-link", count = scene.agents.id(agent), servers),
                ..Hit::agent(scene.agents, agent)
            },
            None if self.one_agent => Hit::pending(),
            None => Hit { target: text!("fault-target-all-links", servers), workers: None },
        }
    }

    /// The target, if the fault was injected at a point.
    pub(super) fn hit(&self) -> Option<Hit> {
        self.aimed.as_ref().map(|(_, hit)| hit.clone())
    }

    /// The time of the injection, if it happened at a point.
    pub(super) fn began(&self) -> Option<Moment> {
        self.aimed.as_ref().map(|(began, _)| *began)
    }

    /// Whether the test connections are still being opened: links are chosen, the fault is not
    /// applied yet, and no breakpoint is armed.
    pub(super) const fn is_connecting(&self) -> bool {
        !self.links.is_empty() && !self.is_applied && !self.breakpoint.is_racing()
    }

    /// Arms the breakpoint, and returns the target once a client has reached the injection point.
    /// If the fault affects only one agent, drops the links of the others from `links`.
    async fn aim(&mut self, scene: &mut Scene<'_>) -> Result<Option<Hit>> {
        if !self.breakpoint.is_racing() {
            self.breakpoint.arm(scene).await?;
        }
        let caught = self.breakpoint.caught(scene).map(|(agent, _)| agent);
        if !self.one_agent {
            return Ok(scene.agents.race_is_decided().then(|| self.hit_of(scene, None)));
        }

        let Some(agent) = caught else { return Ok(None) };
        self.links.retain(|link| link.id.agent == agent);
        Ok(Some(self.hit_of(scene, Some(agent))))
    }

    /// Whether blocking these links prevents every client from acquiring a lock.
    pub(crate) fn cuts_all_off(&self) -> bool {
        !self.one_agent && self.fault.hits_most() && self.fault.word(LINK.name) != Some(REGISTER)
    }

    /// Applies `change` to the normal proxy settings (`Condition`) of each link and sends a PING
    /// through it, once all links have responded and a client has reached the point.
    ///
    /// Meant to be polled: returns `true` only if an earlier call applied the change. Fails if a
    /// link was down before the fault.
    pub(crate) async fn strike(
        &mut self,
        scene: &mut Scene<'_>,
        change: impl Fn(Condition) -> Condition,
    ) -> Result<bool> {
        if self.is_applied {
            return Ok(true);
        }

        for link in &mut self.links {
            let ready = link.echo.ready();
            if !ready.with_context(|| text!("fault-link-already-down", what = link.id))? {
                return Ok(false);
            }
        }

        let aimed = self.fault.point.is_some();
        let hit = if aimed { self.aim(scene).await? } else { None };
        if aimed && hit.is_none() {
            return Ok(false);
        }

        self.is_applied = true;
        let (links, supervisor) = scene.testbed.links();
        for link in &mut self.links {
            let through = links.through(&link.id)?;
            link.before = supervisor.counts(through.name()).await?;
            supervisor.set_link(through.name(), change(through.usual().clone())).await?;
            if self.pings {
                link.echo.send();
            }
        }

        self.aimed = hit.map(|hit| (Moment::now(), hit));
        self.breakpoint.lift(scene).await;
        Ok(false)
    }

    /// Returns each link with its traffic counts since the injection.
    pub(crate) async fn look(&mut self, scene: &mut Scene<'_>) -> Result<Vec<(&mut Link, Counts)>> {
        let (links, supervisor) = scene.testbed.links();
        let mut seen = Vec::new();
        for link in &mut self.links {
            let now = supervisor.counts(links.through(&link.id)?.name()).await?;
            let since = now.since(link.before);
            seen.push((link, since));
        }
        Ok(seen)
    }

    /// Restores the normal proxy settings of the links and verifies that they work. Fails if a link
    /// does not respond although its server does.
    pub(crate) async fn restore(&mut self, scene: &mut Scene<'_>) -> Result<()> {
        self.breakpoint.lift(scene).await;
        let was_applied = std::mem::take(&mut self.is_applied);
        let chosen = std::mem::take(&mut self.links);
        if !was_applied {
            return Ok(());
        }

        let (links, supervisor) = scene.testbed.links();
        for link in &chosen {
            let through = links.through(&link.id)?;
            supervisor.set_link(through.name(), through.usual().clone()).await?;
        }

        for link in &chosen {
            let through = links.through(&link.id)?;
            let answers = async |address, within| {
                matches!(timeout(within, Pinger::open(catalog::ping, address)).await, Ok(Ok(_)))
            };
            // Another fault may have stopped the server, in which case the link cannot be checked.
            if answers(through.server(), SERVER_TIMEOUT).await
                && !answers(through.address(), PATIENCE).await
            {
                bail!(text!("fault-link-silent", what = link.id));
            }
        }
        Ok(())
    }
}
