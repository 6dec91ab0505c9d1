//! `kill-leader`: the server that leads an ensemble is killed, and the others elect another.

use std::time::Duration;

use anyhow::Result;
use async_trait::async_trait;
use strategies::strategy::BackendKind;
use text::message::text;

use crate::faults::breakpoint::Breakpoint;
use crate::faults::fault::{Entry, Fault, Hit, Scene, Target};
use crate::faults::leadership;
use crate::faults::redis::failover::Failover;
use crate::faults::server::outage::Outage;

pub(crate) const ENTRY: Entry = Entry {
    name: "kill-leader",
    summary: "kills the leader or master under test and restarts it as a follower",
    page: PAGE,
    target: Target::Leader,
    lasts: Some("1s"),
    points: true,
    options: &[],
    commands: &[],
    build: |fault| {
        if fault.is_on(BackendKind::RedisReplicated) {
            Box::new(Failover::crash(fault))
        } else {
            Box::new(KillLeader::of(fault))
        }
    },
};

const PAGE: &str = "\
Kills the server that reports itself as leader (SIGKILL), and restarts it with the same data directory after `for`. With
`point`, the kill happens when the first client reaches that point; its agent is paused for a few milliseconds until the
server has exited. Managed servers only.

On a replicated Redis this is a `failover` with healthy replication. Independent Redis servers have no leader, so a random
minority is killed.

**Proof.** The leader's process has exited and is still down at the end of the fault. By then
another server reports itself as leader, or none has been elected yet.

**What to expect.** No acquire succeeds until a new leader is elected. On ZooKeeper and etcd, sessions and held locks survive the election, so no
lock has two holders. Redis loses what it had not replicated yet.
";

/// The timeout for an election that is in progress when the fault is due.
const ELECTED_WITHIN: Duration = Duration::from_secs(10);

struct KillLeader {
    fault: plan::Fault,
    breakpoint: Breakpoint,
    outage: Outage,
}

impl KillLeader {
    fn of(fault: &plan::Fault) -> Self {
        Self { fault: fault.clone(), breakpoint: Breakpoint::of(fault), outage: Outage::default() }
    }
}

#[async_trait(?Send)]
impl Fault for KillLeader {
    async fn inject(&mut self, scene: &mut Scene<'_>) -> Result<Hit> {
        self.breakpoint.arm(scene).await?;
        Ok(Hit { target: text!("fault-target-leader"), workers: None })
    }

    fn patience(&self) -> Duration {
        ELECTED_WITHIN
    }

    async fn proof(&mut self, scene: &mut Scene<'_>) -> Result<Option<String>> {
        if self.breakpoint.caught(scene).is_none() {
            return Ok(None);
        }
        let Some(leaders) = leadership::leaders(scene).await? else { return Ok(None) };
        for name in &leaders {
            self.outage.kill(scene.testbed, name).await?;
        }
        self.breakpoint.lift(scene).await;

        let role = if leadership::is_leaderless(scene.plan) { "a minority" } else { "the leader" };
        Ok(Some(format!("{} was {role} and was killed", leaders.join(", "))))
    }

    async fn lasted(&mut self, scene: &mut Scene<'_>) -> Result<Option<String>> {
        self.outage.lasts(scene.testbed)?;
        if leadership::is_leaderless(scene.plan) {
            return Ok(None);
        }

        Ok(Some(match scene.testbed.leader(&self.fault.servers).await {
            Some(next) => format!("{next} became leader"),
            None => "no new leader was elected".to_owned(),
        }))
    }

    async fn heal(&mut self, scene: &mut Scene<'_>) -> Result<()> {
        self.breakpoint.lift(scene).await;
        self.outage.end(scene.testbed).await
    }

    async fn is_healed(&mut self, scene: &mut Scene<'_>) -> Result<bool> {
        self.outage.is_over(scene.testbed).await
    }
}
