//! The pass over all rows of a log.

use history::arrivals::query::{CountPer, Query};
use itertools::Itertools as _;

use crate::bounds::{Bounds, Calendar};
use crate::census::Census;
use crate::columns::Columns;
use crate::columns::lengths::{LengthCell, Timing};
use crate::error::{LogError, Result, quoted};
use crate::format::Log;
use crate::format::record::Record;
use crate::grain::{Evidence, roundness};
use crate::order::EXPORT_AS_TEXT;
use crate::pattern::Key;
use crate::rows::{NO_WORK, Point, Row, digest};
use crate::tally::{Defect, Tally};
use crate::time::stamp::{DAY, Stamp};
use crate::window::Extent;
use crate::window::earlier::Before;
use crate::{amounts, order, time};

/// The most rows between `from` and `to`. They take 480 MB.
const ROWS_MAX: usize = if cfg!(test) { 20_000 } else { 20_000_000 };
/// The rows among which repeated ids of requests are looked for.
const REQUESTS_SAMPLED: usize = 10_000;

/// What a log holds.
pub(super) struct Scan<'a> {
    pub(super) log: &'a Log,
    /// Its first and its last time are those of all readable rows.
    pub(super) extent: Extent<'a>,
    /// The rows that may be within the bounds, sorted. A curve has `points` instead.
    pub(super) rows: Vec<Row>,
    pub(super) points: Vec<Point>,
    pub(super) before: Before,
    /// The digests of the id and the key of its first requests.
    requests: Vec<(u64, u64)>,
    /// What the unit of the counts says, such as `req/s`.
    pub(super) counts_per: Option<CountPer>,
    pub(super) tally: Tally,
    pub(super) census: Census,
    pub(super) evidence: Evidence,
    /// The row whose own clock shows the time that is closest to a bound without a zone.
    nearest: Option<Stamp>,
    /// The first readable time, with its text and its line. All others must be comparable with it.
    model: Option<(Stamp, String, u32)>,
}

impl<'a> Scan<'a> {
    pub(super) fn of(log: &'a Log, query: &'a Query, columns: &mut Columns) -> Result<Self> {
        let order = match query.dates {
            Some(order) => Some(order),
            None => order::proven(log, &mut columns.time)?,
        };
        let mut scan = Self::with(log, query, columns, Calendar { order, clock: None })?;

        // After a change to or from summer time, the first row has another clock than the bounds.
        let clock = scan.nearest.and_then(|stamp| stamp.offset);
        if clock.is_some() && clock != scan.extent.calendar.clock {
            drop(scan);
            scan = Self::with(log, query, columns, Calendar { order, clock })?;
        }

        if scan.tally.selects_nothing() {
            if scan.tally.unselected > scan.tally.filtered {
                return Err(columns.key.nothing_selected(log, &columns.wanted));
            }
            let problem = format!("no row of {log} has the values of `where`");
            let remedy = "write each value exactly, with * for any characters";
            return Err(LogError::new("where", problem, remedy));
        }
        scan.tally.check(&log.source.name)?;
        columns.request_id.map_or(Ok(()), |cell| scan.check_requests(columns.wanted[cell]))?;
        scan.rows.sort_unstable_by_key(|row| (row.time, row.line));
        scan.points.sort_unstable_by_key(|point| (point.row.time, point.row.line));
        Ok(scan)
    }

    /// Fails if its requests have several rows, each of which would arrive. `column` has their ids.
    fn check_requests(&self, column: usize) -> Result<()> {
        let rows = self.requests.len();
        let count = self.requests.iter().unique().count();
        if 5 * count >= 4 * rows {
            return Ok(());
        }

        let log = self.log;
        let name = quoted(&log.columns[column]);
        let problem =
            format!("{rows} rows of {log} belong to only {count} requests, by their {name}");
        let remedy = format!(
            "select one row of each with `where`; if every row is a request, give {name} the value \
             '*' there"
        );
        Err(LogError::new("where", problem, remedy))
    }

    fn with(
        log: &'a Log,
        query: &'a Query,
        columns: &mut Columns,
        calendar: Calendar,
    ) -> Result<Self> {
        let mut scan = Self {
            log,
            extent: Extent {
                file: &log.source.name,
                query,
                calendar,
                bounds: Bounds::default(),
                first: i64::MAX,
                last: i64::MIN,
                has_keys: query.key.is_some(),
            },
            rows: Vec::new(),
            points: Vec::new(),
            before: Before::default(),
            requests: Vec::new(),
            counts_per: None,
            tally: Tally::default(),
            census: Census::default(),
            evidence: Evidence::new(),
            nearest: None,
            model: None,
        };

        log.records(&log.source, &columns.wanted)?.visit(|record| scan.add(record, columns))?;
        Ok(scan)
    }

