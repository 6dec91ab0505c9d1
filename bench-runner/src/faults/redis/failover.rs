//! `failover`: the master of a replicated Redis dies, and a replica takes its place.

use std::time::Duration;

use anyhow::{Result, bail};
use async_trait::async_trait;
use strategies::clock::Moment;

use crate::backends::own_server::OwnServer;
use crate::backends::redis::replicated::SETTLED_WITHIN;
use crate::faults::fault::{Entry, Fault, FaultOption, Hit, Scene, Takes, Target};
use crate::faults::redis::replication_links::{LED_WITHIN, RESET, ReplicationLinks, SILENT};
use crate::plan;

pub(crate) const ENTRY: Entry = Entry {
    name: "failover",
    summary: "the master of a replicated Redis, or of a lock in a Cluster, dies, and a replica takes its place",
    page: PAGE,
    target: Target::Replicas,
    lasts: Some("1ms"),
    points: false,
    options: &[REPLICATION, CUT_FOR],
    commands: &[],
    build: |fault| Box::new(Failover::of(fault)),
};

/// Replicas hear of everything until the end.
const HEALTHY: &str = "healthy";

const REPLICATION: FaultOption = FaultOption {
    name: "replication",
    takes: Takes::Word(&[SILENT, RESET, HEALTHY]),
    default: SILENT,
    goes_with: None,
    meaning: "silent: the replicas hear nothing for a while before the master dies, and it does not know; reset: it does; healthy: they hear of everything until it dies",
};

const CUT_FOR: FaultOption = FaultOption {
    name: "cut-for",
    takes: Takes::Length,
    default: "1x lease",
    goes_with: None,
    meaning: "how long they hear nothing before: at least as long as a lease, or a lock that they know of stands in the way of those that are lost. Nothing where replication is healthy",
};

const PAGE: &str = "\
The master is killed (SIGKILL) right after it granted something, if possible, and a replica takes its place: put there by its sentinels if it has any
(`backends: { redis-replicated: { managed: { sentinels: 3 } } }`), or by lockbench, as an operator would. Clients find the new master as theirs do: they ask
the sentinels, or all servers for their role. When `for` has passed the old one comes back as a replica.

In a Redis Cluster it is the master of a lock that is held at that moment. The other masters put its replica in its place, or lockbench does with `CLUSTER FAILOVER TAKEOVER`
(`backends: { redis-cluster: { managed: { promotion: operator } } }`). No link can be put between the nodes of a Cluster: there the master turns its replicas away (`replication: reset`), or they
hear of everything (`healthy`).

Replication is asynchronous: what the master granted is lost if it dies before a replica has heard of it. To have that happen each time and not by chance, replicas are cut
off for a while before (`replication: silent` or `reset`).

**Proof.** The process of the master has ended, it had written what no replica has (unless replication was healthy), and a replica says that it is the master.

**What to expect.** A lock whose grant no replica has is gone while its holder works, and somebody else gets it. One that waits for replicas
is granted to nobody while they are cut off, and none is lost. With `healthy` it is a race of microseconds: tell it as a rate.
Who is done before another is master meets nobody: let the work last longer than that takes, or the verdict is `unknown`.
";

/// Nobody writes for so long: somebody works under a lock, and others wait.
const CALM: Duration = Duration::from_millis(15);

/// How long such a moment is waited for.
const CALM_WITHIN: Duration = Duration::from_secs(2);

/// How long a replica may take to be master.
const PROMOTED_WITHIN: Duration = Duration::from_secs(15);

struct Failover {
    replication: String,
    cut_for: Duration,
    links: ReplicationLinks,
    stage: Stage,
    died: Option<Moment>,
    /// When another was master.
    followed: Option<Moment>,
}

#[derive(Clone, Copy)]
enum Stage {
    /// Nothing has happened, or it is undone.
    Quiet,
    /// The last one may have left a replica that is not up to date yet.
    Settling,
    /// Replicas are about to be cut off, if they are to be.
    Parting,
    /// The master lives, and this is what it wrote last, and when.
    Waiting { since: Moment, offset: u64, wrote: Option<Moment> },
    /// The master has died with so many bytes that no replica has.
    Orphaned { lost: u64 },
    /// It comes back as a replica.
    Returning,
}

impl Failover {
    fn of(fault: &plan::Fault) -> Self {
        let replication = fault.word(REPLICATION.name).unwrap_or(REPLICATION.default).to_owned();
        let healthy = replication == HEALTHY;
        Self {
            cut_for: fault.time(CUT_FOR.name).filter(|_| !healthy).unwrap_or_default(),
            replication,
            links: ReplicationLinks::default(),
            stage: Stage::Quiet,
            died: None,
            followed: None,
        }
    }

