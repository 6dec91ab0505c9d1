//! What the controller measures beside the load, to tell where the time of a request went.
//!
//! The `Gauges` of a trial have a `Target` for each backend that it uses. `pings` times their nodes
//! along the route of the clients. `readings` takes the statistics of Redis and the CPU time of an
//! application whenever the server counters are read. `conclusion` turns both into
//! `instruments.json`, and takes the controller's own requests out of the lock's cost. `samples`
//! follows the memory, connections and objects of clients and servers, and their waits for a CPU, for
//! `samples.json`. After slow pings, `slow_logs` asks the server what it was doing.
//!
//! No instrument fails a trial or causes a warning: what cannot be measured is left out.

mod conclusion;
mod pings;
mod readings;
mod samples;
mod slow_logs;
mod target;
mod thread;

use std::collections::BTreeMap;
use std::ops::Range;

use agents::ceilings::guard::Guard;
use agents::drivers::process::DriverProcess;
use history::instruments::samples::Samples;
use plan::neighbour::Neighbour;
use servers::backends::backend::Snapshot;
use servers::backends::redis::statistics::origins::{Origins, Survey};
use strategies::clock::Moment;
use strategies::strategy::BackendKind;

use crate::testbed::Testbed;
use crate::testbed::wire::is_traced;
use crate::trial::instruments::pings::{PingLog, PingProbe};
pub(crate) use crate::trial::instruments::readings::Edge;
use crate::trial::instruments::readings::{Reading, Readings};
use crate::trial::instruments::samples::{SampledNode, SampledTree, Sampling, Subjects};
use crate::trial::instruments::target::{Demand, Target};
use crate::trial::spec::TrialSpec;

/// The instruments of one trial. The default measures nothing.
#[derive(Default)]
pub struct Gauges {
    targets: Vec<Target>,
    probe: Option<PingProbe>,
    /// The pings by node, once the probe has stopped.
    pings: BTreeMap<String, PingLog>,
    /// The slow commands by backend, once the load has ended.
    slow_commands: BTreeMap<BackendKind, Vec<String>>,
    readings: Readings,
    sampling: Sampling,
    /// Whether the workers of a driver may share connections, so that one read of a Redis from its
    /// socket can hold several requests.
    shares_connections: bool,
    survey: Option<Survey>,
    origins: Origins,
    /// The requests that the neighbour probe sent within the window.
    neighbour_requests: u64,
    ceiling_delayed: bool,
    /// The SQL database that holds the protected resource.
    database: Option<BackendKind>,
}

impl Gauges {
    pub(super) fn new(testbed: &Testbed, job: &TrialSpec) -> Self {
        Self {
            targets: Target::all(testbed, job),
            shares_connections: job.cell.strategy.driver().is_some()
                && job.cell.clients.workers > 1,
            database: job.cell.workload.database(),
            ..Self::default()
        }
    }

    /// Takes the samples that precede the clients of a trial that has the servers to itself.
    /// `is_local` means that its load runs on this host.
    pub(super) async fn sample_before(
        &mut self,
        testbed: &Testbed,
        job: &TrialSpec,
        is_local: bool,
    ) {
        let managed = self.targets.iter().filter(|target| !target.is_external);
        let nodes: Vec<_> = managed.flat_map(SampledNode::all).collect();
        let mut trees: Vec<_> = nodes.iter().filter_map(|node| node.tree(testbed)).collect();
        if is_local {
            trees.extend(SampledTree::drivers(&testbed.drivers.active));
        }
        if job.cell.application().is_some() {
            trees.extend(SampledTree::application(testbed));
        }

        self.plan_samples(job, Subjects { trees, nodes, has_host: is_local, local: Vec::new() });
        self.sampling.take_before().await;
    }

    /// Samples only these `drivers`, because the trial shares the servers and the host with others.
    pub(super) fn sample_only(&mut self, drivers: &[DriverProcess], job: &TrialSpec) {
        let trees = SampledTree::drivers(drivers);
        self.plan_samples(job, Subjects { trees, ..Subjects::default() });
    }

    fn plan_samples(&mut self, job: &TrialSpec, subjects: Subjects) {
        if !job.control && !job.rehearsal {
            self.sampling = Sampling::of(subjects, job.measure);
        }
    }

    /// Connects for the samples of the window. `local` has the processes of a load on this host.
    pub(super) async fn start_samples(&mut self, local: Vec<u32>) {
        if self.sampling.is_planned() {
            self.sampling.subjects.local = local;
        }
        self.sampling.start().await;
    }

