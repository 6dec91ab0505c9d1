//! `restart-server`: the server under test is killed and comes back with what it had kept.

use anyhow::Result;
use async_trait::async_trait;

use crate::faults::fault::{Entry, Fault, Hit, NODES, Scene, Target, WHICH};
use crate::faults::server::outage::Outage;
use crate::plan;

pub(crate) const ENTRY: Entry = Entry {
    name: "restart-server",
    summary: "the server under test is killed and started again, with the data that its persistence kept",
    page: PAGE,
    target: Target::Process,
    lasts: Some("1ms"),
    points: false,
    options: &[NODES, WHICH],
    commands: &[],
    build: |fault| Box::new(RestartServer::of(fault)),
};

const PAGE: &str = "\
The process of the server under test, or of some where the lock has several (`nodes`), is killed (SIGKILL), stays away for `for`, and is started again at the same address
and in the same folder: what its persistence kept is there again (`backends: { redis: { managed: { persistence: aof-always } } }`),
what it did not keep is not. Only for a server that lockbench started.

**Proof.** The process was waited for and has ended.

**What to expect.** A server without persistence forgets every lock: as soon as it is back, somebody else is granted what
a holder still works under. That is some 20 ms later than `for` says, because it has to start: let the work last 100 ms or more, or the holder is done by then.
A killed process loses nothing that it handed to the system: this is not a loss of power.
";

/// Killed by [`Fault::inject`], back with [`Fault::heal`].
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
        let killed = format!("the process of {names} was killed and has ended");
        Ok((!names.is_empty()).then_some(killed))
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
