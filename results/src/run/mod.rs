//! The result of a run: `run.json`, the contract with machines.
//!
//! Durations are microseconds, rates per second, shares between 0 and 1. What was not measured is `null`, never 0.
//! Fields are added, never renamed; `docs/run.schema.json` is its JSON Schema.

pub mod cell;
pub(crate) mod censoring;
pub mod control_result;
pub mod file;
pub mod finding_summary;
pub(crate) mod gate_result;
pub mod left_out;
pub(crate) mod meanings;
pub mod metric;
#[cfg(test)]
pub(crate) mod sample;
pub(crate) mod wording;

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::history::injection::Injections;
use crate::history::request_errors::RequestErrors;
use crate::history::session_timeout::SessionTimeout;
use crate::history::trial::SlowCommand;
use crate::history::verdict::{Verdict, ViolationKind};
use crate::history::wake_ups::WakeUps;
use crate::metrics::availability::Availability;
use crate::run::cell::CellHead;
use crate::run::finding_summary::{FindingSummary, Place};
use crate::stats::percentiles::{Percentile, Percentiles};
use crate::stats::rate::Rate;
use crate::text::quantity::quantity;
use crate::workload::admission::Admission;
use crate::workload::business::Business;
use crate::workload::cache::Cache;
use crate::workload::sale::Sale;
use crate::workload::stale_writes::StaleWrites;

pub use crate::metrics::cell_metrics::{
    Fairness, HandOvers, NeighbourLatency, Saturation, SerialCeiling, Spread, TimeSplit,
};
pub use crate::metrics::cost::Cost;
pub use crate::metrics::per_outcome::{LatencyByOutcome, PerOutcome};
pub use crate::metrics::trial_series::TrialSeries;
pub use crate::run::control_result::ControlResult;
pub use crate::run::gate_result::{GateDetail, GateOutcome, GateResult};
pub use crate::run::left_out::LeftOut;

/// Version of `run.json` that this build writes and reads.
pub const FORMAT: u32 = 1;

/// Everything that a run found out.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct RunResult {
    /// Version of this file: 1.
    pub format: u32,
    /// Id of the run.
    pub run: String,
    /// Whether every control gave the right answer.
    pub trusted: bool,
    /// Whether something planned was not measured.
    pub partial: bool,
    /// What it was measured on.
    pub environment: Value,
    /// The scenario with every default.
    pub scenario: Value,
    /// One entry per point of the matrix.
    pub cells: Vec<CellResult>,
    /// One entry per control and workload.
    pub controls: Vec<ControlResult>,
    /// One entry per rule.
    pub gates: Vec<GateResult>,
    /// Cells and rules that were left out on purpose; `null` if the whole scenario was asked for.
    #[serde(default)]
    pub left_out: Option<LeftOut>,
    /// How fast its locks are beside their originals, in words; only those of which it was measured, by the name of the strategy.
    #[serde(default)]
    pub calibrations: BTreeMap<String, String>,
    /// What every reader of the results should know.
    #[serde(default)]
    pub warnings: Vec<String>,
    /// The folder in which it is for who reads it now; never saved, because runs are moved.
    #[serde(skip)]
    pub folder: Option<String>,
}

impl RunResult {
    /// What commands call it: its folder if that is known. By its name alone it is found only where runs are kept unless
    /// somebody says otherwise.
    pub fn place(&self) -> &str {
        self.folder.as_deref().unwrap_or(&self.run)
    }

    /// A saved `command`, which calls it by its name, as it is to be typed where it is now.
    pub fn command_here(&self, command: &str) -> String {
        command.replacen(&self.run, self.place(), 1)
    }

    /// A notice about the cells whose safety was not exercised, if there are any.
    pub fn unexercised(&self) -> Option<String> {
        let cells = self.cells.iter().filter(|cell| cell.uncontended).count();
        (cells > 0).then(|| format!("safety was not exercised in {}: too little contention; use fewer keys or a longer hold to test it", quantity(cells, "cell")))
    }

    /// Why nothing in it is to be believed, if so.
    pub fn distrust(&self) -> Option<&'static str> {
        let why = if self.trusted {
            return None;
        } else if self.controls.iter().any(ControlResult::wrong) {
            "a control gave the wrong answer"
        } else if self.controls.iter().all(ControlResult::right) {
            "its recordings do not hold what its agents did"
        } else {
            "not every control gave an answer"
        };
        Some(why)
    }
}

