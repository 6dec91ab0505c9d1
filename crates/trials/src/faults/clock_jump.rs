//! `clock-jump`: steps the wall clock of a server or an agent (a load process), or of the agent's
//! driver.

use std::time::Duration;

use agents::drivers::process::DriverProcess;
use anyhow::{Context as _, Result, bail, ensure};
use async_trait::async_trait;
use strategies::clock::Moment;
use system::wall_clock::Way;
use text::message::text;
use tokio::time::timeout;

use crate::faults::fault::{Entry, Fault, FaultOption, Hit, NODES, Scene, Takes, Target, WHICH};

pub(super) const ENTRY: Entry = Entry {
    name: "clock-jump",
    summary: "steps the wall clock of the server under test or of one agent",
    page: PAGE,
    target: Target::Clock,
    lasts: None,
    points: false,
    options: &[OF, NODES, WHICH, BY, WAY],
    commands: &[],
    build: |fault| Box::new(ClockJump::of(fault)),
};

/// The option that selects the clock: a server's or an agent's.
pub const OF: FaultOption = FaultOption {
    name: "of",
    takes: Takes::Word(&["server", CLIENT]),
    default: "server",
    goes_with: None,
    meaning: "which clock: the lock server's, or one random agent's",
};

/// The value of [`OF`] that selects the clock of one agent.
pub const CLIENT: &str = "client";

const BY: FaultOption = FaultOption {
    name: "by",
    takes: Takes::Length,
    default: "1m",
    goes_with: None,
    meaning: "size of the jump, relative to the clock's current time",
};

const WAY: FaultOption = FaultOption {
    name: "way",
    takes: Takes::Word(&["forward", BACKWARD]),
    default: "forward",
    goes_with: None,
    meaning: "direction of the jump",
};

const BACKWARD: &str = "backward";

const PAGE: &str = "\
Steps the wall clock as an operator or NTP would; monotonic clocks are unaffected. A small library preloaded into the
process intercepts wall-clock reads, so the host clock does not change. The offset lasts
until the trial ends. If any cell has this fault, the server under test and all agents of the scenario load the library.
Managed servers on Linux only.

With a [driver](drivers.md), `of: client` steps the driver's clock. Its runtime must read the clock through libc, as Python and the JVM do,
and it must report `clock_ms`. Go does not use libc: the fault does not apply to `go-redsync`, and is unproved for an `external` driver in Go.

**Proof.** The process reports its time before and after the jump (through `TIME`, the agent or its driver), and the step matches the requested size.

**What to expect.** Redis expires leases by its wall clock. A forward jump longer than the lease expires them all, and the next client
acquires a lock that is still in use. A backward jump extends every lease by the same amount. A client-side jump affects only locks that
measure time with the wall clock, such as `redlock-wall-clock`.
";

/// The allowed relative error of the measured step, since time passes between the readings.
const STEP_TOLERANCE: f64 = 0.1;

/// The bounds of the time that a driver gets to report its clock. Other faults wait meanwhile.
const READ_TIMEOUT_MIN: Duration = Duration::from_millis(5);
const READ_TIMEOUT_MAX: Duration = Duration::from_millis(200);

struct ClockJump {
    fault: plan::Fault,
    client: bool,
    by: Duration,
    way: Way,
    victim: Option<Victim>,
    /// The time just before a server's clock jumped. Locks acquired after the jump are not
    /// affected.
    began: Option<Moment>,
}

/// The target. `before` is the offset of its wall clock from the monotonic clock before the jump,
/// in nanoseconds.
enum Victim {
    Servers {
        before: Vec<(String, i64)>,
    },
    /// `asked` is the index of the awaited reading among those that the agent has reported.
    Agent {
        number: usize,
        asked: usize,
        before: Option<i64>,
    },
    Driver {
        number: usize,
        before: Option<i64>,
    },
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
            began: None,
        }
    }

    /// Checks that the wall clock's offset from the monotonic clock changed by the requested
    /// amount, and returns a description of the jump as proof.
    fn step(&self, before: i64, after: i64) -> Result<Option<String>> {
        let step = after.saturating_sub(before) as f64 / 1e9;
        let wanted = match self.way {
            Way::Forward => self.by.as_secs_f64(),
            Way::Backward => -self.by.as_secs_f64(),
        };
        if (step - wanted).abs() > wanted.abs() * STEP_TOLERANCE {
            bail!(text!(
                "fault-clock-jumped-wrongly",
                step = format_args!("{step:.3}"),
                wanted = format_args!("{wanted:.3}")
            ));
        }
        Ok(Some(format!("the clock jumped by {step:.3} s")))
    }
}

