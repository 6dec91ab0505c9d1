//! `delay`: adds latency to the links between clients and servers.

use std::time::Duration;

use anyhow::{Result, bail};
use proxy::condition::Condition;
use proxy::counts::Traffic;
use text::message::text;

use crate::faults::fault::{Entry, FaultOption, Scene, Takes, Target, WHICH};
use crate::faults::network::echo::Answer;
use crate::faults::network::link_fault::{AGENTS, LINK, LinkFault, SERVERS};
use crate::faults::network::on_links::{Effect, OnLinks};

pub(crate) const ENTRY: Entry = Entry {
    name: "delay",
    summary: "adds latency between clients and a server",
    page: PAGE,
    target: Target::Link,
    lasts: Some("1.5x lease"),
    points: true,
    options: &[LINK, AGENTS, SERVERS, WHICH, BY, WAY],
    commands: &[],
    build: |fault| Box::new(OnLinks::new(LinkFault::of(fault), Delay::of(fault))),
};

const BY: FaultOption = FaultOption {
    name: "by",
    takes: Takes::Length,
    default: "1.2x lease",
    goes_with: None,
    meaning: "latency added to each round trip",
};

const WAY: FaultOption = FaultOption {
    name: "way",
    takes: Takes::Word(&["out", "back", "both"]),
    default: "out",
    goes_with: None,
    meaning: "direction to delay: requests, replies, or half on each",
};

const PAGE: &str = "\
The proxies between the servers and the clients of one agent, or of all agents, delay every byte.
Nothing is lost or reordered. Data in flight when the fault ends keeps its full delay.
With `point`, the fault starts when the first client reaches that point; its agent is paused for the few milliseconds that this takes.

**Proof.** The proxy has buffered bytes that it has not yet forwarded, and a controller PING over the
same link is delayed by the requested amount.

**What to expect.** With `link: resource`, a write sent under a valid lease arrives after another client has acquired the
lock. Checking the lease before writing does not help; fencing at the resource does. With `link: redis`, if the acquire
request or reply takes longer than the lease, the lease has expired by the time acquire returns.
";

struct Delay {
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
        Self { by, out, back }
    }
}

impl Effect for Delay {
    fn change(&self, mut condition: Condition) -> Condition {
        condition.to_server.delay += self.out;
        condition.to_client.delay += self.back;
        condition
    }

    async fn proof(&self, links: &mut LinkFault, scene: &mut Scene<'_>) -> Result<Option<String>> {
        let mut bytes = 0;
        for (link, since) in links.look(scene).await? {
            let waiting = buffered(since.to_server) + buffered(since.to_client);
            let (_, answer) = link.echo.outcome();
            let late = matches!(answer, Some(Answer::Heard(after)) if after >= self.by);
            if waiting == 0 && !late {
                return Ok(None);
            }
            bytes += waiting;
        }
        Ok(Some(format!("the proxy had {bytes} bytes buffered initially")))
    }

    async fn lasted(&self, links: &mut LinkFault, scene: &mut Scene<'_>) -> Result<Option<String>> {
        let mut evidence = None;
        for (link, _) in links.look(scene).await? {
            let usual = link.echo.usual().unwrap_or_default();
            let (since, answer) = link.echo.outcome();
            evidence = Some(match answer {
                Some(Answer::Heard(after)) if after < self.by => {
                    bail!(text!("fault-ping-too-fast", after = format_args!("{after:?}")))
                }
                Some(Answer::Heard(after)) => {
                    format!("a PING (normally {usual:?}) took {after:?}")
                }
                Some(Answer::Broken) => bail!(text!("fault-ping-connection-lost")),
                None => format!("a PING (normally {usual:?}) was still pending after {since:?}"),
            });
        }
        Ok(evidence)
    }
}

/// Bytes received but not yet forwarded, including those of broken connections.
const fn buffered(traffic: Traffic) -> u64 {
    traffic.received.saturating_sub(traffic.forwarded).saturating_sub(traffic.dropped)
}
