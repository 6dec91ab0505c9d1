//! Runs the load of a trial on remote hosts: prepares them, starts them together, and collects
//! their results.
//!
//! Each host gets a `Share` of the agents, and a start time on its own clock. The controller runs
//! the same monitoring loop as for a local load, but without agents. When every host has reported,
//! it downloads their histories, and `merge` combines the reports into one `Loaded`.

mod merge;

use std::cell::Cell;
use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use std::time::Duration;

use agents::agent::pool::Agents;
use agents::agent::protocol::Assignment;
use agents::agent::relay::Relay;
use agents::ceilings;
use agents::ceilings::guard::Guard;
use anyhow::{Context as _, Result, anyhow};
use futures_util::future::join_all;
use history::hosts::RemoteHost;
use itertools::Itertools;
use strategies::clock::Moment;
use strategies::strategy::BackendKind;
use system::exit::Exit;
use system::failure::Failure;
use text::message::{Message, message, text};
use tokio::io::AsyncReadExt as _;
use tokio::sync::Semaphore;

use crate::fleet::link::HostLink;
use crate::fleet::placement::Placement;
use crate::fleet::protocol::{Command, FaultOrder, Prepared, TrialOrder, TrialReport};
use crate::fleet::{Fleet, broker, bucket, exchange};
use crate::trial::instruments::Gauges;
use crate::trial::load::{Load, Loaded};
use crate::trial::monitor::countdown::Countdown;
use crate::trial::monitor::live::Live;
use crate::trial::monitor::{LoadState, Monitored, Steering, View};
use crate::trial::timing;

/// The delay between the start command and the start, in addition to the latency of the slowest
/// host.
const HEAD_START: Duration = Duration::from_millis(150);
/// The maximum number of clock offset measurements that a trial saves, over all hosts.
const PROBES_MAX: usize = 500_000;
/// The maximum number of concurrent downloads.
const DOWNLOADS: usize = 4;

/// The part of one host in a trial.
struct Share<'a> {
    link: &'a HostLink,
    assignments: Vec<Assignment>,
    facts: RemoteHost,
}

pub(super) async fn run(
    mut load: Load<'_>,
    mut view: View<'_>,
    fleet: &Fleet,
    logs: &Path,
) -> Result<Loaded, Failure> {
    let job = load.job;
    let folder = load.folder;
    let mut shares = divide(&load, fleet);
    let count = u32::try_from(shares.len()).context("too many hosts")?;
    // There are no pings, because the controller is not on the route of these clients.
    let mut gauges = Gauges::new(view.testbed, job);
    view.signals.spare(gauges.sample_before(view.testbed, job, false)).await;
    view.signals.spare(gauges.start_samples(Vec::new())).await;
    gauges.start_survey(job).await;
    prepare(&load, &mut view, fleet, &shares, count, logs).await?;
    let before_load = view.read_before_load(job, &mut gauges).await;
    load.outline.host.remote = shares.iter().map(|it| it.facts.clone()).collect();
    load.save_outline()?;

    let placement = Placement::new(&job.cell, load.schedule, job.seed, count);
    let timetable = timing::starting_at(job, schedule_start(&mut shares));
    let window = (timetable.window_start, timetable.window_end);
    let probe = load.visitor.map(|visitor| visitor.probe(window)).transpose()?;
    gauges.limit_survey(timetable.start..timetable.window_start);
    gauges.measure_during(timetable.window_start..timetable.window_end);

    let relay = Relay::default();
    let links = shares.iter().map(|it| it.link).collect_vec();
    let running = Cell::new(count);
    let mut signals = view.signals.clone();
    let mut no_agents = Agents::none().with_relay(relay.clone());

    let reports = join_all(shares.iter().map(|share| share.run(fleet, &running)));

    let state = |_: &Agents| LoadState {
        has_ended: running.get() == 0,
        granted: shares.iter().map(|share| share.link.granted()).sum(),
    };
    let countdown = Countdown::of(job, timetable.window_start, probe.as_ref());
    let is_coordinated = countdown.is_some() || !job.cell.faults.is_empty();
    // The controller monitors no load limits (its `Guard` is empty), because each host enforces its
    // own share of the servers' command and connection limits.
    let nemesis = placement.nemesis(None, window);
    let guard = Guard::default();
    let live = Live::new(timetable).with_rules(&load.stop_rules, job, probe.as_ref());
    let steering = Steering { nemesis, guard, countdown, live, gauges: &mut gauges, before_load };
    let watching = view.watch_until(&mut no_agents, timetable, steering, state);

    let interrupt = async {
        signals.stop().await;
        fleet.hosts.iter().for_each(HostLink::stop);
        std::future::pending().await
    };
    let (reports, Monitored { mut watched, exceeded, early_end, stop }) = tokio::select! {
        both = futures_util::future::join(reports, watching) => both,
        never = interrupt => never,
        never = exchange::run(&links, &relay), if is_coordinated => match never {},
        never = exchange::follow_responses(&links, &relay) => match never {},
    };
    watched.interrupted |= signals.exit().is_some();

    // Uploads begin only now, so that they cannot disturb a host that is still measuring.
    let collected = collect(shares, reports, fleet, folder, logs).await;
    let mut loaded = Loaded {
        timetable,
        watched,
        exceeded,
        stop,
        ends: Vec::new(),
        driver: None,
        driver_cpu_us: None,
        digests: std::collections::BTreeSet::new(),
        probe,
        gauges,
    };
    let visits = load.visits.as_deref();
    merge::merge(&mut loaded, collected, load.assignments, visits, &placement);
    Ok(loaded.ending_at(early_end, job, load.assignments, visits))
}

