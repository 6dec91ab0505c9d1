//! The pressure of a window on its keys: the most arrivals that one of them has in it.

use std::collections::hash_map::Entry;
use std::ops::Range;

use text::message::text;

use crate::rows::{FastMap, Point};
use crate::time::stamp::{SECOND, floor};

/// One window is harder than another if its pressure is higher by this many standard deviations.
/// Among many windows and keys, chance alone gives some a few more arrivals.
const DEVIATIONS: f64 = 3.0;

/// A window that is harder than the busiest one.
pub(super) struct Harder {
    pub(super) window: Range<i64>,
    pressure: f64,
    /// That of the busiest window.
    usual: f64,
}

impl Harder {
    /// The warning for a replay of another window of `file`.
    pub(super) fn note(&self, file: &str) -> String {
        let [count, count_own] = [self.pressure, self.usual].map(f64::round);
        text!("replay-harder-window", file, count, count_own)
    }
}

/// The hardest part of `range` among the sorted `rows`, if it is harder than the `busiest` one.
pub(super) fn harder(
    rows: &[impl Copy + Into<Point>],
    range: &Range<i64>,
    busiest: &Range<i64>,
) -> Option<Harder> {
    let length = busiest.end - busiest.start;
    let (_, usual) = hardest(within(rows, busiest), length)?;
    let (start, pressure) = hardest(within(rows, range), length)?;

    let start = start.min(range.end - length);
    let is_harder = pressure > usual + DEVIATIONS * usual.sqrt();
    is_harder.then_some(Harder { window: start..start + length, pressure, usual })
}

fn within<'r, T: Copy + Into<Point>>(rows: &'r [T], range: &Range<i64>) -> &'r [T] {
    let [from, to] =
        [range.start, range.end].map(|at| rows.partition_point(|it| (*it).into().row.time < at));
    &rows[from..to.max(from)]
}

/// The start and the pressure of the hardest window with this `length`. It starts in the second of its
/// hottest key's first row, so that the queue of a short rush is within it.
fn hardest(rows: &[impl Copy + Into<Point>], length: i64) -> Option<(i64, f64)> {
    let mut loads = FastMap::<u64, (u32, f64)>::default();
    let mut first = 0;
    let mut best = None;
    let mut most = 0.0;

    let point = |index: usize| rows[index].into();
    for Point { row, count: arrivals } in (0..rows.len()).map(point) {
        let start = floor(row.time, SECOND) + SECOND - length;
        while let Some(old) = Some(point(first)).filter(|old| old.row.time < start) {
            if let Entry::Occupied(mut entry) = loads.entry(old.row.key) {
                let (count, load) = *entry.get();
                entry.insert((count - 1, load - old.count));
                if count == 1 {
                    entry.remove();
                }
            }
            first += 1;
        }

        let (count, load) = loads.entry(row.key).or_default();
        *count += 1;
        *load += arrivals;
        if *load > most {
            most = *load;
            best = Some((first, row.key));
        }
    }

    let (first, key) = best?;
    let first_row = (first..rows.len()).map(point).find(|it| it.row.key == key)?.row;
    Some((floor(first_row.time, SECOND), most))
}
