//! Finds the columns that a scenario names, and reads their cells.

use itertools::Itertools as _;
use results::internal::arrivals::{Query, WorkUnit};
use results::text::nearest::nearest;

use crate::log::amounts::{self, Notation};
use crate::log::error::{LogError, Result, quoted};
use crate::log::format::record::{Record, folded};
use crate::log::format::{Format, Log};
use crate::log::pattern::{self, Key, Pattern};
use crate::log::time::{self, stamp::DAY};

/// Joins the columns of a date and a time of day in `time`.
const JOINER: &str = " + ";
/// The most columns that an error lists.
const LISTED_MAX: usize = 30;

/// The folded names of the columns that a pattern is matched against, the best first.
const REQUESTS: [&str; 7] =
    ["request", "requesturi", "requesturl", "url", "uri", "requestpath", "path"];
const METHODS: [&str; 3] = ["requestmethod", "method", "httpmethod"];
/// The folded names under which nginx logs seconds.
const NGINX_SECONDS: [&str; 5] =
    ["requesttime", "upstreamresponsetime", "upstreamtime", "rt", "urt"];

/// The columns of a log that are read. A *cell* is a position among them.
pub(super) struct Columns {
    pub(super) wanted: Vec<usize>,
    pub(super) time: TimeCells,
    pub(super) key: KeyCells,
    pub(super) work: Option<AmountCell>,
    /// The unit of work that is a plain number.
    pub(super) work_unit: Option<WorkUnit>,
    pub(super) count: Option<AmountCell>,
}

pub(super) struct TimeCells {
    /// The name of the column, quoted.
    pub(super) name: String,
    /// The column of the time, or those of the date and the time of day. They are the first cells.
    pub(super) columns: Vec<usize>,
    joined: Vec<u8>,
}

pub(super) enum KeyCells {
    Unused,
    Column(usize),
    Pattern { pattern: Box<Pattern>, method: Option<usize>, request: usize },
}

pub(super) struct AmountCell {
    pub(super) cell: usize,
    pub(super) notation: Notation,
}

/// The names of columns in `query`.
pub(super) fn names(query: &Query) -> Vec<&str> {
    let times = query.time.iter().flat_map(|time| time.split(JOINER));
    let others = [&query.key, &query.work, &query.count].into_iter().flatten();
    times.chain(others.map(String::as_str)).collect()
}

impl Columns {
    pub(super) fn find(log: &Log, query: &Query) -> Result<Self> {
        let time = TimeCells::find(log, query)?;
        let mut wanted = time.columns.clone();
        let key = KeyCells::find(log, query.key.as_deref(), &mut wanted)?;

        let mut amount = |key, name: Option<&str>| {
            let Some(name) = name else { return Ok(None) };
            let column = position(log, key, name)?;
            let notation = Notation::of(query.decimal, log.delimiter(), log.values(column));
            Ok(Some(AmountCell { cell: add(column, &mut wanted), notation }))
        };
        let work = amount("work", query.work.as_deref())?;
        let count = amount("count", query.count.as_deref())?;

        let work_unit = query.work_unit.or_else(|| unit_of(log, wanted[work.as_ref()?.cell]));
        Ok(Self { wanted, time, key, work, work_unit, count })
    }
}

/// Adds a `column` to the `wanted` ones, and returns its cell.
fn add(column: usize, wanted: &mut Vec<usize>) -> usize {
    wanted.push(column);
    wanted.len() - 1
}

/// The unit that the name of a `column` gives to its numbers. Other programs use the names of nginx
/// for whole milliseconds or microseconds, so those count only with fractions.
fn unit_of(log: &Log, column: usize) -> Option<WorkUnit> {
    let name = &log.columns[column];
    let is_nginx = NGINX_SECONDS.contains(&folded(name).as_str())
        && log.values(column).any(|value| value.contains(&b'.'));
    amounts::unit_of_column(name).or(is_nginx.then_some(WorkUnit::S))
}

impl TimeCells {
    fn find(log: &Log, query: &Query) -> Result<Self> {
        let columns = match query.time.as_deref() {
            _ if matches!(log.format, Format::Access) => vec![0],
            Some(name) if !matching(log, name).is_empty() => vec![position(log, "time", name)?],
            Some(names) => names.split(JOINER).map(|it| position(log, "time", it)).try_collect()?,
            None => vec![only_time(log, query)?],
        };
        let name = quoted(columns.iter().map(|column| &log.columns[*column]).join(JOINER));
        Ok(Self { name, columns, joined: Vec::new() })
    }

    /// The time of `record`, as the log wrote it.
    pub(super) fn text<'a>(&'a mut self, record: &'a Record) -> Option<&'a [u8]> {
        if self.columns.len() == 1 {
            return record.value(0);
        }

        self.joined.clear();
        for cell in 0..self.columns.len() {
            self.joined.extend_from_slice(record.value(cell)?);
            self.joined.push(b' ');
        }
        Some(self.joined.trim_ascii_end())
    }
}

