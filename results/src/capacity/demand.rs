//! The parts of a workload that matter when sizing it for a target rate.
//!
//! The distribution of requests stays fixed. Only the work under the lock may change, and the
//! number of segments: parts of an item's stock that each have their own lock.

use std::time::Duration;

use history::arrivals::work::Work;
use history::terms::segments::Segments;
use serde::Deserialize;

use crate::run::cell::CellHead;
use crate::run::scenario::search::{LoggedWork, Searched};

/// The most keys that a workload can have.
const KEYS_MAX: f64 = 1e6;

/// What a workload does under its lock, and whether that lock can be split.
pub struct Demand {
    /// The option that sets the work under the lock.
    pub work_option: &'static str,
    /// The value of that option.
    pub(crate) work: Work,
    /// The work of a replayed log, which overrides the option.
    pub(super) logged_work: Option<LoggedWork>,
    /// How many times that work is done during one hold.
    pub(super) works_per_hold: f64,
    /// Whether the lock is inside an application, whose keys and work no probe can change.
    pub(super) is_application: bool,
    /// Only the stock of a flash sale can be split into segments. A user's quota, an account or a
    /// series of serial numbers needs a single lock.
    stock: Option<Stock>,
    /// See [`Searched::item_shares`].
    item_shares: Vec<f64>,
}

#[derive(Deserialize)]
struct Stock {
    items: u32,
    #[serde(rename = "stock")]
    units: u32,
    segments: Option<Segments>,
}

impl Demand {
    pub fn of(head: &CellHead) -> Self {
        let options = &head.options.workload;
        let work = |name| Some((name, Work::parse(&options[name])?));
        let stated = ["work", "hold", "rebuild"].into_iter().find_map(work);
        let (work_option, work) = stated.unwrap_or(("work", Work::constant(Duration::ZERO)));

        let Searched { item_shares, logged_work, .. } = Searched::of_cell(head);
        Self {
            work_option,
            work,
            logged_work,
            works_per_hold: if head.workload == "reentrant" { 2.0 } else { 1.0 },
            is_application: head.is_application(),
            stock: Stock::deserialize(options).ok(),
            item_shares,
        }
    }

    /// Whether the work differs from one hold to the next.
    pub const fn work_varies(&self) -> bool {
        self.logged_work.is_some() || !self.work.is_constant()
    }

    /// Whether every hold has the same work, and that is not zero.
    pub fn has_constant_work(&self) -> bool {
        !self.work_varies() && !self.is_application && !self.work.median().is_zero()
    }

    /// The distribution of all the work in one hold, as the option states it.
    pub fn work_in_hold(&self) -> Work {
        self.work.scaled(self.works_per_hold)
    }

    /// The mean of all the work in one hold.
    pub fn mean_work_us(&self) -> f64 {
        let stated_us = micros(self.work.mean()) * self.works_per_hold;
        self.logged_work.map_or(stated_us, |logged| logged.mean_us as f64)
    }

    /// The number of segments that each item needs so that, at `factor` times the rate, no key gets
    /// more load than the hottest does now. `None` if the workload has no stock, or too little to
    /// split. `skew` is the Zipf exponent of the items' popularity, unless their shares are known.
    pub(crate) fn split(&self, skew: f64, factor: f64) -> Option<Vec<u32>> {
        let Stock { items, units, segments } = self.stock.as_ref()?;
        let current = |item| f64::from(segments.as_ref().map_or(1, |it| it.of(item)));
        let weight = |item: u32| {
            let share = self.item_shares.get(item as usize).or(self.item_shares.last());
            share.copied().unwrap_or_else(|| f64::from(item + 1).powf(-skew))
        };
        let items: Vec<_> = (0..*items).map(|item| (weight(item), current(item))).collect();
        let counts = segment_counts(&items, factor)?;

        let keys: f64 = counts.iter().copied().map(f64::from).sum();
        (keys <= KEYS_MAX && counts.iter().all(|count| count <= units)).then_some(counts)
    }
}

/// The segments for `items`, each with its popularity and its present segments, such that at `factor` times
/// the rate no key gets more load than the hottest does now.
pub(super) fn segment_counts(items: &[(f64, f64)], factor: f64) -> Option<Vec<u32>> {
    let hottest = items.iter().map(|(weight, current)| weight / current).reduce(f64::max)?;
    // Subtracting 1e-9 keeps a rounding error from adding a segment.
    let needed = |(weight, current): &(f64, f64)| (weight * factor / hottest - 1e-9).max(*current);
    Some(items.iter().map(needed).map(ceil_count).collect())
}

pub(crate) fn micros(duration: Duration) -> f64 {
    duration.as_nanos() as f64 / 1e3
}

#[allow(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "the cast saturates")]
pub(crate) fn ceil_count(count: f64) -> u32 {
    (count.ceil() as u32).max(1)
}
