//! `out-of-memory`: the server under test refuses whatever needs memory.

use anyhow::{Result, bail};
use async_trait::async_trait;

use crate::backends::redis::memory::Memory;
use crate::faults::fault::{Entry, Fault, Hit, Scene, Target};

pub(crate) const ENTRY: Entry = Entry {
    name: "out-of-memory",
    summary: "the server under test has no memory left and refuses every command that needs some",
    page: PAGE,
    target: Target::Process,
    lasts: Some("1.5x lease"),
    points: false,
    options: &[],
    commands: &[],
    build: |_| Box::new(OutOfMemory { before: None }),
};

const PAGE: &str = "\
`CONFIG SET maxmemory` to next to nothing under `noeviction`, and back when `for` has passed. Only for a server that
lockbench started.

**Proof.** The server refuses a SET of the controller with `OOM`, at the begin and at the end, and counts how many commands it
has refused so.

**What to expect.** Nobody is granted a lock meanwhile: callers hear a clear refusal, which has done nothing. Locks that
are held stay. A release that only deletes is still carried out; one that writes is refused, and its lock stays until its
lease ends.
";

struct OutOfMemory {
    /// What the server had before, and how often it had refused a command by then.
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
        Ok(full.then(|| "the server refused a SET with OOM".to_owned()))
    }

    async fn lasted(&mut self, scene: &mut Scene<'_>) -> Result<Option<String>> {
        let redis = scene.testbed.victim()?;
        if redis.takes_a_key().await? {
            bail!("the server took a SET in the middle of it");
        }
        let before = self.before.as_ref().map_or(0, |(_, refused)| *refused);
        let refused = redis.refused_for_memory().await?.saturating_sub(before);
        Ok(Some(format!("{refused} commands were refused in all")))
    }

    async fn heal(&mut self, scene: &mut Scene<'_>) -> Result<()> {
        let Some((memory, _)) = self.before.take() else { return Ok(()) };
        let redis = scene.testbed.victim()?;
        redis.set_memory(&memory).await?;
        if !redis.takes_a_key().await? {
            bail!("the server still refuses a SET for want of memory");
        }
        Ok(())
    }
}
