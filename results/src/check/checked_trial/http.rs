//! The parts of checking a trial that differ for an application, whose history has no holds.

use std::path::Path;

use crate::analysis::checker::History;
use crate::analysis::window::Window;
use crate::check::trial_result::TrialMetrics;
use crate::history::HistoryError;
use crate::history::event::Outcome;
use crate::history::trial::TrialFacts;
use crate::http::HttpTrial;
use crate::http::balance::{Anomaly, Balance};
use crate::http::record::HttpRecord;
use crate::http::request::{CONTROLLER, HttpRequest};
use crate::metrics::latency::Latencies;
use crate::run::extension::serving::{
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
    history.encounters.http_trial = Some(trial.into());
    Ok(())
}

/// Counts successful requests in place of acquisitions, and removes the metrics that need those.
pub(super) fn measure(trial: &HttpTrial, facts: &TrialFacts, figures: &mut TrialMetrics) {
    let window = Window::new(facts.window_start, facts.window_end);
    let sold =
        trial.requests.iter().filter(|it| it.outcome == Outcome::Granted && it.op != CONTROLLER);
    figures.grants = sold.filter(|it| window.holds(it.ended)).count() as u64;
    figures.throughput = figures.grants as f64 / window.seconds();
    (figures.locks, figures.locks_seen) = (None, None);
    (figures.jain, figures.availability) = (None, None);
    (figures.commands, figures.bytes, figures.server_cpu_us) = (None, None, None);
    (figures.syncs, figures.sync_us, figures.watches) = (None, None, None);
    (figures.agent_cpu_us, figures.server_requests) = (None, None);
    for (call, name) in
        (0..=u8::MAX).zip(trial.record.invariants().iter().flat_map(|log| &log.requests))
    {
        let own = trial
            .requests
            .iter()
            .filter(|request| request.call == call && request.op != CONTROLLER);
        measure_request(name, own, window, figures);
    }
    let mut count = |name: &str, count| {
        figures.activity.get_or_insert_default().counts.insert(name.to_owned(), count);
    };
    if let Some(log) = trial.record.cache() {
        count(EXPIRIES, log.epochs(&trial.requests).count() as u64);
        count(PEAK_STATEMENTS, log.peak_statements);
    }
    if let Some(updates) = trial.record.updates() {
        let acknowledged = updates.all.iter().filter_map(|update| update.acknowledged).count();
        count(UPDATES, acknowledged as u64);
        if acknowledged > 0 {
            count(STALE_US, updates.stalest(&trial.requests).map_or(0, |read| read.age / 1_000));
        }
    }
    if trial.record.sale().is_none_or(|log| log.rows.is_none()) {
        return;
    }
    count(UNORDERED, trial.total(Balance::unordered));
    count(REJECTED_ORDERS, trial.total(|it| it.rejected_orders));
    figures.sale = Some(Sale {
        sold: trial.total(|it| it.orders),
        rounds: trial.balances.len() as u64,
        orders_per_second: Some(figures.throughput),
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
    figures: &mut TrialMetrics,
) {
    let mut counts = [0; Outcome::ALL.len()];
    let mut latencies = Latencies::new();
    for request in requests {
        counts[request.outcome as usize] += u64::from(window.holds(request.ended));
        let scheduled = request.sent.saturating_sub(u64::from(request.lead_us) * 1_000);
        if request.succeeded() && window.holds(scheduled) {
            latencies.record(request.ended.saturating_sub(scheduled));
        }
    }
    let keys = Outcome::ALL.map(|outcome| request_key(name, outcome.name()));
    figures.activity.get_or_insert_default().counts.extend(keys.into_iter().zip(counts));
    figures.latencies.insert(request_key(name, "response"), latencies.percentiles());
}
