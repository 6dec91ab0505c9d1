//! Monitors the agents of a trial, injects its faults, and forwards interrupts to the agents.

pub mod countdown;
pub mod live;
pub(crate) mod overload;
pub mod stops;
mod timetable;

use std::time::Duration;

use agents::agent::pool::Agents;
use agents::agent::relay::Standing;
use agents::ceilings::guard::{Exceeded, Guard};
use history::host::HostFacts;
use results::run::stops::LoadStop;
use servers::backends::backend::Snapshot;
use strategies::clock::Moment;
use system::signals::Signals;
use text::message::Message;
use tokio::time::{sleep, timeout};

pub(super) use self::timetable::TICK;
pub(crate) use self::timetable::Timetable;
use crate::faults::injector::Account;
use crate::faults::nemesis::Nemesis;
use crate::testbed::{DRIVERS, Testbed};
use crate::trial::host_clocks::HostClocks;
use crate::trial::host_cpu::HostCpu;
use crate::trial::instruments::{Edge, Gauges};
use crate::trial::monitor::countdown::Countdown;
use crate::trial::monitor::live::Live;
use crate::trial::progress::Display;
use crate::trial::spec::TrialSpec;

/// How long agents may take to stop after an interrupt: one second to finish operations in flight,
/// plus a margin.
pub(super) const STOP_WITHIN: Duration = Duration::from_millis(1_300);

/// How long an agent may take to exit if a fault kept it paused until all other agents had exited.
const CATCHES_UP_WITHIN: Duration = Duration::from_secs(3);

/// How long a scheduled fault waits for the counters of a slow server. After that, the fault is
/// injected and the counters are recorded as unknown.
const MAX_FAULT_DELAY: Duration = Duration::from_secs(1);

/// What acts on a load or measures it while it runs.
pub struct Steering<'a> {
    pub nemesis: Nemesis,
    /// Stops the agents when they exceed a command or connection limit.
    pub guard: Guard,
    pub countdown: Option<Countdown<'a>>,
    pub live: Live<'a>,
    pub gauges: &'a mut Gauges,
    /// The result of `View::read_before_load`.
    pub before_load: Option<Snapshot>,
}

/// How a load ended.
pub struct Monitored {
    pub watched: Watched,
    /// The ceiling that stopped it, if any.
    pub exceeded: Option<Exceeded>,
    /// The end of its window, if that ended by count, with its crowd or by a rule of `stop-on`.
    pub early_end: Option<Moment>,
    pub(crate) stop: Option<LoadStop>,
}

/// The progress of a local or remote load.
pub(super) struct LoadState {
    pub(super) has_ended: bool,
    /// The acquisitions so far.
    pub(super) granted: u64,
}

/// Counters of the servers.
#[derive(Debug)]
pub struct Look {
    /// When they were read, which may be late on a busy machine.
    pub at: Moment,
    /// The counter values.
    pub counters: Snapshot,
}

impl Look {
    pub(super) const fn unread(at: Moment) -> Self {
        Self { at, counters: Snapshot::new() }
    }
}

/// The readings that the controller takes at the start and at the end of the measured window.
struct WindowReadings {
    before: Option<Look>,
    after: Option<Look>,
    /// The host's CPU counters at the start of the window. Until then, they are those from the
    /// start of the monitoring.
    cpu_before: HostCpu,
    cpu_percent: Option<u64>,
}

impl WindowReadings {
    fn new(before: Option<Look>) -> Self {
        Self { before, after: None, cpu_before: HostCpu::now(), cpu_percent: None }
    }

    /// The scheduled times of the readings that are still missing.
    fn pending(&self, timetable: Timetable) -> impl Iterator<Item = Moment> + use<> {
        let start = self.before.is_none().then_some(timetable.window_start);
        let end = self.after.is_none().then_some(timetable.window_end);
        start.into_iter().chain(end)
    }

    fn record_start(&mut self, counters: Look) {
        self.before = Some(counters);
        self.cpu_before = HostCpu::now();
    }

