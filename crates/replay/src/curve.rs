//! Logs whose rows are intervals with a count, as Grafana exports a curve.

use std::collections::HashMap;
use std::ops::Range;

use history::arrivals::query::CountPer;
use history::arrivals::visits::VISITS_MAX;
use itertools::Itertools as _;
use rand::{RngExt as _, SeedableRng as _};
use rand_xoshiro::SplitMix64;

use crate::amounts;
use crate::error::{LogError, Result, quoted};
use crate::rows::{Point, Row};
use crate::scan::Scan;
use crate::time::show_length;
use crate::time::stamp::{DAY, MINUTE, SECOND};

/// The share of gaps that may be irregular, and by which a regular gap may miss the interval.
const TOLERANCE: f64 = 0.1;

/// How the rows of a curve are read.
#[derive(Clone, Copy)]
pub(super) struct Curve {
    pub(super) interval: i64,
    pub(super) per: CountPer,
}

impl Curve {
    /// That of `scan`, whose counts are in the column with this `name`.
    pub(super) fn of(scan: &Scan<'_>, name: &str) -> Result<Self> {
        let file = scan.extent.file;
        let stated =
            scan.extent.query.interval.and_then(|it| i64::try_from(it).ok()?.checked_mul(SECOND));
        let interval = stated.or_else(|| spacing(&scan.points)).filter(|it| *it <= DAY);
        let interval = interval.ok_or_else(|| {
            let problem = format!("the rows of {file} do not show an interval of up to a day");
            let remedy = "add its length, such as `interval: 1m`, or remove `count` if each row is \
                          one request";
            LogError::new("count", problem, remedy)
        })?;

        let per = match scan.extent.query.count_per.or(scan.counts_per) {
            Some(per) => per,
            None if interval != SECOND && amounts::names_rate(name) => {
                let name = quoted(name);
                let length = show_length(interval);
                let problem = format!("{name} sounds like a rate, but each row covers {length}");
                let remedy = "add `count-per` with second, minute or interval";
                return Err(LogError::new("count", problem, remedy));
            }
            None => CountPer::Interval,
        };
        Ok(Self { interval, per })
    }

    /// Turns the values of `points` into the arrivals of their intervals.
    pub(super) fn convert(self, points: &mut [Point]) {
        let unit = match self.per {
            CountPer::Interval => return,
            CountPer::Second => SECOND,
            CountPer::Minute => MINUTE,
        };
        for point in points {
            point.count *= self.interval as f64 / unit as f64;
        }
    }

    /// The sorted arrivals of `points` within `window`, each at a random time of its interval.
    #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "a bounded count")]
    pub(super) fn arrivals(self, points: &[Point], window: &Range<i64>) -> Vec<Row> {
        let mut rows = Vec::new();
        // The fraction of an arrival that each key carries to its next interval. Keys start with
        // different fractions, or many rare ones would all be rounded the same way.
        let mut carried: HashMap<u64, f64> = HashMap::new();

        for Point { row, count } in points {
            let part = row.time.max(window.start)..(row.time + self.interval).min(window.end);
            let share = (part.end - part.start) as f64 / self.interval as f64;
            let mut random = SplitMix64::seed_from_u64(row.line.into());

            let first = if carried.is_empty() { 0.5 } else { random.random_range(0.01..0.99) };
            let due = carried.entry(row.key).or_insert(first);
            *due += count * share;
            let arrivals = (*due as usize).min(VISITS_MAX - rows.len());
            *due = due.fract();

            let times = (0..arrivals).map(|_| random.random_range(part.clone()));
            rows.extend(times.map(|time| Row { time, ..*row }));
        }
        rows.sort_unstable_by_key(|row| (row.time, row.line));
        rows
    }
}

/// The length of the intervals of sorted `points`. Rows may be missing, as `GROUP BY` omits empty
/// intervals, or slightly late.
fn spacing(points: &[Point]) -> Option<i64> {
    let times = points.iter().map(|point| point.row.time).dedup();
    let gaps = times.tuple_windows().map(|(one, next)| next - one).sorted_unstable().collect_vec();
    let shortest = *gaps.first()?;
    let share = |test: &dyn Fn(i64) -> bool| {
        gaps.iter().filter(|gap| test(**gap)).count() as f64 / gaps.len() as f64
    };

    if gaps.iter().all(|gap| gap % shortest == 0) && share(&|gap| gap == shortest) >= TOLERANCE {
        return Some(shortest);
    }

    let median = gaps[gaps.len() / 2];
    let is_regular = |gap: i64| {
        let intervals = gap as f64 / median as f64;
        (intervals - intervals.round().max(1.0)).abs() <= TOLERANCE
    };
    (share(&is_regular) >= 1.0 - TOLERANCE).then_some(median)
}
