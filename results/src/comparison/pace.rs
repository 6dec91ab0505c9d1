//! Detects when something other than the speed of the lock determines a rate of a cell, such as the
//! offered load, the think time or the stock.

use text::message::text;

use crate::metrics::saturation::SATURATED;
use crate::run::CellResult;
use crate::run::queries::serving::{SERVED, WORKER_UTILISATION};

/// An open-loop load is served in full if at least this share of it is.
pub const SERVED_IN_FULL: f64 = 0.95;

/// Closed-loop workers that are busy for less than this share of the time are paced.
const PACED_UTILISATION: f64 = 0.5;
/// If more than this share of the requests needed no lock, those requests set the rate.
const UNLOCKED_SHARE_MAX: f64 = 0.5;
/// A quota or a schedule caps a cell that rejected more than one in this many requests.
const CAPPED_ONE_IN: u64 = 10;
/// The share of an operation that the socket of a driver may take without being reported.
const SOCKET_SHARE_MAX: f64 = 0.1;

/// What determines the request rate.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Pace {
    /// An open-loop load that was served in full.
    Schedule,
    /// Closed-loop workers that spend most of their time in think time.
    ThinkTime,
    /// Closed-loop workers that are mostly idle, because of think time or the load ceiling of an
    /// application.
    Ceiling,
    /// The workload rejected most requests without acquiring the lock, for example because an item
    /// was sold out.
    PreCheck,
    /// Most requests were served from a cache.
    CacheHits,
    /// The time spent under the lock: the key, all semaphore permits or all workers are occupied by
    /// holds nearly all the time.
    HoldTime,
}

impl Pace {
    /// What paces `cell`; `None` if it served nothing, or if its lock or a fault may set the rate.
    pub fn of(cell: &CellResult) -> Option<Self> {
        cell.served_or_estimate().filter(|served| served.median > 0.0)?;
        if cell.head.load != "closed" {
            return shortfall(cell).is_none().then_some(Self::Schedule);
        }

        // A fault idles workers and lengthens holds, which would be mistaken for the causes below.
        if cell.head.has_fault() {
            return None;
        }

        if cell.trial_median(WORKER_UTILISATION).is_some_and(|busy| busy < PACED_UTILISATION) {
            let has_ceiling =
                cell.head.is_application() && cell.head.options.strategy["ceiling"].is_object();
            return Some(if has_ceiling { Self::Ceiling } else { Self::ThinkTime });
        }
        if cell.unlocked_share().is_some_and(|share| share > UNLOCKED_SHARE_MAX) {
            return Some(if cell.cache.is_some() { Self::CacheHits } else { Self::PreCheck });
        }

        let workers = holders(cell).zip(workers(cell)).map(|(busy, all)| busy / all);
        let held = [cell.time_split.map(|it| it.work), permit_utilisation(cell), workers];
        held.into_iter().flatten().any(|share| share >= SATURATED).then_some(Self::HoldTime)
    }
}

/// What limits the number of requests that succeed, however fast the lock is.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Cap {
    /// Every trial sold its whole stock.
    Stock,
    /// Some items or trials had no stock left.
    PartOfStock,
    /// The quota of a rate limiter.
    Quota,
    /// The ticks of a scheduled job.
    Ticks,
}

impl Cap {
    pub fn of(cell: &CellResult) -> Option<Self> {
        if cell.sale.is_some() {
            return Self::of_sale(cell);
        }

        if cell.rejected() <= cell.outcomes?.total() / CAPPED_ONE_IN {
            None
        } else if cell.admission.is_some() {
            Some(Self::Quota)
        } else if cell.business.runs.is_some() {
            Some(Self::Ticks)
        } else {
            None
        }
    }

    fn of_sale(cell: &CellResult) -> Option<Self> {
        let sale = cell.sale.filter(|sale| sale.sell_out_us.is_some())?;
        let option = |name: &str| cell.head.options.workload[name].as_f64();
        let rounds = cell.head.sale_rounds()?;
        let stock = option("items")? * option("stock")? * rounds * f64::from(cell.trials);
        if sale.sold as f64 >= stock {
            return Some(Self::Stock);
        }

        // While a new round opens, each worker can be rejected once. More rejections than that
        // prove that no further round opened.
        let between_rounds = sale.rounds as f64 * workers(cell)?;
        let ended = rounds <= 1.0 || sale.refused_before_lock.unwrap_or(0) as f64 > between_rounds;
        ended.then_some(Self::PartOfStock)
    }