    fn add(&mut self, record: &Record, columns: &mut Columns) -> Result<()> {
        let line = record.line;
        if record.is_malformed {
            self.tally.add(Defect::Malformed, line);
            return Ok(());
        }

        if !columns.filter.accepts(record) {
            self.tally.unselected += 1;
            self.tally.filtered += 1;
            return Ok(());
        }

        let key = match columns.key.read(record) {
            Key::Unselected => {
                self.tally.unselected += 1;
                return Ok(());
            }
            Key::Named(name) if is_rounded(name) => return Err(self.rounded_key(line)),
            Key::Named(name) => Some(digest(name)),
            Key::Unused => Some(0),
            Key::Missing => None,
        };
        let Some(stamp) = self.stamp(record, columns)? else { return Ok(()) };
        let Some(key) = key else {
            self.tally.add(Defect::NoKey, line);
            return Ok(());
        };
        let Some(count) = self.count(record, columns)? else { return Ok(()) };
        let work_us = self.work_us(record, columns)?;
        let duration = self.duration(record, &columns.timing)?;

        let row = Row { time: self.observe(stamp, duration)?, key, work_us, line };
        self.census.add(key);
        if self.requests.len() < REQUESTS_SAMPLED {
            let id = columns.request_id.and_then(|cell| record.value(cell));
            self.requests.extend(id.map(|id| (digest(id), key)));
        }
        if !columns.counts.is_empty() {
            // The length of the intervals is not known yet, and shows only in their neighbours.
            if self.extent.bounds.overlap(row.time - DAY, row.time + DAY) {
                self.points.push(Point { row, count });
            }
        } else if self.extent.bounds.overlap(row.time, row.time + roundness(stamp.local)) {
            self.rows.push(row);
        } else if self.extent.bounds.from.is_some_and(|from| row.time < from.time) {
            self.before.add(&row);
        }

        if self.rows.len() + self.points.len() > ROWS_MAX {
            let file = self.log;
            let problem = format!("{file} has more than {ROWS_MAX} rows to choose a window from");
            let remedy = "narrow it with `from` and `to`; rows outside them do not count";
            return Err(LogError::new("file", problem, remedy));
        }
        Ok(())
    }

    /// The time of `record`; `None` if it is skipped.
    fn stamp(&mut self, record: &Record, columns: &mut Columns) -> Result<Option<Stamp>> {
        let Some(text) = columns.time.text(record) else {
            self.tally.add(Defect::NoTime, record.line);
            return Ok(None);
        };

        match time::parse(text, self.extent.calendar.order) {
            Ok(stamp) => self.check_zone(stamp, text, record.line).map(|()| Some(stamp)),
            Err(flaw) => {
                self.tally.add_bad_time(text, record.line);
                order::check(flaw, self.log, record.line, text).map(|()| None)
            }
        }
    }

    /// Fails if the `stamp` with this `text` and the first one are on clocks of unknown distance.
    fn check_zone(&mut self, stamp: Stamp, text: &[u8], line: u32) -> Result<()> {
        let (model, first, first_line) =
            self.model.get_or_insert_with(|| (stamp, quoted(text), line));
        if model.offset.is_some() == stamp.offset.is_some() && model.zone == stamp.zone {
            return Ok(());
        }

        let (first_file, first_line) = self.log.source.place(*first_line)?;
        let (file, line) = self.log.source.place(line)?;
        let value = quoted(text);
        let problem = format!(
            "the zones of {first} in line {first_line} of {first_file} and of {value} in line \
             {line} of {file} cannot be compared"
        );
        Err(LogError::new("time", problem, "write all times with an offset, or in UTC"))
    }

