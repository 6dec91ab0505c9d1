//! The parts of a workload that matter when sizing it for a target rate.
//!
//! The distribution of requests stays fixed. Only the work under the lock may change, and the
//! number of segments: parts of an item's stock that each have their own lock.

use serde::Deserialize;

use crate::run::cell::CellHead;
use crate::text::duration;
use crate::workload::segments::Segments;

/// The most keys that a workload can have.
const KEYS_MAX: f64 = 1e6;

/// What a workload does under its lock, and whether that lock can be split.
pub(super) struct Demand {
    /// The option that sets the work under the lock.
    pub(super) work_option: &'static str,
    pub(super) work_us: f64,
    /// How many times that work is done during one hold.
    pub(super) works_per_hold: f64,
    /// Whether the lock is inside an application, whose keys and work no probe can change.
    pub(super) is_application: bool,
    /// Only the stock of a flash sale can be split into segments. A user's quota, an account or a
    /// series of serial numbers needs a single lock.
    stock: Option<Stock>,
}

#[derive(Deserialize)]
struct Stock {
    items: u32,
    #[serde(rename = "stock")]
    units: u32,
    segments: Option<Segments>,
}

impl Demand {
    pub(super) fn of(head: &CellHead) -> Self {
        let options = &head.options["workload"];
        let work = |name| {
            let (nanos, _) = duration::read(options[name].as_str()?)?;
            Some((name, nanos / 1e3))
        };
        let (work_option, work_us) =
            ["work", "hold", "rebuild"].into_iter().find_map(work).unwrap_or(("work", 0.0));
        Self {
            work_option,
            work_us,
            works_per_hold: if head.workload == "reentrant" { 2.0 } else { 1.0 },
            is_application: head.is_application(),
            stock: Stock::deserialize(options).ok(),
        }
    }

    /// The number of segments that each item needs so that, at `factor` times the rate, no key gets
    /// more load than the hottest does now. `None` if the workload has no stock, or too little to
    /// split. `skew` is the Zipf exponent of the items' popularity.
    pub(super) fn split(&self, skew: f64, factor: f64) -> Option<Vec<u32>> {
        let Stock { items, units, segments } = self.stock.as_ref()?;
        let current = |item| f64::from(segments.as_ref().map_or(1, |it| it.of(item)));
        let weight = |item: u32| f64::from(item + 1).powf(-skew);
        let hottest = (0..*items).map(|item| weight(item) / current(item)).reduce(f64::max)?;

        // Subtracting 1e-9 keeps a rounding error from adding a segment.
        let needed = |item| (weight(item) * factor / hottest - 1e-9).max(current(item));
        let counts: Vec<u32> = (0..*items).map(|item| ceil_count(needed(item))).collect();

        let keys: f64 = counts.iter().copied().map(f64::from).sum();
        (keys <= KEYS_MAX && counts.iter().all(|count| count <= units)).then_some(counts)
    }
}

#[allow(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "the cast saturates")]
pub(super) fn ceil_count(count: f64) -> u32 {
    (count.ceil() as u32).max(1)
}