    fn record_end(&mut self, counters: Look) {
        self.after = Some(counters);
        self.cpu_percent = HostCpu::now().percent_since(self.cpu_before);
    }

    /// The observations of these readings and of `clocks`, without an interrupt or faults.
    fn conclude(self, timetable: Timetable, clocks: HostClocks) -> Watched {
        let (troubles, host) = clocks.end();
        Watched {
            before: self.before.unwrap_or_else(|| Look::unread(timetable.window_start)),
            after: self.after.unwrap_or_else(|| Look::unread(timetable.window_end)),
            interrupted: false,
            harm: Account::default(),
            troubles,
            host: HostFacts { cpu_percent: self.cpu_percent, ..host },
        }
    }
}

/// The controller's observations while the agents ran.
#[derive(Debug)]
pub struct Watched {
    /// Server counters at the start of the window.
    pub before: Look,
    /// Server counters at the end of the window.
    pub after: Look,
    /// Whether the user interrupted the trial.
    pub interrupted: bool,
    /// The outcome of the faults.
    pub harm: Account,
    /// Warnings for the user about host clock anomalies and about the load limits of servers.
    pub troubles: Vec<Message>,
    /// The host's clock anomalies, stalls and CPU utilisation, as input for the checkers.
    pub host: HostFacts,
}

impl Watched {
    /// The CPU time of the local drivers (client library processes) between `before` and `after`.
    pub fn driver_cpu_us(&self) -> Option<u64> {
        let cpu = |look: &Look| look.counters.get(DRIVERS)?.as_ref()?.cpu_us;
        cpu(&self.after)?.checked_sub(cpu(&self.before)?)
    }
}

/// The context needed to monitor a trial.
#[derive(Debug)]
pub struct View<'a> {
    /// The servers.
    pub testbed: &'a mut Testbed,
    /// Interrupt requests from the user.
    pub signals: &'a mut Signals,
    /// The progress display.
    pub display: &'a mut Display,
}

