//! `flush-all`: everything on the server under test is deleted.

use anyhow::Result;
use async_trait::async_trait;
use strategies::clock::Moment;
use text::quantity::quantity;

use crate::faults::fault::{Entry, Fault, Hit, Scene, Target};

pub(crate) const ENTRY: Entry = Entry {
    name: "flush-all",
    summary: "deletes all data on the server under test, including held locks",
    page: PAGE,
    target: Target::Data,
    lasts: None,
    points: false,
    options: &[],
    commands: &["DBSIZE", "FLUSHALL"],
    build: |_| Box::new(FlushAll::default()),
};

const PAGE: &str = "\
Runs `FLUSHALL` on the server under test as soon as it has keys. Only for managed servers,
or external servers marked `disposable: true`.

**Proof.** The server reports its key count (`DBSIZE`) immediately before the flush.

**What to expect.** The next client acquires a lock that is still in use.
";

#[derive(Default)]
struct FlushAll {
    began: Option<Moment>,
}

#[async_trait(?Send)]
impl Fault for FlushAll {
    async fn inject(&mut self, _: &mut Scene<'_>) -> Result<Hit> {
        Ok(Hit::redis())
    }

    fn began(&self) -> Option<Moment> {
        self.began
    }

    async fn proof(&mut self, scene: &mut Scene<'_>) -> Result<Option<String>> {
        self.began = Some(Moment::now());
        let keys = scene.testbed.victim()?.flush().await?;
        Ok((keys > 0).then(|| format!("the server flushed {}", quantity(keys, "key"))))
    }

    async fn heal(&mut self, _: &mut Scene<'_>) -> Result<()> {
        Ok(())
    }
}
