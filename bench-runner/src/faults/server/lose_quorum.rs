//! `lose-quorum`: so many servers of an ensemble are killed that those who are left may decide nothing.

use anyhow::{Result, bail};
use async_trait::async_trait;

use crate::faults::breakpoint::Ambush;
use crate::faults::fault::{Entry, Fault, Hit, Scene, Target};
use crate::faults::server::outage::Outage;
use crate::plan;

pub(crate) const ENTRY: Entry = Entry {
    name: "lose-quorum",
    summary: "a majority of the ensemble under test is killed, and those who are left serve nobody",
    page: PAGE,
    target: Target::Ensemble,
    lasts: Some("1.5x lease"),
    points: true,
    options: &[],
    commands: &[],
    build: |fault| Box::new(LoseQuorum::of(fault)),
};

const PAGE: &str = "\
The processes of a bare majority of the servers, chosen by chance, are killed (SIGKILL), and started again in the same folders
when `for` has passed. It is over when all servers serve again. With `point` that begins when a caller of one agent, chosen by chance, has come
there; that agent stands still until the processes have ended, some milliseconds. Only for an ensemble that lockbench started.

**Proof.** The processes were waited for and have ended, and each of the others says that it serves nobody, at the begin and at the end.

**What to expect.** Nobody is granted anything, however long it lasts. Time stands still for sessions, so that a lock that was held is
held afterwards; its holder is told that it may be lost, and one that does not listen works on, rightly as it turns out.
";

struct LoseQuorum {
    fault: plan::Fault,
    ambush: Ambush,
    outage: Outage,
}

impl LoseQuorum {
    fn of(fault: &plan::Fault) -> Self {
        let strikes = fault.servers.len() / 2 + 1;
        let ambush = Ambush::of(fault);
        Self { fault: plan::Fault { strikes, ..fault.clone() }, ambush, outage: Outage::default() }
    }

    /// The others that still serve, or serve again.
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
        self.ambush.lay(scene).await?;
        Ok(Hit { target: "a majority".to_owned(), workers: None })
    }

    async fn proof(&mut self, scene: &mut Scene<'_>) -> Result<Option<String>> {
        if self.outage.down().is_empty() {
            if !self.ambush.has_come() {
                return Ok(None);
            }
            for name in scene.choose_servers(&self.fault) {
                self.outage.kill(scene.testbed, &name).await?;
            }
            self.ambush.lift(scene).await;
        }
        let names = self.outage.down().join(", ");
        let lost = self.serving(scene).await.is_empty();
        Ok(lost.then(|| format!("{names} were killed and have ended, and nobody served any more")))
    }

    async fn lasted(&mut self, scene: &mut Scene<'_>) -> Result<Option<String>> {
        self.outage.lasts(scene.testbed)?;
        match self.serving(scene).await.first() {
            Some(name) => bail!("{name} served in the middle of it"),
            None => Ok(None),
        }
    }

    async fn heal(&mut self, scene: &mut Scene<'_>) -> Result<()> {
        self.ambush.lift(scene).await;
        self.outage.end(scene.testbed).await
    }

    async fn is_healed(&mut self, scene: &mut Scene<'_>) -> Result<bool> {
        let back = self.outage.is_over(scene.testbed).await?;
        Ok(back && self.serving(scene).await.len() == self.fault.servers.len())
    }
}
