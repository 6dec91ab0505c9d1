//! Resolves the name of a column.

use history::arrivals::query::Query;
use itertools::Itertools as _;
use text::nearest::nearest;

use crate::amounts;
use crate::error::{LogError, Result, quoted};
use crate::format::fields::REQUEST_TIME;
use crate::format::record::folded;
use crate::format::{Format, Log};

/// Joins the columns of a date and a time of day in `time`, and those of a sum in `count`.
pub(super) const JOINER: &str = " + ";
/// The most columns that an error lists.
const LISTED_MAX: usize = 30;

/// The names of columns in `query`.
pub(crate) fn names(query: &Query) -> Vec<&str> {
    let joined = [&query.time, &query.count].into_iter().flatten().flat_map(|it| it.split(JOINER));
    let single = [&query.key, &query.key_in, &query.work, &query.duration].into_iter().flatten();
    joined.chain(single.chain(query.filter.keys()).map(String::as_str)).collect()
}

/// Adds a `column` to the `wanted` ones unless it is among them, and returns its cell.
pub(super) fn add(column: usize, wanted: &mut Vec<usize>) -> usize {
    wanted.iter().position(|it| *it == column).unwrap_or_else(|| {
        wanted.push(column);
        wanted.len() - 1
    })
}

/// The column with the first of these folded `names` that the log has.
pub(super) fn first_among(log: &Log, names: &[&str]) -> Option<usize> {
    names.iter().find_map(|name| log.columns.iter().position(|column| folded(column) == *name))
}

/// The columns with exactly this `name`, or else with a similar spelling, or else at this position.
pub(super) fn matching(log: &Log, name: &str) -> Vec<usize> {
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
pub(super) fn position(log: &Log, key: &'static str, name: &str) -> Result<usize> {
    let found = matching(log, name);
    let known = log.columns.iter().map(String::as_str).collect_vec();
    // A log that lacks `request_time` has `request`, which is no substitute.
    let similar = nearest(name, &known).filter(|_| name != REQUEST_TIME).map(quoted);
    let name = quoted(name);

    match found[..] {
        [column] => Ok(column),
        [] => {
            let line = log.header_line();
            let columns = listed(log, 0..known.len());
            let problem = format!("{log} has no column {name} in line {line}");
            let remedy = match similar {
                Some(similar) => format!("write {similar}, or another of its columns: {columns}"),
                None => format!("name one of its columns: {columns}"),
            };
            Err(LogError::new(key, problem, or_format(log, remedy)))
        }
        _ => {
            let positions = found.iter().map(|column| column + 1).join(", ");
            let problem = format!("{log} has several columns called {name}");
            Err(LogError::new(key, problem, format!("give the position of one: {positions}")))
        }
    }
}

/// A `remedy` for a missing column, after the better one that an access log has.
pub(super) fn or_format(log: &Log, remedy: String) -> String {
    if !log.is_access() {
        return remedy;
    }
    format!("put your server's `log_format` or `LogFormat` line into `log-format`, or {remedy}")
}

/// The column or the joined columns with these `names`.
pub(super) fn positions(log: &Log, key: &'static str, names: &str) -> Result<Vec<usize>> {
    if !matching(log, names).is_empty() {
        return Ok(vec![position(log, key, names)?]);
    }
    names.split(JOINER).map(|name| position(log, key, name)).collect()
}

/// The names of these `columns`. The position of a field in a line says nothing by itself, so it is
/// listed only with a number, which it shows.
pub(super) fn listed(log: &Log, columns: impl Iterator<Item = usize>) -> String {
    let entry = |column: usize| {
        let name = &log.columns[column];
        if !matches!(log.format, Format::Text(_)) || name.parse::<usize>().is_err() {
            return Some(quoted(name));
        }
        let example = log.values(column).find_or_first(|value| *value != b"0");
        let number = example.filter(|value| amounts::resembles_length(value))?;
        Some(format!("{} ({})", quoted(name), String::from_utf8_lossy(number)))
    };

    let entries = columns.filter_map(entry).collect_vec();
    let ellipsis = if entries.len() > LISTED_MAX { ", …" } else { "" };
    entries.iter().take(LISTED_MAX).join(", ") + ellipsis
}
