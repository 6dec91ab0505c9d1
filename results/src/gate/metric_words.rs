//! Descriptions of the gate metrics, for `lockbench list gates` and `lockbench explain`.

use crate::run::latency::Latency;
use crate::run::meanings;
use crate::run::metric::Metric;

/// The description of a gate metric, or of a name pattern such as `KIND.trials`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MetricWord {
    /// The name or pattern.
    pub name: &'static str,
    /// Its meaning, with an example.
    pub summary: String,
}

/// Describes every gate metric except the individual violation kinds, each of which is a metric
/// too.
pub fn metric_words() -> Vec<MetricWord> {
    let word = |(name, meaning, example): (_, &str, &str)| MetricWord {
        name,
        summary: format!("{}: {example}", meaning.trim_end_matches('.')),
    };
    let latencies = Latency::ALL.map(|latency| {
        let example = match latency {
            // These latencies have few samples, so only the maximum is always available.
            Latency::Recovery | Latency::LossNotice => format!("{}.max <= 5s", latency.name()),
            _ => format!("{}.p99 < 80ms", latency.name()),
        };
        word((latency.name(), meanings::latency(latency), &example))
    });
    SINGLE.into_iter().map(word).chain(latencies).collect()
}

/// The name of every metric that gates and trends accept.
pub fn metric_names() -> Vec<String> {
    Metric::names()
}

/// Whether gates and trends accept the metric `name`.
pub fn is_metric(name: &str) -> bool {
    Metric::named(name).is_some()
}

/// The name under which `metric` is explained: `response` for `response.p99`, `leak` for
/// `leak.trials`.
pub fn explained_as(metric: &str) -> Option<&str> {
    let (name, _) = metric.split_once('.')?;
    Metric::named(metric).map(|_| name)
}

/// The name, the meaning and an example of each metric that is not a single latency.
const SINGLE: [(&str, &str, &str); 23] = [
    ("violations", "violations of all kinds that count for the cell", "violations == 0"),
    ("KIND", "violations of one kind, such as mutual-exclusion or oversell", "oversell == 0"),
    (
        "KIND.trials",
        "trials with a violation of this kind, or of any counted kind (violations.trials)",
        "mutual-exclusion.trials >= 9",
    ),
    (
        "exposures",
        "opportunities for a violation; used in `where`, so that a cell with fewer has no data",
        "violations == 0 where exposures >= 1000",
    ),
    (
        "damage",
        "data anomalies in the protected resource, regardless of overlaps",
        "damage == 0 where guard == cas",
    ),
    (
        "double-grants",
        "overlaps in which the service granted the lock twice; excludes holders that ran past their lease or session",
        "double-grants == 0",
    ),
    (
        "outage",
        "the longest time in which some key or instance had requests and was not served under a server fault; under isolate-leader, on the majority side. Cells without such a fault are left out",
        "outage < 5s where fault == kill-leader",
    ),
    ("served", meanings::SERVED, "served >= 800/s"),
    ("slo-attainment", meanings::SLO_ATTAINMENT, "slo-attainment >= 99%"),
    ("throughput", meanings::THROUGHPUT, "throughput >= 800/s"),
    (
        "capacity",
        "the highest arrival rate within the SLO, as `lockbench capacity` finds it",
        "capacity >= 5000/s",
    ),
    ("goodput", meanings::GOODPUT, "goodput >= 95%"),
    (
        "cost.round-trips",
        "requests to all lock servers per acquisition, or of an application to all its servers per request",
        "cost.round-trips +5% versus baseline baselines/main",
    ),
    ("cost.commands", meanings::COMMANDS, "cost.commands <= 5"),
    (
        "error-share",
        "share of operations that ended with an error or an unknown outcome, or whose release failed",
        "error-share < 0.1%",
    ),
    ("timeout-share", meanings::TIMEOUT_SHARE, "timeout-share < 1%"),
    ("stall.max", meanings::STALL, "stall.max < 2s"),
    ("missed-ticks", "ticks of a scheduled job for which no run took effect", "missed-ticks == 0"),
    (
        "new-defects",
        "defects that an audit finds in the lock or the application, and not in the base variant; `run` then audits both",
        "new-defects == 0",
    ),
    (
        "growth.client-memory",
        "memory that drivers or an application keep, per 1,000 acquisitions or requests",
        "growth.client-memory < 100kB",
    ),
    (
        "growth.connections",
        "connections that a managed server gains, per 1,000 acquisitions or requests",
        "growth.connections < 1",
    ),
    (
        "growth.server-objects",
        "keys, subscriptions, znodes or watches that a managed server gains, per 1,000 acquisitions or requests",
        "growth.server-objects < 1",
    ),
    (
        "LATENCY.PERCENTILE",
        "one of the latencies response, wait, hold, release (of granted operations), pacer-lag, queue, hand-over, recovery, loss-notice, at p50, p90, p95, p99, p999 or max",
        "response.p99 < 80ms",
    ),
];

#[cfg(test)]
mod tests {
    use history::verdict::ViolationKind;

    use super::*;

    #[test]
    fn every_metric_of_a_gate_is_explained() {
        let words = metric_words();
        for name in metric_names() {
            let base = explained_as(&name).unwrap_or(&name);
            let kind = ViolationKind::ALL.into_iter().any(|kind| kind.name() == base);
            let known = |base| words.iter().any(|word| word.name == base);
            assert!(kind || known(base) || known(&name), "{name}");
        }
    }
}
