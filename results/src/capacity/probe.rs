//! Loads probes and evaluates them against the SLO. A probe is one trial of a capacity search, at
//! one arrival rate.

use std::path::Path;

use history::http::hold::TracedHold;
use history::http::record::{HttpRecord, SaleLog};
use history::instruments::samples::{Owner, Quantity};
use history::trial::{Check, TrialFacts};
use history::trial_files::PROBE_FILE;

use crate::capacity::limit::Limit;
use crate::capacity::offline::request::Costs;
use crate::check::checked_trial::{self, CheckError, RESULT_FILE};
use crate::check::trial_result::TrialMetrics;
use crate::metrics::account::Account;
use crate::run::capacity::{Bottleneck, ProbeResult, ProbeSpec, Stage};
use crate::run::cell::CellHead;
use crate::run::scenario::search::{Searched, Settings};
use crate::run::wording::LONGEST_US;

/// The fewest handoffs whose median is used.
const HANDOFFS_MIN: u64 = 3;

/// The probe that a search needs next.
#[derive(Debug, Clone, PartialEq)]
pub struct NextProbe {
    /// Its load.
    pub spec: ProbeSpec,
    /// The workload option that this probe overrides, and its new value.
    pub option: Option<(String, serde_json::Value)>,
}

impl From<ProbeSpec> for NextProbe {
    fn from(spec: ProbeSpec) -> Self {
        Self { spec, option: None }
    }
}

/// A saved probe, with the measurements that explain its result.
pub(super) struct Probe {
    pub(super) result: ProbeResult,
    pub(super) limit: Limit,
    /// Where its time went; `None` if it was last checked by 0.4.0 or earlier.
    pub(super) account: Option<Account>,
    /// The mean number of workers that had an operation in progress.
    pub(super) busy_workers: f64,
    pub(super) longest_hold_us: f64,
    /// The median hold time.
    pub(super) hold_us: f64,
    /// The median release latency, which approximates one round trip.
    pub(super) round_trip_us: f64,
    /// The share of offered operations that the workload rejected.
    pub(super) refused: f64,
    /// The utilisation of the busiest key.
    pub(super) key_busy: Option<f64>,
    /// What an application does under its lock, as traced without load.
    pub(super) traced: Option<TracedHold>,
    /// What an offline replay needs; `None` after a violation, or without exclusive holds.
    pub(super) costs: Option<Costs>,
    /// The most connections to the lock's servers.
    pub(super) connections: Option<u64>,
}

impl Probe {
    /// Whether it had neither a violation nor orders that fell behind, which no account shows.
    pub(super) const fn was_only_slow(&self) -> bool {
        !matches!(self.limit.bottleneck, Bottleneck::Violation | Bottleneck::OrderQueue)
    }
}

/// How the response times of a probe compare with the SLO.
struct SloResult {
    met: bool,
    /// The share of the offered operations that were served in time.
    attainment: f64,
    /// The response time at the percentile of the SLO. `None` if it was clipped, or if it is within
    /// the SLO although the probe missed that.
    latency_us: Option<f64>,
}

impl SloResult {
    fn of(metrics: &TrialMetrics, settings: &Settings) -> Self {
        let percentile = settings.percentile();
        let service = metrics.service;
        let attainment = metrics.attainment().unwrap_or(0.0);
        let met = attainment > 0.0 && !percentile.is_missed_by(1.0 - attainment);

        let latency = service.and_then(|it| it.response.at(percentile).or(it.response.max));
        Self {
            met,
            attainment,
            latency_us: latency.filter(|it| *it < LONGEST_US && (met || *it > settings.slo_us)),
        }
    }
}

/// Whether the orders of `sale` were stored later than without load, by more than 2% of the window.
fn fell_behind(sale: &SaleLog, window_ns: u64) -> bool {
    sale.unloaded
        .as_ref()
        .is_some_and(|unloaded| sale.lag_us > Some(unloaded.lag_us + window_ns / 1_000 / 50))
}

