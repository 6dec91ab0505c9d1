//! `flush-scripts`: flushes the script cache of the server under test.

use anyhow::Result;
use async_trait::async_trait;

use crate::faults::fault::{Entry, Fault, Hit, Scene, Target};

pub(crate) const ENTRY: Entry = Entry {
    name: "flush-scripts",
    summary: "flushes the script cache of the server under test",
    page: PAGE,
    target: Target::Scripts,
    lasts: None,
    points: false,
    options: &[],
    commands: &["SCRIPT|FLUSH"],
    build: |_| Box::new(FlushScripts),
};

const PAGE: &str = "\
Runs `SCRIPT FLUSH` on the server under test. Only for locks that use scripts, on managed servers or
external servers marked `disposable: true`.

**Proof.** The server acknowledges the command.

**What to expect.** No effect on the application: the next release finds its script missing and reloads it.
";

struct FlushScripts;

#[async_trait(?Send)]
impl Fault for FlushScripts {
    async fn inject(&mut self, _: &mut Scene<'_>) -> Result<Hit> {
        Ok(Hit::redis())
    }

    async fn proof(&mut self, scene: &mut Scene<'_>) -> Result<Option<String>> {
        scene.testbed.victim()?.forget_scripts().await?;
        Ok(Some("the server flushed its script cache".to_owned()))
    }

    async fn heal(&mut self, _: &mut Scene<'_>) -> Result<()> {
        Ok(())
    }
}
