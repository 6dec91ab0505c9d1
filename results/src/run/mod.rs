//! `run.json`, the machine-readable result of a run.
//!
//! Durations are in microseconds, rates per second, and shares between 0 and 1. A value that was
//! not measured is `null`, never 0. Fields are added but never renamed. The JSON Schema is
//! `docs/run.schema.json`.
//!
//! A [`RunResult`] has a [`CellResult`] for each cell, which summarises that cell's trials. Two
//! cells are compared trial by trial, and their trials are paired by their index in `per_trial`.
//! Gates read a cell through a [`Metric`](metric::Metric).
//!
//! [`file`](mod@file) saves and loads a run. Messages are saved in English, together with their
//! codes and values, so that a later build can still translate them for display.

pub mod advice;
pub mod capacity;
pub mod cell;
pub mod changes;
pub mod choice;
pub mod control_result;
pub mod decision;
pub mod difference;
pub mod environment;
pub mod file;
pub(crate) mod gate_result;
pub mod latency;
pub mod left_out;
pub mod meanings;
pub mod metric;
pub mod queries;
#[cfg(any(test, feature = "samples"))]
pub mod sample;

pub mod scenario;
pub mod stops;
pub mod wording;

use std::collections::BTreeMap;

use history::injection::Injections;
use history::request_errors::RequestErrors;
use history::session_timeout::SessionTimeout;
use history::trial::{DriverFacts, SlowCommand};
use history::verdict::{Verdict, ViolationKind};
use history::wake_ups::WakeUps;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize, Serializer};
use serde_json::Value;
use text::escape::shell;
use text::message::{Message, text};

use crate::audit::Finding;
use crate::metrics::account::Account;
use crate::metrics::availability::Availability;
use crate::metrics::bottleneck::Bottleneck;
use crate::metrics::cell_metrics::LatencyRange;
pub use crate::metrics::cell_metrics::{
    Fairness, HandOvers, NeighbourLatency, Saturation, SerialCeiling, Spread, TimeSplit,
};
pub use crate::metrics::cost::Cost;
use crate::metrics::finding_summary::FindingSummary;
use crate::metrics::host_load::HostLoad;
use crate::metrics::impact::Impact;
use crate::metrics::over_time::OverTime;
use crate::metrics::partial_outage::PartialOutage;
pub use crate::metrics::per_outcome::{LatencyByOutcome, PerOutcome};
use crate::metrics::periodic::Periodic;
use crate::metrics::rate_bounds::RateBounds;
pub use crate::metrics::trial_series::{Activity, FaultOutcome, TrialSeries};
use crate::run::advice::Experiment;
use crate::run::cell::open_summary::OpenSummary;
use crate::run::cell::{CellHead, open_summary};
use crate::run::changes::RuleChange;
use crate::run::choice::Choice;
pub use crate::run::control_result::ControlResult;
use crate::run::environment::Environment;
pub use crate::run::gate_result::{GateDetail, GateOutcome, GateResult};
use crate::run::latency::Latency;
pub use crate::run::left_out::LeftOut;
use crate::run::scenario::EffectiveScenario;
use crate::run::stops::LoadStop;
use crate::stats::percentiles::{Percentile, Percentiles};
use crate::stats::rate::Rate;
use crate::workload::admission::Admission;
use crate::workload::business::Business;
use crate::workload::cache::Cache;
use crate::workload::sale::Sale;
use crate::workload::stale_writes::StaleWrites;

/// Version of `run.json` that this build writes and reads.
pub const FORMAT: u32 = 1;