    /// The count of `record`; `None` if it is skipped.
    fn count(&mut self, record: &Record, columns: &Columns) -> Result<Option<f64>> {
        if columns.counts.is_empty() {
            return Ok(Some(1.0));
        }

        let mut sum = None;
        for (cell, notation) in &columns.counts {
            let Some(text) = record.value(*cell) else { continue };
            match notation.count(text) {
                Ok((count, per)) => {
                    self.counts_per = self.counts_per.or(per);
                    *sum.get_or_insert(0.0) += count;
                }
                Err(amounts::Flaw::Ambiguous) => {
                    return Err(self.ambiguous("count", text, record.line));
                }
                Err(_) => {
                    self.tally.add(Defect::BadCount, record.line);
                    return Ok(None);
                }
            }
        }
        if sum.is_none() {
            self.tally.add(Defect::NoCount, record.line);
        }
        Ok(sum)
    }

    #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "it saturates")]
    fn work_us(&mut self, record: &Record, columns: &Columns) -> Result<u32> {
        let Some(column) = &columns.work else { return Ok(NO_WORK) };
        let Some(work_us) = self.length_us(record, column)? else {
            let is_empty = record.value(column.cell).is_none();
            self.tally.add(if is_empty { Defect::NoWork } else { Defect::BadWork }, record.line);
            return Ok(NO_WORK);
        };
        Ok((work_us.round() as u32).min(NO_WORK - 1))
    }

    /// The time from the arrival of `record` to its stamp.
    #[expect(clippy::cast_possible_truncation, reason = "it saturates")]
    fn duration(&mut self, record: &Record, timing: &Timing) -> Result<i64> {
        let Timing::End(column) = timing else { return Ok(0) };
        let length_us = self.length_us(record, column)?;
        self.tally.without_duration += u64::from(length_us.is_none());
        Ok(((length_us.unwrap_or(0.0) * 1e3).round() as i64).min(DAY))
    }

    /// The duration in a `column` of `record`; `None` if it is empty or unreadable.
    fn length_us(&self, record: &Record, column: &LengthCell) -> Result<Option<f64>> {
        let Some(text) = record.value(column.cell) else { return Ok(None) };
        let LengthCell { key, notation, unit, .. } = *column;
        let line = record.line;

        match notation.work(text, unit) {
            Ok(length_us) => Ok(Some(length_us)),
            Err(amounts::Flaw::Unreadable) => Ok(None),
            Err(amounts::Flaw::Ambiguous) => Err(self.ambiguous(key, text, line)),
            Err(amounts::Flaw::NoUnit) => {
                let file = self.log;
                let problem = format!("the `{key}` in line {line} of {file} has no unit");
                Err(LogError::new(key, problem, format!("add `{key}-unit` with s, ms, us or ns")))
            }
        }
    }

    /// Takes note of a readable row, and returns its arrival, which was `duration` before its `stamp`.
    /// The first row sets the clock.
    fn observe(&mut self, stamp: Stamp, duration: i64) -> Result<i64> {
        let Extent { query, calendar, bounds, first, last, .. } = &mut self.extent;
        if self.tally.readable == 0 {
            calendar.clock = calendar.clock.or(stamp.offset);
            *bounds = Bounds::of(query, *calendar, stamp.on(calendar.clock))?;
        }
        self.tally.readable += 1;
        self.evidence.add(stamp);

        if let Some(bound) = bounds.iter().find(|bound| bound.is_local) {
            let local = bound.time + calendar.clock.unwrap_or(0);
            let distance = |stamp: &Stamp| stamp.local.abs_diff(local);
            self.nearest = self.nearest.into_iter().chain([stamp]).min_by_key(distance);
        }

        let time = stamp.on(calendar.clock) - duration;
        *first = time.min(*first);
        *last = time.max(*last);
        Ok(time)
    }

    fn ambiguous(&self, key: &'static str, text: &[u8], line: u32) -> LogError {
        let file = self.log;
        let value = quoted(text);
        let problem =
            format!("the number {value} in line {line} of {file} can be read in two ways");
        LogError::new(key, problem, "add `decimal: point` or `decimal: comma`")
    }

    fn rounded_key(&self, line: u32) -> LogError {
        let file = self.log;
        let problem = format!("the key in line {line} of {file} has lost digits, like 1.23457E+17");
        LogError::new("key", problem, EXPORT_AS_TEXT)
    }
}

/// Whether a spreadsheet has rounded a long id, which merges different keys into one hot key.
fn is_rounded(key: &[u8]) -> bool {
    match key {
        [b'1'..=b'9', b'.' | b',', digits @ .., b'E' | b'e', b'+', b'1'..=b'9', b'0'..=b'9'] => {
            digits.len() < 10 && digits.iter().all(u8::is_ascii_digit)
        }
        _ => false,
    }
}
