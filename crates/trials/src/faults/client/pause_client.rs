//! `pause-client`: pauses one agent (a load process), like a stop-the-world garbage collection.

use anyhow::{Result, ensure};
use async_trait::async_trait;
use text::message::text;

use crate::faults::breakpoint::Breakpoint;
use crate::faults::fault::{Entry, Fault, Hit, Scene, Target};

pub(crate) const ENTRY: Entry = Entry {
    name: "pause-client",
    summary: "pauses one agent, like a stop-the-world garbage collection",
    page: PAGE,
    target: Target::Client,
    lasts: Some("1.5x lease"),
    points: true,
    options: &[],
    commands: &[],
    build: |fault| Box::new(PauseClient { breakpoint: Breakpoint::stopping(fault) }),
};

const PAGE: &str = "\
Pauses one random agent (SIGSTOP), including all its instances, threads and lease renewals, and resumes it
(SIGCONT) after `for`. With `point`, the agent of the first client to reach that point pauses itself.

**Proof.** The OS reports the process as stopped at both the start and the end of the fault.

**What to expect.** If the pause outlasts the lease, another client acquires the lock and the paused client resumes work
concurrently. No lock service can prevent this; only resource-side protection can. A shorter pause must be harmless.
";

struct PauseClient {
    breakpoint: Breakpoint,
}

#[async_trait(?Send)]
impl Fault for PauseClient {
    async fn inject(&mut self, scene: &mut Scene<'_>) -> Result<Hit> {
        self.breakpoint.arm(scene).await
    }

    fn hit(&self) -> Option<Hit> {
        self.breakpoint.hit()
    }

    fn is_waiting(&self) -> bool {
        self.breakpoint.is_waiting()
    }

    async fn proof(&mut self, scene: &mut Scene<'_>) -> Result<Option<String>> {
        let stopped = self.breakpoint.caught(scene);
        Ok(stopped.map(|(number, _)| format!("agent {} was paused", scene.agents.id(number))))
    }

    async fn lasted(&mut self, _: &mut Scene<'_>) -> Result<Option<String>> {
        ensure!(self.breakpoint.has_come(), text!("fault-agent-resumed"));
        Ok(None)
    }

    async fn heal(&mut self, scene: &mut Scene<'_>) -> Result<()> {
        self.breakpoint.lift(scene).await;
        Ok(())
    }
}
