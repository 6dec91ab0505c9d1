//! Identifies the bottleneck of one trial of a capacity search.

use crate::capacity::settings::{Settings, Shape};
use crate::check::trial_result::TrialMetrics;
use crate::history::trial::{Check, ServerFacts, TrialFacts};
use crate::http::record::Unloaded;
use crate::metrics::saturation::{SATURATED, cores};
use crate::run::capacity::Bottleneck;

/// A resource that is this busy is a bottleneck.
const BUSY: f64 = 0.8;
/// From this utilisation on, a resource is one if the wait for it explains half of the SLO.
const QUEUEING: f64 = 0.4;
/// Workers that are busy this many times longer than under light load wait for something else.
const SLOWDOWN_MAX: f64 = 1.5;
/// A key that is held for at least this share of the time rules out the host CPU as the bottleneck.
const HELD: f64 = 0.75;
/// A run that uses less than this share of a core is mostly idle, so other programs on its host do
/// not limit it.
const ACTIVE_CORES_MIN: f64 = 0.15;

pub(super) fn bottleneck(
    facts: &TrialFacts,
    metrics: &TrialMetrics,
    shape: &Shape,
    settings: &Settings,
    sale: Option<&Unloaded>,
) -> (Bottleneck, Option<f64>) {
    let slo_us = settings.slo_us;
    let utilisation = |micros| cores(micros, metrics.window_ns);
    let servers = |resource_store: bool, time: fn(&ServerFacts) -> Option<u64>| {
        let servers =
            facts.servers.iter().filter(|(name, _)| (*name == "witness") == resource_store);
        servers.filter_map(|(_, server)| time(server)).max().map(utilisation)
    };
    let agents = facts
        .agents
        .iter()
        .filter_map(|it| Some(utilisation(it.cpu_us?) / it.histories.len().max(1) as f64));
    let host = metrics.host_cpu_percent.map(|percent| percent as f64 / 100.0);
    // Redis saturates at one core. Other servers can use all cores, so their utilisation is capped
    // at that of the host.
    let lock_servers = facts.servers.iter().filter(|(name, _)| *name != "witness");
    let server_cpu = lock_servers
        .filter_map(|(name, server)| {
            let used = utilisation(server.cpu_us?);
            Some(if name.starts_with("redis") { used } else { used.min(host.unwrap_or(0.0)) })
        })
        .reduce(f64::max);
    let busy = metrics.service.map(|it| it.busy_workers);
    // More CPUs would not help a key that is held most of the time.
    let key = match sale {
        Some(sale) => traced_key(facts, metrics, settings, sale),
        None => shape.skew.and(hot_key(facts, metrics, settings)),
    };
    let held = shape.skew.and(metrics.time_split).is_some_and(|it| it.work >= HELD)
        || sale.is_some_and(|sale| sale.buyers.is_none() && key >= Some(HELD));
    let own =
        facts.agents.iter().map(|it| it.cpu_us).chain(facts.servers.values().map(|it| it.cpu_us));
    // The CPU time of an application is not among these.
    let mostly_idle = sale.is_none()
        && utilisation(own.chain([facts.driver_cpu_us]).flatten().sum()) < ACTIVE_CORES_MIN;
    let cpu = |used: Option<f64>| used.filter(|used| *used >= BUSY);
    let queue = |used: Option<f64>| {
        used.filter(|used| is_limit(*used, used * spacing_us(metrics), settings))
    };
    // Causes are listed before their symptoms: a slow server keeps keys busy, and a hot key keeps
    // workers waiting.
    let limit = busiest(&[
        (Bottleneck::Generator, cpu(agents.reduce(f64::max))),
        (Bottleneck::ResourceStore, cpu(servers(true, |it| it.cpu_us))),
        (Bottleneck::ServerCpu, cpu(server_cpu)),
        (Bottleneck::Fsync, queue(servers(false, |it| it.sync_us))),
        (Bottleneck::HostCpu, cpu(host).filter(|_| !held && !mostly_idle)),
        (Bottleneck::HotKey, key),
        (
            Bottleneck::Connections,
            queue(busy.zip(shape.pool).map(|(busy, pool)| busy / pool as f64)),
        ),
        (Bottleneck::Workers, queue(busy.map(|busy| busy / f64::from(facts.workers)))),
    ]);
    let late =
        metrics.latencies.get("pacer-lag").and_then(|it| it.p99.or(it.max)) > Some(slo_us / 2.0);
    if late && limit.1 < Some(SATURATED) { (Bottleneck::Generator, None) } else { limit }
}

/// The mean time between arrivals.
fn spacing_us(metrics: &TrialMetrics) -> f64 {
    metrics.window_ns as f64 / 1e3 / metrics.offered.max(1) as f64
}

/// Whether a resource that is so `used`, in turns of `turn_us`, explains a missed SLO. The wait is that of an
/// M/M/1 queue at the SLO's percentile.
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

/// The utilisation of an application's lock while its item is on sale, if that explains a missed SLO.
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
    let longest_wait_us = sale
        .buyers
        .filter(|_| hold.is_per_item())
        .map_or(f64::MAX, |buyers| f64::from(buyers) * hold_us);
    let blocks_workers = service.busy_workers >= BUSY * f64::from(facts.workers)
        && longest_wait_us >= service.busy_workers * spacing_us(metrics);
    let delays = is_limit(used, hold_us, settings)
        && (longest_wait_us >= settings.slo_us / 2.0 || blocks_workers);
    // A lock that is tried once rejects about the share of requests that find it held.
    let rejects = 2 * outcomes.denied > metrics.offered.saturating_sub(service.in_time)
        && outcomes.denied as f64 / offered <= 3.0 * used;
    (delays || rejects).then_some(used)
}

/// Whether `limit` is only a symptom, in a probe whose operations were slower than under light load by this factor.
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
pub(super) fn busiest(resources: &[(Bottleneck, Option<f64>)]) -> (Bottleneck, Option<f64>) {
    let busy = resources.iter().filter_map(|(it, used)| Some((*it, (*used)?)));
    let found = busy
        .clone()
        .find(|(_, used)| *used >= SATURATED)
        .or_else(|| busy.max_by(|a, b| a.1.total_cmp(&b.1)));
    found.map_or((Bottleneck::Slo, None), |(it, used)| (it, Some(used.min(1.0))))
}
