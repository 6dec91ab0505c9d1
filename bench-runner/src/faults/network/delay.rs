//! `delay`: what goes through a link arrives later.

use std::time::Duration;

use anyhow::{Result, bail};
use async_trait::async_trait;

use crate::faults::fault::{Entry, Fault, FaultOption, Hit, NODES, Scene, Takes, Target, WHICH};
use crate::faults::network::echo::Answer;
use crate::faults::network::link_fault::{AGENTS, LINK, LinkFault};
use crate::plan;
use crate::proxy::condition::Condition;
use crate::proxy::counts::Traffic;

pub(crate) const ENTRY: Entry = Entry {
    name: "delay",
    summary: "what goes through a link between callers and a server arrives later",
    page: PAGE,
    target: Target::Link,
    lasts: Some("1.5x lease"),
    points: false,
    options: &[LINK, AGENTS, NODES, WHICH, BY, WAY],
    commands: &[],
    build: |fault| Box::new(Delay::of(fault)),
};

const BY: FaultOption = FaultOption {
    name: "by",
    takes: Takes::Length,
    default: "1.2x lease",
    goes_with: None,
    meaning: "how much longer a round trip takes",
};

const WAY: FaultOption = FaultOption {
    name: "way",
    takes: Takes::Word(&["out", "back", "both"]),
    default: "out",
    goes_with: None,
    meaning: "where it takes longer: on the way to the server, on the way back, or half on each",
};

const PAGE: &str = "\
The proxies on the links between the callers of one agent, or of all, and one server hold every byte for a while before
they pass it on; nothing is lost, and order is kept. What is under way when it is over arrives as late as it was to.

**Proof.** The proxy has bytes under way that have arrived and were not passed on, and a PING of the controller through the
same link takes as much longer.

**What to expect.** With `link: register`, a write that is sent under a good lease arrives when the lock is somebody
else's: checking the clock before the write does not help, a fence at the register does. With `link: redis`, a grant
whose request or reply took longer than the lease is over before its caller hears of it.
";

struct Delay {
    links: LinkFault,
    by: Duration,
    out: Duration,
    back: Duration,
}

impl Delay {
    fn of(fault: &plan::Fault) -> Self {
        let by = fault.time(BY.name).unwrap_or_default();
        let (out, back) = match fault.word(WAY.name) {
            Some("back") => (Duration::ZERO, by),
            Some("both") => (by / 2, by.saturating_sub(by / 2)),
            _ => (by, Duration::ZERO),
        };
        Self { links: LinkFault::of(fault), by, out, back }
    }
}

#[async_trait(?Send)]
impl Fault for Delay {
    async fn inject(&mut self, scene: &mut Scene<'_>) -> Result<Hit> {
        self.links.choose(scene)
    }

    async fn proof(&mut self, scene: &mut Scene<'_>) -> Result<Option<String>> {
        let (by, out, back) = (self.by, self.out, self.back);
        let change = |mut condition: Condition| {
            condition.to_server.delay += out;
            condition.to_client.delay += back;
            condition
        };
        if !self.links.strike(scene, change).await? {
            return Ok(None);
        }
        let mut bytes = 0;
        for (link, since) in self.links.look(scene).await? {
            let waiting = under_way(since.to_server) + under_way(since.to_client);
            let late = matches!(link.echo.outcome().1, Some(Answer::Heard(after)) if after >= by);
            if waiting == 0 && !late {
                return Ok(None);
            }
            bytes += waiting;
        }
        Ok(Some(format!("the proxy had {bytes} bytes under way at once")))
    }

    async fn lasted(&mut self, scene: &mut Scene<'_>) -> Result<Option<String>> {
        let mut words = None;
        for (link, _) in self.links.look(scene).await? {
            let usual = link.echo.usual().unwrap_or_default();
            let (since, answer) = link.echo.outcome();
            words = Some(match answer {
                Some(Answer::Heard(after)) if after < self.by => {
                    bail!("a PING was answered after {after:?} already")
                }
                Some(Answer::Heard(after)) => {
                    format!("a PING, before answered after {usual:?}, took {after:?}")
                }
                Some(Answer::Broken) => bail!("the connection of a PING broke"),
                None => format!(
                    "a PING, before answered after {usual:?}, had no answer yet after {since:?}"
                ),
            });
        }
        Ok(words)
    }

    async fn heal(&mut self, scene: &mut Scene<'_>) -> Result<()> {
        self.links.restore(scene).await
    }
}

/// Bytes that have arrived and were not passed on; those of connections that broke are among them.
const fn under_way(traffic: Traffic) -> u64 {
    traffic.received.saturating_sub(traffic.forwarded).saturating_sub(traffic.dropped)
}