/// The complete result of a run.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct RunResult {
    /// Version of this file: 1.
    pub format: u32,
    /// Id of the run.
    pub run: String,
    /// Whether the controls (strategies with known verdicts) and the consistency checks passed.
    pub trusted: bool,
    /// Whether something planned was not measured.
    pub partial: bool,
    /// The host and servers used.
    #[schemars(with = "Value")]
    pub environment: Environment,
    /// The scenario, with all defaults filled in.
    #[schemars(with = "Value")]
    pub scenario: EffectiveScenario,
    /// One entry per cell: a combination of strategy, workload, load and fault.
    #[serde(serialize_with = "save_cells")]
    #[schemars(with = "Vec<SavedCell<'static>>")]
    pub cells: Vec<CellResult>,
    /// One entry per control and workload.
    pub controls: Vec<ControlResult>,
    /// One entry per rule.
    pub gates: Vec<GateResult>,
    /// One entry per finished capacity search; only in runs of `lockbench capacity`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub capacity: Vec<capacity::Capacity>,
    /// The decision matrix; only in runs with several strategies and a fault.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub decision: Option<decision::Decision>,
    /// Cells and gates skipped by a filter; `null` if the whole scenario was selected.
    #[serde(default)]
    pub left_out: Option<LeftOut>,
    /// Performance relative to the upstream client library, as text, by strategy name; only where measured.
    #[serde(default)]
    pub calibrations: BTreeMap<String, Message>,
    /// Warnings about the run.
    #[serde(default)]
    pub warnings: Vec<Message>,
    /// One entry per lock and tested property; only in runs of `lockbench audit`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Vec<Finding>")]
    pub audit: Option<Vec<Finding>>,
    /// Which lock to use; only in runs of `lockbench choose`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Choice")]
    pub choice: Option<Choice>,
    /// One entry per rule against a base and compared cell.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub changes: Vec<RuleChange>,
    /// One entry for each cell on which remedies were tried.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub advice: Vec<Experiment>,
    /// The current run directory; never saved, because runs can be moved.
    #[serde(skip)]
    pub folder: Option<String>,
}

impl RunResult {
    /// How to refer to the run on a command line: its directory if known, otherwise its id. An id
    /// alone is looked up only in the default runs directory.
    pub fn place(&self) -> &str {
        self.folder.as_deref().unwrap_or(&self.run)
    }

    /// Rewrites a saved `command`, which names the run by its id, to use the run's current
    /// location.
    pub fn command_here(&self, command: &str) -> String {
        command.replacen(&self.run, &shell(self.place()), 1)
    }

    /// The cells of the strategy with this `label`.
    pub fn cells_of(&self, label: &str) -> impl Iterator<Item = &CellResult> {
        self.cells.iter().filter(move |cell| cell.head.strategy_label() == label)
    }

    /// A notice about the cells whose safety was not exercised, if there are any.
    pub fn unexercised(&self) -> Option<String> {
        let uncontended = || self.cells.iter().filter(|cell| cell.uncontended);
        let count = uncontended().count();
        if count == 0 {
            return None;
        }

        // An application counts as uncontended only in a capacity search.
        let what = text!("cells", count);
        if uncontended().all(|cell| cell.head.is_application()) {
            return Some(text!("safety-not-exercised-by-search", what));
        }
        if uncontended().all(|cell| cell.business.runs.is_some()) {
            return Some(text!("safety-not-exercised-by-job", what));
        }
        if uncontended().any(|cell| cell.admission.is_some()) {
            return Some(text!("safety-not-exercised", what));
        }
        Some(text!("safety-not-exercised-by-load", what))
    }

    /// Why the run is untrusted; `None` if it is trusted.
    pub fn distrust(&self) -> Option<&'static str> {
        if self.trusted {
            return None;
        }

        let why = if self.controls.iter().any(ControlResult::wrong) {
            "a control had an unexpected verdict"
        } else if self.controls.iter().all(ControlResult::right) {
            "its histories do not match what its agents did"
        } else {
            "some controls have no verdict"
        };
        Some(why)
    }

    /// Replaces its stops. Any stop makes it partial.
    pub fn set_load_stops(&mut self, stops: &[LoadStop]) {
        self.environment.load_stops = stops.to_vec();
        self.partial |= !stops.is_empty();
    }
}

