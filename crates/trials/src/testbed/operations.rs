//! The operations on individual servers that trials and faults use.

use anyhow::Context;
use nix::sys::signal::Signal;
use servers::backends::backend::Backend;
use servers::backends::own_server::OwnServer;
use servers::backends::redis::managed::clock_ahead;
use servers::network::links::Reach;
use servers::supervisor::client::SupervisorLink;
use strategies::strategy::{BackendKind, ServerAddress};
use system::process::Process;
use system::wall_clock::WallClock;
use text::message::text;

use super::Testbed;

impl Testbed {
    /// The address of the resource store of this `kind`.
    pub(crate) fn store(&self, kind: BackendKind, reach: Reach) -> ServerAddress {
        let mut endpoints = self.endpoints(&[kind], reach);
        let address = endpoints.services.remove(&kind).or(endpoints.witness);
        address.expect("every plan has a witness")
    }

    /// The address at which the server `name`, whose own address is `real`, is reached.
    pub(crate) fn route(&self, name: &str, real: &ServerAddress, reach: Reach) -> ServerAddress {
        match reach {
            Reach::Direct => real.clone(),
            Reach::ThroughLinks(agent) => self.links.of_agent(agent).address(name, real),
        }
    }

    /// The process id of the server `name`. Fails if it is not managed.
    pub fn pid_of(&mut self, name: &str) -> anyhow::Result<u32> {
        Ok(self.own(name)?.0.pid())
    }

    /// The managed server `name`, and the supervisor that owns it.
    pub fn own(&mut self, name: &str) -> anyhow::Result<(&mut dyn OwnServer, &mut SupervisorLink)> {
        let own = self.backends.iter_mut().find_map(|backend| backend.own_server(name));
        let own = own.with_context(|| format!("{name} is not a managed server"))?;
        Ok((own, &mut self.link))
    }

    /// The adjustable wall clock of the server `name`. Fails if the server uses the host clock.
    pub fn clock(&mut self, name: &str) -> anyhow::Result<&mut WallClock> {
        self.clocks.get_mut(name).with_context(|| format!("{name} uses the host clock"))
    }

    /// The offset of the wall clock of the server `name` from this host's monotonic clock, in
    /// nanoseconds, accurate to one round trip. Fails if the server is unknown or does not respond.
    pub async fn clock_ahead(&self, name: &str) -> anyhow::Result<i64> {
        let (_, address) = self.node(name)?;
        clock_ahead(&address).await.with_context(|| text!("fault-no-time", name))
    }

    /// Pauses the process `pid` (SIGSTOP). It is resumed at shutdown at the latest, however the run
    /// ends.
    pub async fn make_stand_still(&mut self, pid: u32) -> anyhow::Result<Process> {
        let process = Process::now(pid).with_context(|| text!("fault-server-down"))?;
        // Tell the supervisor first, so that it resumes the process even if the controller dies.
        self.link.note_stopped(pid).await?;
        process.signal(Signal::SIGSTOP)?;
        self.paused.push(process);
        Ok(process)
    }

    /// Resumes a paused process.
    pub async fn let_go_on(&mut self, process: Process) -> anyhow::Result<()> {
        self.paused.retain(|paused| *paused != process);
        process.signal(Signal::SIGCONT)?;
        self.link.note_going_on(process.pid().unsigned_abs()).await
    }

    /// Restarts the managed server `name` after it has exited, without waiting until it is ready.
    pub async fn launch(&mut self, name: &str) -> anyhow::Result<()> {
        let (server, link) = self.own(name)?;
        let former = server.pid();
        server.launch(link).await?;
        let pid = server.pid();
        for known in self.pids.values_mut().filter(|it| **it == former) {
            *known = pid;
        }
        Ok(())
    }

    /// The role of the server `name`, such as `leader`; `None` while it is not serving.
    pub async fn role(&self, name: &str) -> Option<String> {
        for backend in self.backends() {
            if let Some(role) = backend.role(name).await {
                return Some(role);
            }
        }
        None
    }

    /// The backend of the server `name`, and the server's own address.
    pub(crate) fn node(&self, name: &str) -> anyhow::Result<(&dyn Backend, ServerAddress)> {
        let found = self.backends().find_map(|backend| {
            Some((backend, backend.nodes().into_iter().find(|(node, _)| node == name)?.1))
        });
        found.with_context(|| format!("the run has no server {name}"))
    }

    /// Makes the proxies between clients and the server `name` refuse connections if `down`, and
    /// accept them again otherwise. This mimics the closed port of a stopped server.
    pub(crate) async fn set_down(&mut self, name: &str, down: bool) -> anyhow::Result<()> {
        for link in self.links.to(name) {
            self.link.refuse(link.name(), down).await?;
        }
        Ok(())
    }

    /// The first of `servers` that reports itself as the leader.
    pub async fn leader(&self, servers: &[String]) -> Option<String> {
        for name in servers {
            if self.role(name).await.as_deref() == Some("leader") {
                return Some(name.clone());
            }
        }
        None
    }
}
