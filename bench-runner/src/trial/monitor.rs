//! Looks on while the agents of a trial work, injects its faults, and hands them the wish to stop.

use std::time::Duration;

use results::history::host::HostFacts;
use strategies::clock::Moment;
use tokio::time::sleep;

use crate::agent::pool::Agents;
use crate::backends::backend::Snapshot;
use crate::faults::injector::Account;
use crate::faults::nemesis::Nemesis;
use crate::os::signals::Signals;
use crate::testbed::{DRIVERS, Testbed};
use crate::trial::host_clocks::HostClocks;
use crate::trial::host_cpu::HostCpu;
use crate::trial::progress::Display;

/// What agents may take to stop when the user wants to stop: a second to finish what is under way, and a bit.
const STOP_WITHIN: Duration = Duration::from_millis(1_300);

/// What an agent may take to end that a fault held until all others had.
const CATCHES_UP_WITHIN: Duration = Duration::from_secs(3);

/// How often progress is shown.
const TICK: Duration = Duration::from_millis(250);

/// When a trial begins, measures, and must have ended.
#[derive(Debug, Clone, Copy)]
pub struct Timetable {
    /// Load begins.
    pub start: Moment,
    /// The measured window begins.
    pub window_start: Moment,
    /// The measured window ends.
    pub window_end: Moment,
    /// Agents that have not ended are killed.
    pub deadline: Moment,
}

/// Counters of the servers.
#[derive(Debug)]
pub struct Look {
    /// When they were read: a busy machine reads them late.
    pub at: Moment,
    /// What they told.
    pub counters: Snapshot,
}

/// What was seen from outside while the agents ran.
#[derive(Debug)]
pub struct Watched {
    /// Counters of the servers at the begin of the window.
    pub before: Look,
    /// Counters of the servers at its end.
    pub after: Look,
    /// Whether the user wanted to stop.
    pub interrupted: bool,
    /// How the faults went.
    pub harm: Account,
    /// What the clocks of the host did that they should not have done, in words.
    pub troubles: Vec<String>,
    /// The same for the judge.
    pub host: HostFacts,
}

impl Watched {
    /// The CPU time of the local drivers between the two readings.
    pub(crate) fn driver_cpu_us(&self) -> Option<u64> {
        let cpu = |look: &Look| look.counters.get(DRIVERS)?.as_ref()?.cpu_us;
        cpu(&self.after)?.checked_sub(cpu(&self.before)?)
    }
}

/// What a trial is watched with.
#[derive(Debug)]
pub struct View<'a> {
    /// The servers.
    pub testbed: &'a mut Testbed,
    /// What the user wants.
    pub signals: &'a mut Signals,
    /// What the user sees.
    pub display: &'a mut Display,
}

impl View<'_> {
    /// Counters of the servers now; none of those that are silent when somebody wants to stop.
    async fn look(&mut self) -> Look {
        let counters = self.signals.spare(self.testbed.snapshot()).await.unwrap_or_default();
        Look { at: Moment::now(), counters }
    }

    /// Looks on until all agents have ended or the deadline has passed; hands them the wish to stop.
    pub async fn watch(
        self,
        agents: &mut Agents,
        timetable: Timetable,
        nemesis: Nemesis,
    ) -> Watched {
        self.watch_until(agents, timetable, nemesis, |agents| {
            (agents.ended(), agents.progress().granted)
        })
        .await
    }

    /// The same for a load whose `state` tells whether it has ended, and its acquisitions so far.
    pub(super) async fn watch_until(
        mut self,
        agents: &mut Agents,
        timetable: Timetable,
        mut nemesis: Nemesis,
        state: impl Fn(&Agents) -> (bool, u64),
    ) -> Watched {
        let (mut before, mut after) = (None, None);
        let mut interrupted = false;
        let (mut cpu, mut cpu_percent) = (HostCpu::now(), None);
        let mut deadline = timetable.deadline;
        let mut clocks = HostClocks::begin();
        while !state(agents).0 && Moment::now() < deadline {
            let mut next = deadline.min(Moment::now() + TICK);
            for (mark, taken) in [
                (timetable.window_start, before.is_some()),
                (timetable.window_end, after.is_some()),
            ] {
                next = if taken { next } else { next.min(mark) };
            }
            next = nemesis.next().map_or(next, |act| next.min(act));
            tokio::select! {
                news = agents.news_until(next) => if let Some(news) = news {
                    agents.note(news).await;
                },
                _ = self.signals.stop(), if !interrupted => {
                    interrupted = true;
                    agents.stop().await;
                    deadline = deadline.min(Moment::now() + STOP_WITHIN);
                }
            }
            clocks.look();
            let now = Moment::now();
            if before.is_none() && now >= timetable.window_start {
                before = Some(self.look().await);
                cpu = HostCpu::now();
            }
            if after.is_none() && now >= timetable.window_end {
                after = Some(self.look().await);
                cpu_percent = HostCpu::now().percent_since(cpu);
            }
            // Once somebody wants to stop, nothing stands in the way of those who have to hear of it.
            if interrupted {
                nemesis.stop(agents, self.testbed).await;
            }
            nemesis.act(agents, self.testbed).await;
            let doing = nemesis.doing();
            if doing.is_some() && !interrupted {
                deadline = deadline.max(Moment::now() + CATCHES_UP_WITHIN);
            }
            let since = now.since(timetable.start);
            self.display.show(state(agents).1, since, doing);
        }
        nemesis.stop(agents, self.testbed).await;
        // The next trial needs servers that serve; for who wants to stop there is none.
        while let Some(next) = nemesis.next().filter(|_| self.signals.exit().is_none()) {
            sleep(next.since(Moment::now())).await;
            nemesis.act(agents, self.testbed).await;
        }
        let harm = nemesis.account();
        // Agents whose workers think may end just before the window does; once they have, nobody counts up any more.
        if after.is_none() && !interrupted {
            after = Some(self.look().await);
            cpu_percent = HostCpu::now().percent_since(cpu);
        }
        let nobody_looked = |at| Look { at, counters: Snapshot::new() };
        let (troubles, host) = clocks.end();
        Watched {
            before: before.unwrap_or_else(|| nobody_looked(timetable.window_start)),
            after: after.unwrap_or_else(|| nobody_looked(timetable.window_end)),
            interrupted,
            harm,
            troubles,
            host: HostFacts { cpu_percent, ..host },
        }
    }
}