    /// Also samples the external servers that are pinged, if their ceilings leave room for both.
    pub(super) fn sample_external(
        &mut self,
        job: &TrialSpec,
        neighbour: Option<Neighbour>,
        guard: &mut Guard,
    ) {
        for target in self.targets.iter().filter(|it| it.is_external && it.is_probed) {
            if target.has_room(Demand::PingsAndSamples, &job.cell, neighbour, guard) {
                self.sampling.subjects.nodes.extend(SampledNode::all(target));
            }
        }
    }

    /// Takes the samples that follow the load of `job`.
    pub(super) async fn sample_after(&mut self, job: &TrialSpec) {
        let have_closed = job.cell.application().is_none() && job.cell.faults.is_empty();
        self.sampling.take_after(have_closed).await;
        for target in &self.targets {
            self.slow_commands.insert(target.kind, slow_logs::read(target, &self.pings).await);
        }
    }

    /// The content of `samples.json`; `None` if nothing was sampled.
    pub(super) fn samples(&self) -> Option<Samples> {
        self.sampling.samples()
    }

    /// Starts to learn which commands the clients send, if their requests cannot be counted
    /// otherwise. That slows the servers, so it must end before the window.
    pub(super) async fn start_survey(&mut self, job: &TrialSpec) {
        if self.shares_connections && !job.rehearsal {
            let servers: Vec<_> = self.targets.iter().flat_map(Target::surveyed).collect();
            self.survey = Some(Survey::start(&servers).await);
        }
    }

    /// Lets the survey run through the first half of the `warm_up`, which may be empty.
    pub(super) fn limit_survey(&self, warm_up: Range<Moment>) {
        if let Some(survey) = &self.survey {
            let half = warm_up.end.since(warm_up.start) / 2;
            survey.end_at((warm_up.start + half).min(warm_up.end));
        }
    }

    pub(super) async fn end_survey(&mut self) {
        if let Some(survey) = self.survey.take() {
            self.origins = survey.finish().await;
        }
    }

    /// Connects to the nodes whose ceilings leave room, and pings them while they are idle. The
    /// clients must be connected already, so that a ping cannot take a connection that they need.
    pub(super) async fn start_pings(
        &mut self,
        job: &TrialSpec,
        neighbour: Option<Neighbour>,
        guard: &mut Guard,
    ) {
        if job.control || job.rehearsal || !job.cell.faults.is_empty() || is_traced(&job.cell) {
            return;
        }

        for target in &mut self.targets {
            target.is_probed = target.has_room(Demand::Pings, &job.cell, neighbour, guard);
        }
        let probed = self.targets.iter().filter(|target| target.is_probed);
        let nodes = probed.flat_map(|target| target.nodes.clone()).collect();
        self.probe = PingProbe::start(nodes, job.measure).await;
    }

    /// Pings and samples during `window`, which is the measured window or its next slice.
    pub(super) fn measure_during(&self, window: Range<Moment>) {
        self.sampling.sample_during(window.clone());
        if let Some(probe) = &self.probe {
            probe.ping_during(window);
        }
    }

    /// Reads the `counters` of the servers at one `edge` of the window or of a slice, and takes its
    /// own readings with them.
    pub(super) async fn read(
        &mut self,
        edge: Edge,
        testbed: &mut Testbed,
        counters: impl AsyncFnOnce(&mut Testbed) -> Snapshot,
    ) -> Snapshot {
        self.readings.expect(edge);
        let managed = self.kinds(|target| !target.is_external);
        let external = self.kinds(|target| target.is_external && target.is_probed);

        let mut reading = Reading::begin(testbed, &external).await;
        let snapshot = counters(testbed).await;
        reading.complete(testbed, &managed, &snapshot).await;
        self.readings.add(edge, reading);
        snapshot
    }

    fn kinds(&self, is_wanted: impl Fn(&Target) -> bool) -> Vec<BackendKind> {
        self.targets.iter().filter(|it| is_wanted(it)).map(|target| target.kind).collect()
    }

    /// Notes that the neighbour probe sent `count` requests within the window.
    pub(super) const fn note_neighbour(&mut self, count: u64) {
        self.neighbour_requests = count;
    }

    /// Notes whether the ceilings of `guard` have held back the load.
    pub(super) fn note_delays(&mut self, guard: &Guard) {
        self.ceiling_delayed = guard.has_delayed();
    }

    /// Ends all measurements and closes their connections, without waiting for a ping's reply.
    pub(super) async fn stop(&mut self) {
        if let Some(probe) = self.probe.take() {
            self.pings = probe.finish().await;
        }
        self.sampling.stop().await;
        self.end_survey().await;
    }
}
