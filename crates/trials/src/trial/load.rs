//! The part of a trial in which its agents run.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

use agents::agent::pool::{Agents, Extras};
use agents::agent::process::AgentEnd;
use agents::agent::protocol::Assignment;
use agents::ceilings::guard::{Exceeded, Guard};
use agents::drivers::process::DriverProcess;
use generator::schedule::due_within;
use history::arrivals::visits::Visits;
use history::trial::{DriverFacts, TrialFacts};
use results::gate::stop::rule::StopRule;
use results::run::stops::LoadStop;
use servers::backends::backend::Backend;
use strategies::clock::Moment;
use system::failure::Failure;
use system::json_file::write_json;
use text::message::{message, text};
use tracing::debug;

use crate::faults::nemesis::Nemesis;
use crate::faults::schedule::{FaultSchedule, SCHEDULE_FILE};
use crate::testbed::Testbed;
use crate::trial::barrier::ready_within_ceilings;
use crate::trial::instruments::Gauges;
use crate::trial::monitor::countdown::Countdown;
use crate::trial::monitor::live::Live;
use crate::trial::monitor::overload::Overload;
use crate::trial::monitor::{Monitored, Steering, Timetable, View, Watched};
use crate::trial::neighbour::{Probe, Visitor};
use crate::trial::partial::foresee;
use crate::trial::sampling::at_idle_moments;
use crate::trial::spec::TrialSpec;
use crate::trial::timing::{nanos, timetable};

/// A load that is ready to start, on this host or on load hosts.
pub(super) struct Load<'a> {
    pub(super) job: &'a TrialSpec,
    pub(super) assignments: &'a [Assignment],
    /// The arrivals of a replay or a crowd.
    pub(super) visits: Option<Arc<Visits>>,
    pub(super) schedule: &'a FaultSchedule,
    pub(super) folder: &'a Path,
    pub(super) visitor: Option<Visitor>,
    pub(super) stop_rules: Vec<StopRule>,
    /// What ends it early, if it is a probe on this host.
    pub(super) overload: Option<Overload>,
    /// The trial's metadata, as far as it is known before the load starts.
    pub(super) outline: TrialFacts,
}

/// What is known about a load that has ended.
pub(super) struct Loaded {
    pub(super) timetable: Timetable,
    pub(super) watched: Watched,
    /// The ceiling that stopped the load, if any.
    pub(super) exceeded: Option<Exceeded>,
    /// The rule of `stop-on` that did, if any.
    pub(super) stop: Option<LoadStop>,
    pub(super) ends: Vec<AgentEnd>,
    pub(super) driver: Option<DriverFacts>,
    pub(super) driver_cpu_us: Option<u64>,
    /// The digests of the code that the drivers loaded.
    pub(super) digests: BTreeSet<String>,
    pub(super) probe: Option<Probe>,
    pub(super) gauges: Gauges,
}

impl Loaded {
    /// Collects the reports of local `agents` and their drivers.
    pub(super) async fn collect(
        testbed: &mut Testbed,
        job: &TrialSpec,
        agents: Agents,
        timetable: Timetable,
        mut watched: Watched,
    ) -> Self {
        let ends = agents.finish().await;
        watched.troubles.extend(testbed.end_recording(&job.cell).await);
        let reported: Vec<_> = ends.iter().map(|end| end.facts.clone()).collect();
        Self {
            timetable,
            driver_cpu_us: watched.driver_cpu_us(),
            watched,
            exceeded: None,
            stop: None,
            ends,
            digests: testbed.drivers.digests(),
            driver: testbed.drivers.inspect(&job.cell, &reported),
            probe: None,
            gauges: Gauges::default(),
        }
    }

    /// Shortens the window to `early_end`. Operations that were scheduled later were not offered.
    pub(super) fn ending_at(
        mut self,
        early_end: Option<Moment>,
        job: &TrialSpec,
        assignments: &[Assignment],
        visits: Option<&Visits>,
    ) -> Self {
        let Some(window_end) = early_end else { return self };
        if self.stop.as_ref().is_some_and(|stop| stop.in_warmup) {
            // A window cannot be empty, so it stays as planned, and the trial is partial.
            return self;
        }

        self.timetable = self.timetable.ending_at(early_end);
        let length_ns = nanos(window_end.since(self.timetable.window_start));

        let is_answered = job.answered_window().is_some() && self.stop.is_none();
        if is_answered {
            self.settle_later_faults(window_end);
        }

        for (end, assignment) in self.ends.iter_mut().zip(assignments) {
            // An agent that answered its users sent nothing later, so its own count holds. That
            // includes retries and duplicate submissions.
            if !is_answered || end.facts.gone() {
                end.scheduled = due_within(assignment, visits, length_ns);
            }
        }
        for host in &mut self.watched.host.remote {
            let host_ends = self.ends.iter().filter(|end| host.agents.contains(&end.facts.agent));
            host.scheduled = host.scheduled.and(host_ends.map(|end| end.scheduled).sum());
        }
        self
    }

