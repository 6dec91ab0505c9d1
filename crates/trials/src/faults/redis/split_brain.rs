//! `split-brain`: a paused master resumes after it was replaced, and still acts as master.

use std::time::Duration;

use anyhow::{Context, Result};
use async_trait::async_trait;
use servers::backends::own_server::OwnServer;
use servers::backends::redis::replicated::SETTLED_WITHIN;
use strategies::clock::Moment;
use system::process::Process;
use text::message::text;
use text::quantity::quantity;

use crate::faults::fault::{Entry, Fault, Hit, Scene, Target};

pub(crate) const ENTRY: Entry = Entry {
    name: "split-brain",
    summary: "pauses a master until a replica is promoted, then resumes it as a second master",
    page: PAGE,
    target: Target::Sentinels,
    lasts: Some("1.5x lease"),
    points: false,
    options: &[],
    commands: &[],
    build: |_| Box::new(SplitBrain::default()),
};

const PAGE: &str = "\
Pauses the master (SIGSTOP) until the sentinels promote a replica, then resumes it (SIGCONT). It still acts as master for its connected
clients. Half of their connections are then closed, as in an application restart, and those clients discover the new master through the sentinels. After `for`,
the old master is reconfigured as a replica; the sentinels would do this themselves after about ten seconds.

**Proof.** Two servers report the master role.

**What to expect.** The same lock can be acquired on both. A lock that waits for replicas cannot be acquired on the old master, which has none left.
";

/// The timeout for a replica to be promoted and announced by the sentinels.
const PROMOTED_WITHIN: Duration = Duration::from_secs(15);

#[derive(Default)]
struct SplitBrain {
    /// When the master was paused. `None` while replicas catch up after the previous injection.
    began: Option<Moment>,
    stopped: Option<Process>,
    /// Since when clients can reach both masters.
    split: Option<Moment>,
}

impl SplitBrain {
    async fn stop_master(&mut self, scene: &mut Scene<'_>) -> Result<()> {
        let master = scene.testbed.replicated()?.0.master();
        let name = master.server.name.clone();
        let pid = master.process.pid();
        self.began = Some(Moment::now());
        let stopped = scene.testbed.make_stand_still(pid).await;
        self.stopped = Some(stopped.with_context(|| text!("fault-cannot-pause", name))?);
        Ok(())
    }

    /// Resumes the old master if it is paused.
    async fn resume_master(&mut self, scene: &mut Scene<'_>) -> Result<()> {
        if let Some(process) = self.stopped.take() {
            let resumed = scene.testbed.let_go_on(process).await;
            resumed.with_context(|| text!("fault-cannot-resume-master"))?;
        }
        Ok(())
    }
}

#[async_trait(?Send)]
impl Fault for SplitBrain {
    async fn inject(&mut self, _: &mut Scene<'_>) -> Result<Hit> {
        self.began = None;
        Ok(Hit { target: text!("fault-target-master"), workers: None })
    }

    fn patience(&self) -> Duration {
        SETTLED_WITHIN + PROMOTED_WITHIN
    }

    fn began(&self) -> Option<Moment> {
        self.began
    }

    fn back(&self) -> Option<Moment> {
        self.split
    }

    async fn proof(&mut self, scene: &mut Scene<'_>) -> Result<Option<String>> {
        // Each poll takes at most one step. First, pause the master once its replicas are in sync.
        if self.began.is_none() {
            if scene.testbed.replicated()?.0.unsettled().await?.is_none() {
                self.stop_master(scene).await?;
            }
            return Ok(None);
        }

        // Resume the old master once it has a successor.
        if self.stopped.is_some() {
            if scene.replicated()?.0.has_successor().await? {
                self.resume_master(scene).await?;
            }
            return Ok(None);
        }

        let (replicated, _) = scene.replicated()?;
        // Clients that look up the master from now on must find the new one.
        if !replicated.is_announced().await? {
            return Ok(None);
        }

        let new_master = replicated.master().server.name.clone();
        let former = replicated.former().with_context(|| text!("audit-no-promotion"))?;
        let both_are_masters = former.replication().await?.follows.is_none();
        self.split = Some(Moment::now());

        // Closing every second connection sends half of the clients to the new master.
        let left = former.server.break_connections(2).await?;
        let name = &former.server.name;
        Ok(both_are_masters.then(|| {
            let left = quantity(left, "connection");
            format!(
                "{name} and {new_master} both reported the master role; closed {left} to {name}"
            )
        }))
    }

    async fn lasted(&mut self, scene: &mut Scene<'_>) -> Result<Option<String>> {
        let Some(former) = scene.replicated()?.0.former() else { return Ok(None) };
        let told = former.replication().await?.follows.is_some();
        Ok(told.then(|| "the sentinels resolved the split brain before the fault ended".to_owned()))
    }

    async fn heal(&mut self, scene: &mut Scene<'_>) -> Result<()> {
        self.resume_master(scene).await?;
        let (replicated, _) = scene.replicated()?;
        let port = replicated.master().port()?;
        match replicated.former() {
            Some(former) => former.follow(Some(port)).await,
            None => Ok(()),
        }
    }
}