/// Results of one cell, over all trials.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct CellResult {
    /// Identity of the cell.
    #[serde(flatten)]
    pub head: CellHead,
    /// The worst verdict among the kinds in `counted`; `null` if nothing was run.
    pub verdict: Option<Verdict>,
    /// Whether lack of contention is the only reason for the verdict `unknown`.
    #[serde(default)]
    pub uncontended: bool,
    /// The kinds of violation that decide the verdict.
    #[serde(default, serialize_with = "open_summary::counted")]
    pub counted: Vec<ViolationKind>,
    /// Findings by kind of violation; `null` for kinds that were not checked.
    #[serde(serialize_with = "open_summary::violations")]
    pub violations: BTreeMap<ViolationKind, Option<FindingSummary>>,
    /// Data anomalies in the protected resource, whether or not their kinds are counted; `null` if none was checked.
    pub damage: Option<u64>,
    /// Outcomes of writes by stale holders; `null` if not checked.
    #[serde(default)]
    pub stale_writes: Option<StaleWrites>,
    /// Number of trials behind the metrics.
    pub trials: u32,
    /// How many conclusive trials violated a kind in `counted`; `null` if none was conclusive.
    #[serde(default)]
    pub broken_trials: Option<Rate>,
    /// Per-trial values of the metrics used to compare runs. Also `requests`, the number offered, and `utilisation.workers` and
    /// `utilisation.server`, as fractions. If different faults ran one after another, `injections.FAULT` counts the
    /// confirmed injections of each, and `violated-injections.FAULT` those followed by a counted violation.
    #[serde(default)]
    pub per_trial: BTreeMap<String, Vec<Option<f64>>>,
    /// Operations in the measured windows, by outcome.
    pub outcomes: Option<PerOutcome<u64>>,
    /// Acquisitions per second, whether or not the lease outlasted the work. Unlike `served`, it excludes rejected requests and cache
    /// hits. Like the other rates, it uses only complete trials; `null` without any.
    pub throughput: Option<Spread>,
    /// The fraction of offered operations that succeeded within the SLO. Unlike in `slo_attainment`, rejected requests count against it.
    pub goodput: Option<f64>,
    /// Offered operations per second: scheduled, or started by a closed-loop load.
    pub offered: Option<f64>,
    /// Scheduled start to release acknowledged. With a closed-loop load this is the service time.
    pub response_us: Option<LatencyByOutcome>,
    /// The percentiles that unfinished operations could raise, such as `response.p99`; with the prefix `per-trial.` if that
    /// holds for a value in `per_trial`. Unfinished operations are ranked among the granted ones. `null` in older results.
    #[serde(default)]
    pub lower_bounds: Option<Vec<String>>,
    /// The percentiles of `response` and `wait`, such as `wait.p99`, with the requests that timed out or failed. Thresholds use
    /// them. Omitted if there were no such requests.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub with_unserved_us: BTreeMap<String, LatencyRange>,
    /// Acquire call to acquisition or denial.
    pub wait_us: Option<LatencyByOutcome>,
    /// Acquisition to release sent.
    pub hold_us: Option<LatencyByOutcome>,
    /// Release sent to acknowledged.
    pub release_us: Option<LatencyByOutcome>,
    /// Scheduled start to dispatch by the load generator; `null` for a closed-loop load.
    pub pacer_lag_us: Option<Percentiles>,
    /// Dispatch by the load generator to pickup by a worker; `null` for a closed-loop load.
    pub queue_us: Option<Percentiles>,
    /// Handoff latency: release sent to acquisition by a client that was already waiting.
    pub hand_over_us: Option<Percentiles>,
    /// Handoff counts.
    #[serde(default)]
    pub hand_overs: Option<HandOvers>,
    /// Distribution of acquisitions among workers.
    pub fairness: Option<Fairness>,
    /// Cost per acquisition.
    pub cost: Option<Cost>,
    /// Requests that clients sent to the lock's servers for each acquisition, retries and renewals included.
    #[serde(default)]
    pub round_trips_per_grant: Option<f64>,
    /// Confirmed injections that were followed by a counted violation; `null` without faults, or if
    /// violations cannot be attributed.
    #[serde(default)]
    pub violated_injections: Option<u64>,
    /// A time series of the first trial, in steps that are fine enough for a chart.
    #[serde(default)]
    pub activity: Option<Activity>,
    /// Why the cell is not faster; `null` under faults, and without a time account.
    #[serde(default)]
    pub limited_by: Option<Bottleneck>,
    /// Where the time of its requests and of its busiest key went, over complete trials.
    #[serde(default)]
    pub time_account: Option<Box<Account>>,
    /// What happened during the window; `null` in runs that were last checked by 0.4.0 or earlier.
    #[serde(default)]
    pub over_time: Option<Box<OverTime>>,
    /// How its trials covered the period of a cache, a rate limiter or a job.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub period: Option<Box<Periodic>>,
    /// The rates that passed and failed so far, if its capacity search is unfinished.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unfinished_search: Option<RateBounds>,
    /// Wake-up causes over whole trials; `null` if the lock does not report them, no client waited, or an agent died.
    #[serde(default)]
    pub wake_ups: Option<WakeUps>,
    /// How long the servers wait for a heartbeat before freeing a client's locks; `null` if the lock does not use sessions.
    #[serde(default)]
    pub session_timeout: Option<SessionTimeout>,
    /// Latency of a plain GET on the lock server with and without load; `null` if not probed.
    #[serde(default)]
    pub neighbour_us: Option<NeighbourLatency>,
    /// Fault start to the next acquisition of a key held at that time.
    pub recovery_us: Option<Percentiles>,
    /// Fault injection counts; `null` if none was scheduled.
    #[serde(default)]
    pub injections: Option<Injections>,
    /// Acquisitions before, during and after faults; `null` if no fault took effect.
    #[serde(default)]
    pub availability: Option<Availability>,
    /// Overlaps by cause, outages, and the sides of a partition; `null` if no fault took effect.
    #[serde(default)]
    pub impact: Option<Impact>,
    /// The keys and instances that stayed blocked after a fault of the servers, in the worst trial. Omitted if there were none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub partial_outage: Option<PartialOutage>,
    /// Whether its locks had leases, fixed or renewed, rather than a session or a connection.
    #[serde(default)]
    pub leased: Option<bool>,
    /// The driver (a process that runs a real client library), if the lock ran in one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub driver: Option<DriverFacts>,
    /// Commands that the lock servers executed, divided by the seconds that clients spent waiting.
    #[serde(default)]
    pub commands_per_waiting_second: Option<f64>,
    /// Time from a fault taking effect until the affected holder is notified of the lock loss.
    pub loss_notice_us: Option<Percentiles>,
    /// Whether something other than the lock was the bottleneck.
    pub saturated: Option<Saturation>,
    /// CPU utilisation of the host in the busiest trial, percent.
    #[serde(default)]
    pub host_cpu_percent: Option<u64>,
    /// Whether a trial ran on JVM servers without their optimising compiler. Its times are then upper
    /// bounds. Only a choice does that, for a lock whose speed does not decide its answer.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub cold_servers: bool,
    /// The load hosts of a distributed run, by name.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub hosts: BTreeMap<String, HostLoad>,
    /// Breakdown of wall time on the busiest key.
    #[serde(default)]
    pub time_split: Option<TimeSplit>,
    /// Per-key throughput limit and its utilisation.
    #[serde(default)]
    pub ceiling: Option<SerialCeiling>,
    /// Sales results, for flash sale workloads.
    #[serde(default)]
    pub sale: Option<Sale>,
    /// Admission results, for rate limiter workloads.
    #[serde(default)]
    pub admission: Option<Admission>,
    /// Cache results, for cache workloads.
    #[serde(default)]
    pub cache: Option<Cache>,
    /// Other workload-specific results.
    #[serde(flatten)]
    pub business: Business,
    /// Per-second time series of each trial's measurement window.
    #[serde(default)]
    pub series: Vec<TrialSeries>,
    /// The slowest commands of each server.
    #[serde(default)]
    pub slowlog: BTreeMap<String, Vec<SlowCommand>>,
    /// Lock and resource errors by class, over whole trials.
    #[serde(default)]
    pub errors: BTreeMap<String, u64>,
    /// Failed requests with their reasons, including background and per-node requests.
    #[serde(default)]
    pub request_errors: RequestErrors,
    /// Operations of the window whose release failed, and whose outcome is neither `error`, `unknown` nor `cancelled`.
    #[serde(default)]
    pub failed_releases: Option<u64>,
    /// Notes about this cell.
    #[serde(default)]
    pub notes: Vec<Message>,
}

