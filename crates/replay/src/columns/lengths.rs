//! The durations of a row: its work, and the time between its arrival and its end.

use history::arrivals::query::{Query, TimeAt, WorkUnit};

use crate::amounts;
use crate::amounts::Notation;
use crate::columns::key::has_requests;
use crate::columns::lookup::{add, first_among, listed, or_format, position};
use crate::error::{LogError, Result};
use crate::format::fields::REQUEST_TIME;
use crate::format::record::folded;
use crate::format::{Format, Log};

/// The folded names under which nginx logs the seconds of a whole request.
const NGINX_REQUEST: [&str; 2] = ["requesttime", "rt"];
/// Likewise, those of its upstream.
const NGINX_UPSTREAM: [&str; 3] = ["upstreamresponsetime", "upstreamtime", "urt"];
/// That of the duration in a W3C log.
const TIME_TAKEN: &str = "timetaken";
/// The beginnings of the words with which the name of a time says that it is an arrival.
const START_WORDS: [&str; 5] = ["start", "begin", "arriv", "receiv", "creat"];

/// A cell with a duration.
pub(crate) struct LengthCell {
    /// The key of the `replay` block that names its column.
    pub(crate) key: &'static str,
    pub(crate) column: usize,
    pub(crate) cell: usize,
    pub(crate) notation: Notation,
    /// The unit of a plain number.
    pub(crate) unit: Option<WorkUnit>,
}

/// Which moment of a request the time of its row is.
pub(crate) enum Timing {
    Start,
    /// It is taken as the start, although web servers differ in that.
    Unknown,
    /// The request began this much earlier.
    End(LengthCell),
}

impl LengthCell {
    pub(super) fn new(
        log: &Log,
        query: &Query,
        key: &'static str,
        column: usize,
        wanted: &mut Vec<usize>,
    ) -> Self {
        let notation = Notation::of(query.decimal, log.delimiter(), log.values(column));
        let stated = if key == "work" { query.work_unit } else { query.duration_unit };
        let unit = stated.or_else(|| unit_of(log, column));
        Self { key, column, cell: add(column, wanted), notation, unit }
    }
}

impl Timing {
    /// That of the times in these `columns` of `log`.
    pub(super) fn find(
        log: &Log,
        query: &Query,
        columns: &[usize],
        wanted: &mut Vec<usize>,
    ) -> Result<Self> {
        if query.time_at == Some(TimeAt::Start) || query.count.is_some() {
            return Ok(Self::Start);
        }

        let usual = first_among(log, &NGINX_REQUEST);
        let (stated, named) = match &log.format {
            Format::Stated(template) => (Some(template.time_at), usual),
            Format::Table(table) if table.has_directives => {
                (Some(TimeAt::End), first_among(log, &[TIME_TAKEN]))
            }
            _ if columns.iter().any(|it| names_start(&log.columns[*it])) => {
                (Some(TimeAt::Start), usual)
            }
            _ => (usual.filter(|it| is_as_in_nginx(log, *it)).and(Some(TimeAt::End)), usual),
        };

        let has_seconds = || (0..log.columns.len()).any(|column| is_as_in_nginx(log, column));
        let column = match (&query.duration, query.time_at.or(stated), named) {
            (Some(name), ..) => position(log, "duration", name)?,
            (None, Some(TimeAt::Start), _) => return Ok(Self::Start),
            (None, Some(TimeAt::End), Some(column)) => column,
            _ if query.time_at.is_some() => return Err(no_duration(log)),
            _ if log.is_access() && has_seconds() => {
                return Err(no_duration(log));
            }
            _ if has_requests(log) => return Ok(Self::Unknown),
            _ => return Ok(Self::Start),
        };
        Ok(Self::End(LengthCell::new(log, query, "duration", column, wanted)))
    }
}

fn names_start(name: &str) -> bool {
    amounts::words(name).iter().any(|word| START_WORDS.iter().any(|it| word.starts_with(it)))
}

/// Whether `column` has seconds with three decimals. nginx writes those once a request has ended.
fn is_as_in_nginx(log: &Log, column: usize) -> bool {
    let has_three = |value: &&[u8]| {
        matches!(value, [.., b'.', _, _, b'0'..=b'9']) && amounts::resembles_length(value)
    };
    log.values(column).filter(has_three).count() * 2 > log.values(column).count()
}

/// The unit that the format or the name of a `column` gives to its numbers.
fn unit_of(log: &Log, column: usize) -> Option<WorkUnit> {
    let name = &log.columns[column];
    let has_fractions = log.values(column).any(|value| value.contains(&b'.'));
    match &log.format {
        Format::Stated(template) if name == REQUEST_TIME => Some(template.unit),
        // The W3C defines seconds, but IIS writes whole milliseconds.
        Format::Table(table) if table.has_directives && folded(name) == TIME_TAKEN => {
            Some(if has_fractions { WorkUnit::S } else { WorkUnit::Ms })
        }
        // Other programs use the names of nginx for whole milliseconds or microseconds.
        _ if NGINX_REQUEST.iter().chain(&NGINX_UPSTREAM).any(|it| *it == folded(name)) => {
            has_fractions.then_some(WorkUnit::S)
        }
        _ => amounts::unit_of_column(name),
    }
}

fn no_duration(log: &Log) -> LogError {
    let problem = format!("the arrivals of {log} are unknown without the duration of each request");
    let columns = listed(log, 0..log.columns.len());
    let remedy = format!("add `time-at: start`, or name its column in `duration`: {columns}");
    LogError::new("time-at", problem, or_format(log, remedy))
}
