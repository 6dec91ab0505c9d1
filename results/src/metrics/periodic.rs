//! How the trials of a cache, a rate limiter or a job covered its period, and what each expiry cost.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::stats::mean::mean;

/// The period of a workload, in one trial or in all of a cell.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Periodic {
    /// Its real length.
    pub period_us: u64,
    /// What was done to cover it.
    pub coverage: Coverage,
    /// Whether the queues of an event were cut short, or no event took place.
    pub incomplete: bool,
    /// The results over the real period; `null` if the window was not weighted.
    pub weighted: Option<Weighted>,
    /// What the expiries of a cache cost; `null` without any.
    pub(crate) expiries: Option<Expiries>,
    /// What the busiest user of a rate limiter left to the others; `null` unless it stands out.
    pub flood: Option<Flood>,
}

/// What a trial does to cover a period.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", tag = "kind")]
pub enum Coverage {
    /// Events come at their real intervals.
    Natural,
    /// The cache is empty at the start of the window.
    Cold,
    /// The TTL of all entries ends at the start of the window.
    Preloaded,
    /// Expiries or a tick are brought forward.
    Staged,
    /// An entry expires at each fault, spike or crowd.
    Aimed,
    /// The busiest users have only a part of their quota.
    Quota {
        /// The requests that they have left.
        left: u32,
        /// The real quota.
        limit: u32,
    },
    /// Users have what the rows before the window of a log have left of their quota.
    EarlierRows,
    /// The idle time between ticks is skipped.
    Closer {
        /// The interval of the ticks in the trial.
        every_us: u64,
    },
}

/// Results in which each request counts as often as it would in the real period.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Weighted {
    /// The share of the requests that were served within the SLO.
    pub(crate) in_time: f64,
    /// The share that succeeded within it.
    pub(crate) good: f64,
    /// The share that timed out.
    pub(crate) timeouts: f64,
    /// The requests served per second.
    pub(crate) served_per_second: f64,
}

/// The expiries of a cache. Rates and shares are those of the real period if the window was weighted.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Expiries {
    /// Expiries that a read found, per second.
    pub per_second: f64,
    /// Rebuilds per second.
    pub rebuilds_per_second: f64,
    /// Reads per second that rebuilt an entry or waited behind a rebuild.
    pub delayed_per_second: f64,
    /// Those of them that missed the SLO, as a share of all reads.
    pub late_share: f64,
    /// Of all late reads, the share that only waited for workers which the readers of another entry
    /// had taken; 0 if the rest misses the SLO too.
    #[serde(default)]
    pub(crate) bystander_share: f64,
    /// The longest response time of a delayed read.
    pub longest_delay_us: u64,
    /// The longest time from the first miss of an entry to a read that got its expired value.
    pub longest_stale_us: Option<u64>,
    /// The most rebuilds at once; `null` if the trial kept the expiries of several keys apart.
    pub most_at_once: Option<u64>,
    /// The most rebuilds of one entry at once.
    #[serde(default)]
    pub most_of_an_entry: u64,
}

/// One user of a rate limiter that sends far more than the others.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Flood {
    /// Its share of the requests.
    pub share: f64,
    /// The share of the other users' requests that were not served within the SLO.
    pub others_late: f64,
    /// The share of their response time that they waited for a worker.
    pub others_queued: f64,
}

/// Rounds `value`, so that it is read back exactly.
pub(crate) fn saved(value: f64) -> f64 {
    (value * 1e9).round() / 1e9
}

fn average<T>(trials: &[T], value: impl Fn(&T) -> f64) -> f64 {
    saved(mean(trials.iter().map(value)).unwrap_or(0.0))
}

impl Periodic {
    /// Merges `trials`; `None` if there are none.
    pub(crate) fn merge(trials: &[&Self]) -> Option<Self> {
        let weighted: Vec<_> = trials.iter().filter_map(|it| it.weighted).collect();
        let weighted = (!weighted.is_empty()).then(|| Weighted {
            in_time: average(&weighted, |it| it.in_time),
            good: average(&weighted, |it| it.good),
            timeouts: average(&weighted, |it| it.timeouts),
            served_per_second: average(&weighted, |it| it.served_per_second),
        });

        let all: Vec<_> = trials.iter().map(|it| it.expiries.unwrap_or_default()).collect();
        let expiries = trials.iter().any(|it| it.expiries.is_some()).then(|| Expiries {
            per_second: average(&all, |it| it.per_second),
            rebuilds_per_second: average(&all, |it| it.rebuilds_per_second),
            delayed_per_second: average(&all, |it| it.delayed_per_second),
            late_share: average(&all, |it| it.late_share),
            bystander_share: average(&all, |it| it.bystander_share),
            longest_delay_us: all.iter().map(|it| it.longest_delay_us).max().unwrap_or(0),
            longest_stale_us: all.iter().filter_map(|it| it.longest_stale_us).max(),
            most_at_once: all.iter().filter_map(|it| it.most_at_once).max(),
            most_of_an_entry: all.iter().map(|it| it.most_of_an_entry).max().unwrap_or(0),
        });

        let floods: Option<Vec<_>> = trials.iter().map(|it| it.flood).collect();
        let flood = floods.map(|all| Flood {
            share: average(&all, |it| it.share),
            others_late: average(&all, |it| it.others_late),
            others_queued: average(&all, |it| it.others_queued),
        });

        let incomplete = trials.iter().any(|it| it.incomplete);
        Some(Self { incomplete, weighted, expiries, flood, ..**trials.first()? })
    }
}
