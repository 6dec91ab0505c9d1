//! The pings and the counters of the servers of a trial, by their role.

use std::collections::BTreeMap;
use std::ops::Range;

use history::event::{Nanos, Outcome};
use history::instruments::samples::Detail;
use history::instruments::{Pings, ServerReadings};
use history::trial::{ServerFacts, WITNESS};
use text::order::Ordered as _;

use crate::check::account::cpu::Cpu;
use crate::check::account::measured::Measured;
use crate::check::account::tally::micros;
use crate::metrics::account::evidence::ServerLoad;
use crate::stats;
use crate::stats::median::median;

/// One ping under load.
pub(super) struct Ping {
    pub(super) time: Range<Nanos>,
    /// By how much it was slower than the fastest to its node.
    pub(super) delay: Nanos,
}

/// The measurements of the servers that have one role in a trial.
pub(super) struct Servers<'a> {
    /// The names of the backends.
    names: Vec<&'a str>,
    pub(super) backends: Vec<&'a ServerReadings>,
    nodes: Vec<&'a ServerFacts>,
    /// Whether they are all Redis servers, which run on one thread and reply before they sync.
    are_redis: bool,
}

impl<'a> Measured<'a> {
    /// The name of the backend that stores the protected resource.
    fn store(&self) -> &'a str {
        self.instruments.database.as_deref().unwrap_or(WITNESS)
    }

    fn is_lock_only(&self, server: &str) -> bool {
        server != WITNESS && !server.starts_with(self.store())
    }

    /// Whether the lock is in the database of the resource: the trial used no other server.
    pub(super) fn has_one_server(&self) -> bool {
        self.store() != WITNESS && !self.facts.servers.keys().any(|name| self.is_lock_only(name))
    }

    /// The servers of the lock, or of an application.
    pub(super) fn lock_servers(&self) -> Servers<'a> {
        if self.has_one_server() {
            return self.store_servers();
        }
        self.servers(|name| self.is_lock_only(name))
    }

    /// The servers of the protected resource.
    pub(super) fn store_servers(&self) -> Servers<'a> {
        self.servers(|name| name.starts_with(self.store()))
    }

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

    /// The requests that an application served while the servers counted.
    fn counted_requests(&self) -> Option<u64> {
        if !self.window.is_sliced() {
            return self.metrics.service?.served;
        }
        let requests = self.history.http_trial.as_deref()?.requests.iter();
        let served =
            requests.filter(|it| matches!(it.outcome, Outcome::Granted | Outcome::Refused));
        Some(served.filter(|it| self.window.is_in_counted_turn(it.sent)).count() as u64)
    }

    /// The commands of `servers` for each acquisition, or for each request that an application
    /// served.
    pub(super) fn commands(&self, servers: &Servers<'_>) -> Option<BTreeMap<String, f64>> {
        let units = self.metrics.locks_seen.or_else(|| self.counted_requests());
        let units = units.filter(|it| *it > 0)?;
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
    pub(super) fn pinged_nodes(&self) -> usize {
        self.backends.iter().map(|backend| backend.pings.len()).sum()
    }

    /// The pings under load to all their nodes.
    pub(super) fn timed_pings(&self) -> Vec<Ping> {
        let nodes = self.backends.iter().flat_map(|backend| &backend.pings);
        let pings = nodes.flat_map(|pings| {
            let fastest = fastest_ping(pings).unwrap_or(0);
            pings.sent_at.iter().zip(&pings.loaded_ns).map(move |(sent, length)| Ping {
                time: *sent..sent.saturating_add(*length),
                delay: length - fastest,
            })
        });
        pings.collect()
    }

    /// The commands in their slow logs.
    pub(super) fn slow_commands(&self) -> impl Iterator<Item = &String> {
        self.backends.iter().flat_map(|backend| &backend.slow_commands)
    }

    /// The mean number of their sessions that waited for a row lock.
    fn row_lock_waiters(&self, cpu: &Cpu<'_>) -> Option<f64> {
        let counted_us = self.backends.iter().filter_map(|it| it.row_lock_wait_us).max();
        let series = cpu.trial.samples.details.iter().filter(|series| {
            series.quantity == Detail::RowLockWaiters && self.names.contains(&&*series.name)
        });
        let sampled = series.flat_map(|series| &series.samples).map(|(_, count)| *count as f64);
        counted_us.map(|us| cpu.between_counters(us)).or_else(|| stats::mean::mean(sampled))
    }

    /// The load of their slowest and of their busiest node, within the window of `cpu`.
    pub(super) fn load(&self, cpu: &Cpu<'_>) -> ServerLoad {
        let pinged = self.backends.iter().flat_map(|backend| &backend.pings);
        let loaded = |pings| loaded_pings(pings, cpu);
        let slowest = pinged.max_by_key(|pings| mean(&loaded(pings)).or(fastest_ping(pings)));
        let loaded_ns = slowest.map_or_default(loaded);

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
            median_ping_us: median(loaded_ns.iter().copied().map(micros).collect()),
            quartile_ping_us: loaded_ns
                .iter()
                .ordered()
                .nth(3 * loaded_ns.len() / 4)
                .map(|it| micros(*it)),
            cpu: cores.zip(limit).map(|(cores, limit)| cores.min(limit)),
            fsync: synced_us.map(|sync_us| cpu.between_counters(sync_us)),
            row_lock_waiters: self.row_lock_waiters(cpu),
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
