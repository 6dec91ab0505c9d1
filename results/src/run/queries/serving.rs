//! Requests served and SLO attainment.

use history::event::Outcome;

use crate::metrics::service::Releases;
use crate::run::{CellResult, Spread};
use crate::stats::median::median;
use crate::stats::percentiles::Percentile;
use crate::stats::ratios::Ratios;

/// Keys of `per_trial`.
pub const SERVED: &str = "served";
pub const SLO_ATTAINMENT: &str = "slo-attainment";
pub(crate) const TIMEOUT_SHARE: &str = "timeout-share";
pub(crate) const STALL_MAX: &str = "stall.max";
pub const REQUESTS: &str = "requests";
pub const WORKER_UTILISATION: &str = "utilisation.workers";
pub(crate) const SERVER_UTILISATION: &str = "utilisation.server";
/// 1 for a trial that took turns with others in slices.
pub const SLICED: &str = "sliced";
/// Orders per second, in a flash sale.
pub const ORDERS: &str = "orders";
/// In an application: units deducted without an order, and orders of buyers who were only rejected.
pub const UNORDERED: &str = "deducted-without-order";
pub const REJECTED_ORDERS: &str = "orders-of-rejected";
/// In the cache of a lock: the rebuilds that began and ended within the window.
pub(crate) const REBUILDS: &str = "rebuilds";
/// In a job without a marker: the ticks that ran, as a share of all ticks and extra runs.
pub(crate) const RIGHT_RUNS: &str = "right-runs";
/// In an application's cache: the expiries with a rebuild, and the peak of SQL statements per
/// second.
pub const EXPIRIES: &str = "expiries";
pub const PEAK_STATEMENTS: &str = "peak-statements";
/// With updates: those that were acknowledged, and the longest time for which a reader missed one.
pub const UPDATES: &str = "updates";
pub const STALE_US: &str = "stale-us";
/// The releases that reported their effect, and those of them that found the lock not held.
pub(crate) const RELEASES: &str = "releases";
pub(crate) const RELEASES_NOT_HELD: &str = "releases.not-held";
/// The reads and writes that a token column in SQL rejected.
pub(crate) const FENCED_OFF: &str = "fenced-off";
/// The numbers of deadlocks that ended by detection, by a timeout, by an expiry and otherwise.
pub(crate) const DEADLOCKS: [&str; 4] =
    ["deadlocks.detected", "deadlocks.timed-out", "deadlocks.expired", "deadlocks.other"];
pub const DEADLOCK_MEDIAN_US: &str = "deadlocks.median-us";
pub const DEADLOCKED_SHARE: &str = "deadlocks.share";
/// For each of an application's `requests`: its rate by outcome, and the response time of those
/// that were done.
pub const REQUEST_RATES: [(&str, Outcome); 4] = [
    ("done", Outcome::Granted),
    ("refused", Outcome::Refused),
    ("busy", Outcome::Denied),
    ("unknown", Outcome::Unknown),
];
pub const REQUEST_LATENCIES: [(&str, Percentile); 2] =
    [("p50-us", Percentile::P50), ("p99-us", Percentile::P99)];

/// The key of a `metric` of the request with this `name`.
pub fn request_key(name: &str, metric: &str) -> String {
    format!("request.{name}.{metric}")
}

impl CellResult {
    /// The sum of the per-trial count `name`; `None` if no trial has it.
    #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "they are counts")]
    pub fn trial_total(&self, name: &str) -> Option<u64> {
        self.trial_values(name).into_iter().map(|it| it as u64).reduce(u64::saturating_add)
    }

    /// Whether its trials took turns with those of other cells, between stretches of unmeasured load.
    pub fn is_sliced(&self) -> bool {
        self.trial_total(SLICED).is_some()
    }

    /// The totals of `DEADLOCKS`; `None` unless its workload can deadlock.
    pub fn deadlocks(&self) -> Option<[u64; 4]> {
        self.trial_median(DEADLOCKED_SHARE)?;
        Some(DEADLOCKS.map(|name| self.trial_total(name).unwrap_or(0)))
    }

    /// The releases of all trials; `None` if none reported its effect, or if they were not counted.
    pub fn releases(&self) -> Option<Releases> {
        let reported = self.trial_total(RELEASES).filter(|count| *count > 0)?;
        Some(Releases { reported, not_held: self.trial_total(RELEASES_NOT_HELD)? })
    }