impl View<'_> {
    /// Reads the server counters. Returns an empty snapshot if reading them would delay an
    /// interrupt, or the fault scheduled at `fault`.
    async fn read_counters(
        &mut self,
        gauges: &mut Gauges,
        edge: Edge,
        fault: Option<Moment>,
    ) -> Look {
        let limit = fault.map_or(Duration::MAX, |due| due.since(Moment::now()) + MAX_FAULT_DELAY);
        let reading = gauges.read(edge, self.testbed, async |testbed| testbed.snapshot().await);
        let counters = timeout(limit, self.signals.spare(Box::pin(reading))).await;
        Look { at: Moment::now(), counters: counters.ok().flatten().unwrap_or_default() }
    }

    /// Reads the counters at the start of the window ahead of a load that has no warm-up. Once the
    /// load runs, a late reading would miss some of its commands.
    pub(super) async fn read_before_load(
        &mut self,
        job: &TrialSpec,
        gauges: &mut Gauges,
    ) -> Option<Snapshot> {
        if !job.warmup.is_zero() {
            return None;
        }

        gauges.end_survey().await;
        Some(self.read_counters(gauges, Edge::Start, None).await.counters)
    }

    /// Monitors a load whose agents all run on this host.
    pub async fn watch_locally(
        self,
        agents: &mut Agents,
        timetable: Timetable,
        steering: Steering<'_>,
    ) -> Monitored {
        let state = |agents: &Agents| LoadState {
            has_ended: agents.ended(),
            granted: agents.progress().granted,
        };
        self.watch_until(agents, timetable, steering, state).await
    }

    /// Monitors a local or remote load, until `state` reports its end or the deadline has passed.
    pub(super) async fn watch_until(
        mut self,
        agents: &mut Agents,
        mut timetable: Timetable,
        steering: Steering<'_>,
        state: impl Fn(&Agents) -> LoadState,
    ) -> Monitored {
        let Steering { mut nemesis, mut guard, mut countdown, mut live, gauges, before_load } =
            steering;
        let mut early_end = None;
        let mut interrupted = false;
        // Whether the agents were told to stop: by an interrupt, a ceiling or a rule of `stop-on`.
        let mut stopping = false;

        // Clients are idle until the start, so counters from before the load still hold then.
        let before = before_load.map(|counters| Look { at: timetable.start, counters });
        let mut readings = WindowReadings::new(before);

        let tick = if countdown.is_some() { Countdown::POLL } else { TICK };
        if countdown.as_ref().is_some_and(Countdown::counts_operations) {
            // The countdown arms the faults after the first acquisition.
            nemesis.disarm();
        }

        let mut clocks = HostClocks::begin();
        while !state(agents).has_ended && Moment::now() < timetable.deadline {
            // Wait for an agent or an interrupt, but only until the next reading, fault or tick.
            let due = readings.pending(timetable).chain(nemesis.next());
            let next = due.fold(timetable.deadline.min(Moment::now() + tick), Moment::min);
            tokio::select! {
                news = agents.news_until(next) => if let Some(news) = news {
                    agents.note(news).await;
                },
                _ = self.signals.stop(), if !interrupted => interrupted = true,
            }

            if !stopping && (interrupted || guard.check().is_some()) {
                stopping = true;
                agents.stop().await;
                timetable.deadline = timetable.deadline.min(Moment::now() + STOP_WITHIN);
            }
            if !stopping && let Some(countdown) = &mut countdown {
                early_end = countdown.advance(agents, &mut nemesis).await;
            }
            let is_loading = !stopping && early_end.is_none();
            if let Some(end) = live.advance(agents, self.display, is_loading).await {
                stopping = true;
                early_end = Some(end);
            }
            timetable = timetable.ending_at(early_end);

            clocks.look();
            let now = Moment::now();
            if readings.before.is_none() && now >= timetable.window_start {
                readings
                    .record_start(self.read_counters(gauges, Edge::Start, nemesis.next()).await);
            }
            if readings.after.is_none() && now >= timetable.window_end {
                readings.record_end(self.read_counters(gauges, Edge::End, nemesis.next()).await);
            }

            // After an interrupt, end the faults so that the stop request can reach every agent.
            // They also end with a crowd.
            if stopping || early_end.is_some() {
                nemesis.stop(agents, self.testbed).await;
            }
            nemesis.act(agents, self.testbed).await;
            let doing = nemesis.doing();
            // An agent that a fault keeps paused needs time to exit afterwards.
            if doing.is_some() && !stopping {
                timetable.deadline = timetable.deadline.max(Moment::now() + CATCHES_UP_WITHIN);
            }
            self.display.show(state(agents).granted, now.since(timetable.start), doing);
        }

        gauges.note_delays(&guard);
        let (exceeded, mut warnings) = guard.close();
        if !stopping && let Some(countdown) = countdown {
            warnings.extend(countdown.shortfall());
        }
        let harm = self.heal(agents, nemesis).await;

        // Agents with think time may exit just before the window ends. The counters no longer
        // increase after that, so read them now.
        if readings.after.is_none() && !stopping {
            readings.record_end(self.read_counters(gauges, Edge::End, None).await);
        }

        let mut watched = Watched { interrupted, harm, ..readings.conclude(timetable, clocks) };
        watched.troubles.splice(..0, warnings);
        Monitored { watched, exceeded, early_end, stop: live.end() }
    }

    /// Ends the faults, and waits until the servers have recovered for the next trial, unless the
    /// user has interrupted.
    async fn heal(&mut self, agents: &mut Agents, mut nemesis: Nemesis) -> Account {
        nemesis.stop(agents, self.testbed).await;
        while let Some(next) = nemesis.next()
            && self.signals.exit().is_none()
        {
            sleep(next.since(Moment::now())).await;
            nemesis.act(agents, self.testbed).await;
        }

        // A host whose agents were all killed ends early, and must not hold up the count of the
        // others.
        agents.standing(Standing { has_healed: true, ..Standing::default() });
        nemesis.account()
    }
}
