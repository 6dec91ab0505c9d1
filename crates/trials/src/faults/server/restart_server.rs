//! `restart-server`: kills the server under test and restarts it with its persisted data.

use anyhow::Result;
use async_trait::async_trait;

use crate::faults::fault::{Entry, Fault, Hit, NODES, Scene, Target, WHICH};
use crate::faults::server::outage::Outage;

pub(crate) const ENTRY: Entry = Entry {
    name: "restart-server",
    summary: "kills the server under test and restarts it with its persisted data",
    page: PAGE,
    target: Target::Process,
    lasts: Some("1ms"),
    points: false,
    options: &[NODES, WHICH],
    commands: &[],
    build: |fault| Box::new(RestartServer::of(fault)),
};

const PAGE: &str = "\
Kills the server under test (SIGKILL), or some of them if the lock uses several (`nodes`), and restarts it after `for` with the same address
and data directory. Only persisted data survives (`backends: { redis: { managed: { persistence: aof-always } } }`).
PostgreSQL gets an immediate shutdown (SIGQUIT) instead, which also ends its sessions, and recovers as from a crash. Managed servers only.

**Proof.** The process has exited.

**What to expect.** A server without persistence loses all locks, so after the restart another client acquires a lock that is
still in use. Startup adds about 20 ms to `for`: make the work last at least 100 ms, or the holder finishes first.
Writes already passed to the OS survive, so this does not simulate a power failure.
";

/// [`Fault::inject`] kills the servers, and [`Fault::heal`] restarts them.
pub(crate) struct RestartServer {
    fault: plan::Fault,
    outage: Outage,
}

impl RestartServer {
    pub(crate) fn of(fault: &plan::Fault) -> Self {
        Self { fault: fault.clone(), outage: Outage::default() }
    }
}

#[async_trait(?Send)]
impl Fault for RestartServer {
    async fn inject(&mut self, scene: &mut Scene<'_>) -> Result<Hit> {
        let names = scene.choose_servers(&self.fault);
        for name in &names {
            self.outage.kill(scene.testbed, name).await?;
        }
        Ok(Hit::servers(&names))
    }

    fn takes_away(&self) -> bool {
        self.fault.hits_most()
    }

    async fn proof(&mut self, _: &mut Scene<'_>) -> Result<Option<String>> {
        let names = self.outage.down().join(", ");
        if names.is_empty() {
            return Ok(None);
        }
        Ok(Some(format!("killed {names}")))
    }

    async fn lasted(&mut self, scene: &mut Scene<'_>) -> Result<Option<String>> {
        self.outage.lasts(scene.testbed)?;
        Ok(None)
    }

    async fn heal(&mut self, scene: &mut Scene<'_>) -> Result<()> {
        self.outage.end(scene.testbed).await
    }

    async fn is_healed(&mut self, scene: &mut Scene<'_>) -> Result<bool> {
        self.outage.is_over(scene.testbed).await
    }
}