    /// The reads and writes that were rejected for a stale token; `None` without fencing.
    pub fn fenced_off(&self) -> Option<u64> {
        self.stale_writes.map_or_else(|| self.trial_total(FENCED_OFF), |it| it.rejected)
    }

    /// Requests answered per second, including business rejections and cache hits. `None` if no
    /// trial is complete, or if a trial was checked by version 0.1.0, which did not record this
    /// rate.
    pub fn served(&self) -> Option<Spread> {
        let served = Spread::of(self.trial_values(SERVED))?;
        let complete_trials = self.throughput.as_ref()?.per_trial.len();
        (served.per_trial.len() == complete_trials).then_some(served)
    }

    /// The fraction of offered requests that were served within the SLO. `None` without an SLO.
    pub fn slo_attainment(&self) -> Option<f64> {
        let trials = self.per_trial.get(REQUESTS)?.iter().zip(self.per_trial.get(SLO_ATTAINMENT)?);
        let mut offered = 0.0;
        let mut in_time = 0.0;
        for (requests, share) in trials {
            let requests = (*requests)?;
            if requests > 0.0 {
                offered += requests;
                let timely = (*share)? * requests;
                in_time += if self.weighted().is_some() { timely } else { timely.round() };
            }
        }
        (offered > 0.0).then(|| in_time / offered)
    }

    /// Like [`Self::slo_attainment`], also for runs of version 0.1.0 without rejections.
    pub fn slo_attainment_or_estimate(&self) -> Option<f64> {
        let estimate = if self.rejected() == 0 { self.goodput } else { None };
        self.slo_attainment().or(estimate)
    }

    /// Like [`Self::served`], but estimates the rate from other metrics for runs of version 0.1.0.
    /// An estimate has no `per_trial` values.
    pub fn served_or_estimate(&self) -> Option<Spread> {
        self.served().or_else(|| {
            let throughput = self.throughput.as_ref()?;
            if self.rejected() == 0 && self.cache.is_none() {
                return Some(throughput.clone());
            }

            let outcomes = self.outcomes?;
            let answered = outcomes.granted.saturating_add(self.rejected());
            let rate = self.offered? * answered as f64 / outcomes.total().max(1) as f64;
            Some(Spread { median: rate, min: rate, max: rate, per_trial: Vec::new() })
        })
    }

    /// Whether the lock itself is the rate limiter, so that a denied acquire is a rejection and not
    /// a timeout.
    fn lock_is_rate_limiter(&self) -> bool {
        self.head.lapses()
    }

    /// Requests that the workload rejected.
    pub fn rejected(&self) -> u64 {
        self.outcomes.map_or(0, |it| it.refused.saturating_add(it.denied - self.timeouts()))
    }

    /// Requests that did not acquire the lock in time.
    pub fn timeouts(&self) -> u64 {
        match self.outcomes {
            Some(outcomes) if !self.lock_is_rate_limiter() => outcomes.denied,
            _ => 0,
        }
    }

    /// The fraction of the answered requests that never called acquire.
    pub fn unlocked_share(&self) -> Option<f64> {
        let outcomes = self.outcomes?;
        if self.head.is_application() {
            return None;
        }

        let answered = outcomes.granted.saturating_add(self.rejected());
        let waits = self.wait_us.iter().flat_map(|it| [it.granted, it.refused]).flatten();
        let locked =
            waits.fold(outcomes.denied - self.timeouts(), |sum, it| sum.saturating_add(it.count));
        (answered > 0).then(|| answered.saturating_sub(locked) as f64 / answered as f64)
    }

    /// The `per_trial` entry `name` as a multiple of that of `base`, a cell of the same run.
    pub fn relative_to(&self, base: &Self, name: &str) -> Option<Ratios> {
        Ratios::of(base.per_trial.get(name)?, self.per_trial.get(name)?)
    }

    /// The median over the trials of the `per_trial` entry `name`.
    pub fn trial_median(&self, name: &str) -> Option<f64> {
        median(self.trial_values(name))
    }

    /// The values of the `per_trial` entry `name`, for the trials that have one.
    pub fn trial_values(&self, name: &str) -> Vec<f64> {
        self.per_trial.get(name).into_iter().flatten().flatten().copied().collect()
    }
}
