//! The results of a capacity search, as `run.json` has them. Rates are per second.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::workload::segments::Segments;

/// The highest arrival rate at which one cell meets the SLO.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[non_exhaustive]
pub struct Capacity {
    /// Id of the cell.
    pub cell: String,
    /// Its strategy.
    pub strategy: String,
    /// Its workload.
    pub workload: String,
    /// The confirmed rate; 0 if no rate met the SLO.
    pub rate: f64,
    /// The lower end of the bracket, equal to `rate`.
    pub low: f64,
    /// The lowest rate that was rejected; `null` if none was.
    pub high: Option<f64>,
    /// Whether the test set-up, not the lock, was the limit.
    pub at_least: bool,
    /// The bottleneck.
    pub limited_by: Bottleneck,
    /// Its utilisation at `high`, as a share of 1.
    pub utilisation: Option<f64>,
    /// The suggested lease; `null` if the lock has none.
    pub lease: Option<LeaseAdvice>,
    /// What the target rate needs, if one was given.
    pub target: Option<Sizing>,
    /// The fit over a sweep of workers, in the entry of its last cell.
    pub scalability: Option<Scalability>,
    /// Every probe, in order.
    pub probes: Vec<ProbeResult>,
}

/// What limits the rate.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Bottleneck {
    /// The busiest key.
    HotKey,
    /// The CPU of the busiest lock server.
    ServerCpu,
    /// Log syncs of a lock server.
    Fsync,
    /// Too few workers.
    Workers,
    /// Too small a connection pool.
    Connections,
    /// The store of the protected resource.
    ResourceStore,
    /// The load generator.
    Generator,
    /// The CPUs that the generator shares with everything else on its host.
    HostCpu,
    /// The declared ceiling of an external server.
    Ceiling,
    /// A violation at a higher rate.
    Violation,
    /// The SLO was missed although nothing measured was busy.
    Slo,
}

/// The purpose of a probe.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Stage {
    /// Doubling and bisection.
    Search,
    /// A longer probe at the candidate rate.
    Confirm,
    /// A longer probe at the target rate, with more segments and workers.
    Target,
    /// Closed-loop load, for the scalability fit.
    ClosedLoop,
    /// A longer probe at the target rate, with less work under the lock.
    ShorterHold,
}

/// The load of one probe.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct ProbeSpec {
    /// Its purpose.
    pub stage: Stage,
    /// The arrival rate; 0 for closed-loop load.
    pub rate: f64,
    /// Lock keys.
    pub keys: u32,
    /// Workers of all instances.
    pub workers: u32,
}

/// One trial of a search.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[non_exhaustive]
pub struct ProbeResult {
    /// Its number.
    pub trial: u32,
    /// Its load.
    #[serde(flatten)]
    pub spec: ProbeSpec,
    /// Operations offered in its window.
    pub offered: u64,
    /// Operations served, per second.
    pub served_per_second: f64,
    /// The share of offered operations served within the SLO.
    pub attainment: f64,
    /// The SLO's percentile over all offered operations; `null` if it falls among those never served.
    pub latency_us: Option<f64>,
    /// Whether latency kept rising.
    pub backlog_grew: bool,
    /// Whether it had a counted violation.
    pub violated: bool,
    /// Whether it met the SLO with no growing backlog and no violation.
    pub passed: bool,
}

/// A lease that outlasts the measured holds and a pause. After a crash, the key is unavailable for up to this long.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[non_exhaustive]
pub struct LeaseAdvice {
    /// The lease.
    pub lease_us: f64,
    /// The longest hold in the probes that passed.
    pub longest_hold_us: f64,
    /// The pause allowed for.
    pub pause_us: f64,
}

/// What a target rate needs.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[non_exhaustive]
pub struct Sizing {
    /// The target.
    pub rate: f64,
    /// The lock keys predicted from the capacity, segments included; `null` if the hottest key cannot be split enough.
    pub predicted_keys: Option<u32>,
    /// The lock keys of the last attempt to verify it, or else the prediction; `null` if the target is out of reach.
    pub keys: Option<u32>,
    /// Workers of all instances.
    pub workers: u32,
    /// Whether probes confirmed it. Otherwise it is an extrapolation.
    pub verified: bool,
    /// What prevented the verification.
    pub limited_by: Option<Bottleneck>,
    /// The configurations that were run at the target rate.
    #[serde(default)]
    pub attempts: u32,
    /// The `segments` that `seckill` needs; `null` if it needs no more than it has.
    #[serde(default)]
    pub segments: Option<Segments>,
    /// The share of buyers rejected as sold out, if small segments raised it and so made the verification easier.
    #[serde(default)]
    pub sold_out: Option<f64>,
    /// The hold time that would reach a target that is out of reach.
    #[serde(default)]
    pub shorter_hold: Option<ShorterHold>,
}

/// Less work under a lock whose key cannot be split.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[non_exhaustive]
pub struct ShorterHold {
    /// The option of the workload that sets the work.
    pub option: String,
    /// Its value in the last attempt, or else the prediction.
    pub work_us: f64,
    /// The hold time with that work, resource accesses included.
    pub hold_us: f64,
    /// The hold time with the work of the scenario.
    pub current_hold_us: f64,
    /// Whether probes at the target rate confirmed it.
    pub verified: bool,
}

/// The Universal Scalability Law, fitted to closed-loop throughput. Coefficients are the estimate and its 95% interval.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Scalability {
    /// A good fit.
    Fitted {
        /// Throughput of one worker.
        lambda: [f64; 3],
        /// Contention.
        sigma: [f64; 3],
        /// Coherency.
        kappa: [f64; 3],
        /// The workers at which throughput peaks, if coherency is above zero.
        peak_workers: Option<f64>,
    },
    /// Why there is no fit.
    Refused(String),
}

impl Bottleneck {
    /// Whether it is part of the test set-up, in which case the lock's capacity may be higher.
    pub(crate) const fn is_setup(self) -> bool {
        !matches!(self, Self::HotKey | Self::ServerCpu | Self::Fsync | Self::Violation | Self::Slo)
    }
}
