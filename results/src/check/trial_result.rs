//! What was found out about one trial: `result.json`, without its histograms, which stand beside it in `latency.hlog`.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::history::injection::Injections;
use crate::history::request_errors::RequestErrors;
use crate::history::session_timeout::SessionTimeout;
use crate::history::trial::DriverFacts;
use crate::history::trial::SlowCommand;
use crate::history::verdict::{Finding, Violation};
use crate::history::wake_ups::WakeUps;
use crate::metrics::availability::Availability;
use crate::metrics::host_load::HostLoad;
use crate::metrics::impact::Impact;
use crate::metrics::service::Service;
use crate::run::{Activity, HandOvers, PerOutcome, TimeSplit, TrialSeries};
use crate::stats::percentiles::Percentiles;
use crate::workload::admission::Admission;
use crate::workload::business::Business;
use crate::workload::cache::Cache;
use crate::workload::sale::Sale;

/// Version of `result.json` that this build writes and reads.
pub const FORMAT: u32 = 1;

/// The findings and figures of one trial.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct TrialResult {
    /// Version of this file: 1.
    pub format: u32,
    /// Id of the run.
    pub run: String,
    /// Id of the cell.
    pub cell: String,
    /// Which repetition, from 1.
    pub trial: u32,
    /// Why the trial is not whole, if it is not.
    pub partial: Option<String>,
    /// One entry per check.
    pub findings: Vec<Finding>,
    /// What was measured.
    pub figures: TrialFigures,
    /// How the books do not balance, if they do not: then this is a bug of lockbench.
    pub imbalance: Option<String>,
}

impl TrialResult {
    /// Whether it lacks metrics that checking its histories again would add.
    pub fn is_outdated(&self) -> bool {
        self.figures.served_per_second().is_none()
    }

    /// The breaches that were put into words, each with its number: from 1, check by check, those that count first.
    ///
    /// The numbers are those of footnotes, of `places` in run.json, and of `lockbench history --violation`.
    pub fn violations(&self) -> impl Iterator<Item = (u32, &Violation)> {
        (1..).zip(self.findings.iter().flat_map(|finding| &finding.violations))
    }
}

