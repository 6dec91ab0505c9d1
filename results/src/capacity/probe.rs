//! Loads probes and evaluates them against the SLO. A probe is one trial of a capacity search, at
//! one arrival rate.

use std::path::Path;

use crate::capacity::bottleneck::{Limit, bottleneck, key_busy, median_us};
use crate::capacity::settings::{Settings, Shape};
use crate::check::checked_trial::{self, CheckError, RESULT_FILE, TRIAL_FILE};
use crate::check::trial_result::TrialMetrics;
use crate::check::trial_result::findings::counted_findings;
use crate::history::trial::TrialFacts;
use crate::http::hold::TracedHold;
use crate::http::record::{HttpRecord, SaleLog};
use crate::run::capacity::{Bottleneck, ProbeResult, ProbeSpec};
use crate::run::wording::LONGEST_US;

/// The file in a trial's folder that records the load of the probe.
pub const PROBE_FILE: &str = "probe.json";

/// The probe that a search needs next.
#[derive(Debug, Clone, PartialEq)]
#[non_exhaustive]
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
}

impl Probe {
    /// The mean time for which an operation kept its worker, in seconds.
    pub(super) fn service_time(&self) -> f64 {
        self.busy_workers / self.result.served_per_second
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
        let offered = metrics.offered;
        let in_time = service.map_or(0, |it| it.in_time);
        let met =
            in_time > 0 && offered.saturating_sub(in_time) <= offered / percentile.samples_needed();

        let latency = service.and_then(|it| it.response.at(percentile).or(it.response.max));
        Self {
            met,
            attainment: in_time as f64 / offered.max(1) as f64,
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

/// Loads the probes of the cell in `folder`, in order. Stops before the first one that is missing,
/// or that ended early without finding a violation.
pub(super) fn load(
    folder: &Path,
    settings: &Settings,
    shape: &Shape,
) -> Result<Vec<Probe>, CheckError> {
    let folders = (1..=u32::MAX).map(|trial| folder.join(trial.to_string()));
    let saved =
        folders.take_while(|it| it.join(PROBE_FILE).exists() && it.join(RESULT_FILE).exists());
    saved.map_while(|folder| load_one(&folder, settings, shape).transpose()).collect()
}

/// Loads the probe in the trial directory `folder`; `None` if it ended early without a violation.
fn load_one(
    folder: &Path,
    settings: &Settings,
    shape: &Shape,
) -> Result<Option<Probe>, CheckError> {
    let facts: TrialFacts = checked_trial::read(folder.join(TRIAL_FILE))?;
    let checked = checked_trial::load_result(folder)?;
    let violated = counted_findings(&checked, &facts.counted).any(|found| found.count > 0);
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

    let spec = checked_trial::read(folder.join(PROBE_FILE))?;
    let service = metrics.service;
    let backlog_grew = is_behind || service.is_some_and(|it| it.backlog_grew);
    let slo = SloResult::of(metrics, settings);
    let served = metrics.outcomes.granted as f64 + metrics.outcomes.refused as f64;
    let result = ProbeResult {
        trial: facts.trial,
        spec,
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
        bottleneck(&facts, metrics, shape, settings, unloaded)
    };

    let holds = metrics.latencies.iter().filter(|(name, _)| name.starts_with("hold"));
    Ok(Some(Probe {
        result,
        limit,
        busy_workers: service.map_or(0.0, |it| it.busy_workers),
        longest_hold_us: holds.filter_map(|(_, it)| it.max).fold(0.0, f64::max),
        hold_us: median_us(metrics, "hold.granted"),
        round_trip_us: median_us(metrics, "release.granted"),
        refused: metrics.outcomes.refused as f64 / metrics.offered.max(1) as f64,
        key_busy: key_busy(&facts, metrics),
        traced: unloaded.and_then(|unloaded| unloaded.hold.clone()),
    }))
}
