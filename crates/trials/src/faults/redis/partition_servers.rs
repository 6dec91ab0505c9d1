//! `partition-servers`: cuts replication between a master and its replicas for a while.

use std::time::Duration;

use anyhow::{Result, bail};
use async_trait::async_trait;
use history::injection::Injection;
use strategies::clock::Moment;
use text::message::text;

use crate::faults::fault::{Entry, Fault, Hit, Scene, Target};
use crate::faults::redis::replication_links::{HOW, LED_WITHIN, RESET, ReplicationLinks};

pub(crate) const ENTRY: Entry = Entry {
    name: "partition-servers",
    summary: "partitions the replicas from their master, which keeps serving clients",
    page: PAGE,
    target: Target::Replicas,
    lasts: Some("1.5x lease"),
    points: false,
    options: &[HOW],
    commands: &[],
    build: |fault| Box::new(PartitionServers::of(fault)),
};

const PAGE: &str = "\
Cuts the links between the master of a replicated Redis and all its replicas. Clients and sentinels still reach the master, so no failover
occurs. The replicas catch up when the partition heals. Links between Redis Cluster nodes cannot be proxied, so there the master of a held lock rejects its replicas
(`how: reset`).

**Proof.** The master has unreplicated writes and, with `how: reset`, reports no connected replicas. The replicas still lag at the end of the fault.

**What to expect.** A lock that does not wait for replicas is unaffected, unless a failover happens at the same time. A lock that waits for replicas
is unavailable.
";

/// The timeout for a client to make a write that the replicas then lack.
const WRITES_WITHIN: Duration = Duration::from_secs(2);

struct PartitionServers {
    reset: bool,
    how: String,
    links: ReplicationLinks,
}

impl PartitionServers {
    fn of(fault: &plan::Fault) -> Self {
        let how = fault.word(HOW.name).unwrap_or(HOW.default).to_owned();
        Self { reset: how == RESET, how, links: ReplicationLinks::default() }
    }
}

#[async_trait(?Send)]
impl Fault for PartitionServers {
    async fn inject(&mut self, _: &mut Scene<'_>) -> Result<Hit> {
        Ok(Hit { target: text!("fault-target-replication"), workers: None })
    }

    fn patience(&self) -> Duration {
        LED_WITHIN + WRITES_WITHIN
    }

    async fn proof(&mut self, scene: &mut Scene<'_>) -> Result<Option<String>> {
        // Once the links are cut, the target master must not change.
        let cut = self.links.are_cut()
            || (scene.aim().await? && self.links.cut(scene, &self.how).await?);
        if !cut {
            return Ok(None);
        }

        let (replicated, _) = scene.replicated()?;
        let bytes = replicated.unreplicated().await?;
        let known = replicated.master().replication().await?.followers;
        if bytes == 0 || (self.reset && known > 0) {
            return Ok(None);
        }
        Ok(Some(format!(
            "replicas initially lagged by {bytes} bytes, and the master saw {known} of them"
        )))
    }

    async fn lasted(&mut self, scene: &mut Scene<'_>) -> Result<Option<String>> {
        match scene.replicated()?.0.unreplicated().await? {
            0 => bail!(text!("fault-replica-caught-up")),
            bytes => Ok(Some(format!("{bytes} bytes at the end"))),
        }
    }

    fn annotate(&self, injection: &mut Injection) {
        injection.degraded = injection.begun.zip(Some(Moment::now().0));
    }

    async fn heal(&mut self, scene: &mut Scene<'_>) -> Result<()> {
        self.links.mend(scene).await
    }
}