/// What was measured in one trial. Rates are per second; what was not measured is `None`.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct TrialFigures {
    /// Begin of the window, nanoseconds of the monotonic clock.
    pub window_start_ns: u64,
    /// Length of the window, nanoseconds.
    pub window_ns: u64,
    /// Operations that began before the window or after it: they count nowhere.
    pub outside: u64,
    /// Operations of the window by how they ended.
    pub outcomes: PerOutcome<u64>,
    /// Operations granted the lock within the window, but for those that were turned away under it.
    pub grants: u64,
    /// Grants per second.
    pub throughput: f64,
    /// Operations offered in the window.
    pub offered: u64,
    /// Operations granted and carried out within the service level; `None` without a service level.
    pub good: Option<u64>,
    /// Whether operations had a schedule.
    pub open_load: bool,
    /// Whether lack of contention is the only reason why findings that count are `unknown`.
    #[serde(default)]
    pub uncontended: bool,
    /// CPU utilisation of the host, percent.
    #[serde(default)]
    pub host_cpu_percent: Option<u64>,
    /// The load hosts of a distributed run, by name.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub hosts: BTreeMap<String, HostLoad>,
    /// Points of every latency by tag. Percentiles over trials come from the histograms; `max` and `clipped` from here.
    pub latencies: BTreeMap<String, Percentiles>,
    /// How hand-overs went.
    pub hand_overs: HandOvers,
    /// Jain's index of the grants per worker.
    pub jain: Option<f64>,
    /// Grants that passed over an operation which had called acquire earlier.
    pub overtakes: u64,
    /// The longest wait, nanoseconds.
    pub longest_wait_ns: Option<u64>,
    /// Where a wall second of the busiest key goes.
    pub time_split: Option<TimeSplit>,
    /// Grants per second that the busiest key could carry, and that it carried.
    pub ceiling: Option<(f64, f64)>,
    /// Locks that were granted within the window, also to those who then found that there was nothing to do; `None` in results of
    /// earlier versions, which say `grants` for it.
    #[serde(default)]
    pub locks: Option<u64>,
    /// The same between the two looks at the counters of the servers, which is what their costs are for.
    #[serde(default)]
    pub locks_seen: Option<u64>,
    /// Commands of the lock's server.
    pub commands: Option<u64>,
    /// Bytes in and out of the lock's server.
    pub bytes: Option<u64>,
    /// CPU time of the lock's server, microseconds.
    pub server_cpu_us: Option<u64>,
    /// How often the lock's servers had their log put on the disk.
    #[serde(default)]
    pub syncs: Option<u64>,
    /// How long they waited for that, microseconds.
    #[serde(default)]
    pub sync_us: Option<u64>,
    /// How often they told a client of a change that it had watched for.
    #[serde(default)]
    pub watches: Option<u64>,
    /// CPU time of all agents, microseconds.
    pub agent_cpu_us: Option<u64>,
    /// Why the load generator was saturated, one reason each.
    pub generator_saturated: Vec<String>,
    /// Whether the witness was saturated; `None` if nobody can tell.
    pub witness_saturated: Option<bool>,
    /// What was sold.
    pub sale: Option<Sale>,
    /// Whom a limiter let in.
    #[serde(default)]
    pub admission: Option<Admission>,
    /// How well a cache served.
    #[serde(default)]
    pub cache: Option<Cache>,
    /// Probes of the lock's server that had no answer; `None` if nobody probed it.
    #[serde(default)]
    pub neighbour_failed: Option<u64>,
    /// How faults went; `None` if none was due.
    #[serde(default)]
    pub injections: Option<Injections>,
    /// Grants before, during and after faults; `None` if none had its effect.
    #[serde(default)]
    pub availability: Option<Availability>,
    /// What the faults did; `None` if none was proved.
    #[serde(default)]
    pub impact: Option<Impact>,
    /// The time that all clients spent in acquire while `commands` were counted.
    #[serde(default)]
    pub waiting_ns: Option<u64>,
    /// Whether its locks had leases, fixed or renewed.
    #[serde(default)]
    pub leased: Option<bool>,
    /// The driver, if the lock ran in one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub driver: Option<DriverFacts>,
    /// CPU time of the drivers, microseconds.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub driver_cpu_us: Option<u64>,
    /// Requests that the servers counted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub server_requests: Option<u64>,
    /// What the workload did to its register, besides selling.
    #[serde(flatten)]
    pub business: Business,
    /// Operations that a fence turned away, whole trial.
    #[serde(default)]
    pub turned_away: u64,
    /// Every second of the window.
    pub series: TrialSeries,
    /// Slow logs by server.
    pub slowlog: BTreeMap<String, Vec<SlowCommand>>,
    /// Errors of locks and registers by class.
    pub errors: BTreeMap<String, u64>,
    /// Failed requests with their reasons, including background and per-node requests.
    #[serde(default)]
    pub request_errors: RequestErrors,
    /// Operations of the window whose release failed, and whose outcome is neither `error`, `unknown` nor `cancelled`.
    #[serde(default)]
    pub failed_releases: Option<u64>,
    /// Scripts loaded again because a server had forgotten them.
    pub scripts_reloaded: u64,
    /// Requests that the clients counted, and acquisitions, in the whole trial; `None` if an agent did not report.
    #[serde(default)]
    pub requests: Option<(u64, u64)>,
    /// Proved injections that a counted violation followed, if that can be told.
    #[serde(default)]
    pub violated_injections: Option<u64>,
    /// The window in steps for a chart.
    #[serde(default)]
    pub activity: Option<Activity>,
    /// The requests served; in results of 0.1.0, only for open-loop trials with an SLO.
    #[serde(default)]
    pub service: Option<Service>,
    /// What woke callers before they were granted a lock, whole trial; `None` if an agent died.
    #[serde(default)]
    pub wake_ups: Option<WakeUps>,
    /// Channels of the lock to which somebody still listened when all clients had gone.
    #[serde(default)]
    pub channels_left: Vec<String>,
    /// The longest timeout of a session; `None` for a lock that does not live by any.
    #[serde(default)]
    pub session_timeout: Option<SessionTimeout>,
}

impl TrialFigures {
    /// `None` in results of 0.1.0.
    pub(crate) fn served_per_second(&self) -> Option<f64> {
        Some(self.service?.served? as f64 / (self.window_ns as f64 / 1e9))
    }
}
