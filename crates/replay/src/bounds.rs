//! `from` and `to`, on the clock of a log.

use history::arrivals::query::{DateOrder, Query};

use crate::error::{LogError, Result, quoted};
use crate::order::NAME_ORDER;
use crate::time;
use crate::time::stamp::{DAY, Flaw, Stamp, floor};
use crate::time::time_of_day;

/// What a scenario allows of a log.
#[derive(Clone, Copy, Default)]
pub(super) struct Bounds {
    pub(super) from: Option<Bound>,
    pub(super) to: Option<Bound>,
}

#[derive(Clone, Copy)]
pub(super) struct Bound {
    pub(super) key: &'static str,
    pub(super) time: i64,
    /// Whether it was written without a zone.
    pub(super) is_local: bool,
    /// Whether it was written without a date.
    pub(super) is_time_of_day: bool,
}

/// How the times of a log are read.
#[derive(Clone, Copy)]
pub(super) struct Calendar {
    pub(super) order: Option<DateOrder>,
    /// How far the clock of the log is ahead of UTC; `None` if its times have no zone.
    pub(super) clock: Option<i64>,
}

impl Bounds {
    /// Reads the bounds of `query` for a log whose first row has the time `first`.
    pub(super) fn of(query: &Query, calendar: Calendar, first: i64) -> Result<Self> {
        let read = |key, text: Option<&str>| {
            text.map(|text| Bound::of(key, text.trim(), calendar, first)).transpose()
        };
        let from = read("from", query.from.as_deref())?;
        let to = read("to", query.to.as_deref())?;

        if from.zip(to).is_some_and(|(from, to)| to.time <= from.time) {
            let problem = "`to` is not later than `from`".to_owned();
            return Err(LogError::new("to", problem, "write the end of the window in `to`"));
        }
        Ok(Self { from, to })
    }

    /// Whether the time from `start` to `end` is partly within them.
    pub(super) fn overlap(self, start: i64, end: i64) -> bool {
        self.from.is_none_or(|from| end > from.time) && self.to.is_none_or(|to| start < to.time)
    }

    pub(super) fn iter(self) -> impl Iterator<Item = Bound> {
        self.from.into_iter().chain(self.to)
    }
}

impl Bound {
    fn of(key: &'static str, text: &str, calendar: Calendar, first: i64) -> Result<Self> {
        let Calendar { order, clock } = calendar;
        if let Some(of_day) = time_of_day(text.as_bytes()) {
            let offset = clock.unwrap_or(0);
            let time = floor(first + offset, DAY) + of_day - offset;
            return Ok(Self { key, time, is_local: true, is_time_of_day: true });
        }

        let value = quoted(text);
        let example = time::show(first, clock);
        let like_log = format!("write it like the first time of the log: {example}");
        match time::parse(text.as_bytes(), order) {
            Ok(Stamp { offset: Some(_), .. }) if clock.is_none() => {
                let problem =
                    format!("{value} has a time zone, but the times of the log have none");
                Err(LogError::new(key, problem, like_log))
            }
            Ok(stamp) => {
                let is_local = stamp.offset.is_none();
                Ok(Self { key, time: stamp.on(clock), is_local, is_time_of_day: false })
            }
            Err(Flaw::Ambiguous) => {
                Err(LogError::new(key, format!("{value} can be read as several dates"), NAME_ORDER))
            }
            Err(_) => Err(LogError::new(key, format!("{value} is not a valid time"), like_log)),
        }
    }
}
