//! Detects when something other than the speed of the lock determines the request rate of a cell,
//! such as the offered load, the think time or the hold time.

use crate::metrics::saturation::SATURATED;
use crate::run::serving::WORKER_UTILISATION;
use crate::run::{CellResult, wording};
use crate::text::lang::{Lang, tr};

/// What determines the request rate.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) enum Pace {
    /// An open-loop load that was served in full.
    Schedule,
    /// Closed-loop workers that spend most of their time in think time.
    ThinkTime,
    /// The workload rejected this share of the requests without acquiring the lock, for example
    /// because an item was sold out.
    PreCheck(f64),
    /// This share of the requests was served from a cache.
    CacheHits(f64),
    /// The time spent under the lock: the key, all semaphore permits or all workers are occupied by
    /// holds nearly all the time.
    HoldTime,
}

impl Pace {
    pub(super) fn of(cell: &CellResult) -> Option<Self> {
        if cell.head.load != "closed" {
            return shortfall(cell).is_none().then_some(Self::Schedule);
        }
        if cell.trial_median(WORKER_UTILISATION).is_some_and(|busy| busy < 0.5) {
            return Some(Self::ThinkTime);
        }
        if let Some(share) = cell.unlocked_share().filter(|share| *share > 0.5) {
            let cached = cell.cache.is_some();
            return Some(if cached { Self::CacheHits(share) } else { Self::PreCheck(share) });
        }
        let workers = holders(cell).zip(workers(cell)).map(|(busy, all)| busy / all);
        let held = [cell.time_split.map(|it| it.work), permit_utilisation(cell), workers];
        held.into_iter().flatten().any(|share| share >= SATURATED).then_some(Self::HoldTime)
    }

    /// Whether a slower lock would serve about as many requests, so that locks can be compared only
    /// by latency.
    pub(super) const fn masks_lock_speed(self) -> bool {
        matches!(self, Self::Schedule | Self::ThinkTime | Self::PreCheck(_))
    }

    pub(super) fn sentence(self, lang: Lang) -> String {
        match self {
            Self::Schedule => {
                tr!(lang, " The offered load sets the rate.", "速率由施加的负载决定。")
            }
            Self::ThinkTime => tr!(lang, " The think time sets the rate.", "速率由思考时间决定。"),
            Self::HoldTime => tr!(lang, " The hold time sets the rate.", "速率由持锁时间决定。"),
            Self::PreCheck(share) | Self::CacheHits(share) => {
                let share = wording::percentage(share);
                tr!(lang, " {share} of the requests needed no lock.", "{share} 的请求无需加锁。")
            }
        }
    }
}

/// Returns the offered and the served requests per second of an open-loop cell if more than 5% of
/// its offered load went unserved, and `None` otherwise.
pub(super) fn shortfall(cell: &CellResult) -> Option<(f64, f64)> {
    /// Up to this many requests may be in flight at the start or end of the measurement window, so
    /// missing that few is not a shortfall.
    const IN_FLIGHT_MAX: f64 = 3.0;
    let offered = cell.offered.filter(|_| cell.head.load != "closed")?;
    let spread = cell.served_or_estimate()?;
    // Random arrivals differ between trials and the offered rate is their mean, so compare it with
    // the mean served rate rather than the median.
    let mean = spread.per_trial.iter().sum::<f64>() / spread.per_trial.len() as f64;
    let served = if mean.is_finite() { mean } else { spread.median };
    let requests = cell.outcomes?.total() as f64 / f64::from(cell.trials.max(1));
    let missing = 1.0 - served / offered;
    (missing > 0.05 && missing * requests > IN_FLIGHT_MAX).then_some((offered, served))
}

/// The share of a median lock operation that is spent on the socket of its driver, if that is over
/// a tenth. An operation makes two calls: acquire and release.
pub(super) fn socket_share(cell: &CellResult) -> Option<f64> {
    let parts = [cell.wait_us, cell.hold_us, cell.release_us].map(|it| it?.granted?.p50);
    let operation = parts.into_iter().sum::<Option<f64>>()?;
    let share = 2.0 * cell.driver.as_ref()?.call_us as f64 / operation;
    (share > 0.1).then(|| share.min(1.0))
}

/// The number of workers in all instances.
pub(super) fn workers(cell: &CellResult) -> Option<f64> {
    let clients = &cell.head.options["clients"];
    Some(clients["instances"].as_f64()? * clients["workers"].as_f64()?)
}

/// The share of all semaphore permits that is in use.
pub(super) fn permit_utilisation(cell: &CellResult) -> Option<f64> {
    let resources = cell.head.options["workload"]["resources"].as_f64()?;
    Some(holders(cell)? / (resources * cell.business.permits?.limit as f64))
}

/// Estimates the mean number of clients that hold a lock, by Little's law: the throughput times the
/// median hold time.
fn holders(cell: &CellResult) -> Option<f64> {
    Some(cell.throughput.as_ref()?.median * cell.hold_us?.granted?.p50? / 1e6)
}
