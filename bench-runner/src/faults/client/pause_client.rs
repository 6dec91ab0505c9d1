//! `pause-client`: one process of the clients stands still, as in a stop-the-world garbage collection.

use anyhow::{Result, ensure};
use async_trait::async_trait;
use nix::sys::signal::Signal;
use workloads::session::trap::Snap;

use crate::faults::fault::{Entry, Fault, Hit, Scene, Target};
use crate::os::process::Process;
use crate::plan;

pub(crate) const ENTRY: Entry = Entry {
    name: "pause-client",
    summary: "pauses one agent, like a stop-the-world garbage collection",
    page: PAGE,
    target: Target::Client,
    lasts: Some("1.5x lease"),
    points: true,
    options: &[],
    commands: &[],
    build: |fault| Box::new(PauseClient { fault: fault.clone(), victim: None }),
};

const PAGE: &str = "\
Pauses one random agent (SIGSTOP), including all its instances, threads and lease renewals, and resumes it
(SIGCONT) after `for`. With `point`, the agent pauses itself when one of its clients reaches that point.

**Proof.** The OS reports the process as stopped at both the start and the end of the fault.

**What to expect.** If the pause outlasts the lease, another client acquires the lock and the paused client resumes work
concurrently. No lock service can prevent this; only resource-side protection can. A shorter pause must be harmless.
";

struct PauseClient {
    fault: plan::Fault,
    /// Number and process of the agent.
    victim: Option<(usize, Process)>,
}

#[async_trait(?Send)]
impl Fault for PauseClient {
    async fn inject(&mut self, scene: &mut Scene<'_>) -> Result<Hit> {
        let (number, process) = scene.agents.one_of_them(scene.random)?;
        self.victim = Some((number, process));
        match &self.fault.point {
            Some(point) => scene.agents.set_trap(number, point, Snap::Stop).await?,
            None => process.signal(Signal::SIGSTOP)?,
        }
        Ok(Hit::agent(scene.agents, number))
    }

    async fn proof(&mut self, scene: &mut Scene<'_>) -> Result<Option<String>> {
        let stopped = self.victim.filter(|(_, process)| process.complete_stop());
        Ok(stopped.map(|(number, _)| format!("agent {} was paused", scene.agents.id(number))))
    }

    async fn lasted(&mut self, _: &mut Scene<'_>) -> Result<Option<String>> {
        let still = self.victim.is_none_or(|(_, process)| process.stands_still());
        ensure!(still, "the agent resumed before the fault ended");
        Ok(None)
    }

    async fn heal(&mut self, scene: &mut Scene<'_>) -> Result<()> {
        let Some((number, process)) = self.victim.take() else { return Ok(()) };
        if self.fault.point.is_some() {
            // It reads this once it goes on, or at once if nobody came to the point.
            scene.agents.remove_trap(number).await;
        }
        // One that is gone meanwhile needs nothing.
        let _ = process.signal(Signal::SIGCONT);
        Ok(())
    }
}
