//! Resumes and pauses the agents of a sliced trial, and reads the server counters around each
//! slice.

use std::mem::swap;
use std::time::Duration;

use agents::agent::pool::Agents;
use agents::agent::protocol::Order;
use agents::ceilings::guard::Guard;
use agents::drivers::process::DriverProcess;
use generator::turns::Step;
use history::host::HostFacts;
use history::instruments::responses::Responses;
use results::analysis::window::Slice;
use strategies::clock::Moment;

use crate::faults::injector::Account;
use crate::trial::host_clocks::HostClocks;
use crate::trial::host_cpu::HostCpu;
use crate::trial::instruments::{Edge, Gauges};
use crate::trial::load::Loaded;
use crate::trial::monitor::{Look, STOP_WITHIN, TICK, Timetable, Watched};
use crate::trial::sliced::rhythm::Rhythm;
use crate::trial::spec::TrialSpec;
use crate::trial::stage::TrialContext;
use crate::trial::timing::{drain, starting_at};

/// The longest wait for the operations of a paused load. Those that hang then stay in flight.
const DRAINS_WITHIN: Duration = Duration::from_secs(5);

pub struct SlicedLoad {
    pub job: TrialSpec,
    pub rhythm: Rhythm,
    agents: Agents,
    pub drivers: Vec<DriverProcess>,
    began: Moment,
    /// The number of steps that the agents were given so far.
    step: u64,
    slices: Vec<Slice>,
    /// Two readings whose difference is the activity during the measured slices.
    counters: Option<[Look; 2]>,
    gauges: Gauges,
    clocks: HostClocks,
    cpu: HostCpu,
    is_stopped: bool,
}

impl SlicedLoad {
    pub(super) async fn start(
        job: &TrialSpec,
        mut agents: Agents,
        drivers: Vec<DriverProcess>,
        gauges: Gauges,
    ) -> Self {
        let began = Moment::now();
        agents.start(began).await;
        Self {
            job: job.clone(),
            rhythm: Rhythm::of(&job.cell),
            agents,
            drivers,
            began,
            step: 0,
            slices: Vec::new(),
            counters: None,
            gauges,
            clocks: HostClocks::begin(),
            cpu: HostCpu::default(),
            is_stopped: false,
        }
    }

    pub async fn warm_up(&mut self, context: &mut TrialContext<'_>) {
        self.gauges.start_survey(&self.job).await;
        self.turn(context, self.job.warmup.max(self.rhythm.lead_in()), Duration::ZERO).await;
        self.gauges.end_survey().await;
    }

    /// Measures the next `length` of the window.
    pub async fn measure(&mut self, context: &mut TrialContext<'_>, length: Duration) {
        // Only now are the clients of all trials connected. None of their servers has a ceiling.
        if self.counters.is_none() {
            let mut guard = Guard::default();
            context.signals.spare(self.gauges.start_pings(&self.job, None, &mut guard)).await;
            self.gauges.sample_only(&self.drivers, &self.job);
            let mut processes = [context.testbed.processes(), self.agents.pids()].concat();
            processes.extend(self.drivers.iter().map(|driver| driver.group().unsigned_abs()));
            context.signals.spare(self.gauges.start_samples(processes)).await;
        }

        let mut before = self.read_counters(context, Edge::Start).await;
        let cpu = HostCpu::now();
        self.turn(context, self.rhythm.lead_in().min(length), length).await;
        self.cpu.add_since(cpu);

        // Shift the first reading by what the servers counted since the previous slice, so that the
        // difference leaves out the turns of other trials.
        if let Some([first, last]) = &self.counters {
            before.at = first.at;
            for (name, now) in &mut before.counters {
                let value_in = |look: &Look| *look.counters.get(name)?;
                *now = now.and_then(|now| value_in(first)?.skipping(value_in(last)?, now));
            }
        }
        self.counters = Some([before, self.read_counters(context, Edge::End).await]);
    }

    /// Tells the agents to exit without further load.
    pub async fn stop(&mut self) {
        self.is_stopped = true;
        self.agents.stop().await;
    }

    async fn read_counters(&mut self, context: &mut TrialContext<'_>, edge: Edge) -> Look {
        // The snapshot includes the testbed's active drivers, so lend it those of this trial.
        swap(&mut self.drivers, &mut context.testbed.drivers.active);
        let needs = &self.job.cell.needs;
        let reading =
            self.gauges.read(edge, context.testbed, async |it| it.slice_snapshot(needs).await);
        let counters = context.signals.spare(Box::pin(reading)).await;
        swap(&mut self.drivers, &mut context.testbed.drivers.active);
        Look { at: Moment::now(), counters: counters.unwrap_or_default() }
    }

