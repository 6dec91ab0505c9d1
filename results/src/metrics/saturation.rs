//! Detects whether something other than the lock was the bottleneck of a trial.

use history::trial::{AgentFacts, TrialFacts, WITNESS};
use text::message::text;

use crate::analysis::window::Window;
use crate::stats::percentiles::Percentiles;

/// The utilisation at which a resource, such as a core or a key, counts as saturated.
pub(crate) const SATURATED: f64 = 0.9;
/// The highest acceptable p99 of the delay between an operation's scheduled start and its dispatch,
/// in microseconds. Beyond it, latencies measure the load generator instead of the lock.
pub(crate) const LAG_MAX_US: f64 = 10_000.0;
/// The minimum fraction of scheduled operations that must have started.
const BEGUN_MIN: f64 = 0.99;
const NANOS_PER_MICRO: f64 = 1e3;

/// The reasons why the load generator was saturated; empty if it was not.
///
/// An agent (load process) runs one thread per application instance, so it is saturated at 90% of
/// one core per instance. A machine with fewer cores than instances saturates earlier, which
/// [`machine`] detects.
pub(crate) fn generator(
    facts: &TrialFacts,
    window: Window<'_>,
    begun: u64,
    lag: Option<&Percentiles>,
) -> Vec<String> {
    let mut reasons: Vec<_> = facts.agents.iter().filter_map(|it| agent(it, window)).collect();
    if let Some(lag) = lag.and_then(|lag| lag.p99).filter(|lag| *lag > LAG_MAX_US) {
        reasons.push(text!("saturated-pacer-lag", count = format_args!("{:.1}", lag / 1e3)));
    }

    // Operations assigned to a dead agent never start, which is not saturation.
    let all_alive = !facts.agents.iter().any(AgentFacts::gone);
    let missed = |scheduled: &u64| all_alive && (begun as f64) < BEGUN_MIN * *scheduled as f64;
    if let Some(scheduled) = facts.scheduled.filter(missed) {
        reasons.push(text!("saturated-not-started", count = begun, count_scheduled = scheduled));
    }
    reasons
}

/// Why one agent was saturated, if it was.
pub(crate) fn agent(agent: &AgentFacts, window: Window<'_>) -> Option<String> {
    let used = cores(agent.cpu_us?, window.length());
    let threads = agent.histories.len().max(1) as f64;
    (used >= SATURATED * threads).then(|| {
        text!(
            "saturated-agent",
            count_agent = agent.agent,
            count = format_args!("{used:.2}"),
            count_cores = threads
        )
    })
}

/// Whether the single-threaded Redis that stores the protected resource (`witness`) was saturated;
/// `None` if unknown.
pub(crate) fn witness(facts: &TrialFacts, window: Window<'_>) -> Option<bool> {
    let cpu = facts.servers.get(WITNESS)?.cpu_us?;
    Some(cores(cpu, window.counted()) >= SATURATED)
}

/// Whether a host with this CPU utilisation was saturated.
pub fn host(percent: Option<u64>) -> bool {
    percent.is_some_and(|percent| percent as f64 / 100.0 >= SATURATED)
}

/// The mean number of cores in use, given `cpu_us` of CPU time within `window_ns`.
pub(crate) fn cores(cpu_us: u64, window_ns: u64) -> f64 {
    cpu_us as f64 * NANOS_PER_MICRO / window_ns.max(1) as f64
}

/// A message if the agents, which together used `cpu_us` within `window_ns`, saturated a machine
/// with `available` cores; `None` otherwise.
pub(crate) fn machine(
    cpu_us: Option<u64>,
    window_ns: u64,
    available: Option<f64>,
) -> Option<String> {
    let used = cores(cpu_us?, window_ns);
    let available = available?;
    (used >= SATURATED * available).then(|| {
        text!("saturated-machine", count = format_args!("{used:.2}"), count_cores = available)
    })
}
