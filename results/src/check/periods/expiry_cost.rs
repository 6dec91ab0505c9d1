//! What the expiries of a cache cost its readers and its database.

use std::collections::HashMap;

use history::books::Rebuild;
use history::paging::array::Paged;

use super::expiries::{Expiry, rebuilds};
use super::request::QUEUED_MIN;
use super::weights::Weights;
use crate::analysis::checker::History;
use crate::metrics::periodic::{Expiries, saved};
use crate::stats::percentiles::Percentile;

/// What the expiries that were `found` cost the window; `None` if it had none. `percentile` is that
/// of the SLO.
pub(super) fn of(
    found: &[Expiry],
    weights: &Weights<'_>,
    history: &History,
    keeps_apart: bool,
    percentile: Percentile,
) -> Option<Expiries> {
    let facts = weights.facts;
    let mut cost = Expiries::default();
    for expiry in
        found.iter().filter(|it| it.found >= facts.window_start && it.start < facts.window_end)
    {
        let weight = weights.at(expiry.start.max(facts.window_start));
        let stale_us = expiry.last_stale.map(|at| at.saturating_sub(expiry.found) / 1_000);
        cost.per_second += weight;
        cost.rebuilds_per_second += weight * f64::from(expiry.rebuilds);
        cost.longest_stale_us = cost.longest_stale_us.max(stale_us);
    }

    // A read also waits behind a rebuild if it finds the workers taken by other readers that do.
    let mut blocked_until = 0;
    let mut entry_blocked_until = HashMap::new();
    let mut late_per_second = 0.0;
    let mut bystanders_per_second = 0.0;
    for read in weights.requests {
        if read.asked_for_lock() && !read.took_stale_value {
            blocked_until = blocked_until.max(read.ended);
            let until = entry_blocked_until.entry(read.key).or_default();
            *until = read.ended.max(*until);
        } else if read.intended >= blocked_until || read.taken <= read.released + QUEUED_MIN {
            continue;
        }

        let weight = weights.at(read.intended);
        cost.delayed_per_second += weight;
        cost.longest_delay_us = cost.longest_delay_us.max(read.response() / 1_000);
        if !read.is_in_time {
            late_per_second += weight;
            if entry_blocked_until.get(&read.key).is_none_or(|until| *until <= read.intended) {
                bystanders_per_second += weight;
            }
        }
    }

    let all = weights.per_second(|_| true).max(f64::MIN_POSITIVE);
    let all_late = weights.per_second(|it| !it.is_in_time).max(f64::MIN_POSITIVE);
    if !percentile.is_missed_by((all_late - bystanders_per_second) / all) {
        cost.bystander_share = saved(bystanders_per_second / all_late);
    }

    let entries = history.aftermath.cache.iter().flatten();
    (saved(cost.per_second) > 0.0).then(|| Expiries {
        per_second: saved(cost.per_second),
        rebuilds_per_second: saved(cost.rebuilds_per_second),
        delayed_per_second: saved(cost.delayed_per_second),
        late_share: saved(late_per_second / all),
        most_at_once: (!keeps_apart).then(|| most_at_once(rebuilds(history))),
        most_of_an_entry: entries.map(|it| most_at_once(it.rebuilds.iter())).max().unwrap_or(0),
        ..cost
    })
}

/// The most rebuilds in progress, by the order of the resource store. One without an end counts only as
/// it begins.
fn most_at_once<'r>(rebuilds: impl Iterator<Item = &'r Rebuild>) -> u64 {
    let steps = rebuilds.flat_map(|it| [(it.began, 1), (it.ended.unwrap_or(it.began), -1)]);
    let steps = steps.collect::<Paged<(u64, i64)>>().sorted_by_key(|(step, _)| *step);
    let levels = steps.iter().scan(0_i64, |level, (_, change)| {
        *level += change;
        Some(level.unsigned_abs())
    });
    levels.max().unwrap_or(0)
}
