//! The results of a capacity search, as `run.json` has them. Rates are per second.
//!
//! A cell is one combination of strategy, workload, load and fault. A probe is one trial of its
//! search, at one arrival rate.

use history::http::hold::TracedHold;
use history::terms::segments::Segments;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use text::message::Message;

use crate::metrics::account::Account;
pub use crate::metrics::bottleneck::Bottleneck;

/// The highest arrival rate at which one cell meets the SLO.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Capacity {
    /// Id of the cell.
    pub cell: String,
    /// Its strategy.
    pub strategy: String,
    /// Its workload.
    pub workload: String,
    /// The capacity: a rate just below the estimated limit, whose probes (trials of the search)
    /// together met the SLO; 0 if no rate met the SLO. For a replay or a crowd, every rate is a mean.
    pub rate: f64,
    /// `rate` as a multiple of the replayed log, whatever `scale` the scenario has, or of the crowd;
    /// absent for other loads.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub scale: Option<f64>,
    /// The arrivals in the busiest second at that multiple; absent for other loads.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) peak_rate: Option<f64>,
    /// Equal to `rate`. The true capacity lies between `low` and `high`.
    pub low: f64,
    /// A rate just above `rate` at which a probe failed; `null` if none did.
    pub high: Option<f64>,
    /// Whether `rate` is only a lower bound, because the test set-up, not the lock, was the limit.
    pub at_least: bool,
    /// The bottleneck.
    pub limited_by: Bottleneck,
    /// The utilisation of the bottleneck at the rate `high`, as a share of 1.
    pub utilisation: Option<f64>,
    /// The suggested lease; `null` if the lock has none.
    pub lease: Option<LeaseAdvice>,
    /// The configuration needed to reach the target rate; `null` if no target was given or no rate
    /// met the SLO.
    pub target: Option<Sizing>,
    /// The Universal Scalability Law, fitted to the cells that differ only in their number of
    /// workers. Only the last cell of such a group has it.
    pub scalability: Option<Scalability>,
    /// The lock of an application, as requests that ran alone held it; absent if none was seen.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub hold: Option<TracedHold>,
    /// Where the time went in the probes that failed just above `rate`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub time_account: Option<Account>,
    /// What a simulation of a fair lock with the measured costs expects at other rates; absent if
    /// the workload has no such model. It does not decide the capacity.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub modelled: Vec<ModelledLatency>,
    /// For a replay, how far the capacity for the traffic may be from that for its log, which is a sample of
    /// it. `low` and `high` do not include this.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sampling_error: Option<SamplingError>,
    /// Where the simulation saturates. Only a search without an SLO has it, and `rate` is then that at
    /// which requests begin to queue.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub saturation: Option<SaturatedLoad>,
    /// For a capture with several families, what a simulation expects of each, the tightest limit first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub families: Vec<FamilyLimit>,
    /// Every probe (trial of the search), in order.
    pub probes: Vec<ProbeResult>,
}

/// How much one family of a captured service limits it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct FamilyLimit {
    /// Its name, as `profile` shows it.
    pub family: String,
    /// The service would take this many times its capacity if no lock of another family were ever held.
    pub factor: f64,
    /// Whether `factor` is only the highest that was simulated.
    pub at_least: bool,
}

/// The two sides of a 95% interval, as factors of at least 1.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct SamplingError {
    /// The capacity may be this many times lower.
    pub below: f64,
    /// It may be this many times higher.
    pub above: f64,
}

/// The load at which nine in ten requests for the busiest key have to wait.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct SaturatedLoad {
    /// The arrival rate.
    pub rate: f64,
    /// The response time at the percentile of the search; `null` if that falls among the timeouts.
    pub latency_us: Option<f64>,
}

/// One rate of a simulation.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct ModelledLatency {
    /// The arrival rate.
    pub rate: f64,
    /// The response time at the SLO's percentile. A request that timed out counts with its wait.
    pub latency_us: f64,
}

/// The purpose of a probe (one trial of a capacity search).
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Stage {
    /// A short probe, which tests a predicted rate, or finds one by doubling and then bisecting.
    Search,
    /// A longer probe that refines or confirms the candidate rate.
    Confirm,
    /// A longer probe at the target rate, with more workers and, for a flash sale, the stock split
    /// over more lock keys.
    Target,
    /// Closed-loop load, for the scalability fit.
    ClosedLoop,
    /// A longer probe at the target rate, with less work under the lock.
    ShorterHold,
    /// A short probe at a constant rate, which measures the lock before a replay or a crowd.
    Calibration,
}

/// The load of one probe (one trial of a capacity search).
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct ProbeSpec {
    /// Its purpose.
    pub stage: Stage,
    /// The arrival rate; 0 for closed-loop load.
    pub rate: f64,
    /// The number of lock keys.
    pub keys: u32,
    /// The total number of workers in all application instances.
    pub workers: u32,
}

/// One trial of a search.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct ProbeResult {
    /// The trial number, from 1.
    pub trial: u32,
    /// Its load.
    #[serde(flatten)]
    pub spec: ProbeSpec,
    /// Its rate as a multiple of the replayed log or of the crowd; absent for other loads.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub scale: Option<f64>,
    /// Operations offered during its measurement window.
    pub offered: u64,
    /// Operations served, per second.
    pub served_per_second: f64,
    /// The share of offered operations served within the SLO. For a captured service, it is at most that of
    /// each family.
    pub attainment: f64,
    /// The response time at the SLO's percentile, over all offered operations; `null` if that
    /// percentile falls among the operations that were never served.
    pub latency_us: Option<f64>,
    /// Whether a backlog grew: latency kept rising, or queued orders fell behind.
    pub backlog_grew: bool,
    /// Whether it had a violation of a kind that decides the cell's verdict.
    pub violated: bool,
    /// Whether it met the SLO with no growing backlog and no violation.
    pub passed: bool,
}

