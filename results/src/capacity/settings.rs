//! The settings of a capacity search, saved under `capacity` in the scenario of its run.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::run::extension::keyed::Extension;
use crate::stats::percentiles::Percentile;

/// The maximum number of workers used to verify a target rate.
pub const WORKERS_MAX: u32 = 1024;

/// The settings of all searches of a run.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Settings {
    /// The response time limit of the SLO.
    pub slo_us: f64,
    /// The percentile that the SLO applies to, such as `p99`.
    pub percentile: String,
    /// The minimum measurement window of a probe (one trial of the search).
    pub probe_us: f64,
    /// The length of client pause that the suggested lease must survive.
    pub pause_us: f64,
    /// The rate to size the workload for.
    pub target: Option<f64>,
    /// The cells to search, by id.
    pub cells: BTreeMap<String, Shape>,
}

/// The properties of a cell that are known before its search starts.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Shape {
    /// The arrival rate to start with, per second.
    pub start: f64,
    /// The highest rate allowed.
    pub max_rate: f64,
    /// The maximum number of workers at the target rate, given the load limits declared for
    /// external servers.
    pub target_workers_max: u32,
    /// The number of lock keys.
    pub keys: u32,
    /// The Zipf exponent of the keys, 0 if uniform; `None` if each worker has its own key.
    pub skew: Option<f64>,
    /// The number of application instances.
    pub instances: u32,
    /// The total number of workers in all instances.
    pub workers: u32,
    /// The total number of pooled connections in all instances, if there are fewer than workers.
    /// The search does not read it, because the time account measures the wait for a connection.
    pub pool: Option<u64>,
    /// How its lease works, if it has one.
    pub lease: Option<Lease>,
    /// Whether to measure closed-loop throughput too.
    pub closed_loop: bool,
}

/// A kind of lease.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Lease {
    /// The lease is never renewed, so it must outlast the hold.
    Fixed,
    /// A watchdog or session renews the lease.
    Renewed,
}

/// The settings in the scenario of a capacity search.
pub struct SearchSettings;

impl Extension for SearchSettings {
    const KEY: &str = "capacity";
    type Data = Settings;
}

impl Settings {
    /// The settings in a saved `scenario`; `None` for an ordinary run.
    pub fn of(scenario: &Value) -> Option<Self> {
        SearchSettings::of(scenario)
    }

    /// The SLO's percentile.
    pub(crate) fn percentile(&self) -> Percentile {
        Percentile::of_slo(Some(&self.percentile))
    }
}