/// What was measured at one point of the matrix, over all trials.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct CellResult {
    /// Which point.
    #[serde(flatten)]
    pub head: CellHead,
    /// The worst verdict of the counted kinds; `null` if nothing was run.
    pub verdict: Option<Verdict>,
    /// Whether lack of contention is the only reason for the verdict `unknown`.
    #[serde(default)]
    pub uncontended: bool,
    /// The kinds of violation that decide the verdict.
    #[serde(default)]
    pub counted: Vec<ViolationKind>,
    /// Every kind of violation; `null` for one that was not looked for.
    pub violations: BTreeMap<ViolationKind, Option<FindingSummary>>,
    /// Harm done to the register: violations of the damaging kinds, counted or not. `null` if none was looked for.
    pub damage: Option<u64>,
    /// What became of the writes of holders who came after a later one; `null` if nobody looked.
    #[serde(default)]
    pub stale_writes: Option<StaleWrites>,
    /// How many trials the figures are made of.
    pub trials: u32,
    /// In how many of those that could be judged a kind that counts was breached; `null` without any.
    #[serde(default)]
    pub broken_trials: Option<Rate>,
    /// What each trial said, by the metrics that runs are compared by.
    #[serde(default)]
    pub per_trial: BTreeMap<String, Vec<Option<f64>>>,
    /// Operations of the windows by how they ended.
    pub outcomes: Option<PerOutcome<u64>>,
    /// Grants per second, whether or not the lock lasted until the work was done; who was turned away under it is not
    /// counted. This and the other rates are those of whole trials; `null` without any.
    pub throughput: Option<Spread>,
    /// Share of the offered operations that were granted and carried out within the service level.
    pub goodput: Option<f64>,
    /// Operations per second that were offered: scheduled, or begun by a closed load.
    pub offered: Option<f64>,
    /// Intended start to release acknowledged. With a closed load this is the service time.
    pub response_us: Option<LatencyByOutcome>,
    /// The percentiles that unfinished operations could raise, such as `response.p99`; with the prefix `per-trial.` if that
    /// holds for a value in `per_trial`. Unfinished operations are ranked among the granted ones. `null` in older results.
    #[serde(default)]
    pub lower_bounds: Option<Vec<String>>,
    /// Acquire called to granted or denied.
    pub wait_us: Option<LatencyByOutcome>,
    /// Granted to release sent.
    pub hold_us: Option<LatencyByOutcome>,
    /// Release sent to acknowledged.
    pub release_us: Option<LatencyByOutcome>,
    /// Intended start to released by the pacer; `null` for a closed load.
    pub pacer_lag_us: Option<Percentiles>,
    /// Released by the pacer to taken by a worker; `null` for a closed load.
    pub queue_us: Option<Percentiles>,
    /// Release sent by one holder to the grant of one that was already waiting.
    pub hand_over_us: Option<Percentiles>,
    /// How hand-overs went, in numbers.
    #[serde(default)]
    pub hand_overs: Option<HandOvers>,
    /// How the grants were shared out.
    pub fairness: Option<Fairness>,
    /// What a grant costs.
    pub cost: Option<Cost>,
    /// What woke callers before they were granted a lock, whole trials; `null` where the lock does not tell, nobody slept, or
    /// an agent died.
    #[serde(default)]
    pub wake_ups: Option<WakeUps>,
    /// How long the lock's servers wait for a sign of life before they free what a client holds; `null` if the lock does not
    /// live by sessions.
    #[serde(default)]
    pub session_timeout: Option<SessionTimeout>,
    /// What a plain GET on the lock's server took beside the load and without it; `null` if nobody probed it.
    #[serde(default)]
    pub neighbour_us: Option<NeighbourLatency>,
    /// Fault begins to the next grant of a key that was held then.
    pub recovery_us: Option<Percentiles>,
    /// How faults went; `null` if none was due.
    #[serde(default)]
    pub injections: Option<Injections>,
    /// Grants before, during and after faults; `null` if none had its effect.
    #[serde(default)]
    pub availability: Option<Availability>,
    /// Fault had its effect to the holder whom it struck being told that its lock is gone.
    pub loss_notice_us: Option<Percentiles>,
    /// Whether something else than the lock was the limit.
    pub saturated: Option<Saturation>,
    /// CPU utilisation of the host in the busiest trial, percent.
    #[serde(default)]
    pub host_cpu_percent: Option<u64>,
    /// Where a wall second of the busiest key goes.
    #[serde(default)]
    pub time_split: Option<TimeSplit>,
    /// What one key can carry at most, and how near it came.
    #[serde(default)]
    pub ceiling: Option<SerialCeiling>,
    /// What the workload sold, if it sells.
    #[serde(default)]
    pub sale: Option<Sale>,
    /// Whom the workload let in, if it is a limiter.
    #[serde(default)]
    pub admission: Option<Admission>,
    /// How well the workload served its readers, if it is a cache.
    #[serde(default)]
    pub cache: Option<Cache>,
    /// What the workload did to its register, besides selling.
    #[serde(flatten)]
    pub business: Business,
    /// Every second of every trial's window.
    #[serde(default)]
    pub series: Vec<TrialSeries>,
    /// The slowest commands of each server.
    #[serde(default)]
    pub slowlog: BTreeMap<String, Vec<SlowCommand>>,
    /// Errors of locks and registers by class, whole trials.
    #[serde(default)]
    pub errors: BTreeMap<String, u64>,
    /// Failed requests with their reasons, including background and per-node requests.
    #[serde(default)]
    pub request_errors: RequestErrors,
    /// Operations of the window whose release failed, and whose outcome is neither `error`, `unknown` nor `cancelled`.
    #[serde(default)]
    pub failed_releases: Option<u64>,
    /// What a reader of this cell should know.
    #[serde(default)]
    pub notes: Vec<String>,
}

