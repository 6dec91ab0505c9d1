//! `flush-scripts`: the server under test forgets every script.

use anyhow::Result;
use async_trait::async_trait;

use crate::faults::fault::{Entry, Fault, Hit, Scene, Target};

pub(crate) const ENTRY: Entry = Entry {
    name: "flush-scripts",
    summary: "the server under test forgets every script that it was given",
    page: PAGE,
    target: Target::Scripts,
    lasts: None,
    points: false,
    options: &[],
    commands: &["SCRIPT|FLUSH"],
    build: |_| Box::new(FlushScripts),
};

const PAGE: &str = "\
`SCRIPT FLUSH` on the server under test. Only for a lock that sends scripts, and for a server that lockbench started, or whose
address says `disposable: true`.

**Proof.** The server says that it is done.

**What to expect.** Nothing that a caller notices: the next release finds its script unknown and sends it again.
";

struct FlushScripts;

#[async_trait(?Send)]
impl Fault for FlushScripts {
    async fn inject(&mut self, _: &mut Scene<'_>) -> Result<Hit> {
        Ok(Hit::redis())
    }

    async fn proof(&mut self, scene: &mut Scene<'_>) -> Result<Option<String>> {
        scene.testbed.victim()?.forget_scripts().await?;
        Ok(Some("the server has forgotten its scripts".to_owned()))
    }

    async fn heal(&mut self, _: &mut Scene<'_>) -> Result<()> {
        Ok(())
    }
}
