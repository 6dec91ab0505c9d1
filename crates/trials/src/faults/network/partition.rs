//! `partition`: blocks traffic between clients and a server, silently or with connection resets.

use anyhow::{Result, bail};
use proxy::condition::{Condition, Door, Flow};
use text::message::text;
use text::quantity::quantity;

use crate::faults::fault::{Entry, FaultOption, Scene, Takes, Target, WHICH};
use crate::faults::network::echo::Answer;
use crate::faults::network::link_fault::{AGENTS, LINK, LinkFault, SERVERS};
use crate::faults::network::on_links::{Effect, OnLinks};

pub(crate) const ENTRY: Entry = Entry {
    name: "partition",
    summary: "partitions clients from a server, silently or with connection resets",
    page: PAGE,
    target: Target::Link,
    lasts: Some("1.5x lease"),
    points: true,
    options: &[LINK, AGENTS, SERVERS, WHICH, HOW, WAY],
    commands: &[],
    build: |fault| Box::new(OnLinks::new(LinkFault::of(fault), Partition::of(fault))),
};

const SILENT: &str = "silent";

const HOW: FaultOption = FaultOption {
    name: "how",
    takes: Takes::Word(&[SILENT, "reset"]),
    default: SILENT,
    goes_with: None,
    meaning: "silent: connections stay open but deliver nothing, as with an unplugged cable; \
        reset: existing and new connections are reset immediately",
};

const WAY: FaultOption = FaultOption {
    name: "way",
    takes: Takes::Word(&["both", "out", "back"]),
    default: "both",
    goes_with: Some(("how", &[SILENT])),
    meaning: "traffic to block: both directions, requests only, or replies only",
};

const PAGE: &str = "\
The proxies between the servers and the clients of one agent, or of all agents, stop forwarding. With
`how: silent`, connections stay open and the data arrives when the partition heals, like TCP retransmissions. With
`how: reset`, connections are reset immediately.
With `point`, the fault starts when the first client reaches that point; its agent is paused for the few milliseconds that this takes.

**Proof.** The proxy counts the blocked bytes or reset connections. A controller PING over the same link
succeeds before the fault, gets no reply during it, and succeeds again afterwards.

**What to expect.** A partitioned holder can neither extend nor release its lock. Once the lease expires, another client
acquires the lock, and a holder that does not check its lease keeps working concurrently. With `way: back`,
acquires also succeed on the server without the client knowing.
";

struct Partition {
    silent: bool,
    out: bool,
    back: bool,
}

impl Partition {
    fn of(fault: &plan::Fault) -> Self {
        let way = fault.word(WAY.name);
        Self {
            silent: fault.word(HOW.name) == Some(SILENT),
            out: way != Some("back"),
            back: way != Some("out"),
        }
    }
}

impl Effect for Partition {
    const BLOCKS: bool = true;

    fn change(&self, mut condition: Condition) -> Condition {
        if !self.silent {
            return Condition { door: Door::Reset, ..condition };
        }
        if self.out {
            condition.to_server.flow = Flow::BlackHole;
        }
        if self.back {
            condition.to_client.flow = Flow::BlackHole;
        }
        condition
    }

    async fn proof(&self, links: &mut LinkFault, scene: &mut Scene<'_>) -> Result<Option<String>> {
        let mut bytes = 0;
        let mut resets = 0;
        for (_, since) in links.look(scene).await? {
            let held = since.to_server.held + since.to_client.held;
            let reset = since.connections.reset;
            if held == 0 && reset == 0 {
                return Ok(None);
            }
            bytes += held;
            resets += reset;
        }

        Ok(Some(if self.silent {
            format!("the proxy blocked {bytes} bytes initially")
        } else {
            format!("the proxy reset {} initially", quantity(resets, "connection"))
        }))
    }

    async fn lasted(&self, links: &mut LinkFault, scene: &mut Scene<'_>) -> Result<Option<String>> {
        let mut evidence = None;
        for (link, _) in links.look(scene).await? {
            let usual = link.echo.usual().unwrap_or_default();
            let (since, answer) = link.echo.outcome();
            match answer {
                Some(Answer::Heard(after)) => {
                    bail!(text!("fault-ping-crossed", after = format_args!("{after:?}")))
                }
                Some(Answer::Broken) => {
                    evidence = Some(format!("a PING (normally {usual:?}) failed"));
                }
                None => {
                    evidence =
                        Some(format!("a PING (normally {usual:?}) had no reply for {since:?}"));
                }
            }
        }
        Ok(evidence)
    }
}