impl CellResult {
    /// Whether more operations were never answered than `percentile` leaves out: then nobody knows it, because the
    /// latencies of the others say nothing about it.
    pub fn cuts(&self, percentile: Percentile) -> bool {
        self.unanswered() > percentile.beyond()
    }

    /// Which share of the operations had no answer yet when their trials ended.
    pub fn unanswered(&self) -> f64 {
        self.outcomes
            .map_or(0.0, |outcomes| outcomes.cancelled as f64 / outcomes.total().max(1) as f64)
    }

    /// A cell of which nothing was measured.
    pub fn empty(head: CellHead, counted: Vec<ViolationKind>) -> Self {
        Self {
            head,
            verdict: None,
            uncontended: false,
            lower_bounds: None,
            host_cpu_percent: None,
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
            wake_ups: None,
            session_timeout: None,
            neighbour_us: None,
            recovery_us: None,
            injections: None,
            availability: None,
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

    /// Where the first violation of a counted kind is; `None` if there is none, or an older version judged.
    pub fn first_violation(&self) -> Option<Place> {
        let places = |kind: &ViolationKind| self.finding(*kind)?.places.first().copied();
        let mut kinds = self.counted.clone();
        kinds.sort_unstable();
        kinds.iter().find_map(places)
    }

    /// What was found of `kind`; `None` if nobody looked.
    pub fn finding(&self, kind: ViolationKind) -> Option<&FindingSummary> {
        self.violations.get(&kind)?.as_ref()
    }

    /// Violations of the counted kinds together; `None` if none of them was looked for.
    pub fn violation_count(&self) -> Option<u64> {
        let counts: Vec<u64> =
            self.counted.iter().filter_map(|kind| Some(self.finding(*kind)?.count)).collect();
        (!counts.is_empty())
            .then(|| counts.iter().fold(0_u64, |sum, count| sum.saturating_add(*count)))
    }

    /// The chances that stand beside the number of violations: those of the kind that was breached most often; without a
    /// breach those of an overlap where it is counted, otherwise the fewest of any counted kind.
    pub fn exposures(&self) -> Option<u64> {
        let findings = || self.counted.iter().filter_map(|kind| self.finding(*kind));
        let worst = findings().filter(|finding| finding.count > 0).max_by_key(|f| f.count);
        let overlap = self.counted.iter().find(|kind| kind.is_overlap());
        let overlaps = overlap.and_then(|kind| self.finding(*kind));
        let known = worst.or(overlaps).map(|finding| finding.exposures);
        known.or_else(|| findings().map(|finding| finding.exposures).min())
    }
}
