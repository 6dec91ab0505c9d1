//! `lose-quorum`: kills a majority of an ensemble, so that the remaining servers cannot commit.

use anyhow::{Result, bail};
use async_trait::async_trait;
use history::injection::Injection;
use strategies::clock::Moment;
use text::message::text;

use crate::faults::breakpoint::Breakpoint;
use crate::faults::fault::{Entry, Fault, Hit, Scene, Target};
use crate::faults::server::outage::Outage;

pub(crate) const ENTRY: Entry = Entry {
    name: "lose-quorum",
    summary: "kills a majority of the ensemble under test, making the rest unavailable",
    page: PAGE,
    target: Target::Ensemble,
    lasts: Some("1.5x lease"),
    points: true,
    options: &[],
    commands: &[],
    build: |fault| Box::new(LoseQuorum::of(fault)),
};

const PAGE: &str = "\
Kills a random bare majority of the servers (SIGKILL), and restarts them with the same data directories
after `for`. The fault ends when all servers are serving again. With `point`, it starts when the first client reaches
that point; its agent is paused for a few milliseconds until the servers have exited. Managed ensembles only.

**Proof.** The processes have exited, and every remaining server reports that it is not serving at both the start and the end of the fault.

**What to expect.** No acquire succeeds during the outage. Sessions do not expire without a quorum, so a held lock is still
held afterwards. Its holder is notified of a possible loss; one that ignores the signal keeps working, which is safe in this case.
";

struct LoseQuorum {
    fault: plan::Fault,
    breakpoint: Breakpoint,
    outage: Outage,
}

impl LoseQuorum {
    fn of(fault: &plan::Fault) -> Self {
        let strikes = fault.servers.len() / 2 + 1;
        let breakpoint = Breakpoint::of(fault);
        Self {
            fault: plan::Fault { strikes, ..fault.clone() },
            breakpoint,
            outage: Outage::default(),
        }
    }

    /// The running servers that currently serve requests.
    async fn serving(&self, scene: &Scene<'_>) -> Vec<&str> {
        let mut serving = Vec::new();
        for name in self.fault.servers.iter().filter(|name| !self.outage.down().contains(name)) {
            if scene.testbed.role(name).await.is_some() {
                serving.push(name.as_str());
            }
        }
        serving
    }
}

#[async_trait(?Send)]
impl Fault for LoseQuorum {
    async fn inject(&mut self, scene: &mut Scene<'_>) -> Result<Hit> {
        self.breakpoint.arm(scene).await?;
        Ok(Hit { target: text!("fault-target-majority"), workers: None })
    }

    async fn proof(&mut self, scene: &mut Scene<'_>) -> Result<Option<String>> {
        if self.outage.down().is_empty() {
            if self.breakpoint.caught(scene).is_none() {
                return Ok(None);
            }
            for name in scene.choose_servers(&self.fault) {
                self.outage.kill(scene.testbed, &name).await?;
            }
            self.breakpoint.lift(scene).await;
        }

        let names = self.outage.down().join(", ");
        let lost = self.serving(scene).await.is_empty();
        Ok(lost.then(|| format!("{names} were killed, and the ensemble stopped serving")))
    }

    async fn lasted(&mut self, scene: &mut Scene<'_>) -> Result<Option<String>> {
        self.outage.lasts(scene.testbed)?;
        match self.serving(scene).await.first() {
            Some(name) => bail!(text!("fault-still-serving", name)),
            None => Ok(None),
        }
    }

    fn annotate(&self, injection: &mut Injection) {
        injection.degraded = injection.begun.zip(Some(Moment::now().0));
    }

    async fn heal(&mut self, scene: &mut Scene<'_>) -> Result<()> {
        self.breakpoint.lift(scene).await;
        self.outage.end(scene.testbed).await
    }

    async fn is_healed(&mut self, scene: &mut Scene<'_>) -> Result<bool> {
        let back = self.outage.is_over(scene.testbed).await?;
        Ok(back && self.serving(scene).await.len() == self.fault.servers.len())
    }
}
