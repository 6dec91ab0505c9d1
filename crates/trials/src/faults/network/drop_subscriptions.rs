//! `drop-subscriptions`: drops a Pub/Sub message, resets its connection, and blocks new
//! subscriptions for a while.

use anyhow::Result;
use proxy::condition::{Condition, Flow};

use crate::faults::fault::{Entry, Scene, Target};
use crate::faults::network::link_fault::{AGENTS, LinkFault};
use crate::faults::network::on_links::{Effect, OnLinks};

pub(crate) const ENTRY: Entry = Entry {
    name: "drop-subscriptions",
    summary: "drops Pub/Sub messages, resets their connections and blocks new subscriptions",
    page: PAGE,
    target: Target::Link,
    lasts: Some("100ms"),
    points: false,
    options: &[AGENTS],
    commands: &[],
    build: |fault| Box::new(OnLinks::new(LinkFault::without_ping(fault), DropSubscriptions)),
};

const PAGE: &str = "\
The proxies between the lock server and the clients of one agent, or of all agents, drop the next message
on any channel and reset its connection. Until `for` has passed, any connection that tries to subscribe is also
reset. All other commands and replies pass through.

**Proof.** The proxy counts the dropped bytes of messages and subscribe requests.

**What to expect.** A polling lock has no subscriptions, so the verdict is `unknown`. Waiters that
rely on notifications (Redisson) miss the release and sleep until the lease they last saw expires: see the maximum
`hand-over`.
";

/// The substring that identifies subscribe requests.
const SUBSCRIBE: &str = "SUBSCRIBE";

struct DropSubscriptions;

/// The bytes dropped so far.
#[derive(Default)]
struct Dropped {
    messages: u64,
    /// The bytes of subscribe requests.
    requests: u64,
}

impl DropSubscriptions {
    async fn lost(links: &mut LinkFault, scene: &mut Scene<'_>) -> Result<Dropped> {
        let mut dropped = Dropped::default();
        for (_, since) in links.look(scene).await? {
            dropped.messages += since.to_client.dropped;
            dropped.requests += since.to_server.dropped;
        }
        Ok(dropped)
    }
}

impl Effect for DropSubscriptions {
    fn change(&self, mut condition: Condition) -> Condition {
        condition.to_client.flow = Flow::DropMessages;
        condition.to_server.flow = Flow::Drop(Some(SUBSCRIBE.to_owned()));
        condition
    }

    async fn proof(&self, links: &mut LinkFault, scene: &mut Scene<'_>) -> Result<Option<String>> {
        let Dropped { messages, requests } = Self::lost(links, scene).await?;
        Ok((messages + requests > 0).then(|| "the proxy dropped a subscription".to_owned()))
    }

    async fn lasted(&self, links: &mut LinkFault, scene: &mut Scene<'_>) -> Result<Option<String>> {
        let Dropped { messages, requests } = Self::lost(links, scene).await?;
        Ok(Some(format!(
            "{messages} bytes of messages and {requests} bytes of subscribe requests were dropped in total"
        )))
    }
}
