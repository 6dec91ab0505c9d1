//! `lost-reply`: the server executes a request, but the client never receives the reply.

use anyhow::Result;
use proxy::condition::{Condition, Flow};
use text::quantity::quantity;

use crate::faults::fault::{Entry, FaultOption, Scene, Takes, Target, WHICH};
use crate::faults::network::link_fault::{AGENTS, LINK, LinkFault, SERVERS};
use crate::faults::network::on_links::{Effect, OnLinks};

pub(crate) const ENTRY: Entry = Entry {
    name: "lost-reply",
    summary: "delivers requests, but drops the replies and resets their connections",
    page: PAGE,
    target: Target::Link,
    lasts: Some("0.5x lease"),
    points: true,
    options: &[LINK, AGENTS, SERVERS, WHICH, COMMAND],
    commands: &[],
    build: |fault| Box::new(OnLinks::new(LinkFault::without_ping(fault), LostReply::of(fault))),
};

const ANY: &str = "any";

const COMMAND: FaultOption = FaultOption {
    name: "command",
    takes: Takes::Text,
    default: ANY,
    goes_with: None,
    meaning: "drop only replies to commands containing this word, such as SET; any: all commands",
};

const PAGE: &str = "\
The proxies between the servers and the clients of one agent, or of all agents, forward each request, drop its reply
and reset the connection, as if it had failed mid-request. With `command`, only replies to
commands containing that word are dropped.
With `point`, the fault starts when the first client reaches that point; its agent is paused for the few milliseconds that this takes.

**Proof.** The proxy counts the dropped reply bytes and the reset connections.

**What to expect.** The outcome of an affected operation is *unknown*. If an acquire succeeded on the server, the lock is
orphaned until its lease expires, or forever if it has no lease (`redis-setnx-expire` with `command: SETNX`).
A client that retries automatically may block on its own lock or increment its hold count twice.
";

struct LostReply {
    word: Option<String>,
}

/// What the proxies have dropped so far.
#[derive(Default)]
struct Dropped {
    /// The bytes of replies.
    bytes: u64,
    /// The connections that were reset as a result.
    connections: u64,
}

impl LostReply {
    fn of(fault: &plan::Fault) -> Self {
        let word = fault.word(COMMAND.name).filter(|word| *word != ANY).map(str::to_owned);
        Self { word }
    }

    async fn lost(links: &mut LinkFault, scene: &mut Scene<'_>) -> Result<Dropped> {
        let mut dropped = Dropped::default();
        for (_, since) in links.look(scene).await? {
            dropped.bytes += since.to_client.dropped;
            dropped.connections += since.connections.reset;
        }
        Ok(dropped)
    }
}

impl Effect for LostReply {
    fn change(&self, mut condition: Condition) -> Condition {
        condition.to_client.flow = Flow::Drop(self.word.clone());
        condition
    }

    async fn proof(&self, links: &mut LinkFault, scene: &mut Scene<'_>) -> Result<Option<String>> {
        let Dropped { bytes, .. } = Self::lost(links, scene).await?;
        Ok((bytes > 0).then(|| format!("the proxy dropped the first {bytes} bytes of replies")))
    }

    async fn lasted(&self, links: &mut LinkFault, scene: &mut Scene<'_>) -> Result<Option<String>> {
        let Dropped { bytes, connections } = Self::lost(links, scene).await?;
        let connections = quantity(connections, "connection");
        Ok(Some(format!("{} and {connections} were dropped in total", quantity(bytes, "byte"))))
    }
}
