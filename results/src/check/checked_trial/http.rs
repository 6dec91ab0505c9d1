//! The parts of checking a trial that differ for an application, whose history has no holds.

use std::path::Path;

use history::HistoryError;
use history::event::Outcome;
use history::http::hold::RequestCost;
use history::http::record::HttpRecord;
use history::http::request::{CONTROLLER, HttpRequest};
use history::trial::TrialFacts;

use crate::analysis::checker::History;
use crate::analysis::window::Window;
use crate::check::trial_result::TrialMetrics;
use crate::http::HttpTrial;
use crate::http::balance::{Anomaly, Balance};
use crate::metrics::latency::{Latencies, LatencyKind, LatencySet, Tag};
use crate::run::queries::serving::{
    EXPIRIES, PEAK_STATEMENTS, REJECTED_ORDERS, STALE_US, UNORDERED, UPDATES, request_key,
};
use crate::workload::sale::Sale;

/// Adds the trial with this `record` to `history`.
pub(super) fn attach(
    history: &mut History,
    record: HttpRecord,
    directory: &Path,
    facts: &TrialFacts,
) -> Result<(), HistoryError> {
    let trial = HttpTrial::read(directory, facts, record)?;
    history.http_trial = Some(trial.into());
    Ok(())
}

/// Counts successful requests in place of acquisitions, and removes the metrics that need those.
pub(super) fn measure(
    trial: &HttpTrial,
    window: Window<'_>,
    metrics: &mut TrialMetrics,
    latencies: &mut LatencySet,
) {
    let succeeded =
        trial.requests.iter().filter(|it| it.outcome == Outcome::Granted && it.op != CONTROLLER);
    metrics.grants = succeeded.filter(|it| window.holds(it.ended)).count() as u64;
    metrics.throughput = metrics.grants as f64 / window.seconds();
    remove_lock_metrics(metrics);

    let names = trial.record.invariants().into_iter().flat_map(|log| &log.requests);
    for (call, name) in (0..=u8::MAX).zip(names) {
        let requests = trial
            .requests
            .iter()
            .filter(|request| request.call == call && request.op != CONTROLLER);
        measure_request(name, requests, window, metrics);
    }

    measure_cache(trial, metrics);
    measure_sale(trial, window, metrics);
    if let Some(cost) = &trial.record.cost {
        add_cost(cost, metrics, latencies);
    }
}

/// Takes the round trips and the holds from the requests that ran alone before the load.
fn add_cost(cost: &RequestCost, metrics: &mut TrialMetrics, latencies: &mut LatencySet) {
    metrics.requests = cost.round_trips.map(|count| (count, 1));

    let tag = Tag::new(LatencyKind::Hold, Outcome::Granted);
    for hold_us in &cost.holds_us {
        latencies.record(tag, hold_us.saturating_mul(1_000));
    }
    metrics.latencies.extend(latencies.percentiles(tag).map(|it| (tag.to_string(), it)));
}

/// Removes the metrics that count acquisitions or are divided by their number.
fn remove_lock_metrics(metrics: &mut TrialMetrics) {
    metrics.locks = None;
    metrics.locks_seen = None;
    metrics.jain = None;
    metrics.availability = None;
    metrics.commands = None;
    metrics.bytes = None;
    metrics.server_cpu_us = None;
    metrics.syncs = None;
    metrics.sync_us = None;
    metrics.watches = None;
    metrics.agent_cpu_us = None;
    metrics.server_requests = None;
}

/// Sets a count that has no field in `TrialMetrics`.
fn set_count(metrics: &mut TrialMetrics, name: &str, count: u64) {
    metrics.counts.insert(name.to_owned(), count);
}

/// Adds the expiries and the updates of a cache, if the trial has them.
fn measure_cache(trial: &HttpTrial, metrics: &mut TrialMetrics) {
    if let Some(log) = trial.record.cache() {
        set_count(metrics, EXPIRIES, log.epochs(trial.expired_item_requests()).count() as u64);
        set_count(metrics, PEAK_STATEMENTS, log.peak_statements);
    }

    if let Some(updates) = trial.record.updates() {
        let acknowledged = updates.all.iter().filter_map(|update| update.acknowledged).count();
        set_count(metrics, UPDATES, acknowledged as u64);
        if acknowledged > 0 {
            let stale_us =
                updates.stalest(trial.expired_item_requests()).map_or(0, |read| read.age / 1_000);
            set_count(metrics, STALE_US, stale_us);
        }
    }
}

/// Adds the results of a sale, if the trial is one and its rows could be read.
fn measure_sale(trial: &HttpTrial, window: Window<'_>, metrics: &mut TrialMetrics) {
    if trial.record.sale().is_none_or(|log| log.rows.is_none()) {
        return;
    }

    set_count(metrics, UNORDERED, trial.total(Balance::unordered));
    set_count(metrics, REJECTED_ORDERS, trial.total(|it| it.rejected_orders));
    let retries = trial.requests.iter().filter(|it| it.is_retry && window.holds(it.sent)).count();
    metrics.sale = Some(Sale {
        retries: Some(retries as u64),
        sold: trial.total(|it| it.orders),
        rounds: trial.balances.len() as u64,
        orders_per_second: Some(metrics.throughput),
        undersold: trial.total(Balance::undersold),
        duplicates: trial.total(|it| it.count(Anomaly::DuplicateOrder)),
        ..Sale::default()
    });
}

/// Adds the outcomes and the response time of the `requests` with this `name`.
fn measure_request<'a>(
    name: &str,
    requests: impl Iterator<Item = &'a HttpRequest>,
    window: Window<'_>,
    metrics: &mut TrialMetrics,
) {
    let mut counts = [0; Outcome::ALL.len()];
    let mut latencies = Latencies::new();
    for request in requests {
        if window.holds(request.ended) {
            counts[request.outcome as usize] += 1;
        }

        let scheduled = request.sent.saturating_sub(u64::from(request.lead_us) * 1_000);
        if request.succeeded() && window.holds(scheduled) {
            latencies.record(request.ended.saturating_sub(scheduled));
        }
    }

    let keys = Outcome::ALL.map(|outcome| request_key(name, outcome.name()));
    metrics.counts.extend(keys.into_iter().zip(counts));
    metrics.latencies.insert(request_key(name, "response"), latencies.percentiles());
}
