//! `failover`: kills the master of a replicated Redis, and a replica is promoted.

use std::time::Duration;

use anyhow::{Result, bail};
use async_trait::async_trait;
use history::injection::Injection;
use servers::backends::own_server::OwnServer;
use servers::backends::redis::replicated::SETTLED_WITHIN;
use strategies::clock::Moment;
use text::message::text;

use crate::faults::breakpoint::Breakpoint;
use crate::faults::fault::{Entry, Fault, FaultOption, Hit, Scene, Takes, Target};
use crate::faults::redis::replication_links::{LED_WITHIN, RESET, ReplicationLinks, SILENT};

pub(crate) const ENTRY: Entry = Entry {
    name: "failover",
    summary: "kills the master of a replicated Redis, or a lock's master in a Cluster, and \
        promotes a replica",
    page: PAGE,
    target: Target::Replicas,
    lasts: Some("1ms"),
    points: false,
    options: &[REPLICATION, CUT_FOR],
    commands: &[],
    build: |fault| Box::new(Failover::of(fault)),
};

/// Replication continues until the master is killed.
const HEALTHY: &str = "healthy";

const REPLICATION: FaultOption = FaultOption {
    name: "replication",
    takes: Takes::Word(&[SILENT, RESET, HEALTHY]),
    default: SILENT,
    goes_with: None,
    meaning: "silent: replication is cut before the kill without the master noticing; \
        reset: the master notices; healthy: replication continues until the kill",
};

const CUT_FOR: FaultOption = FaultOption {
    name: "cut-for",
    takes: Takes::Length,
    default: "1x lease",
    goes_with: Some(("replication", &[SILENT, RESET])),
    meaning: "how long replication is cut before the kill. Use at least one lease, or an already \
        replicated lock masks the lost ones",
};

const PAGE: &str = "\
Kills the master (SIGKILL), if possible right after an acquisition. A replica is promoted by the sentinels, if there are any
(`backends: { redis-replicated: { managed: { sentinels: 3 } } }`), or by lockbench acting as the operator. Clients discover the new master by querying
the sentinels, or the role of each server. After `for`, the old master rejoins as a replica.

In a Redis Cluster, the target is the master of a currently held lock. The other masters promote its replica, or lockbench does with `CLUSTER FAILOVER TAKEOVER`
(`backends: { redis-cluster: { managed: { promotion: operator } } }`). Links between Cluster nodes cannot be proxied, so either the master rejects its replicas (`replication: reset`) or
replication continues (`healthy`).

Replication is asynchronous: a lock is lost if the master dies before replicating it. To reproduce this reliably, replication is cut
for a while before the kill (`replication: silent` or `reset`).

**Proof.** The master process has exited, it had unreplicated writes (unless replication was healthy), and a replica reports the master role.

**What to expect.** An unreplicated lock disappears while its holder is working, and another client acquires it. A lock that waits for replicas
is unavailable while replication is cut, and is never lost. With `healthy`, the race window is microseconds, so measure it as a rate.
A holder that finishes before the promotion cannot overlap with another: make the work outlast the failover, or the verdict is `unknown`.
";

/// If the master sees no write for this long, a client is probably working under a lock while
/// others wait. That is the moment to kill the master.
const QUIET_PERIOD: Duration = Duration::from_millis(15);

/// How long to wait for a `QUIET_PERIOD` before killing the master anyway.
const QUIET_TIMEOUT: Duration = Duration::from_secs(2);

/// The timeout for a replica to be promoted.
const PROMOTED_WITHIN: Duration = Duration::from_secs(15);

pub(crate) struct Failover {
    /// Set only if the fault waits for a client to reach an injection point (`point` in the
    /// scenario).
    breakpoint: Option<Breakpoint>,
    /// When replication was cut.
    degraded: Option<Moment>,
    replication: String,
    cut_for: Duration,
    links: ReplicationLinks,
    stage: Stage,
    died: Option<Moment>,
    /// When the new master was first seen.
    promoted_at: Option<Moment>,
}

#[derive(Clone, Copy)]
enum Stage {
    /// Not injected yet, or healed.
    Idle,
    /// Waiting for the replicas to catch up after the previous injection.
    Settling,
    /// Cutting replication, unless it is to stay healthy.
    Cutting,
    /// Waiting to kill the master. Holds its last replication offset and when that changed.
    Waiting { since: Moment, offset: u64, wrote: Option<Moment> },
    /// The master was killed with `lost` unreplicated bytes.
    Killed { lost: u64 },
    /// The old master is rejoining as a replica.
    Rejoining,
}

impl Failover {
    fn of(fault: &plan::Fault) -> Self {
        let replication = fault.word(REPLICATION.name).unwrap_or(REPLICATION.default).to_owned();
        let healthy = replication == HEALTHY;
        let cut_for =
            if healthy { Duration::ZERO } else { fault.time(CUT_FOR.name).unwrap_or_default() };
        Self {
            cut_for,
            breakpoint: fault.point.is_some().then(|| Breakpoint::of(fault)),
            degraded: None,
            replication,
            links: ReplicationLinks::default(),
            stage: Stage::Idle,
            died: None,
            promoted_at: None,
        }
    }

    /// Creates a failover that kills the master without cutting replication first.
    pub(crate) fn crash(fault: &plan::Fault) -> Self {
        Self { replication: HEALTHY.to_owned(), ..Self::of(fault) }
    }

