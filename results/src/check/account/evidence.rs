//! Collects what the calls, the servers and the host of a trial showed.

use std::collections::BTreeMap;

use crate::check::account::application;
use crate::check::account::cpu::Cpu;
use crate::check::account::measured::{Measured, Part};
use crate::check::account::sample::{self, Request};
use crate::check::account::tally::{Fastest, micros};
use crate::history::event::{Nanos, Outcome};
use crate::history::instruments::{Pings, ServerReadings};
use crate::history::trial::{ServerFacts, WITNESS};
use crate::metrics::account::evidence::{CallTime, Evidence, ServerLoad};
use crate::stats::median::median;

/// The fewest acquire calls without a holder from which their typical length is taken.
const UNOPPOSED_MIN: usize = 5;

/// The evidence of a `part` of `trial`. `running` is the sample of the requests that its workers
/// ran.
pub(super) fn of(
    trial: &Measured<'_>,
    part: &Part<'_>,
    running: &[Request],
    fastest: &Fastest,
) -> Evidence {
    let Measured { facts, metrics, instruments, .. } = *trial;
    let Part { window, timeouts, errors, .. } = *part;
    let offered = part.offered.max(1) as f64;
    let cpu = Cpu { trial, window };

    let store = instruments.database.as_deref().unwrap_or(WITNESS);
    let is_store = |name: &str| name.starts_with(store);
    let is_other = |name: &str| name != WITNESS && !is_store(name);

    // The lock is in the database of the resource if the trial used no other server.
    let one_server = store != WITNESS && !facts.servers.keys().any(|name| is_other(name));
    let lock_servers = if one_server { trial.servers(is_store) } else { trial.servers(is_other) };

    let release = release(running, fastest);
    let http = trial.history.http_trial();
    let application =
        http.map(|http| application::load(http, window, cpu.application(), running, fastest));

    Evidence {
        open_load: facts.open_load,
        slo_us: facts.slo_response_ns.map(micros),
        workers: facts.workers,
        running: sample::mean(running),
        offered_per_second: part.offered as f64 / window.seconds(),
        served_per_second: part.served as f64 / window.seconds(),
        timeout_share: timeouts as f64 / offered,
        error_share: errors as f64 / offered,
        commonest_error: metrics.request_errors.commonest().map(str::to_owned),
        acquire: acquire(running, fastest, release),
        release,
        accesses: accesses(running, fastest),
        driver_call_us: facts.driver.as_ref().map(|driver| driver.call_us as f64),
        lock_server: lock_servers.load(&cpu),
        resource_store: trial.servers(is_store).load(&cpu),
        one_server,
        holds_overlap: 2 * metrics.hand_overs.overlapped > metrics.locks.unwrap_or(0),
        ceiling_delayed: instruments.ceiling_delayed,
        commands: trial.commands(&lock_servers),
        commands_shared: lock_servers.backends.iter().any(|backend| backend.external),
        generator_cpu: cpu.generator(),
        host_cpu: cpu.host(),
        own_cores: cpu.own_cores(),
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
    /// The names of the backends.
    names: Vec<&'a str>,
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
            names: backends.clone().map(|(name, _)| name.as_str()).collect(),
            backends: backends.map(|(_, readings)| readings).collect(),
            nodes,
            are_redis: names.iter().all(|name| *name == WITNESS || name.starts_with("redis")),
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
}

impl Servers<'_> {
    /// The load of their slowest and of their busiest node, within the window of `cpu`.
    fn load(&self, cpu: &Cpu<'_>) -> ServerLoad {
        let pinged = self.backends.iter().flat_map(|backend| &backend.pings);
        let loaded = |pings| loaded_pings(pings, cpu);
        let slowest = pinged.max_by_key(|pings| mean(&loaded(pings)).or(fastest_ping(pings)));
        let loaded_ns = slowest.map(loaded).unwrap_or_default();

        // Trials of 0.4.0 and earlier have only the counters of their nodes.
        let busiest_us = self.backends.iter().filter_map(|it| it.busiest_cpu_us).max();
        let busiest_us = busiest_us.or(self.nodes.iter().filter_map(|node| node.cpu_us).max());
        let cores = cpu.busiest_server(&self.names, busiest_us);
        let synced_us = self.nodes.iter().filter_map(|node| node.sync_us).max();

        // Redis saturates at one core. Other servers can use all cores of their host.
        let limit = if self.are_redis { Some(1.0) } else { cpu.host() };
        ServerLoad {
            idle_ping_us: slowest.and_then(fastest_ping).map(micros),
            loaded_ping_us: mean(&loaded_ns).map(micros),
            median_ping_us: median(loaded_ns.into_iter().map(micros).collect()),
            cpu: cores.zip(limit).map(|(cores, limit)| cores.min(limit)),
            fsync: synced_us.map(|sync_us| cpu.between_counters(sync_us)),
            durable: !self.are_redis,
        }
    }
}

/// The round-trip times of the `pings` that were sent within the window of `cpu`.
fn loaded_pings(pings: &Pings, cpu: &Cpu<'_>) -> Vec<Nanos> {
    if cpu.is_whole() || pings.sent_at.is_empty() {
        return pings.loaded_ns.clone();
    }
    let timed = pings.sent_at.iter().zip(&pings.loaded_ns);
    timed.filter(|(sent, _)| cpu.window.holds(**sent)).map(|(_, time)| *time).collect()
}

fn fastest_ping(pings: &Pings) -> Option<Nanos> {
    pings.idle_ns.iter().chain(&pings.loaded_ns).copied().min()
}

fn mean(times: &[Nanos]) -> Option<Nanos> {
    times.iter().copied().fold(0, Nanos::saturating_add).checked_div(times.len() as u64)
}
