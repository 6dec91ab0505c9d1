//! Identifies the bottleneck of one trial of a capacity search.

use crate::capacity::settings::{Settings, Shape};
use crate::check::trial_result::TrialMetrics;
use crate::history::trial::{Check, ServerFacts, TrialFacts};
use crate::http::record::Unloaded;
use crate::metrics::saturation::{SATURATED, cores};
use crate::run::capacity::Bottleneck;

/// A resource that is this busy is a bottleneck.
const BUSY: f64 = 0.8;
/// From this utilisation on, a resource is a bottleneck if the wait for it explains half of the
/// SLO.
const QUEUEING: f64 = 0.4;
/// Workers that are busy this many times longer than under light load wait for something else.
const SLOWDOWN_MAX: f64 = 1.5;
/// A key that is held for at least this share of the time rules out the host CPU as the bottleneck.
const HELD: f64 = 0.75;
/// A run that uses less than this share of a core is mostly idle, so other programs on its host do
/// not limit it.
const ACTIVE_CORES_MIN: f64 = 0.15;

/// The resource that limited a probe.
#[derive(Clone, Copy)]
pub(super) struct Limit {
    pub(super) bottleneck: Bottleneck,
    /// How busy the resource was, from 0 to 1, if that was measured.
    pub(super) utilisation: Option<f64>,
}

impl Limit {
    pub(super) const fn unmeasured(bottleneck: Bottleneck) -> Self {
        Self { bottleneck, utilisation: None }
    }
}

/// Finds the resource that limited a trial. `sale` has the measurements of an application's sale
/// without load, if the trial ran one.
pub(super) fn bottleneck(
    facts: &TrialFacts,
    metrics: &TrialMetrics,
    shape: &Shape,
    settings: &Settings,
    sale: Option<&Unloaded>,
) -> Limit {
    let busiest_server = |resource_store: bool, time: fn(&ServerFacts) -> Option<u64>| {
        let servers =
            facts.servers.iter().filter(|(name, _)| (*name == "witness") == resource_store);
        let longest = servers.filter_map(|(_, server)| time(server)).max();
        longest.map(|micros| cores(micros, metrics.window_ns))
    };
    let busy_workers = metrics.service.map(|service| service.busy_workers);
    let connections = busy_workers.zip(shape.pool).map(|(busy, pool)| busy / pool as f64);
    let workers = busy_workers.map(|busy| busy / f64::from(facts.workers));
    let key = match sale {
        Some(sale) => traced_key(facts, metrics, settings, sale),
        None => shape.skew.and(hot_key(facts, metrics, settings)),
    };

    // More CPUs would not help a key that is held most of the time.
    let held = shape.skew.and(metrics.time_split).is_some_and(|split| split.work >= HELD)
        || sale.is_some_and(|sale| sale.buyers.is_none() && key >= Some(HELD));
    // The CPU time of an application is not measured, so a run with one never counts as idle.
    let mostly_idle = sale.is_none() && cores_used(facts, metrics) < ACTIVE_CORES_MIN;
    let host = if held || mostly_idle { None } else { host_cpu(metrics) };

    // Causes are listed before their symptoms: a slow server keeps keys busy, and a hot key keeps
    // workers waiting.
    let cpu = |used: Option<f64>| used.filter(|used| *used >= BUSY);
    let queue = |used: Option<f64>| {
        used.filter(|used| is_limit(*used, used * spacing_us(metrics), settings))
    };
    let limit = busiest(&[
        (Bottleneck::Generator, cpu(generator_cpu(facts, metrics))),
        (Bottleneck::ResourceStore, cpu(busiest_server(true, |it| it.cpu_us))),
        (Bottleneck::ServerCpu, cpu(lock_server_cpu(facts, metrics))),
        (Bottleneck::Fsync, queue(busiest_server(false, |it| it.sync_us))),
        (Bottleneck::HostCpu, cpu(host)),
        (Bottleneck::HotKey, key),
        (Bottleneck::Connections, queue(connections)),
        (Bottleneck::Workers, queue(workers)),
    ]);

    // If nothing is saturated, blame a generator whose late starts use up half of the SLO.
    let lag_us = metrics.latencies.get("pacer-lag").and_then(|lag| lag.p99.or(lag.max));
    if lag_us > Some(settings.slo_us / 2.0) && limit.utilisation < Some(SATURATED) {
        return Limit::unmeasured(Bottleneck::Generator);
    }
    limit
}

/// The CPU utilisation of the host, from 0 to 1.
fn host_cpu(metrics: &TrialMetrics) -> Option<f64> {
    metrics.host_cpu_percent.map(|percent| percent as f64 / 100.0)
}

/// The CPU utilisation of the busiest agent, per instance. Each instance has one thread and one
/// history.
fn generator_cpu(facts: &TrialFacts, metrics: &TrialMetrics) -> Option<f64> {
    let agents = facts.agents.iter().filter_map(|agent| {
        Some(cores(agent.cpu_us?, metrics.window_ns) / agent.histories.len().max(1) as f64)
    });
    agents.reduce(f64::max)
}

/// The CPU utilisation of the busiest lock server. Redis saturates at one core. Other servers can
/// use all cores, so their utilisation is capped at that of the host.
fn lock_server_cpu(facts: &TrialFacts, metrics: &TrialMetrics) -> Option<f64> {
    let host = host_cpu(metrics).unwrap_or(0.0);
    let lock_servers = facts.servers.iter().filter(|(name, _)| *name != "witness");
    lock_servers
        .filter_map(|(name, server)| {
            let used = cores(server.cpu_us?, metrics.window_ns);
            Some(if name.starts_with("redis") { used } else { used.min(host) })
        })
        .reduce(f64::max)
}