    async fn lift(&mut self, scene: &mut Scene<'_>) {
        if let Some(breakpoint) = &mut self.breakpoint {
            breakpoint.lift(scene).await;
        }
    }

    fn is_healthy(&self) -> bool {
        self.replication == HEALTHY
    }

    /// Advances towards [`Stage::Waiting`] by at most one stage.
    async fn prepare(&mut self, scene: &mut Scene<'_>) -> Result<()> {
        match self.stage {
            Stage::Settling
                if scene.aim().await? && scene.replicated()?.0.unsettled().await?.is_none() =>
            {
                self.stage = Stage::Cutting;
            }
            Stage::Cutting
                if self.is_healthy() || self.links.cut(scene, &self.replication).await? =>
            {
                let offset = scene.replicated()?.0.master().replication().await?.offset;
                self.degraded = (!self.is_healthy()).then(Moment::now);
                if let Some(breakpoint) = &mut self.breakpoint {
                    breakpoint.arm(scene).await?;
                }
                self.stage = Stage::Waiting { since: Moment::now(), offset, wrote: None };
            }
            _ => {}
        }
        Ok(())
    }

    /// Whether to kill the master now: a client has reached the injection point or, without a
    /// point, the master appears to have just granted a lock or `QUIET_TIMEOUT` has passed.
    async fn is_due(&mut self, scene: &mut Scene<'_>) -> Result<bool> {
        let Stage::Waiting { since, offset, wrote } = &mut self.stage else { return Ok(false) };
        if let Some(breakpoint) = &mut self.breakpoint {
            return Ok(breakpoint.caught(scene).is_some());
        }

        let now = Moment::now();
        if now.since(*since) < self.cut_for {
            return Ok(false);
        }
        let timed_out = now.since(*since) > self.cut_for + QUIET_TIMEOUT;

        let written = scene.replicated()?.0.master().replication().await?.offset;
        if written != *offset {
            *offset = written;
            *wrote = Some(now);
            // With healthy replication, a write can only be lost right after it is made.
            return Ok(self.replication == HEALTHY || timed_out);
        }

        let calm = wrote.is_some_and(|wrote| now.since(wrote) >= QUIET_PERIOD);
        Ok(calm || timed_out)
    }

    /// Kills the master, and promotes a replica if the backend does not do so itself.
    async fn kill_master(&mut self, scene: &mut Scene<'_>) -> Result<()> {
        let Stage::Waiting { offset: written, .. } = self.stage else { return Ok(()) };
        let (replicated, supervisor) = scene.replicated()?;

        self.stage = Stage::Killed { lost: 0 };
        self.died = Some(Moment::now());
        supervisor.stop_server(replicated.master().process.pid()).await?;

        let lost = written.saturating_sub(replicated.heard().await?);
        self.stage = Stage::Killed { lost };
        if lost == 0 && !self.is_healthy() {
            bail!(text!("fault-replicas-caught-up"));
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
        self.died = None;
        self.promoted_at = None;
        self.stage = Stage::Settling;
        Ok(Hit { target: text!("fault-target-master"), workers: None })
    }

    fn patience(&self) -> Duration {
        SETTLED_WITHIN + LED_WITHIN + self.cut_for + QUIET_TIMEOUT + PROMOTED_WITHIN
    }

    fn takes_away(&self) -> bool {
        true
    }

    fn back(&self) -> Option<Moment> {
        self.promoted_at
    }

    fn began(&self) -> Option<Moment> {
        self.died
    }

    async fn proof(&mut self, scene: &mut Scene<'_>) -> Result<Option<String>> {
        self.prepare(scene).await?;
        if self.is_due(scene).await? {
            self.kill_master(scene).await?;
            self.lift(scene).await;
        }

        let (Stage::Killed { lost }, Some(died)) = (self.stage, self.died) else {
            return Ok(None);
        };
        let (replicated, _) = scene.replicated()?;
        if !replicated.has_successor().await? {
            return Ok(None);
        }

        let promoted_at = *self.promoted_at.insert(Moment::now());
        let after = promoted_at.since(died).as_millis();
        let new_master = &replicated.master().server.name;
        Ok(Some(format!(
            "the master exited with {lost} unreplicated bytes, and {new_master} was master after {after} ms"
        )))
    }

    fn is_waiting(&self) -> bool {
        matches!(self.stage, Stage::Settling)
    }

    fn annotate(&self, injection: &mut Injection) {
        injection.degraded = self.degraded.map(|at| at.0).zip(injection.begun);
    }

    async fn heal(&mut self, scene: &mut Scene<'_>) -> Result<()> {
        self.lift(scene).await;
        self.stage = match self.stage {
            Stage::Killed { .. } | Stage::Rejoining => Stage::Rejoining,
            _ => Stage::Idle,
        };
        Ok(())
    }

    async fn is_healed(&mut self, scene: &mut Scene<'_>) -> Result<bool> {
        if matches!(self.stage, Stage::Rejoining) {
            let (replicated, supervisor) = scene.replicated()?;
            if !replicated.raise_former(supervisor).await? {
                return Ok(false);
            }
            self.stage = Stage::Idle;
        }
        self.links.mend(scene).await?;
        Ok(true)
    }
}
