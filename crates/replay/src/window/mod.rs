//! Selects the window of a log.

pub(super) mod earlier;

use std::ops::Range;

use history::arrivals::query::Query;
use history::arrivals::visits::VISITS_MAX;

use crate::bounds::{Bounds, Calendar};
use crate::error::{LogError, Result};
use crate::pressure::Harder;
use crate::rows::Point;
use crate::time::show_length;
use crate::time::stamp::{DAY, HOUR, SECOND, ceil, floor};
use crate::{pressure, time};

/// The longest window, which is also the longest `measure`.
const WINDOW_MAX: i64 = DAY;

/// The time that a log covers, and what a scenario asks of it.
pub(super) struct Extent<'a> {
    pub(super) file: &'a str,
    pub(super) query: &'a Query,
    pub(super) calendar: Calendar,
    pub(super) bounds: Bounds,
    /// The earliest and the latest time of the log.
    pub(super) first: i64,
    pub(super) last: i64,
    pub(super) has_keys: bool,
}

/// The window among the sorted `rows` of `log`, each of which lasts for `grain`, and a harder one
/// that the scenario did not ask for.
pub(super) fn select(
    log: &Extent<'_>,
    rows: &[impl Copy + Into<Point>],
    grain: i64,
) -> Result<(Range<i64>, Option<Harder>)> {
    let day = |time| floor(time + log.calendar.clock.unwrap_or(0), DAY);
    if let Some(bound) = log.bounds.iter().find(|bound| bound.is_time_of_day)
        && day(log.first) != day(log.last)
    {
        let problem = format!("`{}` has no date, but the log has several days", bound.key);
        return Err(LogError::new(bound.key, problem, format!("add the date; {}", coverage(log))));
    }

    let whole = floor(log.first, SECOND)..ceil(log.last + grain, SECOND);
    let start = log.bounds.from.map_or(whole.start, |from| from.time);
    let end = log.bounds.to.map_or(whole.end, |to| to.time);

    let (window, harder) = match log.query.busiest.or(log.query.hardest) {
        Some(seconds) => {
            let length = i64::try_from(seconds).unwrap_or(i64::MAX).saturating_mul(SECOND);
            let range = ceil(start, SECOND).max(whole.start)..floor(end, SECOND).min(whole.end);
            let busiest = busiest(rows, grain, range.clone(), length);
            let has_choice = log.has_keys && busiest != range;
            match has_choice.then(|| pressure::harder(rows, &range, &busiest)).flatten() {
                Some(harder) if log.query.hardest.is_some() => (harder.window, None),
                harder => (busiest, harder),
            }
        }
        None => (start..end, None),
    };
    if window.is_empty() {
        return Err(empty(log));
    }
    if window.end - window.start > WINDOW_MAX {
        let hours = (window.end - window.start) as f64 / HOUR as f64;
        let problem = format!("the window lasts {:.0} hours, but the limit is 24", hours.ceil());
        return Err(too_large(log, problem));
    }

    let mut sum = Sum::new(rows, grain);
    let earlier = sum.before(window.start);
    let arrivals = sum.before(window.end) - earlier;
    if arrivals.round() > VISITS_MAX as f64 || !arrivals.is_finite() {
        let length = show_length(window.end - window.start);
        let problem = format!("the window of {length} has more than {VISITS_MAX} arrivals");
        return Err(too_large(log, problem));
    }
    Ok((window, harder))
}

/// The earliest part of `range` with this `length` and the most arrivals. It starts in the second
/// of a row, so the busiest minute of a log of whole minutes is one of those minutes.
fn busiest(
    rows: &[impl Copy + Into<Point>],
    grain: i64,
    range: Range<i64>,
    length: i64,
) -> Range<i64> {
    if range.end - range.start <= length {
        return range;
    }

    let mut at_start = Sum::new(rows, grain);
    let mut at_end = Sum::new(rows, grain);
    let mut best = range.start;
    let mut most = 0.0;
    let mut previous = None;

    for Point { row, .. } in rows.iter().copied().map(Into::into) {
        let start = floor(row.time, SECOND).clamp(range.start, range.end - length);
        if previous.replace(start) == Some(start) {
            continue;
        }
        let arrivals = at_end.before(start + length) - at_start.before(start);
        if arrivals > most {
            most = arrivals;
            best = start;
        }
    }
    best..best + length
}

/// Counts the arrivals before a time that only grows.
struct Sum<'a, T> {
    /// The rows that have not ended yet.
    rest: &'a [T],
    ended: f64,
    grain: i64,
}

impl<'a, T: Copy + Into<Point>> Sum<'a, T> {
    const fn new(rows: &'a [T], grain: i64) -> Self {
        Self { rest: rows, ended: 0.0, grain }
    }

    fn before(&mut self, time: i64) -> f64 {
        while let Some(Point { row, count }) = self.rest.first().copied().map(Into::into)
            && row.time + self.grain <= time
        {
            self.ended += count;
            self.rest = &self.rest[1..];
        }

        let begun = self.rest.iter().map(|it| (*it).into()).take_while(|it| it.row.time < time);
        let parts = begun.map(|it| it.count * (time - it.row.time) as f64 / self.grain as f64);
        self.ended + parts.sum::<f64>()
    }
}

fn coverage(log: &Extent<'_>) -> String {
    let first = time::show(floor(log.first, SECOND), log.calendar.clock);
    let last = time::show(ceil(log.last, SECOND), log.calendar.clock);
    format!("the log covers {first} to {last}")
}

/// The key of the `replay` block that selects the window.
fn key(log: &Extent<'_>) -> &'static str {
    let bound = log.bounds.iter().next().map(|bound| bound.key);
    let Query { busiest, hardest, .. } = log.query;
    bound.or(busiest.and(Some("busiest"))).or(hardest.and(Some("hardest"))).unwrap_or("file")
}

/// The error for a window without arrivals.
pub(super) fn empty(log: &Extent<'_>) -> LogError {
    let problem = format!("the window of {} has no arrivals", log.file);
    LogError::new(key(log), problem, format!("select another window; {}", coverage(log)))
}

/// The error for a window that is too long, or has too many arrivals.
fn too_large(log: &Extent<'_>, problem: String) -> LogError {
    let extent = coverage(log);
    let remedy = format!("select less with `hardest: 60s`, or with `from` and `to`; {extent}");
    LogError::new(key(log), problem, remedy)
}
