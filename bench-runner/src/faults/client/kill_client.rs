//! `kill-client`: one process of the clients is gone from one moment to the next.

use anyhow::{Result, ensure};
use async_trait::async_trait;
use workloads::session::trap::Snap;

use crate::faults::fault::{Entry, Fault, Hit, Scene, Target};
use crate::plan;

pub(crate) const ENTRY: Entry = Entry {
    name: "kill-client",
    summary: "one agent is killed and does not come back",
    page: PAGE,
    target: Target::Client,
    lasts: None,
    points: true,
    options: &[],
    commands: &[],
    build: |fault| Box::new(KillClient { fault: fault.clone(), victim: None }),
};

const PAGE: &str = "\
The process of one agent, chosen by chance, is killed (SIGKILL) with all its instances. It does not come back: the others
go on. With `point` it kills itself at the moment when one of its callers comes there. With `every`, one after the other
dies; there must be more agents than that.

**Proof.** The process was waited for and has ended by this signal. Everything it had recorded is read.

**What to expect.** Its locks are held by nobody until their leases end: `recovery` says for how long. A lock without a
lease, or one that died before it got one (`point: after-setnx`), is never free again.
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
        ensure!(how.ends_with(KILLED), "agent {number} {how} by itself");
        Ok(Some(format!("the process of agent {number} has ended: {how}")))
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