/// The longest time for which one lock may have been held.
fn longest_hold_us(facts: &TrialFacts, metrics: &TrialMetrics) -> f64 {
    let longest = |step: &str| {
        let by_outcome = metrics.latencies.iter().filter(|(name, _)| name.starts_with(step));
        by_outcome.filter_map(|(_, it)| it.max).fold(0.0, f64::max)
    };

    // A transfer holds its first lock while it waits for the second.
    let has_two_locks = facts.checks.contains(&Check::Balance);
    longest("hold") + if has_two_locks { longest("wait") } else { 0.0 }
}

/// Loads the probes of the cell in `folder`, in order. Stops before the first one that is missing,
/// or that ended early without finding a violation.
pub(super) fn load(
    folder: &Path,
    settings: &Settings,
    head: &CellHead,
) -> Result<Vec<Probe>, CheckError> {
    let searched = Searched::of_cell(head);
    let folders = (1..=u32::MAX).map(|trial| folder.join(trial.to_string()));
    let saved =
        folders.take_while(|it| it.join(PROBE_FILE).exists() && it.join(RESULT_FILE).exists());
    saved.map_while(|folder| load_one(&folder, settings, &searched).transpose()).collect()
}

/// Loads the probe in the trial directory `folder`; `None` if it ended early without a violation.
fn load_one(
    folder: &Path,
    settings: &Settings,
    searched: &Searched,
) -> Result<Option<Probe>, CheckError> {
    let facts = checked_trial::read_facts(folder)?;
    let checked = checked_trial::load_result(folder)?;
    let violated = checked.counted_findings(&facts.counted).any(|found| found.count > 0);
    if checked.partial.is_some() && !violated {
        return Ok(None);
    }

    let metrics = &checked.figures;
    let record = HttpRecord::of_trial(folder);
    let sale = record.as_ref().and_then(HttpRecord::sale);
    let unloaded = sale.and_then(|sale| sale.unloaded.as_ref());
    let is_behind = sale.is_some_and(|sale| fell_behind(sale, metrics.window_ns))
        || record
            .iter()
            .filter_map(HttpRecord::invariants)
            .any(|log| log.lag_us > Some(log.settle_us));

    let spec: ProbeSpec = checked_trial::read(folder.join(PROBE_FILE))?;
    let is_steady = matches!(spec.stage, Stage::Calibration | Stage::ClosedLoop);
    let multiple = if is_steady { None } else { searched.scale_at(spec.rate) };

    // Response times may rise with the curve of a replay or a crowd, as long as they meet the SLO.
    let service = metrics.service;
    let is_incomplete =
        metrics.period.as_deref().is_some_and(|it| it.incomplete && it.weighted.is_some());
    let backlog_grew = is_behind
        || is_incomplete
        || multiple.is_none() && service.is_some_and(|it| it.backlog_grew);
    let slo = SloResult::of(metrics, settings);
    let served = metrics.outcomes.granted as f64 + metrics.outcomes.refused as f64;
    let result = ProbeResult {
        trial: facts.trial,
        spec,
        scale: multiple,
        offered: metrics.offered,
        served_per_second: served * 1e9 / metrics.window_ns.max(1) as f64,
        attainment: slo.attainment,
        latency_us: slo.latency_us,
        backlog_grew,
        violated,
        passed: slo.met && !backlog_grew && !violated,
    };

    let limit = if violated {
        Limit::unmeasured(Bottleneck::Violation)
    } else if is_behind {
        Limit::unmeasured(Bottleneck::OrderQueue)
    } else {
        metrics.time_account.as_deref().map_or(Limit::unmeasured(Bottleneck::Slo), Limit::of)
    };

    Ok(Some(Probe {
        result,
        limit,
        account: metrics.time_account.as_deref().cloned(),
        busy_workers: service.map_or(0.0, |it| it.busy_workers),
        longest_hold_us: longest_hold_us(&facts, metrics),
        hold_us: median_us(metrics, "hold.granted"),
        round_trip_us: median_us(metrics, "release.granted"),
        refused: metrics.outcomes.refused as f64 / metrics.offered.max(1) as f64,
        key_busy: key_busy(&facts, metrics),
        traced: unloaded.and_then(|unloaded| unloaded.hold.clone()),
        costs: if violated { None } else { costs(metrics) },
        connections: connections(metrics),
    }))
}

