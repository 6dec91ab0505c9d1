//! Whether something else than the lock was the limit of a trial.

use crate::analysis::window::Window;
use crate::history::trial::{AgentFacts, TrialFacts};
use crate::stats::percentiles::Percentiles;

/// From this share of a core on, whoever uses it is the limit.
const BUSY: f64 = 0.9;
/// A pacer whose lag exceeds this at p99 measures itself, microseconds.
pub(crate) const LAG_MAX_US: f64 = 10_000.0;
/// At least this share of the schedule has to be begun.
const BEGUN_MIN: f64 = 0.99;
const NANOS_PER_MICRO: f64 = 1e3;

/// Why the load generator was saturated, one reason each; empty if it was not.
///
/// Each instance has one thread, so an agent is busy when it uses nine tenths of one core per instance. A machine with
/// fewer cores than instances is busy before that: [`cores`] judges it.
pub(crate) fn generator(
    facts: &TrialFacts,
    window: Window,
    begun: u64,
    lag: Option<&Percentiles>,
) -> Vec<String> {
    let mut reasons: Vec<_> = facts.agents.iter().filter_map(|it| agent(it, window)).collect();
    if let Some(lag) = lag.and_then(|lag| lag.p99).filter(|lag| *lag > LAG_MAX_US) {
        reasons.push(format!("pacer-lag p99 was {:.1}ms", lag / 1e3));
    }
    // What fell to an agent after its end was nobody's to begin.
    let whole = !facts.agents.iter().any(AgentFacts::gone);
    let missed = |scheduled: &u64| whole && (begun as f64) < BEGUN_MIN * *scheduled as f64;
    if let Some(scheduled) = facts.scheduled.filter(missed) {
        reasons.push(format!("only {begun} of {scheduled} scheduled operations were started"));
    }
    reasons
}

/// Why one agent was saturated, if it was.
pub(crate) fn agent(agent: &AgentFacts, window: Window) -> Option<String> {
    let (used, threads) =
        (cores(agent.cpu_us?, window.length()), agent.histories.len().max(1) as f64);
    (used >= BUSY * threads)
        .then(|| format!("agent {} used {used:.2} of {threads} cores", agent.agent))
}

/// Whether the witness was saturated: it is single-threaded. `None` if nobody can tell.
pub(crate) fn witness(facts: &TrialFacts, window: Window) -> Option<bool> {
    let cpu = facts.servers.get("witness")?.cpu_us?;
    Some(cores(cpu, window.length()) >= BUSY)
}

/// Whether a host with this CPU utilisation was saturated.
pub(crate) fn host(percent: Option<u64>) -> bool {
    percent.is_some_and(|percent| percent as f64 / 100.0 >= BUSY)
}

/// How many cores `cpu_us` of CPU time are, spent within `window_ns`.
pub(crate) fn cores(cpu_us: u64, window_ns: u64) -> f64 {
    cpu_us as f64 * NANOS_PER_MICRO / window_ns.max(1) as f64
}

/// Why agents that used `cpu_us` within `window_ns` were saturated on a machine with `available` cores, if they were.
pub(crate) fn machine(
    cpu_us: Option<u64>,
    window_ns: u64,
    available: Option<f64>,
) -> Option<String> {
    let (used, available) = (cores(cpu_us?, window_ns), available?);
    (used >= BUSY * available).then(|| format!("agents used {used:.2} of {available} cores"))
}
