//! `out-of-memory`: the server under test rejects every command that needs memory.

use anyhow::{Result, bail};
use async_trait::async_trait;
use servers::backends::redis::memory::Memory;
use text::message::text;

use crate::faults::fault::{Entry, Fault, Hit, Scene, Target};

pub(crate) const ENTRY: Entry = Entry {
    name: "out-of-memory",
    summary: "makes the server under test reject every command that needs memory",
    page: PAGE,
    target: Target::Process,
    lasts: Some("1.5x lease"),
    points: false,
    options: &[],
    commands: &[],
    build: |_| Box::new(OutOfMemory { before: None }),
};

const PAGE: &str = "\
Lowers `maxmemory` to almost zero under `noeviction` with `CONFIG SET`, and restores it after `for`.
Managed servers only.

**Proof.** The server rejects a controller SET with `OOM` at both the start and the end of the fault, and counts the
rejected commands.

**What to expect.** Every acquire fails with a definite error and has no effect. Held locks remain.
A release that only deletes still succeeds. A release that writes is rejected, and its lock remains until the
lease expires.
";

struct OutOfMemory {
    /// The server's memory settings and its count of OOM rejections before the fault.
    before: Option<(Memory, u64)>,
}

#[async_trait(?Send)]
impl Fault for OutOfMemory {
    async fn inject(&mut self, scene: &mut Scene<'_>) -> Result<Hit> {
        let redis = scene.testbed.victim()?;
        self.before = Some((redis.memory().await?, redis.refused_for_memory().await?));
        redis.set_memory(&Memory::none()).await?;
        Ok(Hit::redis())
    }

    async fn proof(&mut self, scene: &mut Scene<'_>) -> Result<Option<String>> {
        let full = !scene.testbed.victim()?.takes_a_key().await?;
        Ok(full.then(|| "the server rejected a SET with OOM".to_owned()))
    }

    async fn lasted(&mut self, scene: &mut Scene<'_>) -> Result<Option<String>> {
        let redis = scene.testbed.victim()?;
        if redis.takes_a_key().await? {
            bail!(text!("fault-set-accepted"));
        }
        let before = self.before.as_ref().map_or(0, |(_, refused)| *refused);
        let refused = redis.refused_for_memory().await?.saturating_sub(before);
        Ok(Some(format!("{refused} commands were rejected in total")))
    }

    async fn heal(&mut self, scene: &mut Scene<'_>) -> Result<()> {
        let Some((memory, _)) = self.before.take() else { return Ok(()) };
        let redis = scene.testbed.victim()?;
        redis.set_memory(&memory).await?;
        if !redis.takes_a_key().await? {
            bail!(text!("fault-set-still-rejected"));
        }
        Ok(())
    }
}
