//! What an acquisition costs, over the trials of a cell.

use crate::check::trial_result::TrialMetrics;
use crate::run::Cost;

/// Divides each counter by the acquisitions in the period that it covers. That is the window for
/// the agents, and the time between two samples for the servers.
pub(super) fn cost(metrics: &[&TrialMetrics]) -> Cost {
    let locks = |seen: fn(&TrialMetrics) -> Option<u64>| {
        saturating_sum(metrics.iter().map(|f| seen(f).unwrap_or(f.grants)))
    };
    let in_window = locks(|f| f.locks);
    let between_samples = locks(|f| f.locks_seen);

    let per = |locks: u64, field: fn(&TrialMetrics) -> Option<u64>| {
        let sum = total(metrics, field)?;
        (locks > 0).then(|| sum as f64 / locks as f64)
    };
    let per_grant = |field| per(between_samples, field);

    // Drivers are sampled together with the servers.
    let has_driver = metrics.iter().any(|trial| trial.driver.is_some());
    let of_drivers =
        if has_driver { per(between_samples, |trial| trial.driver_cpu_us) } else { Some(0.0) };

    Cost {
        commands_per_grant: per_grant(|f| f.commands),
        bytes_per_grant: per_grant(|f| f.bytes),
        agent_cpu_us_per_grant: per(in_window, |f| f.agent_cpu_us)
            .zip(of_drivers)
            .map(|(agents, drivers)| agents + drivers),
        server_cpu_us_per_grant: per_grant(|f| f.server_cpu_us),
        syncs_per_grant: per_grant(|f| f.syncs),
        sync_us_per_grant: per_grant(|f| f.sync_us),
        watches_per_grant: per_grant(|f| f.watches),
    }
}

/// Requests per acquisition. Redis and PostgreSQL clients count their own requests. For ZooKeeper
/// and etcd, the server's command count is the request count. For a client library that runs in a
/// driver process, the servers count the requests. If `include_store` is set, the counts of the
/// servers include accesses to the protected resource, and are not used.
pub(super) fn round_trips(metrics: &[&TrialMetrics], include_store: bool) -> Option<f64> {
    if metrics.iter().any(|f| f.driver.is_some()) {
        if include_store {
            return None;
        }
        let acquisitions = total(metrics, |f| f.locks_seen).filter(|sum| *sum > 0)?;
        let requests = total(metrics, |f| f.server_requests)?;
        return Some(requests as f64 / acquisitions as f64);
    }

    let acquisitions = total(metrics, |f| f.requests.map(|(_, acquisitions)| acquisitions));
    let acquisitions = acquisitions.filter(|sum| *sum > 0)?;
    match total(metrics, |f| f.requests.map(|(requests, _)| requests))? {
        0 if include_store => None,
        0 => cost(metrics).commands_per_grant,
        requests => Some(requests as f64 / acquisitions as f64),
    }
}

/// The sum of `field` over all trials; `None` if there are none, or if any trial lacks the value.
pub(super) fn total(
    metrics: &[&TrialMetrics],
    field: fn(&TrialMetrics) -> Option<u64>,
) -> Option<u64> {
    metrics.iter().map(|f| field(f)).reduce(|sum, more| Some(sum?.saturating_add(more?))).flatten()
}

pub(super) fn saturating_sum(values: impl Iterator<Item = u64>) -> u64 {
    values.fold(0, u64::saturating_add)
}
