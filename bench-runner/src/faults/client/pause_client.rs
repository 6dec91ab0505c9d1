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
    summary: "one agent stands still and goes on later, as in a stop-the-world garbage collection",
    page: PAGE,
    target: Target::Client,
    lasts: Some("1.5x lease"),
    points: true,
    options: &[],
    commands: &[],
    build: |fault| Box::new(PauseClient { fault: fault.clone(), victim: None }),
};

const PAGE: &str = "\
The process of one agent, chosen by chance, is stopped (SIGSTOP) with all its instances, threads and renewals, and goes on
(SIGCONT) when `for` has passed. With `point` it stops itself at the moment when one of its callers comes there.

**Proof.** The system reports the process as stopped, and still does when it is over.

**What to expect.** A pause longer than the lease lets another caller in, and the paused one goes on with its work beside
it: no lock service can prevent that, only a guard at the register can. A pause that is shorter must do no harm.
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

    async fn proof(&mut self, _: &mut Scene<'_>) -> Result<Option<String>> {
        let stopped = self.victim.filter(|(_, process)| process.stands_still());
        Ok(stopped.map(|(number, _)| format!("the process of agent {number} stood still")))
    }

    async fn lasted(&mut self, _: &mut Scene<'_>) -> Result<Option<String>> {
        let still = self.victim.is_none_or(|(_, process)| process.stands_still());
        ensure!(still, "it went on before it was over");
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
