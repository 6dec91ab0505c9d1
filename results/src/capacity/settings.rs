//! The settings of a capacity search, saved under `capacity` in the scenario of its run.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::stats::percentiles::Percentile;

/// The most workers with which a target is verified.
pub const WORKERS_MAX: u32 = 1024;

/// The settings of all searches of a run.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Settings {
    /// The SLO's response time.
    pub slo_us: f64,
    /// The name of its percentile.
    pub percentile: String,
    /// The shortest window of a probe.
    pub probe_us: f64,
    /// The pause that a suggested lease allows for.
    pub pause_us: f64,
    /// The rate to size the workload for.
    pub target: Option<f64>,
    /// The cells to search, by id.
    pub cells: BTreeMap<String, Shape>,
}

/// What the search knows of a cell beforehand.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Shape {
    /// The first rate.
    pub start: f64,
    /// The highest rate allowed.
    pub max_rate: f64,
    /// The most workers that ceilings allow at the target rate.
    pub target_workers_max: u32,
    /// Lock keys.
    pub keys: u32,
    /// The Zipf exponent of the keys, 0 if uniform; `None` if each worker has its own.
    pub skew: Option<f64>,
    /// Application instances.
    pub instances: u32,
    /// Workers of all instances.
    pub workers: u32,
    /// Pooled connections of all instances, if fewer than workers.
    pub pool: Option<u64>,
    /// How its lease works, if it has one.
    pub lease: Option<Lease>,
    /// Whether to measure closed-loop throughput too.
    pub closed_loop: bool,
}

/// A kind of lease.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Lease {
    /// It must outlast the hold.
    Fixed,
    /// A watchdog or session renews it after each third.
    Renewed,
}

impl Settings {
    /// The settings in a saved `scenario`; `None` for an ordinary run.
    pub fn of(scenario: &Value) -> Option<Self> {
        Self::deserialize(scenario.get("capacity")?).ok()
    }

    /// The SLO's percentile.
    pub fn percentile(&self) -> Percentile {
        Percentile::ALL
            .into_iter()
            .find(|it| it.name() == self.percentile)
            .unwrap_or(Percentile::P99)
    }
}
