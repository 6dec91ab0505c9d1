//! The per-trial values for requests served, SLO attainment, utilisation, orders, releases,
//! deadlocks and fencing.

use super::cell_verdict::FENCE;
use crate::check::trial_result::TrialResult;
use crate::metrics::deadlocks::Deadlocks;
use crate::run::cell::CellHead;
use crate::run::queries::serving::{
    DEADLOCK_MEDIAN_US, DEADLOCKED_SHARE, DEADLOCKS, EXPIRIES, FENCED_OFF, ORDERS, PEAK_STATEMENTS,
    REBUILDS, REJECTED_ORDERS, RELEASES, RELEASES_NOT_HELD, REQUEST_LATENCIES, REQUEST_RATES,
    REQUESTS, RIGHT_RUNS, SERVED, SERVER_UTILISATION, SLICED, SLO_ATTAINMENT, STALE_US, UNORDERED,
    UPDATES, WORKER_UTILISATION, request_key,
};

/// The entries of one trial for `CellResult::per_trial`. Rates and utilisations need the whole
/// measurement window, so a partial trial has none.
pub(super) fn of_trial(result: &TrialResult) -> [(&'static str, Option<f64>); 8] {
    let figures = &result.figures;
    let offered = figures.offered as f64;
    let complete = if result.partial.is_none() { figures.service } else { None };
    let has_slo = figures.good.is_some() && figures.offered > 0;
    let releases = figures.service.and_then(|service| service.releases);

    [
        (SERVED, complete.and(figures.served_per_second())),
        (SLO_ATTAINMENT, if has_slo { figures.attainment() } else { None }),
        (REQUESTS, Some(offered)),
        (WORKER_UTILISATION, complete.and_then(|it| it.worker_utilisation)),
        (SERVER_UTILISATION, complete.and_then(|it| it.server_utilisation)),
        (ORDERS, complete.and(figures.sale).and_then(|sale| sale.orders_per_second)),
        (RELEASES, releases.map(|counts| counts.reported as f64)),
        (RELEASES_NOT_HELD, releases.map(|counts| counts.not_held as f64)),
    ]
}

/// The entries of one trial for deadlocks; none if the workload of `head` locks in a fixed order.
pub(super) fn deadlocks(head: &CellHead, result: &TrialResult) -> Vec<(&'static str, Option<f64>)> {
    if !head.can_deadlock() {
        return Vec::new();
    }

    let found = result.figures.service.and_then(|it| it.deadlocks);
    let counts = |it: Deadlocks| [it.detected, it.timed_out, it.expired, it.other];
    let counts =
        (0..).zip(DEADLOCKS).map(|(at, name)| (name, found.map(|it| counts(it)[at] as f64)));
    let median = (DEADLOCK_MEDIAN_US, found.and_then(|it| it.median_us));
    counts.chain([median, (DEADLOCKED_SHARE, found.map(|it| it.share))]).collect()
}

/// The entry of one trial for the accesses that fencing rejected. Only a cell with a SQL store
/// needs it: that store does not order accesses, so the cell has no `stale_writes` to carry the
/// count.
pub(super) fn fenced_off(
    head: &CellHead,
    result: &TrialResult,
) -> Option<(&'static str, Option<f64>)> {
    (head.has_database() && head.guard == FENCE)
        .then_some((FENCED_OFF, Some(result.figures.turned_away as f64)))
}

/// The entry that only a trial in slices has.
pub(super) fn sliced(result: &TrialResult) -> Option<(&'static str, Option<f64>)> {
    let count = result.figures.counts.get(SLICED)?;
    Some((SLICED, Some(*count as f64)))
}

/// The counts that only the trial of an application, a cache or a job has.
pub(super) fn of_workload(
    head: &CellHead,
    result: &TrialResult,
) -> Vec<(&'static str, Option<f64>)> {
    if head.waits_for_ticks() {
        let runs = result.figures.business.runs.unwrap_or_default();
        let all = runs.ticks as f64 + runs.missed as f64 + runs.doubled as f64;
        return vec![(RIGHT_RUNS, (all > 0.0).then(|| runs.ticks as f64 / all))];
    }

    let names: &[_] = if head.is_application() {
        &[UNORDERED, REJECTED_ORDERS, EXPIRIES, PEAK_STATEMENTS, UPDATES, STALE_US]
    } else if head.is_cache() {
        &[REBUILDS]
    } else {
        &[]
    };

    let count = |name| Some(*result.figures.counts.get(name)? as f64);
    names.iter().map(|name| (*name, count(*name))).collect()
}

/// The entries of one trial for the request with this `name`.
pub(super) fn of_request(
    name: &str,
    result: &TrialResult,
) -> impl Iterator<Item = (String, Option<f64>)> + use<> {
    let figures = &result.figures;

    // A rate needs the whole measurement window.
    let counts = result.partial.is_none().then_some(&figures.counts);
    let rates = REQUEST_RATES.map(|(metric, outcome)| {
        let count = counts.and_then(|counts| counts.get(&request_key(name, outcome.name())));
        (
            request_key(name, metric),
            count.map(|count| *count as f64 * 1e9 / figures.window_ns.max(1) as f64),
        )
    });

    let response = figures.latencies.get(&request_key(name, "response"));
    let latencies = REQUEST_LATENCIES.map(|(metric, percentile)| {
        (request_key(name, metric), response.and_then(|all| all.at(percentile)))
    });

    rates.into_iter().chain(latencies)
}