/// A lease that outlasts the measured holds and a pause. After a crash, the key is unavailable for up to this long.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct LeaseAdvice {
    /// The suggested lease duration.
    pub lease_us: f64,
    /// The longest hold in any probe.
    pub longest_hold_us: f64,
    /// The longest client pause that the lease is meant to survive.
    pub pause_us: f64,
    /// How many holds outlast a fixed lease; absent unless their work varies.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub outlasting: Option<Outlasting>,
}

/// The shares of the holds, from 0 to 1, whose work alone outlasts a lease.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Outlasting {
    /// The lease that the scenario has.
    pub scenario_lease_us: f64,
    /// The share that outlasts it.
    pub scenario: f64,
    /// The share that outlasts the suggested lease.
    pub suggested: f64,
}

/// The configuration that a workload needs to reach a target rate.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Sizing {
    /// The target rate, per second.
    pub rate: f64,
    /// That rate as a multiple of the replayed log or of the crowd; absent for other loads.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub scale: Option<f64>,
    /// The number of lock keys needed, as predicted from the measured capacity. Each segment (see
    /// `segments`) counts as a key. `null` if the load of the hottest key cannot be spread over
    /// enough keys.
    pub predicted_keys: Option<u32>,
    /// The number of lock keys in the last configuration that was run at the target rate, or the
    /// predicted number if none was run. `null` if more keys cannot reach the target.
    pub keys: Option<u32>,
    /// The total number of workers in all application instances.
    pub workers: u32,
    /// Whether trials confirmed that this configuration reaches the target. Otherwise it is an
    /// extrapolation.
    pub verified: bool,
    /// The bottleneck that kept the configuration from being verified.
    pub limited_by: Option<Bottleneck>,
    /// The number of configurations that were run at the target rate.
    #[serde(default)]
    pub attempts: u32,
    /// The value needed for the option `segments` of the flash sale workload (`seckill`), which
    /// splits the stock of an item into parts that each have their own lock key. `null` if no
    /// further split is needed or possible.
    #[serde(default)]
    pub segments: Option<Segments>,
    /// The share of buyers rejected as sold out at the target rate. Set only if splitting the stock
    /// raised that share, because small segments sell out sooner. A rejection takes less work than
    /// a sale, so the target was then easier to reach.
    #[serde(default)]
    pub sold_out: Option<f64>,
    /// The shorter hold time that would reach the target; set only if more keys cannot reach it.
    #[serde(default)]
    pub shorter_hold: Option<ShorterHold>,
    /// The mean number of workers that are busy at the target rate. The others are headroom.
    #[serde(default)]
    pub busy_workers: Option<f64>,
    /// The hold time that the lock of an application needs for the target rate, if its current one
    /// is too long. It is extrapolated, because a probe cannot change the application.
    #[serde(default)]
    pub needed_hold_us: Option<f64>,
    /// The share of its time that the busiest key would have to work at the target rate, if that exceeds 1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub key_demand: Option<f64>,
    /// For a capture, the families whose hottest keys must be split or held for less.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub splits: Vec<Split>,
    /// For a capture whose target was verified, what its clients and its server use there.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub footprint: Option<Footprint>,
}

/// The relief that one family of a capture needs for a target rate.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Split {
    /// Its name, as `profile` shows it.
    pub family: String,
    /// The number of locks for each of its hottest keys, in that order.
    pub segments: Vec<u32>,
    /// The share of their length that its holds may keep instead. It is extrapolated.
    pub hold_share: f64,
}

/// What a target rate uses, from a probe at that rate or scaled down from one at the capacity.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Footprint {
    /// The mean number of requests that hold a lock or wait for one.
    pub in_flight: f64,
    /// That number in the busiest second, by its arrivals.
    pub peak_in_flight: f64,
    /// The CPU utilisation of the busiest lock server, as a share of one core.
    pub server_cpu: Option<f64>,
    /// The most connections to the lock's servers. They are not scaled.
    pub connections: Option<u64>,
}

/// A recommendation to do less work under the lock, for a workload whose load cannot be spread over
/// more keys.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct ShorterHold {
    /// The option of the workload that sets the work.
    pub option: String,
    /// The value of that option in the last trial at the target rate, or the predicted value if no
    /// such trial ran. If the work varies, this and the hold times are means.
    pub work_us: f64,
    /// The hold time with that work, resource accesses included.
    pub hold_us: f64,
    /// The hold time with the amount of work that the scenario specifies.
    pub current_hold_us: f64,
    /// Whether trials confirmed that the shorter hold reaches the target rate.
    pub verified: bool,
    /// The value of the option if it is a distribution; absent otherwise.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub distribution: Option<serde_json::Value>,
    /// The share of its work that a replayed log may keep; absent unless the log sets the work.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub share_of_logged: Option<f64>,
}

/// The Universal Scalability Law, fitted to closed-loop throughput. Each coefficient is given as
/// `[estimate, low, high]`, where `low` and `high` bound its 95% confidence interval.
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
        /// The number of workers at which throughput peaks, if coherency is above zero.
        peak_workers: Option<f64>,
    },
    /// Why there is no fit.
    Refused(Message),
}
