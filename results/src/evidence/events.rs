//! Whether what a metric needs has happened in a cell. Each function returns `None` if it has, and
//! otherwise says what is missing.

use text::message::text;

use crate::metrics::periodic::Coverage;
use crate::run::CellResult;
use crate::run::metric::Metric;
use crate::run::queries::serving::{REBUILDS, UPDATES};
use crate::run::scenario::choice::{ChoiceTest, ISOLATIONS_MIN, Incident};
use crate::run::wording::{percentage, setting};

/// Whether the requests that were read from a capture are those of its clients.
pub fn misread_capture(cell: &CellResult) -> Option<String> {
    Some(cell.head.options.traffic.as_ref()?.misreading()?.message())
}

/// Whether the window had the work that the lock exists for. Cache hits and rejections are fast with
/// any lock.
pub fn missing_work(cell: &CellResult) -> Option<String> {
    let outcomes = cell.outcomes?;
    if outcomes.total() > 0 && outcomes.total() == outcomes.cancelled {
        return Some(text!("metric-nothing-ended"));
    }

    missing_event(cell)
        .or_else(|| cell.period.as_deref()?.incomplete.then(|| text!("metric-episode-incomplete")))
}

fn missing_event(cell: &CellResult) -> Option<String> {
    let outcomes = cell.outcomes?;
    if cell.head.is_cache() {
        // A cell without that count has only its misses, which may be the end of a cold start.
        let rebuilds = cell.trial_total(REBUILDS).or(cell.cache.map(|cache| cache.missed));
        if [rebuilds, cell.trial_total(UPDATES)].into_iter().flatten().any(|count| count > 0) {
            return None;
        }
        let option = if cell.head.is_application() { "every" } else { "expire-after" };
        return Some(text!("metric-no-expiry", option));
    }

    if outcomes.granted > 0 || cell.rejected() == 0 {
        None
    } else if cell.admission.is_some() {
        Some(text!("metric-no-admission"))
    } else if cell.business.runs.is_some() {
        Some(text!("metric-no-tick"))
    } else if cell.sale.is_some() {
        Some(text!("metric-no-sale"))
    } else {
        Some(text!("metric-all-rejected"))
    }
}

/// Whether a count of no `anomalies` is more than luck. It is not if a fault gave a key two holders,
/// and the lock is all that protects the data.
pub(super) fn harmless_overlap(cell: &CellResult, anomalies: f64) -> Option<String> {
    let relies_on_lock =
        cell.counted.iter().any(|kind| kind.is_overlap()) && !cell.head.has_strict_isolation();
    if anomalies > 0.0 || !cell.head.has_fault() || !relies_on_lock {
        return None;
    }

    // A caller that checks its lease can notice an overrun, but never a double grant. A job can have
    // moved on to its next tick by then.
    let unnoticed = if cell.head.caller == "naive" && !cell.asks_within_lease() {
        cell.overlaps()?.count
    } else {
        cell.causes()?.double_grants.count
    };
    (unnoticed > 0).then(|| text!("metric-overlap-without-writes"))
}

pub(super) fn short_series(cell: &CellResult) -> Option<String> {
    let count = cell.injections?.proved;
    let is_series = cell.head.options.choose? == ChoiceTest::Held(Incident::BackToBack);
    (is_series && count < ISOLATIONS_MIN.into())
        .then(|| text!("metric-few-isolations", count, count_min = ISOLATIONS_MIN))
}

/// Whether a longer window would give the same result. It would not if a constant load needs more time
/// than a key has, and no timeouts have begun to shed it.
pub(super) fn growing_backlog(cell: &CellResult) -> Option<String> {
    let key = cell.time_account.as_deref()?.busiest_key.filter(|key| key.work > 0.0)?;

    // Round trips and handoffs come on top of the work.
    let needed = key.demand? * key.busy() / key.work;
    (needed > 1.0 && cell.head.has_steady_load() && cell.timeouts() == 0)
        .then(|| text!("metric-backlog-grows", count = percentage(needed)))
}

pub(super) fn hidden_timeouts(cell: &CellResult) -> Option<String> {
    if cell.timeouts() > 0 || cell.head.reports_timeouts() {
        None
    } else if cell.head.is_application() {
        Some(text!("metric-no-busy-rule"))
    } else {
        Some(text!("metric-never-times-out"))
    }
}

/// Whether the probes of a search could have shown a violation. A rate at which no two clients meet
/// is still a capacity.
pub(super) fn unchecked_probes(cell: &CellResult) -> Option<String> {
    if cell.uncontended { None } else { Metric::Violations.doubt(cell) }
}

/// Whether a metric that is not weighted is that of the real period.
pub(super) fn staged_events(cell: &CellResult) -> Option<String> {
    let staged = cell
        .period
        .as_deref()
        .filter(|it| it.weighted.is_some() || matches!(it.coverage, Coverage::Closer { .. }))?;
    Some(text!("metric-not-weighted", period = setting(staged.period_us as f64)))
}

/// Whether every trial had a tick after another, which the first could have blocked, and saw the job recover.
pub(super) fn single_tick(cell: &CellResult) -> Option<String> {
    let runs = cell.business.runs?;
    let Some(period) = cell.period.as_deref() else {
        return Some(text!("metric-last-ticks-unknown"));
    };
    if period.incomplete {
        return Some(text!("metric-episode-incomplete"));
    }
    let due = runs.ticks.saturating_add(runs.missed);
    (due < 2 * u64::from(cell.trials)).then(|| text!("metric-single-tick"))
}
