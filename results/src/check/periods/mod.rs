//! Turns the window of a staged trial into the results of the real period.
//!
//! The requests are kept in the order of their scheduled starts. `episodes` finds those that each
//! staged event affected, and `weights` says how often each request would really occur. `expiry_cost`
//! describes what a cache's `expiries` cost, `flood` what one user of a limiter does, and `ticks` counts
//! those that a job missed.

mod episodes;
mod expiries;
mod expiry_cost;
mod flood;
mod request;
mod ticks;
mod weights;

use history::operation::Operation;
use history::paging::array::Paged;
use history::period::Staging;
use history::trial::TrialFacts;

use self::episodes::{Episodes, seconds_in_nanos};
use self::request::Request;
use self::weights::Weights;
use crate::analysis::checker::History;
use crate::check::trial_result::TrialMetrics;
use crate::metrics::latency::LatencySet;
use crate::metrics::periodic::{Coverage, Periodic};
use crate::stats::percentiles::Percentile;

/// Keeps the requests of a staged trial.
pub(super) struct PeriodTally<'a> {
    staging: Staging,
    facts: &'a TrialFacts,
    requests: Paged<Request>,
}

impl<'a> PeriodTally<'a> {
    pub(super) fn new(staging: Staging, facts: &'a TrialFacts) -> Self {
        Self { staging, facts, requests: Paged::default() }
    }

    pub(super) fn count(&mut self, operation: &Operation) {
        self.requests.push(Request::of(operation, self.facts));
    }

    /// Adds the period to `metrics`, and weights the response times.
    pub(super) fn finish(
        self,
        history: &History,
        percentile: Percentile,
        metrics: &mut TrialMetrics,
        latencies: &mut LatencySet,
    ) {
        let Self { staging, facts, requests } = self;
        let requests = requests.sorted_by_key(|request| request.intended);
        let found = expiries::find(&requests, history);
        let episodes = match &staging {
            Staging::Cache(cache) => Episodes::of_cache(cache, &found, &requests, facts),
            Staging::Quota(quota) => Episodes::of_quota(quota, &requests, facts),
            Staging::Ticks(ticks) => {
                let mut episodes = Episodes::of_tick(ticks, &requests, facts);
                if let Some(runs) = &mut metrics.business.runs {
                    let missed = ticks::missed(ticks, &requests, history, facts);
                    runs.missed = missed.count;
                    episodes.is_incomplete |= missed.includes_last && !facts.injections.is_empty();
                }
                episodes
            }
        };

        let mut weights = Weights::of(&episodes.all, &requests, facts);
        if let Staging::Quota(quota) = &staging {
            weights.balance(quota);
        }
        let weighted = weights.apply(metrics, latencies);
        let mut expiries = None;
        if let Staging::Cache(cache) = &staging {
            let keeps_apart = cache.staged_keys > 1;
            expiries = expiry_cost::of(&found, &weights, history, keeps_apart, percentile);

            // Staged expiries raise the response times by themselves.
            if let (Some(service), Some(_)) = (&mut metrics.service, weighted) {
                service.backlog_grew = episodes.is_incomplete;
            }
        }

        metrics.period = Some(Box::new(Periodic {
            period_us: period_us(&staging),
            coverage: coverage(&staging),
            incomplete: episodes.is_incomplete,
            weighted,
            expiries,
            flood: if matches!(staging, Staging::Quota(_)) { flood::of(&weights) } else { None },
        }));
    }
}

fn period_us(staging: &Staging) -> u64 {
    match staging {
        Staging::Cache(cache) => seconds_in_nanos((cache.period * 1e3).round() / 1e3) / 1_000,
        Staging::Quota(quota) => quota.real.window_us,
        Staging::Ticks(ticks) => seconds_in_nanos(ticks.period) / 1_000,
    }
}

fn coverage(staging: &Staging) -> Coverage {
    match staging {
        Staging::Cache(cache) if cache.is_cold => Coverage::Cold,
        Staging::Cache(cache) if cache.spread.is_some() => Coverage::Preloaded,
        Staging::Cache(cache) if cache.staged_keys > 0 => Coverage::Staged,
        Staging::Cache(cache) if !cache.expiries.is_empty() => Coverage::Aimed,
        Staging::Quota(quota) if quota.staged == quota.real && !quota.renews() => Coverage::Natural,
        Staging::Quota(quota) if !quota.left.is_empty() => Coverage::EarlierRows,
        Staging::Quota(quota) => {
            Coverage::Quota { left: quota.staged.limit, limit: quota.real.limit }
        }
        Staging::Ticks(ticks) if ticks.weighted.is_some() => Coverage::Staged,
        Staging::Ticks(ticks) if ticks.every < ticks.period => {
            Coverage::Closer { every_us: seconds_in_nanos(ticks.every) / 1_000 }
        }
        Staging::Cache(_) | Staging::Ticks(_) => Coverage::Natural,
    }
}
