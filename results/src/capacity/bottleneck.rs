//! Identifies the bottleneck of one trial of a capacity search.

use crate::capacity::settings::Shape;
use crate::check::trial_result::TrialMetrics;
use crate::history::trial::{Check, ServerFacts, TrialFacts};
use crate::metrics::saturation::{SATURATED, cores};
use crate::run::capacity::Bottleneck;

/// The minimum utilisation of a bottleneck. It is far below `SATURATED`, because queueing breaks an
/// SLO well before saturation.
const BUSY: f64 = 0.4;
/// A key that is held for at least this share of the time rules out the host CPU as the bottleneck.
const HELD: f64 = 0.75;
/// A run that uses less than this share of a core is mostly idle, so other programs on its host do
/// not limit it.
const ACTIVE_CORES_MIN: f64 = 0.15;

pub(super) fn bottleneck(
    facts: &TrialFacts,
    metrics: &TrialMetrics,
    shape: &Shape,
    slo_us: f64,
) -> (Bottleneck, Option<f64>) {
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
    let one_core = facts.servers.keys().any(|name| name.starts_with("redis"));
    let server_cpu = servers(false, |it| it.cpu_us)
        .map(|used| if one_core { used } else { used.min(host.unwrap_or(0.0)) });
    let busy = metrics.service.map(|it| it.busy_workers);
    // More CPUs would not help a key that is held most of the time.
    let held = shape.skew.and(metrics.time_split).is_some_and(|it| it.work >= HELD);
    let own =
        facts.agents.iter().map(|it| it.cpu_us).chain(facts.servers.values().map(|it| it.cpu_us));
    let mostly_idle =
        utilisation(own.chain([facts.driver_cpu_us]).flatten().sum()) < ACTIVE_CORES_MIN;
    // Causes are listed before their symptoms: a slow server keeps keys busy, and a hot key keeps
    // workers waiting.
    let limit = busiest(&[
        (Bottleneck::Generator, agents.reduce(f64::max)),
        (Bottleneck::ResourceStore, servers(true, |it| it.cpu_us)),
        (Bottleneck::ServerCpu, server_cpu),
        (Bottleneck::Fsync, servers(false, |it| it.sync_us)),
        (Bottleneck::HostCpu, host.filter(|_| !held && !mostly_idle)),
        (Bottleneck::HotKey, shape.skew.and(key_busy(facts, metrics))),
        (Bottleneck::Connections, busy.zip(shape.pool).map(|(busy, pool)| busy / pool as f64)),
        (Bottleneck::Workers, busy.map(|busy| busy / f64::from(facts.workers))),
    ]);
    let late =
        metrics.latencies.get("pacer-lag").and_then(|it| it.p99.or(it.max)) > Some(slo_us / 2.0);
    if late && limit.1 < Some(SATURATED) { (Bottleneck::Generator, None) } else { limit }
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
    let busy =
        resources.iter().filter_map(|(it, used)| Some((*it, used.filter(|used| *used >= BUSY)?)));
    let found = busy
        .clone()
        .find(|(_, used)| *used >= SATURATED)
        .or_else(|| busy.max_by(|a, b| a.1.total_cmp(&b.1)));
    found.map_or((Bottleneck::Slo, None), |(it, used)| (it, Some(used.min(1.0))))
}
