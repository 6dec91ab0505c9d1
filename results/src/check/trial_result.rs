//! `result.json`, the result of one trial. Its histograms are saved separately, in `latency.hlog`.

use std::collections::BTreeMap;

use history::injection::Injections;
use history::request_errors::RequestErrors;
use history::session_timeout::SessionTimeout;
use history::trial::{DriverFacts, SlowCommand};
use history::verdict::{Finding, Violation, ViolationKind};
use history::wake_ups::WakeUps;
use serde::{Deserialize, Serialize};

use crate::metrics::account::Account;
use crate::metrics::availability::Availability;
use crate::metrics::cell_metrics::Starvation;
use crate::metrics::host_load::HostLoad;
use crate::metrics::impact::Impact;
use crate::metrics::over_time::OverTime;
use crate::metrics::partial_outage::PartialOutage;
use crate::metrics::periodic::Periodic;
use crate::metrics::service::Service;
use crate::run::{Activity, HandOvers, PerOutcome, TimeSplit, TrialSeries};
use crate::stats::percentiles::Percentiles;
use crate::workload::admission::Admission;
use crate::workload::business::Business;
use crate::workload::cache::Cache;
use crate::workload::sale::Sale;

/// Version of `result.json` that this build writes and reads.
pub const FORMAT: u32 = 1;

/// The findings and metrics of one trial.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct TrialResult {
    /// Version of this file: 1.
    pub format: u32,
    /// Id of the run.
    pub run: String,
    /// Id of the cell: the combination of strategy, workload, load and fault that this trial ran.
    pub cell: String,
    /// Trial number, from 1.
    pub trial: u32,
    /// Why the trial is incomplete, if it is.
    pub partial: Option<String>,
    /// One entry per check.
    pub findings: Vec<Finding>,
    /// The metrics.
    pub figures: TrialMetrics,
    /// An inconsistency between the trial's records, if any. It indicates a bug in lockbench.
    pub imbalance: Option<String>,
}

impl TrialResult {
    /// Whether an earlier version wrote this result, so that checking the trial again would add
    /// metrics.
    pub fn is_outdated(&self) -> bool {
        self.figures.over_time.is_none()
    }

    /// The violations that have a description, numbered from 1 in the order of the findings (kinds
    /// that count towards the verdict come first).
    ///
    /// Report footnotes, `places` in run.json and `lockbench history --violation` use these
    /// numbers.
    pub fn violations(&self) -> impl Iterator<Item = (u32, &Violation)> {
        (1..).zip(self.findings.iter().flat_map(|finding| &finding.violations))
    }

    /// The findings that decide the verdict of a cell that counts these kinds.
    pub fn counted_findings(&self, counted: &[ViolationKind]) -> impl Iterator<Item = &Finding> {
        self.findings.iter().filter(|finding| counted.contains(&finding.kind))
    }
}

