//! Collects what the calls, the servers and the host of a trial showed.

use std::collections::BTreeMap;

use crate::analysis::checker::History;
use crate::analysis::window::Window;
use crate::check::account::application;
use crate::check::account::sample::{self, Request};
use crate::check::account::tally::{Fastest, micros};
use crate::check::trial_result::TrialMetrics;
use crate::history::event::Outcome;
use crate::history::instruments::{Instruments, Pings, ServerReadings};
use crate::history::trial::{ServerFacts, TrialFacts, WITNESS};
use crate::metrics::account::evidence::{CallTime, Evidence, ServerLoad};
use crate::metrics::saturation::cores;
use crate::stats::median::median;

/// The fewest acquire calls without a holder from which their typical length is taken.
const UNOPPOSED_MIN: usize = 5;

/// Everything that is known about a checked trial, except for its account.
pub(crate) struct Measured<'a> {
    pub(crate) facts: &'a TrialFacts,
    pub(crate) history: &'a History,
    pub(crate) metrics: &'a TrialMetrics,
    pub(crate) instruments: &'a Instruments,
    pub(crate) window: Window<'a>,
}

/// The evidence of `trial`. `running` is the sample of the requests that its workers ran, and
/// `lapse` means that its lock is itself the rate limiter.
pub(super) fn of(
    trial: &Measured<'_>,
    running: &[Request],
    fastest: &Fastest,
    lapse: bool,
) -> Evidence {
    let Measured { facts, metrics, instruments, .. } = *trial;
    let offered = metrics.offered.max(1) as f64;
    let outcomes = metrics.outcomes;
    let timeouts = if lapse { 0 } else { outcomes.denied };
    let errors = outcomes.error + outcomes.unknown + metrics.failed_releases.unwrap_or(0);

    let store = instruments.database.as_deref().unwrap_or(WITNESS);
    let is_store = |name: &str| name.starts_with(store);
    let is_other = |name: &str| name != WITNESS && !is_store(name);

    // The lock is in the database of the resource if the trial used no other server.
    let one_server = store != WITNESS && !facts.servers.keys().any(|name| is_other(name));
    let lock_servers = if one_server { trial.servers(is_store) } else { trial.servers(is_other) };

    let release = release(running, fastest);
    let application = trial.history.http_trial().map(|http| {
        let cores = instruments.application_cpu_us.iter().max().map(|us| trial.utilisation(*us));
        application::load(http, trial.window, cores, running, fastest)
    });

    Evidence {
        open_load: facts.open_load,
        slo_us: facts.slo_response_ns.map(micros),
        workers: facts.workers,
        running: sample::mean(running),
        offered_per_second: metrics.offered as f64 / trial.window.seconds(),
        served_per_second: metrics.served_per_second().unwrap_or(0.0),
        timeout_share: timeouts as f64 / offered,
        error_share: errors as f64 / offered,
        commonest_error: metrics.request_errors.commonest().map(str::to_owned),
        acquire: acquire(running, fastest, release),
        release,
        accesses: accesses(running, fastest),
        driver_call_us: facts.driver.as_ref().map(|driver| driver.call_us as f64),
        lock_server: trial.server_load(&lock_servers),
        resource_store: trial.server_load(&trial.servers(is_store)),
        one_server,
        holds_overlap: 2 * metrics.hand_overs.overlapped > metrics.locks.unwrap_or(0),
        ceiling_delayed: instruments.ceiling_delayed,
        commands: trial.commands(&lock_servers),
        commands_shared: lock_servers.backends.iter().any(|backend| backend.external),
        generator_cpu: trial.generator_cpu(),
        host_cpu: trial.host_cpu(),
        own_cores: trial.own_cores(),
        application,
    }
}

fn release(running: &[Request], fastest: &Fastest) -> Option<CallTime> {
    let released = sample::mean(running.iter().filter(|request| request.time.release_us > 0.0));
    Some(CallTime::new(fastest.release.micros()?, released.release_us))
}

/// The acquire calls that met no holder. A few of them still lose a race for the key and then
/// sleep, so the typical one is their median.
fn acquire(running: &[Request], fastest: &Fastest, release: Option<CallTime>) -> Option<CallTime> {
    let fastest_us = fastest.acquire.micros()?;
    let unopposed = running.iter().filter(|request| {
        request.acquired && request.time.unopposed_us > 0.0 && request.time.sleeps == 0.0
    });

    // On a key that is never free, assume that an acquire queues for as long as a release does.
    if unopposed.clone().count() < UNOPPOSED_MIN {
        let queued_us = release.map_or(0.0, |it| it.typical_us - it.fastest_us);
        return Some(CallTime::new(fastest_us, fastest_us + queued_us));
    }
    Some(CallTime::new(fastest_us, sample::median(unopposed, |time| time.unopposed_us)?))
}