/// Deals the agents of `load` out to the hosts in turn. A host without an agent gets no share.
fn divide<'a>(load: &Load<'_>, fleet: &'a Fleet) -> Vec<Share<'a>> {
    let has_contenders = !load.job.cell.faults.is_empty();
    let hosts = fleet.hosts.iter().take(load.assignments.len()).enumerate();
    hosts
        .map(|(index, link)| {
            let assignments = load.assignments.iter().skip(index).step_by(fleet.hosts.len());
            Share::new(link, assignments.cloned().collect(), has_contenders)
        })
        .collect()
}

/// Fetches the histories of each host into `folder`, and saves its logs. A failed download replaces
/// the host's report with the error.
async fn collect(
    shares: Vec<Share<'_>>,
    reports: Vec<Result<TrialReport>>,
    fleet: &Fleet,
    folder: &Path,
    logs: &Path,
) -> Vec<(RemoteHost, Result<TrialReport>)> {
    let probes_per_host = PROBES_MAX / shares.len().max(1);
    let downloads = Semaphore::new(DOWNLOADS);

    join_all(shares.into_iter().zip(reports).map(async |(mut share, report)| {
        share.facts.probes = share.link.probes(probes_per_host);
        let report = match report {
            Ok(report) => share.download(fleet, folder, &downloads).await.map(|()| report),
            lost => lost,
        };
        share.save_logs(folder, logs).await;
        (share.facts, report)
    }))
    .await
}