/// The number of cores that the agents, the servers and the drivers used together.
fn cores_used(facts: &TrialFacts, metrics: &TrialMetrics) -> f64 {
    let agents = facts.agents.iter().map(|agent| agent.cpu_us);
    let servers = facts.servers.values().map(|server| server.cpu_us);
    cores(agents.chain(servers).chain([facts.driver_cpu_us]).flatten().sum(), metrics.window_ns)
}

/// The mean time between arrivals.
fn spacing_us(metrics: &TrialMetrics) -> f64 {
    metrics.window_ns as f64 / 1e3 / metrics.offered.max(1) as f64
}

/// Whether a resource explains a missed SLO, if its utilisation is `used` and it serves one request
/// in `turn_us`. The wait is that of an M/M/1 queue at the SLO's percentile.
pub(super) fn is_limit(used: f64, turn_us: f64, settings: &Settings) -> bool {
    let wait_us = turn_us / (1.0 - used) * (settings.percentile().samples_needed() as f64).ln();
    used >= BUSY || used >= QUEUEING && wait_us >= settings.slo_us / 2.0
}

/// The utilisation of the busiest key, if that explains a failed probe.
fn hot_key(facts: &TrialFacts, metrics: &TrialMetrics, settings: &Settings) -> Option<f64> {
    key_busy(facts, metrics).filter(|used| {
        let waits = metrics.latencies.iter().filter(|(name, _)| name.starts_with("wait"));
        let waited = waits
            .filter_map(|(_, wait)| wait.at(settings.percentile()).or(wait.max))
            .reduce(f64::max);
        let backlog_grew = metrics.service.is_some_and(|service| service.backlog_grew);
        is_limit(*used, median_us(metrics, "hold.granted"), settings)
            || *used >= QUEUEING && (backlog_grew || waited >= Some(settings.slo_us / 2.0))
    })
}

/// The utilisation of an application's lock while its item is on sale, if that explains a missed
/// SLO.
fn traced_key(
    facts: &TrialFacts,
    metrics: &TrialMetrics,
    settings: &Settings,
    sale: &Unloaded,
) -> Option<f64> {
    let hold = sale.hold.as_ref()?;
    let service = metrics.service?;
    let outcomes = metrics.outcomes;
    let hold_us = hold.hold_us as f64;
    let offered = metrics.offered.max(1) as f64;

    // A lock for all items is also taken for those that are sold out, and for an unknown time.
    let selling = if hold.is_per_item() { 1.0 } else { 1.0 - outcomes.refused as f64 / offered };
    let used = selling * hold_us / spacing_us(metrics);

    // A request waits at most for the other buyers of its item.
    let longest_wait_us = match sale.buyers {
        Some(buyers) if hold.is_per_item() => f64::from(buyers) * hold_us,
        _ => f64::MAX,
    };
    let blocks_workers = service.busy_workers >= BUSY * f64::from(facts.workers)
        && longest_wait_us >= service.busy_workers * spacing_us(metrics);
    let delays = is_limit(used, hold_us, settings)
        && (longest_wait_us >= settings.slo_us / 2.0 || blocks_workers);

    // A lock that is tried once rejects about the share of requests that find it held.
    let rejects = 2 * outcomes.denied > metrics.offered.saturating_sub(service.in_time)
        && outcomes.denied as f64 / offered <= 3.0 * used;

    (delays || rejects).then_some(used)
}

/// Whether `limit` is only a symptom of another bottleneck, in a probe whose operations took
/// `slowdown` times as long as under light load.
pub(super) fn is_symptom(limit: Bottleneck, slowdown: f64) -> bool {
    limit == Bottleneck::Workers && slowdown > SLOWDOWN_MAX
}

/// The utilisation of the busiest key. It is not measured for shared locks and semaphores, so there
/// it is estimated from the number of waiters and holders.
pub(super) fn key_busy(facts: &TrialFacts, metrics: &TrialMetrics) -> Option<f64> {
    if let Some(split) = metrics.time_split.filter(|it| it.work > 0.0) {
        return Some(1.0 - split.idle);
    }

    let holds = metrics.latencies.get("hold.granted")?.count as f64;
    let turn_us = median_us(metrics, "hold.granted") + 2.0 * median_us(metrics, "release.granted");
    let holders = holds * turn_us * 1e3 / metrics.window_ns.max(1) as f64;
    let keys = f64::from(facts.keys.max(1));
    let permits = facts.checks.iter().find_map(|check| match check {
        Check::PermitOverIssue { limit } => Some(holders / keys / f64::from(*limit)),
        _ => None,
    });

    // An M/M/1 queue with utilisation u has u² / (1 - u) waiters on average. Solve that for u.
    let waiters = (metrics.service?.busy_workers - holders).max(0.0) / keys;
    let queue = ((waiters * (waiters + 4.0)).sqrt() - waiters) / 2.0;
    Some(queue.max(permits.unwrap_or(0.0)).min(1.0))
}

/// The median of a latency; 0 without samples.
pub(super) fn median_us(metrics: &TrialMetrics, latency: &str) -> f64 {
    metrics.latencies.get(latency).and_then(|it| it.p50.or(it.max)).unwrap_or(0.0)
}

/// The first saturated resource, or else the busiest.
pub(super) fn busiest(resources: &[(Bottleneck, Option<f64>)]) -> Limit {
    let busy = || resources.iter().filter_map(|(resource, used)| Some((*resource, (*used)?)));
    let saturated = busy().find(|(_, used)| *used >= SATURATED);
    match saturated.or_else(|| busy().max_by(|(_, a), (_, b)| a.total_cmp(b))) {
        Some((bottleneck, used)) => Limit { bottleneck, utilisation: Some(used.min(1.0)) },
        None => Limit::unmeasured(Bottleneck::Slo),
    }
}
