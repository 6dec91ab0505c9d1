//! `lost-reply`: the server does what it was asked, and whoever asked never hears of it.

use anyhow::Result;
use async_trait::async_trait;
use results::text::quantity::quantity;

use crate::faults::fault::{Entry, Fault, FaultOption, Hit, NODES, Scene, Takes, Target, WHICH};
use crate::faults::network::link_fault::{AGENTS, LINK, LinkFault};
use crate::plan;
use crate::proxy::condition::{Condition, Flow};

pub(crate) const ENTRY: Entry = Entry {
    name: "lost-reply",
    summary: "requests reach the server, but the replies are lost and their connections break",
    page: PAGE,
    target: Target::Link,
    lasts: Some("0.5x lease"),
    points: false,
    options: &[LINK, AGENTS, NODES, WHICH, COMMAND],
    commands: &[],
    build: |fault| Box::new(LostReply::of(fault)),
};

const ANY: &str = "any";

const COMMAND: FaultOption = FaultOption {
    name: "command",
    takes: Takes::Text,
    default: ANY,
    goes_with: None,
    meaning: "a word of the commands whose replies are lost, such as SET; any: all of them",
};

const PAGE: &str = "\
The proxies on the links between the callers of one agent, or of all, and one server pass requests on and throw the replies
away, and reset the connection at that moment, as one that breaks in between does. With `command` only replies to
commands that contain this word are lost.

**Proof.** The proxy counts the bytes of replies that it threw away and the connections that it reset.

**What to expect.** The outcome of such an operation is *unknown*. If it was an acquire that the server granted, the lock is
held by nobody who knows of it, until its lease ends; without a lease (`redis-setnx-expire` with `command: SETNX`), for ever.
A client that sends it again by itself may block itself, or count itself in twice.
";

struct LostReply {
    links: LinkFault,
    word: Option<String>,
}

impl LostReply {
    fn of(fault: &plan::Fault) -> Self {
        let word = fault.word(COMMAND.name).filter(|word| *word != ANY).map(str::to_owned);
        Self { links: LinkFault::without_ping(fault), word }
    }

    /// Bytes of replies that were thrown away so far, and connections that broke for it.
    async fn lost(&mut self, scene: &mut Scene<'_>) -> Result<(u64, u64)> {
        let seen = self.links.look(scene).await?;
        Ok(seen.iter().fold((0, 0), |(bytes, connections), (_, since)| {
            (bytes + since.to_client.dropped, connections + since.connections.reset)
        }))
    }
}

#[async_trait(?Send)]
impl Fault for LostReply {
    async fn inject(&mut self, scene: &mut Scene<'_>) -> Result<Hit> {
        self.links.choose(scene)
    }

    async fn proof(&mut self, scene: &mut Scene<'_>) -> Result<Option<String>> {
        let word = self.word.clone();
        let change = |mut condition: Condition| {
            condition.to_client.flow = Flow::Drop(word.clone());
            condition
        };
        if !self.links.strike(scene, change).await? {
            return Ok(None);
        }
        let (bytes, _) = self.lost(scene).await?;
        Ok((bytes > 0).then(|| format!("the proxy threw the first {bytes} bytes of replies away")))
    }

    async fn lasted(&mut self, scene: &mut Scene<'_>) -> Result<Option<String>> {
        let (bytes, connections) = self.lost(scene).await?;
        let connections = quantity(connections, "connection");
        Ok(Some(format!("{} and {connections} were lost in all", quantity(bytes, "byte"))))
    }

    async fn heal(&mut self, scene: &mut Scene<'_>) -> Result<()> {
        self.links.restore(scene).await
    }
}