    fn is_healthy(&self) -> bool {
        self.replication == HEALTHY
    }

    /// One step towards the moment from which the master may die, if it is time for one.
    async fn prepare(&mut self, scene: &mut Scene<'_>) -> Result<()> {
        match self.stage {
            Stage::Settling
                if scene.aim().await? && scene.replicated()?.0.unsettled().await?.is_none() =>
            {
                self.stage = Stage::Parting;
            }
            Stage::Parting
                if self.is_healthy() || self.links.cut(scene, &self.replication).await? =>
            {
                let offset = scene.replicated()?.0.master().replication().await?.offset;
                self.stage = Stage::Waiting { since: Moment::now(), offset, wrote: None };
            }
            _ => {}
        }
        Ok(())
    }

    /// Whether now is the moment for the master to die: it has just granted something.
    async fn is_due(&mut self, scene: &mut Scene<'_>) -> Result<bool> {
        let Stage::Waiting { since, offset, wrote } = &mut self.stage else { return Ok(false) };
        let now = Moment::now();
        if now.since(*since) < self.cut_for {
            return Ok(false);
        }
        let written = scene.replicated()?.0.master().replication().await?.offset;
        if written != std::mem::replace(offset, written) {
            *wrote = Some(now);
            // A race is won or lost right after a write.
            return Ok(self.replication == HEALTHY);
        }
        let calm = wrote.is_some_and(|wrote| now.since(wrote) >= CALM);
        Ok(calm || now.since(*since) > self.cut_for + CALM_WITHIN)
    }

    /// Kills the master; without sentinels somebody has to put a replica in its place.
    async fn strike(&mut self, scene: &mut Scene<'_>) -> Result<()> {
        let Stage::Waiting { offset: written, .. } = self.stage else { return Ok(()) };
        let (replicated, supervisor) = scene.replicated()?;
        self.stage = Stage::Orphaned { lost: 0 };
        self.died = Some(Moment::now());
        supervisor.stop_server(replicated.master().process.pid()).await?;
        let lost = written.saturating_sub(replicated.heard().await?);
        self.stage = Stage::Orphaned { lost };
        if lost == 0 && !self.is_healthy() {
            bail!("the replicas had everything when the master died");
        }
        if !replicated.heals_itself() {
            replicated.promote().await?;
        }
        Ok(())
    }
}

#[async_trait(?Send)]
impl Fault for Failover {
    async fn inject(&mut self, _: &mut Scene<'_>) -> Result<Hit> {
        (self.died, self.followed) = (None, None);
        self.stage = Stage::Settling;
        Ok(Hit { target: "the master".to_owned(), workers: None })
    }

    fn patience(&self) -> Duration {
        SETTLED_WITHIN + LED_WITHIN + self.cut_for + CALM_WITHIN + PROMOTED_WITHIN
    }

    fn takes_away(&self) -> bool {
        true
    }

    fn back(&self) -> Option<Moment> {
        self.followed
    }

    fn began(&self) -> Option<Moment> {
        self.died
    }

    async fn proof(&mut self, scene: &mut Scene<'_>) -> Result<Option<String>> {
        self.prepare(scene).await?;
        if self.is_due(scene).await? {
            self.strike(scene).await?;
        }
        let (Stage::Orphaned { lost }, Some(died)) = (self.stage, self.died) else {
            return Ok(None);
        };
        let (replicated, _) = scene.replicated()?;
        if !replicated.has_successor().await? {
            return Ok(None);
        }
        let followed = *self.followed.insert(Moment::now());
        let after = followed.since(died).as_millis();
        let heir = &replicated.master().server.name;
        Ok(Some(format!(
            "the process of the master has ended with {lost} bytes that no replica has, and {heir} was master after {after} ms"
        )))
    }

    async fn heal(&mut self, _: &mut Scene<'_>) -> Result<()> {
        self.stage = match self.stage {
            Stage::Orphaned { .. } | Stage::Returning => Stage::Returning,
            _ => Stage::Quiet,
        };
        Ok(())
    }

    async fn is_healed(&mut self, scene: &mut Scene<'_>) -> Result<bool> {
        if matches!(self.stage, Stage::Returning) {
            let (replicated, supervisor) = scene.replicated()?;
            if !replicated.raise_former(supervisor).await? {
                return Ok(false);
            }
            self.stage = Stage::Quiet;
        }
        self.links.mend(scene).await?;
        Ok(true)
    }
}