fn accesses(running: &[Request], fastest: &Fastest) -> Option<CallTime> {
    let holders = running.iter().filter(|it| it.acquired && it.outcome == Outcome::Granted);
    Some(CallTime::new(fastest.accesses.micros()?, sample::mean(holders).round_trips_us?))
}

/// The measurements of the servers that have one role in a trial.
struct Servers<'a> {
    backends: Vec<&'a ServerReadings>,
    nodes: Vec<&'a ServerFacts>,
    /// Whether they are all Redis servers, which run on one thread and reply before they sync.
    are_redis: bool,
}

impl<'a> Measured<'a> {
    /// The servers whose names `has_role` accepts. The name of a node begins with its backend's.
    fn servers(&self, has_role: impl Fn(&str) -> bool) -> Servers<'a> {
        let backends = self.instruments.servers.iter().filter(|(name, _)| has_role(name));
        let (names, nodes): (Vec<&String>, _) =
            self.facts.servers.iter().filter(|(name, _)| has_role(name)).unzip();

        Servers {
            backends: backends.map(|(_, readings)| readings).collect(),
            nodes,
            are_redis: names.iter().all(|name| *name == WITNESS || name.starts_with("redis")),
        }
    }

    /// The cores that `cpu_us` between the two samples of the counters amount to.
    fn utilisation(&self, cpu_us: u64) -> f64 {
        match self.facts.servers_seen {
            Some((from, to)) if from < to && !self.window.is_sliced() => cores(cpu_us, to - from),
            _ => cores(cpu_us, self.window.counted()),
        }
    }

    /// The load of the slowest and of the busiest node of `servers`.
    fn server_load(&self, servers: &Servers<'_>) -> ServerLoad {
        let pinged = servers.backends.iter().flat_map(|backend| &backend.pings);
        let slowest = pinged.max_by_key(|pings| mean_ping(pings).or(fastest_ping(pings)));

        // Trials of 0.4.0 and earlier have only the counters of their nodes.
        let busiest_us = servers.backends.iter().filter_map(|it| it.busiest_cpu_us).max();
        let busiest_us = busiest_us.or(servers.nodes.iter().filter_map(|node| node.cpu_us).max());
        let cores = busiest_us.map(|cpu_us| self.utilisation(cpu_us));
        let synced_us = servers.nodes.iter().filter_map(|node| node.sync_us).max();

        // Redis saturates at one core. Other servers can use all cores of their host.
        let limit = if servers.are_redis { Some(1.0) } else { self.host_cpu() };
        ServerLoad {
            idle_ping_us: slowest.and_then(fastest_ping).map(micros),
            loaded_ping_us: slowest.and_then(mean_ping).map(micros),
            median_ping_us: slowest
                .and_then(|pings| median(pings.loaded_ns.iter().copied().map(micros).collect())),
            cpu: cores.zip(limit).map(|(cores, limit)| cores.min(limit)),
            fsync: synced_us.map(|sync_us| self.utilisation(sync_us)),
            durable: !servers.are_redis,
        }
    }

    /// The commands of `servers` for each acquisition, or for each request that an application
    /// served.
    fn commands(&self, servers: &Servers<'_>) -> Option<BTreeMap<String, f64>> {
        let units =
            self.metrics.locks_seen.or(self.metrics.service?.served).filter(|it| *it > 0)?;
        let counted: Vec<_> =
            servers.backends.iter().filter_map(|it| it.commands.as_ref()).collect();

        let mut commands = BTreeMap::new();
        for (name, count) in counted.iter().copied().flatten() {
            *commands.entry(name.clone()).or_default() += *count as f64 / units as f64;
        }
        (!counted.is_empty()).then_some(commands)
    }

    /// The CPU utilisation of the busiest agent, per instance. Each instance has one thread and one
    /// history.
    fn generator_cpu(&self) -> Option<f64> {
        let agents = self.facts.agents.iter().filter_map(|agent| {
            Some(cores(agent.cpu_us?, self.window.length()) / agent.histories.len().max(1) as f64)
        });
        agents.reduce(f64::max)
    }

    fn host_cpu(&self) -> Option<f64> {
        self.metrics.host_cpu_percent.map(|percent| percent as f64 / 100.0)
    }

    fn own_cores(&self) -> f64 {
        let agents = self.facts.agents.iter().filter_map(|agent| agent.cpu_us);
        let servers = self.facts.servers.values().filter_map(|it| it.cpu_us);
        let applications = self.instruments.application_cpu_us.iter().copied();
        let others = servers.chain(applications).chain(self.facts.driver_cpu_us);

        let sum = u64::saturating_add;
        cores(agents.fold(0, sum), self.window.length()) + self.utilisation(others.fold(0, sum))
    }
}

fn fastest_ping(pings: &Pings) -> Option<u64> {
    pings.idle_ns.iter().chain(&pings.loaded_ns).copied().min()
}

fn mean_ping(pings: &Pings) -> Option<u64> {
    let sum = pings.loaded_ns.iter().copied().fold(0, u64::saturating_add);
    sum.checked_div(pings.loaded_ns.len() as u64)
}