    /// Handles the injections that were due after a crowd had its answers, at `window_end`. A fault
    /// that repeats ends there. One that was never injected stays as missed, and gets a warning.
    fn settle_later_faults(&mut self, window_end: Moment) {
        let Watched { harm, troubles, .. } = &mut self.watched;
        let seconds = window_end.since(self.timetable.window_start).as_secs_f64();

        let mut seen = BTreeSet::new();
        harm.injections.retain(|injection| {
            let is_first = seen.insert(injection.fault.clone());
            let is_late = injection.missed.is_some() && injection.planned >= window_end.0;
            if is_first && is_late {
                let fault = &injection.fault;
                troubles.push(message!("run-fault-after-crowd", fault, count = seconds.ceil()));
            }
            is_first || !is_late
        });
    }
}

impl Load<'_> {
    /// Saves the facts known so far just before the load starts, so that the trial can be checked
    /// even if the controller is killed.
    pub(super) fn save_outline(&self) -> anyhow::Result<()> {
        let Timetable { window_start, window_end, .. } = timetable(self.job);
        let known = TrialFacts {
            window_start: window_start.0,
            window_end: window_end.0,
            ..self.outline.clone()
        };
        let faults = &self.job.cell.faults;
        if !faults.is_empty() {
            write_json(&self.folder.join(SCHEDULE_FILE), &self.schedule.saved(faults))?;
        }
        foresee(self.folder, known, self.assignments)
    }

    /// Starts the agents on this host, and waits until they are ready.
    pub(super) async fn connect(
        &self,
        View { testbed, signals, display }: &mut View<'_>,
        program: &Path,
        sliced: bool,
    ) -> Result<(Agents, Guard), Failure> {
        let job = self.job;
        let shim = testbed.clocks_of_agents(&format!("clocks-{}-{}", job.tag, job.trial))?;

        // Each agent shares a process group with its driver or with its instance of the
        // application.
        let groups: Vec<_> = testbed.drivers.active.iter().map(DriverProcess::group).collect();
        let instances = testbed.application().into_iter().flat_map(|it| &it.instances);
        let instances = instances.filter_map(|it| Some(it.group()?.pid()));
        let joined: Vec<_> = groups.iter().copied().chain(instances).collect();
        let contender = !job.cell.faults.is_empty() && job.cell.application().is_none();
        let extras = Extras { groups: &joined, contender, sliced, visits: self.visits.as_ref() };

        let mut assignments = self.assignments.to_vec();
        let nodes: Vec<_> = testbed.backends().flat_map(Backend::nodes).map(|it| it.1).collect();
        let mut guard = Guard::open(&mut assignments, &nodes, &groups).await?;
        testbed.start_recording(&job.cell, self.folder).await?;

        let mut agents =
            Agents::spawn(program, &assignments, self.folder, shim.as_ref(), extras).await?;
        let trial = text!("trial-name", cell = job.cell.head.id, count = job.trial);
        ready_within_ceilings(&trial, &mut agents, (testbed, signals), &mut guard).await?;
        display.warn_once(guard.warnings());

        debug!(agents = assignments.len(), "agents are ready; starting the load");
        Ok((agents, guard))
    }

    pub(super) async fn run_locally(
        self,
        mut view: View<'_>,
        program: &Path,
    ) -> Result<Loaded, Failure> {
        let job = self.job;
        let mut gauges = Gauges::new(view.testbed, job);
        view.signals.spare(gauges.sample_before(view.testbed, job, true)).await;
        gauges.start_survey(job).await;
        let (mut agents, mut guard) = self.connect(&mut view, program, false).await?;

        let neighbour = self.visitor.as_ref().map(|visitor| visitor.neighbour);
        view.signals.spare(gauges.start_pings(job, neighbour, &mut guard)).await;
        gauges.sample_external(job, neighbour, &mut guard);
        let processes = [view.testbed.processes(), agents.pids()].concat();
        view.signals.spare(gauges.start_samples(processes)).await;
        let before_load = view.read_before_load(job, &mut gauges).await;
        self.save_outline()?;

        let timetable = timetable(job);
        agents.start(timetable.start).await;
        let window = (timetable.window_start, timetable.window_end);
        let probe = self.visitor.map(|visitor| visitor.probe(window)).transpose()?;

        let nemesis = Nemesis::new(self.schedule.iter(), &job.cell.faults, window, job.seed);
        // An assignment has only the outline of listed arrivals, which says nothing of idle moments.
        let readings = match self.visits {
            Some(_) => timetable,
            None => at_idle_moments(timetable, &self.assignments[0]),
        };
        gauges.limit_survey(timetable.start..readings.window_start);
        gauges.measure_during(timetable.window_start..timetable.window_end);

        let countdown = Countdown::of(job, timetable.window_start, probe.as_ref());
        let live = Live::new(timetable)
            .with_rules(&self.stop_rules, job, probe.as_ref())
            .until(self.overload);
        let steering =
            Steering { nemesis, guard, countdown, live, gauges: &mut gauges, before_load };

        // Monitoring consumes its view, and the testbed is needed afterwards.
        let View { testbed, signals, display } = view;
        let monitor = View { testbed: &mut *testbed, signals, display };
        let Monitored { watched, exceeded, early_end, stop } =
            monitor.watch_locally(&mut agents, readings, steering).await;

        let loaded = Loaded::collect(testbed, job, agents, timetable, watched).await;
        let loaded = Loaded { exceeded, stop, probe, gauges, ..loaded };
        Ok(loaded.ending_at(early_end, job, self.assignments, self.visits.as_deref()))
    }
}