/// Results of one cell, over all trials.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "CellResult")]
struct SavedCell<'c> {
    #[serde(flatten)]
    cell: &'c CellResult,
    /// Findings for kinds of violation that `violations` does not have. They all decide the verdict.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    open_violations: Vec<OpenSummary<'c>>,
    /// The 95th percentile of each latency that a gate can test, by its name in gates; microseconds.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    p95_us: BTreeMap<&'static str, f64>,
    /// Requests answered per second, including business rejections and cache hits, over complete trials.
    served: Option<Spread>,
    /// The fraction of offered requests that were served within the SLO; `null` without an SLO.
    slo_attainment: Option<f64>,
}

fn save_cells<S: Serializer>(cells: &[CellResult], out: S) -> Result<S::Ok, S::Error> {
    out.collect_seq(cells.iter().map(|cell| {
        let p95 = |latency: Latency| Some((latency.name(), cell.latency(latency)?.p95?));
        SavedCell {
            cell,
            open_violations: cell.findings().filter_map(OpenSummary::of).collect(),
            p95_us: Latency::ALL.into_iter().filter_map(p95).collect(),
            served: cell.served(),
            slo_attainment: cell.slo_attainment(),
        }
    }))
}

impl CellResult {
    /// The percentiles of `latency`; `None` if it was not measured.
    pub fn latency(&self, latency: Latency) -> Option<&Percentiles> {
        let by_outcome = match latency {
            Latency::Response => &self.response_us,
            Latency::Wait => &self.wait_us,
            Latency::Hold => &self.hold_us,
            Latency::Release => &self.release_us,
            Latency::PacerLag => return self.pacer_lag_us.as_ref(),
            Latency::Queue => return self.queue_us.as_ref(),
            Latency::HandOver => return self.hand_over_us.as_ref(),
            Latency::Recovery => return self.recovery_us.as_ref(),
            Latency::LossNotice => return self.loss_notice_us.as_ref(),
        };
        by_outcome.as_ref()?.granted.as_ref()
    }

