//! `pause-server`: the server under test stands still while its clocks, and so its leases, run on.

use anyhow::{Context, Result, ensure};
use async_trait::async_trait;

use crate::faults::fault::{Entry, Fault, Hit, NODES, Scene, Target, WHICH};
use crate::os::process::Process;
use crate::plan;

pub(crate) const ENTRY: Entry = Entry {
    name: "pause-server",
    summary: "the server under test stands still and goes on later; leases run on meanwhile",
    page: PAGE,
    target: Target::Process,
    lasts: Some("1.5x lease"),
    points: false,
    options: &[NODES, WHICH],
    commands: &[],
    build: |fault| Box::new(PauseServer { fault: fault.clone(), stopped: Vec::new() }),
};

const PAGE: &str = "\
The process of the server under test, or of some where the lock has several (`nodes`), is stopped (SIGSTOP) and goes on (SIGCONT) when `for` has passed. Only for a server
that lockbench started.

**Proof.** The system reports the process as stopped, and still does when it is over.

**What to expect.** Nobody is granted anything meanwhile. If it lasts longer than a lease, the lock of a holder who still
works has run out by then, and somebody else gets it at once. Who is done by then meets nobody: let the work last longer than the pause, under a
lease that is renewed, or the verdict is `unknown`. A lock on several servers goes on while a majority of them does.
";

struct PauseServer {
    fault: plan::Fault,
    stopped: Vec<(String, Process)>,
}

#[async_trait(?Send)]
impl Fault for PauseServer {
    async fn inject(&mut self, scene: &mut Scene<'_>) -> Result<Hit> {
        let names = scene.choose_servers(&self.fault);
        for name in &names {
            let pid = scene.testbed.pid_of(name)?;
            let stopped = scene.testbed.make_stand_still(pid).await;
            let process = stopped.with_context(|| format!("could not stop {name}"))?;
            self.stopped.push((name.clone(), process));
        }
        Ok(Hit::servers(&names))
    }

    fn takes_away(&self) -> bool {
        self.fault.hits_most()
    }

    async fn proof(&mut self, _: &mut Scene<'_>) -> Result<Option<String>> {
        let all = self.stopped.iter().all(|(_, process)| process.stands_still());
        let names: Vec<&str> = self.stopped.iter().map(|(name, _)| name.as_str()).collect();
        Ok(all.then(|| format!("the process of {} stood still", names.join(", "))))
    }

    async fn lasted(&mut self, _: &mut Scene<'_>) -> Result<Option<String>> {
        for (name, process) in &self.stopped {
            ensure!(process.stands_still(), "{name} went on before it was over");
        }
        Ok(None)
    }

    async fn heal(&mut self, scene: &mut Scene<'_>) -> Result<()> {
        while let Some((name, process)) = self.stopped.pop() {
            let went_on = scene.testbed.let_go_on(process).await;
            went_on.with_context(|| format!("{name} could not be made to go on"))?;
        }
        Ok(())
    }
}
