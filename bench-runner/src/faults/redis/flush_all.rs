//! `flush-all`: everything on the server under test is deleted.

use anyhow::Result;
use async_trait::async_trait;
use results::text::quantity::quantity;
use strategies::clock::Moment;

use crate::faults::fault::{Entry, Fault, Hit, Scene, Target};

pub(crate) const ENTRY: Entry = Entry {
    name: "flush-all",
    summary: "everything on the server under test is deleted, the locks that are held among it",
    page: PAGE,
    target: Target::Data,
    lasts: None,
    points: false,
    options: &[],
    commands: &["DBSIZE", "FLUSHALL"],
    build: |_| Box::new(FlushAll::default()),
};

const PAGE: &str = "\
`FLUSHALL` on the server under test, as soon as there is anything on it. Only for a server that lockbench
started, or whose address says `disposable: true`.

**Proof.** The server says how many keys there are (`DBSIZE`) right before it deletes them.

**What to expect.** Whoever asks next is granted what a holder still works under.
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
        Ok((keys > 0).then(|| format!("the server had {}, and then none", quantity(keys, "key"))))
    }

    async fn heal(&mut self, _: &mut Scene<'_>) -> Result<()> {
        Ok(())
    }
}