    /// Whether `percentile` is censored: the share of unfinished operations exceeds the share above
    /// the percentile, so the finished ones do not determine it.
    pub fn cuts(&self, percentile: Percentile) -> bool {
        self.unanswered() > percentile.beyond()
    }

    /// The share of operations that were unfinished when their trials ended.
    pub fn unanswered(&self) -> f64 {
        self.outcomes
            .map_or(0.0, |outcomes| outcomes.cancelled as f64 / outcomes.total().max(1) as f64)
    }

    /// Creates a result with no measurements.
    pub fn empty(head: CellHead, counted: Vec<ViolationKind>) -> Self {
        Self {
            head,
            verdict: None,
            uncontended: false,
            lower_bounds: None,
            with_unserved_us: BTreeMap::new(),
            host_cpu_percent: None,
            cold_servers: false,
            hosts: BTreeMap::new(),
            counted,
            violations: ViolationKind::ALL.into_iter().map(|kind| (kind, None)).collect(),
            damage: None,
            stale_writes: None,
            trials: 0,
            broken_trials: None,
            per_trial: BTreeMap::new(),
            outcomes: None,
            throughput: None,
            goodput: None,
            offered: None,
            response_us: None,
            wait_us: None,
            hold_us: None,
            release_us: None,
            pacer_lag_us: None,
            queue_us: None,
            hand_over_us: None,
            hand_overs: None,
            fairness: None,
            cost: None,
            round_trips_per_grant: None,
            violated_injections: None,
            activity: None,
            limited_by: None,
            time_account: None,
            over_time: None,
            period: None,
            unfinished_search: None,
            wake_ups: None,
            session_timeout: None,
            neighbour_us: None,
            recovery_us: None,
            injections: None,
            availability: None,
            impact: None,
            partial_outage: None,
            leased: None,
            driver: None,
            commands_per_waiting_second: None,
            loss_notice_us: None,
            saturated: None,
            time_split: None,
            ceiling: None,
            sale: None,
            admission: None,
            cache: None,
            business: Business::default(),
            series: Vec::new(),
            slowlog: BTreeMap::new(),
            errors: BTreeMap::new(),
            request_errors: RequestErrors::default(),
            failed_releases: None,
            notes: Vec::new(),
        }
    }
}
