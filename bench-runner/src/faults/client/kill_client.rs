//! `kill-client`: one process of the clients is gone from one moment to the next.

use anyhow::{Result, ensure};
use async_trait::async_trait;
use workloads::session::trap::Snap;

use crate::faults::fault::{Entry, Fault, Hit, Scene, Target};
use crate::plan;

pub(crate) const ENTRY: Entry = Entry {
    name: "kill-client",
    summary: "kills one agent without restarting it",
    page: PAGE,
    target: Target::Client,
    lasts: None,
    points: true,
    options: &[],
    commands: &[],
    build: |fault| Box::new(KillClient { fault: fault.clone(), victim: None }),
};

const PAGE: &str = "\
Kills one random agent (SIGKILL) with all its instances. It is not restarted, and the other agents continue.
With `point`, the agent kills itself when one of its clients reaches that point. With `every`, each injection kills
another agent, so there must be more agents than injections.

**Proof.** The exit status shows that the signal killed the process. Everything it recorded is still read.

**What to expect.** Its locks are orphaned until their leases expire; `recovery` measures how long. A lock without a
lease, or whose holder died before setting one (`point: after-setnx`), is never freed.
";

/// How the end of a process is told that was killed so.
const KILLED: &str = "SIGKILL";

struct KillClient {
    fault: plan::Fault,
    victim: Option<usize>,
}

#[async_trait(?Send)]
impl Fault for KillClient {
    async fn inject(&mut self, scene: &mut Scene<'_>) -> Result<Hit> {
        let (number, _) = scene.agents.one_of_them(scene.random)?;
        self.victim = Some(number);
        scene.agents.doom(number);
        match &self.fault.point {
            Some(point) => scene.agents.set_trap(number, point, Snap::Kill).await?,
            None => scene.agents.kill(number)?,
        }
        Ok(Hit::agent(scene.agents, number))
    }

    async fn proof(&mut self, scene: &mut Scene<'_>) -> Result<Option<String>> {
        let Some(number) = self.victim else { return Ok(None) };
        let Some(how) = scene.agents.obituary(number)? else { return Ok(None) };
        let number = scene.agents.id(number);
        ensure!(how.ends_with(KILLED), "agent {number} {how} independently of the fault");
        Ok(Some(format!("agent {number} terminated: {how}")))
    }

    async fn heal(&mut self, scene: &mut Scene<'_>) -> Result<()> {
        let Some(number) = self.victim.take() else { return Ok(()) };
        // There is no undoing a death. If nobody came to the point, it lives on; if it died of something else, it is lost.
        let how = scene.agents.obituary(number)?;
        if !how.is_some_and(|how| how.ends_with(KILLED)) {
            scene.agents.remove_trap(number).await;
            scene.agents.pardon(number);
        }
        Ok(())
    }
}
