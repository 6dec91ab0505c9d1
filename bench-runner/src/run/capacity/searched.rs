//! Describes the traffic, the keys and the holds of a cell for its capacity search, which must be
//! able to conclude from the saved run alone.

use std::time::Duration;

use history::arrivals::traffic::Traffic;
use history::arrivals::visits::Visits;
use history::period::Cycle;
use history::period::cache::{CacheCycle, CacheStart};
use plan::resolved::ResolvedCell;
use results::run::scenario::search::{LoggedWork, Searched};
use workloads::workload::Pick;

/// Describes `cell`. `target_scale` is the multiple of its traffic to size for, and `has_target`
/// says whether it is sized at all.
pub(crate) fn describe(
    cell: &ResolvedCell,
    target_scale: Option<f64>,
    has_target: bool,
) -> Searched {
    let traffic = cell.traffic();
    let target_scale = traffic.as_ref().and(target_scale);
    let mut searched = Searched { traffic, target_scale, ..Searched::default() };
    if cell.application().is_some() {
        return searched;
    }

    let reading = cell.reading();
    let recording = reading.as_ref().map(|reading| &reading.recording);
    if let Some(log) = recording.filter(|log| log.summary.has_work) {
        searched.logged_work = Some(logged_work(cell, &log.rows));
    }

    let has_logged_keys = recording.is_some_and(|log| log.summary.keys.is_some());
    if has_target && (has_logged_keys || cell.head.options.workload["pick"].is_array()) {
        searched.set_item_shares(&cell.shares());
    }
    searched
}

/// The Zipf exponent of the keys of `cell`; `None` if each worker has its own.
pub(crate) fn skew(cell: &ResolvedCell) -> Option<f64> {
    let has_logged_keys = cell.traffic().as_ref().and_then(|it| it.recording()?.keys).is_some();
    match cell.workload.pick() {
        Pick::Own if has_logged_keys => Some(0.0),
        Pick::Own => None,
        Pick::Uniform => Some(0.0),
        Pick::Zipf { exponent } => Some(exponent),
    }
}

/// The mean work of a request of `cell`, in its hold and outside the lock. That of a log comes from its
/// description `searched`, so that no probe has to scan the rows again.
pub(super) fn mean_work(cell: &ResolvedCell, searched: &Searched) -> Duration {
    let in_hold = match searched.logged_work {
        Some(logged) => Duration::from_micros(logged.mean_us),
        None => cell.holds().mean(),
    };
    in_hold + cell.workload.outside_work().map_or(Duration::ZERO, |work| work.mean())
}

/// The value of `LowestRate` for `cell`, if it is a cache with a long period. `allowed` is the share of
/// late requests.
pub(super) fn lowest_rate(cell: &ResolvedCell, slo_us: f64, allowed: f64) -> Option<f64> {
    Some(steady_cache(cell)?.lowest_rate(&cell.shares(), slo_us / 1e6, allowed).unwrap_or(0.0))
}

/// The cache of `cell`, if it has a long period, and its load goes on in the steady state.
pub(super) fn steady_cache(cell: &ResolvedCell) -> Option<CacheCycle> {
    let Cycle::Cache(cache) = cell.cycle()? else { return None };
    let is_crowd = matches!(cell.traffic(), Some(Traffic::Crowd(_)));
    (cache.is_long() && cache.start == CacheStart::Steady && !is_crowd).then_some(cache)
}

#[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "up to a million")]
fn logged_work(cell: &ResolvedCell, rows: &Visits) -> LoggedWork {
    let micros = |time: Duration| u64::try_from(time.as_micros()).unwrap_or(u64::MAX);
    let longest = rows.iter().filter_map(|row| row.work()).max().unwrap_or_default();
    let holds = cell.holds();
    LoggedWork {
        mean_us: micros(holds.mean()),
        longest_us: micros(cell.workload.work_in_hold(longest)),
        outlasting_ppm: (holds.share_above(cell.lock.lease) * 1e6).ceil() as u64,
    }
}
