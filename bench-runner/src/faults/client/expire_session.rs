//! `expire-session`: the servers end the sessions of one agent, while it lives and can reach them.

use anyhow::{Result, ensure};
use async_trait::async_trait;
use strategies::clock::Moment;

use crate::faults::breakpoint::Ambush;
use crate::faults::fault::{Entry, Fault, Hit, Scene, Target};
use crate::os::process::Process;

pub(crate) const ENTRY: Entry = Entry {
    name: "expire-session",
    summary: "the servers end the sessions of one agent, which lives and does not know",
    page: PAGE,
    target: Target::Session,
    lasts: None,
    points: true,
    options: &[],
    commands: &[],
    build: |fault| {
        Box::new(ExpireSession { ambush: Ambush::stopping(fault), victim: None, began: None })
    },
};

const PAGE: &str = "\
All sessions that one agent, chosen by chance, has with ZooKeeper or PostgreSQL are ended there at once, as when they expire: whatever was
held in them is free. The agent finds its connections closed and hears of the end when it connects again. The agent is paused for those few milliseconds, at `point` if one is given, so that it cannot reclaim a session. Only for servers that lockbench started.

**Proof.** The servers, asked for each of these sessions, do not know it any more.

**What to expect.** The next one in the queue is granted the lock at once, and the one who held it works on beside it until it is told: a
caller that listens (`lost-signal`) stops within a round trip or so, one that does not goes on to the end, and only a fence at the register stops its
writes.
";

struct ExpireSession {
    ambush: Ambush,
    /// Number and process of the agent.
    victim: Option<(usize, Process)>,
    began: Option<Moment>,
}

#[async_trait(?Send)]
impl Fault for ExpireSession {
    async fn inject(&mut self, scene: &mut Scene<'_>) -> Result<Hit> {
        let victim = self.ambush.lay(scene).await?;
        self.victim = Some(victim);
        Ok(Hit::agent(scene.agents, victim.0))
    }

    fn began(&self) -> Option<Moment> {
        self.began
    }

    async fn proof(&mut self, scene: &mut Scene<'_>) -> Result<Option<String>> {
        let Some((number, process)) = self.victim.filter(|_| self.ambush.has_come()) else {
            return Ok(None);
        };
        self.began = Some(Moment::now());
        let mut ended = 0;
        for backend in scene.testbed.backends() {
            ended += backend.end_sessions(process).await?;
        }
        self.ambush.lift(scene).await;
        ensure!(ended > 0, "agent {number} had no session");
        Ok(Some(format!(
            "{ended} sessions of agent {number} were ended, and no server knows them any more"
        )))
    }

    /// Nothing brings a session back.
    async fn heal(&mut self, scene: &mut Scene<'_>) -> Result<()> {
        self.ambush.lift(scene).await;
        Ok(())
    }
}
