//! `drop-subscriptions`: the message gets lost, its connection breaks, and nobody can listen again for a while.

use anyhow::Result;
use async_trait::async_trait;

use crate::faults::fault::{Entry, Fault, Hit, Scene, Target};
use crate::faults::network::link_fault::{AGENTS, LinkFault};
use crate::proxy::condition::{Condition, Flow};

pub(crate) const ENTRY: Entry = Entry {
    name: "drop-subscriptions",
    summary: "messages to those who listen for them are lost with their connections, and nobody can listen again meanwhile",
    page: PAGE,
    target: Target::Link,
    lasts: Some("100ms"),
    points: false,
    options: &[AGENTS],
    commands: &[],
    build: |fault| Box::new(DropSubscriptions { links: LinkFault::without_ping(fault) }),
};

const PAGE: &str = "\
The proxies on the links between the callers of one agent, or of all, and the server of the lock throw away the next message
of any channel and reset its connection at that moment; whoever asks for a subscription until `for` has passed, loses that
connection too. All other commands and replies go through.

**Proof.** The proxy counts the bytes of messages and of requests to subscribe that it threw away.

**What to expect.** A lock whose waiters ask again and again has no subscriptions, and the verdict is `unknown`. Waiters that
sleep until they are told (Redisson) miss the release, and sleep until the lease that they saw runs out: see the longest
`hand-over`.
";

/// The word by which requests to listen are known.
const SUBSCRIBE: &str = "SUBSCRIBE";

struct DropSubscriptions {
    links: LinkFault,
}

impl DropSubscriptions {
    /// Bytes of messages, and of requests for them, that were thrown away so far.
    async fn lost(&mut self, scene: &mut Scene<'_>) -> Result<(u64, u64)> {
        let seen = self.links.look(scene).await?;
        Ok(seen.iter().fold((0, 0), |(messages, requests), (_, since)| {
            (messages + since.to_client.dropped, requests + since.to_server.dropped)
        }))
    }
}

#[async_trait(?Send)]
impl Fault for DropSubscriptions {
    async fn inject(&mut self, scene: &mut Scene<'_>) -> Result<Hit> {
        self.links.choose(scene)
    }

    async fn proof(&mut self, scene: &mut Scene<'_>) -> Result<Option<String>> {
        let change = |mut condition: Condition| {
            condition.to_client.flow = Flow::DropMessages;
            condition.to_server.flow = Flow::Drop(Some(SUBSCRIBE.to_owned()));
            condition
        };
        if !self.links.strike(scene, change).await? {
            return Ok(None);
        }
        let (messages, requests) = self.lost(scene).await?;
        Ok((messages + requests > 0).then(|| "the proxy broke a subscription".to_owned()))
    }

    async fn lasted(&mut self, scene: &mut Scene<'_>) -> Result<Option<String>> {
        let (messages, requests) = self.lost(scene).await?;
        Ok(Some(format!(
            "{messages} bytes of messages and {requests} bytes of requests for them were lost in all"
        )))
    }

    async fn heal(&mut self, scene: &mut Scene<'_>) -> Result<()> {
        self.links.restore(scene).await
    }
}
