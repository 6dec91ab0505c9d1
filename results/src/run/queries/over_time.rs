//! What happened during the window of a cell, and the SLO of its scenario.

use crate::metrics::over_time::Peak;
use crate::metrics::over_time::crowd::CrowdAnswers;
use crate::metrics::over_time::families::Families;
use crate::metrics::over_time::retries::Retries;
use crate::metrics::over_time::stalls::Stalls;
use crate::metrics::over_time::user_wait::UserWait;
use crate::run::CellResult;
use crate::run::cell::CellHead;
use crate::run::queries::serving::REQUESTS;
use crate::stats::percentiles::Percentile;

/// The loads whose rate is meant to be constant.
const STEADY_LOADS: [&str; 2] = ["closed", "constant"];
/// Successful attempts hide the waits of users that are this many times as long, and longer by
/// this many microseconds.
const HIDDEN_FACTOR: f64 = 1.5;
const HIDDEN_MIN_US: f64 = 10_000.0;

impl CellHead {
    /// Whether the rate of its load is meant to be constant.
    pub fn has_steady_load(&self) -> bool {
        STEADY_LOADS.contains(&self.load.as_str())
    }

    /// The number of rates and the nanoseconds of each, if its load is `steps`.
    pub(crate) fn steps(&self) -> Option<(u64, u64)> {
        let block = &self.options.load["steps"];
        let each = humantime::parse_duration(block["each"].as_str()?).ok()?;
        Some((block["rates"].as_array()?.len() as u64, each.as_nanos().try_into().ok()?))
    }
}

impl CellResult {
    /// The peak of its load, if that varies.
    pub fn peak(&self) -> Option<Peak> {
        if self.head.has_steady_load() { None } else { self.over_time.as_deref()?.peak }
    }

    /// The time from the first attempt of its users to their final answer.
    pub fn user_wait(&self) -> Option<&UserWait> {
        self.over_time.as_deref()?.user_wait.as_ref()
    }

    /// What the retries of its users added; `None` if none retried.
    pub fn retries(&self) -> Option<Retries> {
        self.over_time.as_deref()?.retries
    }

    /// The answers that its crowd had, in the worst trial.
    pub fn crowd_answers(&self) -> Option<CrowdAnswers> {
        self.over_time.as_deref()?.crowd
    }

    /// Its requests by family, if it replayed a captured service with an SLO.
    pub(crate) fn family_requests(&self) -> Option<&Families> {
        self.over_time.as_deref()?.families.as_ref()
    }

    /// The family of its captured service that missed the SLO more often than all requests together.
    pub fn worst_family(&self) -> Option<&str> {
        let overall = 1.0 - self.served_in_time()? / self.trial_total(REQUESTS)? as f64;
        let worst = self.family_requests()?.worst(overall)?;
        Some(&self.head.families().get(worst.index)?.name)
    }

    /// The number of its requests that were served within the SLO.
    pub fn served_in_time(&self) -> Option<f64> {
        match self.family_requests() {
            Some(families) => Some(families.in_time()),
            None => Some(self.trial_total(REQUESTS)? as f64 * self.slo_attainment()?),
        }
    }

    /// Its stalls; `None` for an application, and without `over_time`.
    pub fn stalls(&self) -> Option<Stalls> {
        self.over_time.as_deref()?.stalls
    }

    /// Whether its users waited much longer for their final answers than its p50 or p99 shows. Those
    /// cover only successful attempts.
    pub fn winners_hide_waits(&self) -> bool {
        // The waits of users have no weights, so they cannot be compared with latencies that do.
        if self.weighted().is_some() {
            return false;
        }
        let Some(wait) = self.user_wait() else {
            return false;
        };
        let winners = self.response_us.and_then(|it| it.granted).unwrap_or_default();
        [Percentile::P50, Percentile::P99].into_iter().any(|at| {
            wait.time_us.at(at).zip(winners.at(at)).is_some_and(|(all_us, winners_us)| {
                all_us >= (HIDDEN_FACTOR * winners_us).max(winners_us + HIDDEN_MIN_US)
            })
        })
    }

    /// The share of its requests that timed out, or that an application rejected as busy.
    pub fn timeout_share(&self) -> Option<f64> {
        if let Some(weighted) = self.weighted() {
            return Some(weighted.timeouts);
        }
        let all = self.outcomes?.total();
        (all > 0).then(|| self.timeouts() as f64 / all as f64)
    }
}
