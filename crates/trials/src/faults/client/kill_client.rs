//! `kill-client`: kills one agent (a load process) with SIGKILL.

use std::os::unix::process::ExitStatusExt as _;
use std::process::ExitStatus;

use anyhow::{Result, ensure};
use async_trait::async_trait;
use nix::sys::signal::Signal;
use servers::supervisor::in_words;
use text::message::text;

use crate::faults::breakpoint::Breakpoint;
use crate::faults::fault::{Entry, Fault, Hit, Scene, Target};

pub(crate) const ENTRY: Entry = Entry {
    name: "kill-client",
    summary: "kills one agent without restarting it",
    page: PAGE,
    target: Target::Client,
    lasts: None,
    points: true,
    options: &[],
    commands: &[],
    build: |fault| Box::new(KillClient { breakpoint: Breakpoint::of(fault), victim: None }),
};

const PAGE: &str = "\
Kills one random agent (SIGKILL) with all its instances. It is not restarted, and the other agents continue.
With `point`, the first client to reach that point stops there, and its agent is killed. With `every`, each injection kills
another agent, so there must be more agents than injections.

**Proof.** The exit status shows that the signal killed the process. Everything it recorded is still read.

**What to expect.** Its locks are orphaned until their leases expire; `recovery` measures how long. A lock without a
lease, or whose holder died before setting one (`point: after-setnx`), is never freed.
";

fn was_killed(status: ExitStatus) -> bool {
    status.signal() == Some(Signal::SIGKILL as i32)
}

struct KillClient {
    breakpoint: Breakpoint,
    victim: Option<usize>,
}

#[async_trait(?Send)]
impl Fault for KillClient {
    async fn inject(&mut self, scene: &mut Scene<'_>) -> Result<Hit> {
        self.breakpoint.arm(scene).await
    }

    fn hit(&self) -> Option<Hit> {
        self.breakpoint.hit()
    }

    async fn proof(&mut self, scene: &mut Scene<'_>) -> Result<Option<String>> {
        let Some((number, _)) = self.breakpoint.caught(scene) else { return Ok(None) };

        // Kill the agent on the first poll only. Later polls wait for it to exit.
        if self.victim.replace(number).is_none() {
            scene.agents.doom(number);
            scene.agents.kill(number)?;
        }

        let Some(status) = scene.agents.exit_status(number)? else { return Ok(None) };
        let number = scene.agents.id(number);
        let how = in_words(status);
        ensure!(
            was_killed(status),
            text!("fault-agent-ended-by-itself", count = number, what = how)
        );
        Ok(Some(format!("agent {number} terminated: {how}")))
    }

    async fn heal(&mut self, scene: &mut Scene<'_>) -> Result<()> {
        self.breakpoint.lift(scene).await;
        let Some(number) = self.victim.take() else { return Ok(()) };
        // An agent that exited for another reason must be reported as lost.
        if scene.agents.exit_status(number)?.is_some_and(|status| !was_killed(status)) {
            scene.agents.pardon(number);
        }
        Ok(())
    }
}
