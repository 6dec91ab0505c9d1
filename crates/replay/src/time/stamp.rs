//! A time as a log wrote it, and the units of times.

use std::time::Duration;

use chrono::{Datelike as _, NaiveDate};

pub(crate) const MILLISECOND: i64 = 1_000_000;
pub(crate) const SECOND: i64 = 1_000 * MILLISECOND;
pub(crate) const MINUTE: i64 = 60 * SECOND;
pub(crate) const HOUR: i64 = 60 * MINUTE;
pub(crate) const DAY: i64 = 24 * HOUR;

/// Other years are placeholders, such as 0001 and 9999.
const YEARS: std::ops::Range<i64> = 1970..2200;
/// The number of 1 January 1970 among the days of the common era.
const FIRST_DAY: i64 = 719_163;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Stamp {
    /// The time on its own clock.
    pub(crate) local: i64,
    /// How far that clock is ahead of UTC, if the text says so.
    pub(crate) offset: Option<i64>,
    /// A digest of the name of its zone, if that gives no offset.
    pub(crate) zone: Option<u64>,
    /// The value of its last digit.
    pub(crate) precision: i64,
}

impl Stamp {
    /// A time without a zone.
    pub(super) const fn new(local: i64, precision: i64) -> Self {
        Self { local, offset: None, zone: None, precision }
    }

    /// The time in UTC. A stamp without a zone is on the log's `clock`, which is an offset too.
    pub(crate) fn on(self, clock: Option<i64>) -> i64 {
        self.local - self.offset.or(clock).unwrap_or(0)
    }
}

/// Why a text gives no time.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Flaw {
    Unreadable,
    /// It is another date in another order of day and month.
    Ambiguous,
    /// It is a date only in another order than the given one.
    OtherOrder,
    /// A spreadsheet has rounded it, as in `1.7E+12`.
    Rounded,
}

/// The start of a day; `None` if there is no such day.
pub(super) fn midnight(year: i64, month: i64, day: i64) -> Option<i64> {
    if !YEARS.contains(&year) {
        return None;
    }
    let date = NaiveDate::from_ymd_opt(
        year.try_into().ok()?,
        month.try_into().ok()?,
        day.try_into().ok()?,
    )?;
    Some((i64::from(date.num_days_from_ce()) - FIRST_DAY) * DAY)
}

/// `time`, rounded down to a multiple of `unit`.
pub(crate) const fn floor(time: i64, unit: i64) -> i64 {
    time - time.rem_euclid(unit)
}

/// `time`, rounded up to a multiple of `unit`.
pub(crate) const fn ceil(time: i64, unit: i64) -> i64 {
    floor(time + unit - 1, unit)
}

pub(crate) const fn duration(length: i64) -> Duration {
    Duration::from_nanos(length.unsigned_abs())
}