    /// Whether the sale of `cell` ran out of stock for good, in whole or in part.
    pub fn is_stock(cell: &CellResult) -> bool {
        Self::of_sale(cell).is_some()
    }
}

/// A message if `metric` is a rate that the scenario caps in the `candidate`, so that a slower lock
/// would hardly change it.
pub(crate) fn cap_note(metric: &str, candidate: &CellResult) -> Option<String> {
    let counts_successes = metric == "throughput";
    if !counts_successes && metric != SERVED {
        return None;
    }

    let what = match (Cap::of(candidate), Pace::of(candidate)) {
        (Some(Cap::Stock | Cap::PartOfStock), _) => text!("comparison-cap-stock"),
        (Some(Cap::Quota | Cap::Ticks), _) if counts_successes => text!("comparison-cap-quota"),
        (_, Some(Pace::Schedule | Pace::Ceiling)) => text!("comparison-cap-load"),
        (_, Some(Pace::ThinkTime)) => text!("comparison-cap-think-time"),
        (_, Some(Pace::HoldTime)) => text!("comparison-cap-hold-time"),
        (_, Some(Pace::PreCheck | Pace::CacheHits)) => text!("comparison-cap-unlocked"),
        (_, None) => return None,
    };
    Some(text!("comparison-capped", what))
}

/// Whether a slower lock would reach about the same rate as `cell`, so that its rate must not be
/// compared.
pub fn masks_lock_speed(cell: &CellResult) -> bool {
    Cap::is_stock(cell)
        || matches!(
            Pace::of(cell),
            Some(Pace::Schedule | Pace::ThinkTime | Pace::Ceiling | Pace::PreCheck)
        )
}

/// An open-loop load that was not served in full, in requests per second.
pub struct Shortfall {
    pub offered: f64,
    pub served: f64,
}

/// The rates of an open-loop cell if more than 5% of its offered load went unserved, and `None`
/// otherwise.
pub fn shortfall(cell: &CellResult) -> Option<Shortfall> {
    /// Up to this many requests may be in flight at the start or end of the measurement window, so
    /// missing that few is not a shortfall.
    const IN_FLIGHT_MAX: f64 = 3.0;

    if cell.head.load == "closed" {
        return None;
    }
    let offered = cell.offered?;
    let spread = cell.served_or_estimate()?;

    // Random arrivals differ between trials and the offered rate is their mean, so compare it with
    // the mean served rate rather than the median.
    let mean = spread.per_trial.iter().sum::<f64>() / spread.per_trial.len() as f64;
    let served = if mean.is_finite() { mean } else { spread.median };

    let requests = cell.outcomes?.total() as f64 / f64::from(cell.trials.max(1));
    let missing = 1.0 - served / offered;
    (missing > 1.0 - SERVED_IN_FULL && missing * requests > IN_FLIGHT_MAX)
        .then_some(Shortfall { offered, served })
}

/// The share of a median lock operation that is spent on the socket of its driver, if that is over
/// a tenth. An operation makes two calls: acquire and release.
pub fn socket_share(cell: &CellResult) -> Option<f64> {
    let parts = [cell.wait_us, cell.hold_us, cell.release_us].map(|it| it?.granted?.p50);
    let operation = parts.into_iter().sum::<Option<f64>>()?;
    let share = 2.0 * cell.driver.as_ref()?.call_us as f64 / operation;
    (share > SOCKET_SHARE_MAX).then(|| share.min(1.0))
}

/// The number of workers in all instances.
pub(crate) fn workers(cell: &CellResult) -> Option<f64> {
    let clients = &cell.head.options.clients;
    Some(clients["instances"].as_f64()? * clients["workers"].as_f64()?)
}

/// The share of all semaphore permits that is in use.
pub(crate) fn permit_utilisation(cell: &CellResult) -> Option<f64> {
    Some(holders(cell)? / (cell.head.resources()? * cell.business.permits?.limit as f64))
}

/// Estimates the mean number of clients that hold a lock, by Little's law: the throughput times the
/// median hold time.
fn holders(cell: &CellResult) -> Option<f64> {
    // The hold of an application is timed without load.
    let hold_us = cell.hold_us.filter(|_| !cell.head.is_application())?;
    Some(cell.throughput.as_ref()?.median * hold_us.granted?.p50? / 1e6)
}