fn connections(metrics: &TrialMetrics) -> Option<u64> {
    let lines = metrics.over_time.as_deref()?.chart.resources.iter();
    let lines =
        lines.filter(|it| it.owner == Owner::Server && it.quantity == Quantity::Connections);
    lines.filter(|it| it.name != "witness").flat_map(|it| &it.values).flatten().max().copied()
}

/// The costs of a request beside its work; `None` unless the keys had one holder at a time.
fn costs(metrics: &TrialMetrics) -> Option<Costs> {
    let account = metrics.time_account.as_deref().filter(|it| it.busiest_key.is_some())?;
    let evidence = &account.evidence;
    let acquire_us = evidence.acquire?.typical_us;
    let release_us = evidence.release?.typical_us;

    let measured = metrics.latencies.get("hand-over").filter(|it| it.count >= HANDOFFS_MIN);
    let handoff_us = measured.and_then(|it| it.p50).unwrap_or(release_us + acquire_us);
    Some(Costs {
        acquire_ns: Costs::nanos(acquire_us),
        round_trips_ns: Costs::nanos(evidence.accesses.map_or(0.0, |it| it.typical_us)),
        handoff_ns: Costs::nanos(handoff_us),
        release_ns: Costs::nanos(release_us),
        unlocked_ns: Costs::nanos(evidence.running.unlocked_calls_us()),
    })
}

/// The utilisation of the busiest key. It is not measured for shared locks and semaphores, so there
/// it is estimated from the number of waiters and holders.
fn key_busy(facts: &TrialFacts, metrics: &TrialMetrics) -> Option<f64> {
    if let Some(split) = metrics.time_split.filter(|it| it.work > 0.0) {
        return Some(1.0 - split.idle);
    }
    if let Some(application) =
        metrics.time_account.as_deref().and_then(|it| it.evidence.application)
    {
        return application.key_busy;
    }

    let holds = metrics.latencies.get("hold.granted")?.count as f64;
    let turn_us = median_us(metrics, "hold.granted") + 2.0 * median_us(metrics, "release.granted");
    let holders = holds * turn_us * 1e3 / metrics.window_ns.max(1) as f64;
    let keys = f64::from(facts.keys.max(1));
    let permits = facts.permits().map(|limit| holders / keys / f64::from(limit));

    // An M/M/1 queue with utilisation u has u² / (1 - u) waiters on average. Solve that for u.
    let waiters = (metrics.service?.busy_workers - holders).max(0.0) / keys;
    let queue = ((waiters * (waiters + 4.0)).sqrt() - waiters) / 2.0;
    Some(queue.max(permits.unwrap_or(0.0)).min(1.0))
}

/// The median of a latency; 0 without samples.
fn median_us(metrics: &TrialMetrics, latency: &str) -> f64 {
    metrics.latencies.get(latency).and_then(|it| it.p50.or(it.max)).unwrap_or(0.0)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::check::checked_trial::scripted::{facts, holder, measure};
    use crate::check::over_time::terms::UserTerms;

    #[test]
    fn a_transfer_holds_its_first_lock_while_it_waits_for_the_second() {
        let ops = [holder(0, 30, 50)];
        let metrics = measure(&ops, &facts(&ops, 100), &UserTerms::default());
        let longest_ms = |check| {
            let facts = TrialFacts { checks: vec![check], ..facts(&ops, 100) };
            format!("{:.0}", longest_hold_us(&facts, &metrics) / 1e3)
        };
        assert_eq!([Check::MutualExclusion, Check::Balance].map(longest_ms), ["20", "50"]);
    }
}
