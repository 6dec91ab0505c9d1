//! `clock-jump`: the wall clock of one process shows another time from one moment to the next.

use std::time::Duration;

use anyhow::{Result, bail};
use async_trait::async_trait;

use crate::faults::fault::{Entry, Fault, FaultOption, Hit, NODES, Scene, Takes, Target, WHICH};
use crate::os::wall_clock::Way;
use crate::plan;

pub(super) const ENTRY: Entry = Entry {
    name: "clock-jump",
    summary: "the wall clock of the server under test, or of one agent, is set to another time",
    page: PAGE,
    target: Target::Clock,
    lasts: None,
    points: false,
    options: &[OF, NODES, WHICH, BY, WAY],
    commands: &[],
    build: |fault| Box::new(ClockJump::of(fault)),
};

/// Whose clock.
pub const OF: FaultOption = FaultOption {
    name: "of",
    takes: Takes::Word(&["server", CLIENT]),
    default: "server",
    goes_with: None,
    meaning: "whose clock: that of the server of the lock, or of one agent by chance",
};

/// The clock of one agent.
pub const CLIENT: &str = "client";

const BY: FaultOption = FaultOption {
    name: "by",
    takes: Takes::Length,
    default: "1m",
    goes_with: None,
    meaning: "how far it jumps, from wherever it stands",
};

const WAY: FaultOption = FaultOption {
    name: "way",
    takes: Takes::Word(&["forward", BACKWARD]),
    default: "forward",
    goes_with: None,
    meaning: "to a later time, or to an earlier one",
};

const BACKWARD: &str = "backward";

const PAGE: &str = "\
As when an operator or NTP sets a clock: the time of day jumps, and monotonic clocks run on. A small library that is loaded into the
process answers when it asks for the time of day; the clock of the host is not touched. It stays as it was set
until the trial is over. If any cell has this fault, the server under test and all agents of the scenario run with that library. For a
server that lockbench started; on Linux.

**Proof.** The process itself is asked for its time before and after (`TIME`, or by the agent), and the step is as long as asked.

**What to expect.** Redis counts leases on its wall clock: a jump forward by more than a lease ends all of them at once, and whoever asks next is
let in beside the holder; a jump backward makes every lease longer by as much. A jump of a client harms only a lock that times itself
by the time of day, as `redlock-wall-clock` does.
";

/// How much the step may differ from what was asked, for what time itself does meanwhile.
const TOLERANCE: f64 = 0.1;

struct ClockJump {
    fault: plan::Fault,
    client: bool,
    by: Duration,
    way: Way,
    victim: Option<Victim>,
}

/// Whose clock was chosen, and what it was ahead of the monotonic clock before, nanoseconds, once that is known.
enum Victim {
    Servers { before: Vec<(String, i64)> },
    Agent { number: usize, asked: usize, before: Option<i64> },
}

impl ClockJump {
    fn of(fault: &plan::Fault) -> Self {
        let backward = fault.word(WAY.name) == Some(BACKWARD);
        Self {
            fault: fault.clone(),
            client: fault.word(OF.name) == Some(CLIENT),
            by: fault.time(BY.name).unwrap_or_default(),
            way: if backward { Way::Backward } else { Way::Forward },
            victim: None,
        }
    }

    /// What a step from `before` to `after` proves.
    fn step(&self, before: i64, after: i64) -> Result<Option<String>> {
        let step = after.saturating_sub(before) as f64 / 1e9;
        let wanted = match self.way {
            Way::Forward => self.by.as_secs_f64(),
            Way::Backward => -self.by.as_secs_f64(),
        };
        if (step - wanted).abs() > wanted.abs() * TOLERANCE {
            bail!("the clock went by {step:.3} s in place of {wanted:.3} s");
        }
        Ok(Some(format!("the clock jumped by {step:.3} s")))
    }
}

#[async_trait(?Send)]
impl Fault for ClockJump {
    async fn inject(&mut self, scene: &mut Scene<'_>) -> Result<Hit> {
        if self.client {
            let (number, _) = scene.agents.one_of_them(scene.random)?;
            let asked = scene.agents.times(number).len();
            scene.agents.ask_for_time(number).await?;
            self.victim = Some(Victim::Agent { number, asked, before: None });
            return Ok(Hit {
                target: format!("clock of agent {number}"),
                ..Hit::agent(scene.agents, number)
            });
        }
        let names = scene.choose_servers(&self.fault);
        let mut before = Vec::new();
        for name in &names {
            before.push((name.clone(), scene.testbed.clock_ahead(name).await?));
            scene.testbed.clock(name)?.jump(self.by, self.way)?;
        }
        self.victim = Some(Victim::Servers { before });
        let target = format!("clock of {}", names.join(", "));
        Ok(Hit { target, workers: None })
    }

    /// The last clock speaks for all: an error of any one ends it.
    async fn proof(&mut self, scene: &mut Scene<'_>) -> Result<Option<String>> {
        match &mut self.victim {
            None => Ok(None),
            Some(Victim::Servers { before }) => {
                let mut proof = None;
                for (name, before) in before.clone() {
                    proof = self.step(before, scene.testbed.clock_ahead(&name).await?)?;
                }
                Ok(proof)
            }
            Some(Victim::Agent { number, asked, before }) => {
                let Some(ahead) = scene.agents.times(*number).get(*asked).copied() else {
                    return Ok(None);
                };
                if let Some(before) = *before {
                    return self.step(before, ahead);
                }
                *before = Some(ahead);
                *asked += 1;
                scene.agents.clock(*number)?.jump(self.by, self.way)?;
                scene.agents.ask_for_time(*number).await?;
                Ok(None)
            }
        }
    }

    /// Nobody sets a clock back that was set: the next trial begins with the right time.
    async fn heal(&mut self, _: &mut Scene<'_>) -> Result<()> {
        self.victim = None;
        Ok(())
    }
}