/// The metrics of one trial. Rates are per second; a metric that was not measured is `None`.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct TrialMetrics {
    /// Start of the measurement window, nanoseconds of the monotonic clock.
    pub window_start_ns: u64,
    /// Length of the window, nanoseconds.
    pub window_ns: u64,
    /// Operations scheduled before or after the window, and so excluded from `outcomes`.
    pub outside: u64,
    /// Operations scheduled within the window, by outcome.
    pub outcomes: PerOutcome<u64>,
    /// Acquisitions within the window, excluding requests that the workload then rejected.
    pub grants: u64,
    /// `grants` per second.
    pub throughput: f64,
    /// Operations that the load generator scheduled within the window.
    pub offered: u64,
    /// Operations that succeeded and completed their work within the SLO; `None` without an SLO.
    pub good: Option<u64>,
    /// Whether the load was open-loop.
    pub open_load: bool,
    /// Whether lack of contention is the only reason why findings that count towards the verdict
    /// are `unknown`.
    #[serde(default)]
    pub uncontended: bool,
    /// CPU utilisation of the host, percent.
    #[serde(default)]
    pub host_cpu_percent: Option<u64>,
    /// Whether the lock's servers ran on JVMs without their optimising compiler.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub cold_servers: bool,
    /// The load hosts of a distributed run, by name.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub hosts: BTreeMap<String, HostLoad>,
    /// Percentiles of each latency, by a tag such as `response.granted`. When trials are merged,
    /// percentiles are recomputed from the histograms, but `max` and `clipped` are taken from here.
    pub latencies: BTreeMap<String, Percentiles>,
    /// How often a lock passed from one holder to the next, by type of handoff.
    pub hand_overs: HandOvers,
    /// Jain's fairness index of the acquisitions per worker.
    pub jain: Option<f64>,
    /// The workers that were starved, if there were any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub starvation: Option<Starvation>,
    /// Acquisitions that overtook an earlier acquire call.
    pub overtakes: u64,
    /// The longest wait, nanoseconds.
    pub longest_wait_ns: Option<u64>,
    /// The shares of the window in which the busiest key was held, being handed off, and idle.
    pub time_split: Option<TimeSplit>,
    /// The throughput limit of the busiest key and its achieved throughput, in acquisitions per
    /// second.
    pub ceiling: Option<(f64, f64)>,
    /// All acquisitions within the window, including requests that the workload then rejected.
    /// `None` in results of earlier versions; use `grants` there.
    #[serde(default)]
    pub locks: Option<u64>,
    /// All acquisitions between the two times at which the server's counters were sampled. Server
    /// costs are divided by this to give the cost per acquisition.
    #[serde(default)]
    pub locks_seen: Option<u64>,
    /// Commands that the lock's server executed.
    pub commands: Option<u64>,
    /// Bytes in and out of the lock's server.
    pub bytes: Option<u64>,
    /// CPU time of the lock's server, microseconds.
    pub server_cpu_us: Option<u64>,
    /// Log fsyncs on the lock servers.
    #[serde(default)]
    pub syncs: Option<u64>,
    /// Time spent waiting for those fsyncs, microseconds.
    #[serde(default)]
    pub sync_us: Option<u64>,
    /// Watch notifications sent to clients.
    #[serde(default)]
    pub watches: Option<u64>,
    /// CPU time of all load processes (agents), microseconds.
    pub agent_cpu_us: Option<u64>,
    /// The reasons why the load generator was saturated; empty if it was not.
    pub generator_saturated: Vec<String>,
    /// Whether the resource store was saturated; `None` if unknown.
    pub witness_saturated: Option<bool>,
    /// Flash sale results.
    pub sale: Option<Sale>,
    /// Rate limiter results.
    #[serde(default)]
    pub admission: Option<Admission>,
    /// Cache results.
    #[serde(default)]
    pub cache: Option<Cache>,
    /// Requests of the neighbour probe, an unrelated client of the lock server, that got no reply;
    /// `None` if the probe did not run.
    #[serde(default)]
    pub neighbour_failed: Option<u64>,
    /// Counts of the fault injections; `None` if no injection was scheduled.
    #[serde(default)]
    pub injections: Option<Injections>,
    /// Acquisitions before, during and after faults; `None` if no fault took effect.
    #[serde(default)]
    pub availability: Option<Availability>,
    /// The impact of the faults; `None` if no injection was confirmed.
    #[serde(default)]
    pub impact: Option<Impact>,
    /// The keys and instances that stayed blocked after a fault of the servers, if there were any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub partial_outage: Option<PartialOutage>,
    /// The time that all clients spent in acquire between the two samples of the server counters,
    /// in nanoseconds.
    #[serde(default)]
    pub waiting_ns: Option<u64>,
    /// Whether the trial's locks had leases, fixed or renewed.
    #[serde(default)]
    pub leased: Option<bool>,
    /// The driver (the process of a real client library), if the lock ran in one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub driver: Option<DriverFacts>,
    /// CPU time of the drivers, microseconds.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub driver_cpu_us: Option<u64>,
    /// Requests that the servers counted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub server_requests: Option<u64>,
    /// The results of the workloads that have no field of their own here.
    #[serde(flatten)]
    pub business: Business,
    /// Operations rejected by fencing, over the whole trial.
    #[serde(default)]
    pub turned_away: u64,
    /// Per-second time series of the window.
    pub series: TrialSeries,
    /// Slow logs by server.
    pub slowlog: BTreeMap<String, Vec<SlowCommand>>,
    /// Lock and resource errors by class.
    pub errors: BTreeMap<String, u64>,
    /// Failed requests with their reasons, including background and per-node requests.
    #[serde(default)]
    pub request_errors: RequestErrors,
    /// Operations of the window whose release failed, and whose outcome is neither `error`,
    /// `unknown` nor `cancelled`.
    #[serde(default)]
    pub failed_releases: Option<u64>,
    /// Scripts reloaded because a server no longer had them cached.
    pub scripts_reloaded: u64,
    /// The number of requests that the clients sent and the number of acquisitions, both over the
    /// whole trial; `None` if an agent did not report.
    #[serde(default)]
    pub requests: Option<(u64, u64)>,
    /// The number of confirmed fault injections that were followed by a violation that counts
    /// towards the verdict; `None` if violations cannot be attributed to individual injections.
    #[serde(default)]
    pub violated_injections: Option<u64>,
    /// Served requests and faults over the window, in short steps for a chart.
    #[serde(default)]
    pub activity: Option<Activity>,
    /// Where the time of the requests went.
    #[serde(default)]
    pub time_account: Option<Box<Account>>,
    /// What happened during the window.
    #[serde(default)]
    pub(crate) over_time: Option<Box<OverTime>>,
    /// How it covered the period of its workload, if it was staged.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) period: Option<Box<Periodic>>,
    /// The counts that only some trials have, such as an application's, by their keys in a cell's
    /// `per_trial`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) counts: BTreeMap<String, u64>,
    /// How many requests were served, and how fast. Results of version 0.1.0 have it only for
    /// open-loop trials with an SLO.
    #[serde(default)]
    pub service: Option<Service>,
    /// What woke waiters before they acquired a lock, over the whole trial; `None` if an agent
    /// died.
    #[serde(default)]
    pub wake_ups: Option<WakeUps>,
    /// Lock channels that still had subscribers after all clients exited.
    #[serde(default)]
    pub channels_left: Vec<String>,
    /// The longest session timeout; `None` if the lock uses no sessions.
    #[serde(default)]
    pub session_timeout: Option<SessionTimeout>,
}

impl TrialMetrics {
    /// The share of the offered requests that were served within the SLO, over the real period. For a
    /// captured service, it is at most that of each family.
    pub(crate) fn attainment(&self) -> Option<f64> {
        let raw = self.service?.in_time as f64 / self.offered.max(1) as f64;
        let all = self.period.as_deref().and_then(|it| it.weighted).map_or(raw, |it| it.in_time);
        let families = self.over_time.as_deref().and_then(|it| it.families.as_ref());
        Some(families.map_or(all, |it| 1.0 - it.late_share(1.0 - all)))
    }

    /// Requests served per second of the window; `None` in results of version 0.1.0.
    pub(crate) fn served_per_second(&self) -> Option<f64> {
        // Requests that are served only after the window would hide a backlog.
        if let Some(weighted) = self.period.as_deref().and_then(|it| it.weighted)
            && !self.service?.backlog_grew
        {
            return Some(weighted.served_per_second);
        }
        Some(self.service?.served? as f64 / (self.window_ns as f64 / 1e9))
    }
}