/// Sends each host its order for the trial, and waits until all are ready or the user interrupts.
async fn prepare(
    load: &Load<'_>,
    view: &mut View<'_>,
    fleet: &Fleet,
    shares: &[Share<'_>],
    count: u32,
    logs: &Path,
) -> Result<(), Failure> {
    let cell = &load.job.cell.saved;
    let mut site = fleet.site.clone();

    // Only a resource store that no cell uses can be managed, and hosts cannot reach it.
    let external =
        view.testbed.backends().filter(|it| it.infos().values().all(|info| !info.managed));
    // Move the resource store (a Redis) to the front. A host measures the round trip only to the
    // first server of each machine when it calibrates its proxies, and a Redis PING gives the best
    // measurement.
    let nodes = external.sorted_by_key(|it| it.kind() != BackendKind::Witness).map(|it| {
        it.nodes().into_iter().map(|(name, url)| (name, url.reveal().to_owned())).collect()
    });
    site.backends = nodes.collect();
    ceilings::share_equally(
        site.backends.iter_mut().flatten().map(|it| &mut it.1),
        fleet.hosts.len(),
    )?;

    let neighbour = load.visitor.as_ref().map(|it| (&it.server, it.neighbour.rate));
    let faults: Vec<_> = cell.faults.iter().map(FaultOrder::of).try_collect()?;
    let ready = join_all(shares.iter().zip(0..).map(async |(share, index)| {
        let mut assignments = share.assignments.clone();
        ceilings::share(&mut assignments, neighbour)?;
        let order = TrialOrder {
            site: site.clone(),
            cell: cell.clone(),
            needs: cell.needs.clone(),
            faults: faults.clone(),
            schedule: load.schedule.clone(),
            assignments,
            arrivals: upload_visits(load, fleet).await?,
            place: (index, count),
        };

        let named = |what: &Message| message!("host-says", name = share.facts.name, what);
        let (exit, error) = match share.link.order(Command::Prepare(order.into())).await {
            Ok(Prepared::Ready(warnings)) => return Ok(warnings.iter().map(named).collect()),
            Ok(Prepared::Stopped(why)) => (Exit::Partial, anyhow!("{}", named(&why.into()))),
            Err(error) if share.link.lost().is_some() => (Exit::Partial, error),
            Err(error) => (Exit::Environment, error),
        };
        share.save_logs(load.folder, logs).await;
        Err(Failure { exit, error })
    }));

    let ready: Vec<Result<Vec<Message>, Failure>> = tokio::select! {
        ready = ready => ready,
        exit = view.signals.stop() => return Err(Failure { exit, error: anyhow!(text!("host-interrupted")) }),
    };
    view.display.warn_once(ready.into_iter().flatten_ok().try_collect()?);
    Ok(())
}

/// Uploads the listed arrivals of `load`, if it has any, for one host. Returns their object.
async fn upload_visits(load: &Load<'_>, fleet: &Fleet) -> Result<Option<String>> {
    let Some(visits) = &load.visits else { return Ok(None) };
    let object = fleet.new_object();
    let head = visits.head()?;
    let [arrivals, steps] = visits.records();
    let open = async || Ok(head.as_bytes().chain(arrivals).chain(steps));
    Box::pin(bucket::upload(&fleet.broker, &object, open)).await?;
    Ok(Some(object))
}

/// Chooses the start time of the load, and converts it to the clock of each host.
fn schedule_start(shares: &mut [Share<'_>]) -> Moment {
    let mut latency = 0;
    for Share { link, facts, .. } in shares.iter_mut() {
        let probes = link.recent_probes();
        // The shortest round trip gives the tightest bound on the offset between the clocks.
        if let Some(best) = probes.iter().min_by_key(|it| it.received.saturating_sub(it.sent)) {
            facts.offset_ns =
                best.host.wrapping_sub(best.sent.midpoint(best.received)).cast_signed();
            latency = latency.max(best.received.saturating_sub(best.sent));
        }
    }

    let start = Moment::now() + HEAD_START + Duration::from_nanos(2 * latency);
    for Share { facts, .. } in shares {
        facts.start = start.0.saturating_add_signed(facts.offset_ns);
    }
    start
}

impl<'a> Share<'a> {
    fn new(link: &'a HostLink, assignments: Vec<Assignment>, contenders: bool) -> Self {
        let ranges = |it: &Assignment| {
            if contenders { it.clients().collect_vec() } else { it.workers().collect() }
        };
        let name = link.identity.name.clone();
        let facts = RemoteHost {
            lost: Some(text!("host-results-missing", name)),
            name,
            agents: assignments.iter().map(|it| it.agent).collect(),
            workers: assignments.iter().flat_map(ranges).collect(),
            clock_step_back_ns: link.identity.clock_step_back_ns,
            ..RemoteHost::default()
        };
        Self { link, assignments, facts }
    }

    /// Runs the load of this host, and then counts it out of those that are `running`. A host that
    /// fails, cannot heal a fault or exceeds a ceiling stops all the others.
    async fn run(&self, fleet: &Fleet, running: &Cell<u32>) -> Result<TrialReport> {
        let report = self.link.order::<TrialReport>(Command::Run(self.facts.start)).await;
        running.update(|it| it - 1);
        if !report.as_ref().is_ok_and(|it| it.broken.is_none() && it.exceeded.is_none()) {
            fleet.hosts.iter().for_each(HostLink::stop);
        }
        report
    }

    async fn download(&self, fleet: &Fleet, folder: &Path, downloads: &Semaphore) -> Result<()> {
        let prefix = fleet.new_object();
        self.link.order::<()>(Command::Upload(prefix.clone())).await?;

        let _turn = downloads.acquire().await?;
        for name in self.assignments.iter().flat_map(Assignment::histories) {
            let object = format!("{prefix}/{name}");
            let path = folder.join(&name);
            let downloading = Box::pin(bucket::download(&fleet.broker, &object, &path));
            let copied = self.link.unless_lost(downloading).await;
            if copied.is_err() {
                let _ = fs::remove_file(&path);
            }
            copied.with_context(|| text!("host-download-failed", name))?;
        }
        Ok(())
    }

    /// Saves the logs of agents with the trial, and those of drivers with the run. No result
    /// depends on them.
    async fn save_logs(&self, trial: &Path, logs: &Path) {
        let files: BTreeMap<String, String> =
            self.link.order(Command::Logs).await.unwrap_or_default();
        for (name, text) in &files {
            // The host chooses the name, and it becomes part of a path here.
            let is_valid = name.strip_suffix(".log").is_some_and(|stem| broker::name(stem).is_ok());
            if !is_valid {
                continue;
            }

            let directory =
                if name.starts_with("agent-") { trial } else { &logs.join(&self.facts.name) };
            let _ =
                fs::create_dir_all(directory).and_then(|()| fs::write(directory.join(name), text));
        }
    }
}
