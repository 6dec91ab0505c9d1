//! `partition`: nothing gets through between callers and a server for a while, in silence or with an error.

use anyhow::{Result, bail};
use async_trait::async_trait;
use results::text::quantity::quantity;

use crate::faults::fault::{Entry, Fault, FaultOption, Hit, NODES, Scene, Takes, Target, WHICH};
use crate::faults::network::echo::Answer;
use crate::faults::network::link_fault::{AGENTS, LINK, LinkFault};
use crate::plan;
use crate::proxy::condition::{Condition, Door, Flow};

pub(crate) const ENTRY: Entry = Entry {
    name: "partition",
    summary: "nothing gets through between callers and a server, in silence or with an error",
    page: PAGE,
    target: Target::Link,
    lasts: Some("1.5x lease"),
    points: false,
    options: &[LINK, AGENTS, NODES, WHICH, HOW, WAY],
    commands: &[],
    build: |fault| Box::new(Partition::of(fault)),
};

const SILENT: &str = "silent";

const HOW: FaultOption = FaultOption {
    name: "how",
    takes: Takes::Word(&[SILENT, "reset"]),
    default: SILENT,
    goes_with: None,
    meaning: "silent: connections stay and nothing arrives, as behind a cable that was pulled; reset: connections break at once, and so does each new one",
};

const WAY: FaultOption = FaultOption {
    name: "way",
    takes: Takes::Word(&["both", "out", "back"]),
    default: "both",
    goes_with: Some(("how", SILENT)),
    meaning: "what is held back: everything, only what callers send, or only what the server answers",
};

const PAGE: &str = "\
The proxies on the links between the callers of one agent, or of all, and one server stop passing anything on. With
`how: silent` connections stay and bytes wait; when it is over they arrive, as those do that TCP sends again. With
`how: reset` connections break at once.

**Proof.** The proxy counts the bytes that it holds back, or the connections that it reset, and a PING of the controller
through the same link, which was answered before, is not answered until the end. After that the link answers again.

**What to expect.** Who holds a lock and is cut off from its server can neither extend nor release it: when its lease has
run out, somebody else gets it, and a caller that does not look at the clock works on beside them. `way: back` is worse
than it looks: the server grants, and nobody hears of it.
";

struct Partition {
    links: LinkFault,
    silent: bool,
    out: bool,
    back: bool,
}

impl Partition {
    fn of(fault: &plan::Fault) -> Self {
        let way = fault.word(WAY.name);
        Self {
            links: LinkFault::of(fault),
            silent: fault.word(HOW.name) == Some(SILENT),
            out: way != Some("back"),
            back: way != Some("out"),
        }
    }
}

#[async_trait(?Send)]
impl Fault for Partition {
    async fn inject(&mut self, scene: &mut Scene<'_>) -> Result<Hit> {
        self.links.choose(scene)
    }

    fn takes_away(&self) -> bool {
        self.links.cuts_all_off()
    }

    async fn proof(&mut self, scene: &mut Scene<'_>) -> Result<Option<String>> {
        let Self { silent, out, back, .. } = *self;
        let change = |mut condition: Condition| {
            if !silent {
                return Condition { door: Door::Reset, ..condition };
            }
            if out {
                condition.to_server.flow = Flow::BlackHole;
            }
            if back {
                condition.to_client.flow = Flow::BlackHole;
            }
            condition
        };
        if !self.links.strike(scene, change).await? {
            return Ok(None);
        }
        let mut bytes = 0;
        let mut resets = 0;
        for (_, since) in self.links.look(scene).await? {
            let held = since.to_server.held + since.to_client.held;
            let reset = since.connections.reset;
            if (held, reset) == (0, 0) {
                return Ok(None);
            }
            (bytes, resets) = (bytes + held, resets + reset);
        }
        Ok(Some(if silent {
            format!("the proxy held {bytes} bytes back at once")
        } else {
            format!("the proxy reset {} at once", quantity(resets, "connection"))
        }))
    }

    async fn lasted(&mut self, scene: &mut Scene<'_>) -> Result<Option<String>> {
        let mut words = None;
        for (link, _) in self.links.look(scene).await? {
            let usual = link.echo.usual().unwrap_or_default();
            let (since, answer) = link.echo.outcome();
            match answer {
                Some(Answer::Heard(after)) => {
                    bail!("a PING was answered after {after:?}, in the middle of it")
                }
                Some(Answer::Broken) => {
                    words = Some(format!("a PING, before answered after {usual:?}, failed"));
                }
                None => {
                    words = Some(format!(
                        "a PING, before answered after {usual:?}, had no answer for {since:?}"
                    ));
                }
            }
        }
        Ok(words)
    }

    async fn heal(&mut self, scene: &mut Scene<'_>) -> Result<()> {
        self.links.restore(scene).await
    }
}