/// The one column that can be the time.
fn only_time(log: &Log, query: &Query) -> Result<usize> {
    let taken = names(query).into_iter().flat_map(|name| matching(log, name)).collect_vec();
    let holds_times = |column: &usize| {
        let name = &log.columns[*column];
        let is_id = name.ends_with('号') || amounts::words(name).pop().is_some_and(|it| it == "id");
        let times = log.values(*column).filter(|value| time::resembles_time(value)).count();
        !is_id && !taken.contains(column) && times * 2 > log.values(*column).count()
    };
    let mut found = (0..log.columns.len()).filter(holds_times).collect_vec();

    let has_hours = |column: &usize| {
        let is_day = |value| time::parse(value, None).is_ok_and(|stamp| stamp.precision >= DAY);
        !log.values(*column).all(is_day)
    };
    if found.iter().any(has_hours) {
        found.retain(has_hours);
    }

    let file = log.name();
    match found[..] {
        [column] => Ok(column),
        [] => {
            let columns = listed(log, 0..log.columns.len());
            let problem = format!("no column of {file} has dates with times, or epoch times");
            let remedy = format!("name one in `time` to see why; the columns are {columns}");
            Err(LogError::new("time", problem, remedy))
        }
        _ => {
            let columns = listed(log, found.into_iter());
            let problem = format!("several columns of {file} can be the time: {columns}");
            Err(LogError::new("time", problem, "name the time of the arrival in `time`"))
        }
    }
}

impl KeyCells {
    fn find(log: &Log, key: Option<&str>, wanted: &mut Vec<usize>) -> Result<Self> {
        let Some(key) = key else { return Ok(Self::Unused) };
        let is_pattern = matches!(log.format, Format::Access)
            || (Pattern::is_meant(key) && !log.columns.iter().any(|name| name == key));

        if is_pattern && let Some(request) = first_among(log, &REQUESTS) {
            let pattern = Box::new(Pattern::new(key)?);
            let method = first_among(log, &METHODS).map(|column| add(column, wanted));
            return Ok(Self::Pattern { pattern, method, request: add(request, wanted) });
        }
        Ok(Self::Column(add(position(log, "key", key)?, wanted)))
    }

    pub(super) fn are_used(&self) -> bool {
        match self {
            Self::Unused => false,
            Self::Column(_) => true,
            Self::Pattern { pattern, .. } => pattern.has_key(),
        }
    }

    pub(super) fn read<'a>(&'a mut self, record: &'a Record) -> Key<'a> {
        match self {
            Self::Unused => Key::Unused,
            Self::Column(cell) => record.value(*cell).map_or(Key::Missing, Key::Named),
            Self::Pattern { pattern, method, request } => {
                let method = method.and_then(|cell| record.value(cell));
                record.value(*request).map_or(Key::Unselected, |it| pattern.key(method, it))
            }
        }
    }
}

/// The error for a pattern that matches no request of `log`.
pub(super) fn nothing_selected(log: &Log) -> LogError {
    let method = first_among(log, &METHODS);
    let request = first_among(log, &REQUESTS);
    let examples = pattern::examples(log.sample.iter().filter_map(|record| {
        let mut joined = Vec::new();
        pattern::join(method.and_then(|it| record.value(it)), record.value(request?)?, &mut joined);
        Some(joined)
    }));

    let file = log.name();
    let problem = format!("the key matches no request of {file}, which begins with {examples}");
    let remedy = "write a whole path, such as 'POST /orders/{sku}' or '/buy?sku={sku}', or a \
                  regular expression whose group is the key";
    LogError::new("key", problem, remedy)
}

fn first_among(log: &Log, names: &[&str]) -> Option<usize> {
    names.iter().find_map(|name| log.columns.iter().position(|column| folded(column) == *name))
}

/// The columns with exactly this `name`, or else with a similar spelling, or else at this position.
fn matching(log: &Log, name: &str) -> Vec<usize> {
    let mut found = log.columns.iter().positions(|column| column == name).collect_vec();
    if found.is_empty() && !folded(name).is_empty() {
        found.extend(log.columns.iter().positions(|column| folded(column) == folded(name)));
    }
    if found.is_empty() && log.delimiter().is_some() {
        let index = name.parse::<usize>().ok().and_then(|position| position.checked_sub(1));
        found.extend(index.filter(|index| *index < log.columns.len()));
    }
    found
}

/// The column with the `name` that the scenario gives in `key`.
fn position(log: &Log, key: &'static str, name: &str) -> Result<usize> {
    let file = log.name();
    let found = matching(log, name);
    let known = log.columns.iter().map(String::as_str).collect_vec();
    let similar = || nearest(name, &known).map(quoted);
    let name = quoted(name);

    match found[..] {
        [column] => Ok(column),
        [] => {
            let line = log.header_line();
            let columns = listed(log, 0..known.len());
            let problem = format!("{file} has no column {name} in line {line}");
            let remedy = match similar() {
                Some(similar) => format!("write {similar}, or another of its columns: {columns}"),
                None => format!("name one of its columns: {columns}"),
            };
            Err(LogError::new(key, problem, remedy))
        }
        _ => {
            let positions = found.iter().map(|column| column + 1).join(", ");
            let problem = format!("{file} has several columns called {name}");
            Err(LogError::new(key, problem, format!("give the position of one: {positions}")))
        }
    }
}

fn listed(log: &Log, columns: impl ExactSizeIterator<Item = usize>) -> String {
    let ellipsis = if columns.len() > LISTED_MAX { ", …" } else { "" };
    columns.take(LISTED_MAX).map(|column| quoted(&log.columns[column])).join(", ") + ellipsis
}