/// The offset of the clock of `driver`. `None` if it is paused, or answers too slowly to measure a
/// jump of `by`.
async fn read_clock(driver: &DriverProcess, by: Duration) -> Result<Option<i64>> {
    let limit = by.mul_f64(STEP_TOLERANCE / 2.0).clamp(READ_TIMEOUT_MIN, READ_TIMEOUT_MAX);
    let Ok(ahead) = timeout(limit, driver.clock_ahead()).await else { return Ok(None) };
    let remedy = "the driver does not report its clock; add `clock_ms` to its reply to `hello`";
    ahead?.context(remedy).map(Some)
}

#[async_trait(?Send)]
impl Fault for ClockJump {
    async fn inject(&mut self, scene: &mut Scene<'_>) -> Result<Hit> {
        if self.client {
            let (number, _) = scene.agents.one_of_them(scene.random)?;
            self.victim = Some(if scene.testbed.drivers.active.is_empty() {
                let asked = scene.agents.times(number).len();
                scene.agents.ask_for_time(number).await?;
                Victim::Agent { number, asked, before: None }
            } else {
                Victim::Driver { number, before: None }
            });
            return Ok(Hit {
                target: text!("fault-target-agent-clock", count = scene.agents.id(number)),
                ..Hit::agent(scene.agents, number)
            });
        }

        let names = scene.choose_servers(&self.fault);
        let mut before = Vec::new();
        self.began = None;
        for name in &names {
            before.push((name.clone(), scene.testbed.clock_ahead(name).await?));
            self.began.get_or_insert_with(Moment::now);
            scene.testbed.clock(name)?.jump(self.by, self.way)?;
        }

        self.victim = Some(Victim::Servers { before });
        let target = text!("fault-target-server-clock", names = names.join(", "));
        Ok(Hit { target, workers: None })
    }

    fn began(&self) -> Option<Moment> {
        self.began
    }

    /// Checks every target clock and returns the proof for the last one. Fails if any step is
    /// wrong.
    async fn proof(&mut self, scene: &mut Scene<'_>) -> Result<Option<String>> {
        match &mut self.victim {
            None => Ok(None),
            Some(Victim::Servers { before }) => {
                let mut proof = None;
                for (name, before) in before.clone() {
                    let after = scene.testbed.clock_ahead(&name).await?;
                    // Valkey 9.1 reads the wall clock once per millisecond, so the step may not be
                    // visible yet.
                    if Duration::from_nanos(after.abs_diff(before)) < self.by / 2 {
                        return Ok(None);
                    }
                    proof = self.step(before, after)?;
                }
                Ok(proof)
            }
            // For an agent or a driver, the first reading is the baseline and triggers the jump.
            // The second one proves it.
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
            Some(Victim::Driver { number, before }) => {
                let driver = &mut scene.testbed.drivers.active[*number];
                let Some(ahead) = read_clock(driver, self.by).await? else { return Ok(None) };
                if let Some(before) = *before {
                    ensure!(
                        Duration::from_nanos(ahead.abs_diff(before)) >= self.by / 2,
                        text!("fault-driver-clock-unmoved")
                    );
                    return self.step(before, ahead);
                }

                *before = Some(ahead);
                let clock = driver.clock.as_mut().context("the driver uses the host clock")?;
                clock.jump(self.by, self.way)?;
                Ok(None)
            }
        }
    }

    /// Does not set the clock back. The next trial starts with the correct time.
    async fn heal(&mut self, _: &mut Scene<'_>) -> Result<()> {
        self.victim = None;
        Ok(())
    }
}