    /// Runs the load unmeasured for `lead_in` and measured for `length`, then pauses it and waits
    /// until it has drained.
    async fn turn(&mut self, context: &mut TrialContext<'_>, lead_in: Duration, length: Duration) {
        self.clocks.resume();
        let resumed = Moment::now();
        let start = resumed + lead_in;
        let end = resumed + lead_in + length;
        self.gauges.measure_during(start..end);
        self.run_step(context, Step::Run { start: start.0, end: end.0 }, end + drain(&self.job))
            .await;
        // With think time, the last operation can end before the slice does.
        self.wait(context, end, Agents::ended).await;

        let paused = Moment::now();
        self.run_step(context, Step::Pause, paused + DRAINS_WITHIN).await;
        let drained = Moment::now();

        self.rhythm.record(paused.since(end), drained.since(paused));
        // An interrupt can end the turn before its planned times.
        self.slices.push(Slice {
            resumed: resumed.0,
            start: start.min(paused).0,
            end: end.min(paused).0,
            drained: drained.0,
        });
    }

    /// Gives the agents `step`, and waits until all have completed it or `deadline` has passed.
    async fn run_step(&mut self, context: &mut TrialContext<'_>, step: Step, deadline: Moment) {
        self.step += 1;
        let number = self.step;
        self.agents.cue(&Order::Step(step), &[]).await;
        self.wait(context, deadline, |agents| agents.have_completed(number)).await;
    }

    /// Waits until `is_done`, the `deadline`, or an interrupt that the agents do not know of.
    async fn wait(
        &mut self,
        context: &mut TrialContext<'_>,
        deadline: Moment,
        is_done: impl Fn(&Agents) -> bool,
    ) {
        while !is_done(&self.agents) && Moment::now() < deadline {
            let next = deadline.min(Moment::now() + TICK);
            tokio::select! {
                news = self.agents.news_until(next) => if let Some(news) = news {
                    self.agents.note(news).await;
                },
                _ = context.signals.stop(), if !self.is_stopped => return,
            }
            self.clocks.look();
        }
    }

    /// The acquisitions so far.
    pub fn granted(&self) -> u64 {
        self.agents.progress().granted
    }

    /// The responses so far.
    pub fn responses(&self) -> Responses {
        self.agents.share_responses()
    }

    /// Ends the agents, and makes their drivers the active ones. There are no slices if nothing was
    /// measured.
    pub(super) async fn end(mut self, context: &mut TrialContext<'_>) -> (Loaded, Vec<Slice>) {
        let planned = starting_at(&self.job, self.began);
        self.clocks.resume();

        if !self.is_stopped {
            // The final state is read right after load, before what a lock left behind can expire.
            if self.job.cell.application().is_none() {
                self.turn(context, self.rhythm.lead_in(), Duration::ZERO).await;
            }
            self.agents.cue(&Order::EndWindow, &[]).await;
            let deadline = Moment::now() + planned.deadline.since(planned.window_end);
            self.wait(context, deadline, Agents::ended).await;
        }

        let interrupted = self.is_stopped || context.signals.exit().is_some();
        self.stop().await;
        self.wait(context, Moment::now() + STOP_WITHIN, Agents::ended).await;

        // The window spans from the first measured slice to the last.
        let mut measured = self.slices.iter().filter(|slice| slice.start < slice.end);
        let span = measured.clone().next().zip(measured.next_back());
        let timetable = span.map(|(first, last)| Timetable {
            window_start: Moment(first.start),
            window_end: Moment(last.end),
            ..planned
        });

        let (troubles, host) = self.clocks.end();
        let [before, after] = self.counters.unwrap_or_else(|| [self.began; 2].map(Look::unread));
        let watched = Watched {
            before,
            after,
            interrupted,
            harm: Account::default(),
            troubles,
            host: HostFacts { cpu_percent: self.cpu.percent_since(HostCpu::default()), ..host },
        };

        context.testbed.drivers.active = self.drivers;
        let loaded = Loaded::collect(
            context.testbed,
            &self.job,
            self.agents,
            timetable.unwrap_or(planned),
            watched,
        );
        let slices = if timetable.is_some() { self.slices } else { Vec::new() };
        (Loaded { gauges: self.gauges, ..loaded.await }, slices)
    }
}
