//! `kill-leader`: the server that leads an ensemble is killed, and the others elect another.

use std::time::Duration;

use anyhow::Result;
use async_trait::async_trait;

use crate::faults::breakpoint::Ambush;
use crate::faults::fault::{Entry, Fault, Hit, Scene, Target};
use crate::faults::server::outage::Outage;
use crate::plan;

pub(crate) const ENTRY: Entry = Entry {
    name: "kill-leader",
    summary: "the leader of the ensemble under test is killed, and comes back as one of the others",
    page: PAGE,
    target: Target::Ensemble,
    lasts: Some("1s"),
    points: true,
    options: &[],
    commands: &[],
    build: |fault| Box::new(KillLeader::of(fault)),
};

const PAGE: &str = "\
The servers say who leads; its process is killed (SIGKILL), and started again in the same folder when `for` has passed. With
`point` it dies at the moment when a caller of one agent, chosen by chance, has come there; that agent stands still until the
process has ended, some milliseconds. Only for an ensemble that lockbench started.

**Proof.** The process of the server that said it leads was waited for and has ended, and is still gone when it is over; then
another one says that it leads, or nobody does yet.

**What to expect.** Nobody is granted anything until the others have elected a leader. Sessions survive that, and so does every grant: no
lock is granted twice.
";

/// What a server says that leads.
const LEADER: &str = "leader";

/// How long an election may take that is under way when the fault is due.
const ELECTED_WITHIN: Duration = Duration::from_secs(10);

struct KillLeader {
    fault: plan::Fault,
    ambush: Ambush,
    outage: Outage,
}

impl KillLeader {
    fn of(fault: &plan::Fault) -> Self {
        Self { fault: fault.clone(), ambush: Ambush::of(fault), outage: Outage::default() }
    }

    async fn leader(&self, scene: &Scene<'_>) -> Option<String> {
        for name in &self.fault.servers {
            if scene.testbed.role(name).await.as_deref() == Some(LEADER) {
                return Some(name.clone());
            }
        }
        None
    }
}

#[async_trait(?Send)]
impl Fault for KillLeader {
    async fn inject(&mut self, scene: &mut Scene<'_>) -> Result<Hit> {
        self.ambush.lay(scene).await?;
        Ok(Hit { target: "the leader".to_owned(), workers: None })
    }

    fn patience(&self) -> Duration {
        ELECTED_WITHIN
    }

    async fn proof(&mut self, scene: &mut Scene<'_>) -> Result<Option<String>> {
        if !self.ambush.has_come() {
            return Ok(None);
        }
        let Some(leader) = self.leader(scene).await else { return Ok(None) };
        self.outage.kill(scene.testbed, &leader).await?;
        self.ambush.lift(scene).await;
        Ok(Some(format!("{leader} led, was killed and has ended")))
    }

    async fn lasted(&mut self, scene: &mut Scene<'_>) -> Result<Option<String>> {
        self.outage.lasts(scene.testbed)?;
        let next = self.leader(scene).await;
        Ok(Some(
            next.map_or("nobody led after it".to_owned(), |next| format!("{next} led after it")),
        ))
    }

    async fn heal(&mut self, scene: &mut Scene<'_>) -> Result<()> {
        self.ambush.lift(scene).await;
        self.outage.end(scene.testbed).await
    }

    async fn is_healed(&mut self, scene: &mut Scene<'_>) -> Result<bool> {
        self.outage.is_over(scene.testbed).await
    }
}
