//! The key of a row: a column, or what a pattern finds in one.

use history::arrivals::query::Query;
use itertools::Itertools as _;

use crate::columns::lookup::{add, first_among, listed, matching, position};
use crate::error::{LogError, Result};
use crate::format::fields::LINE;
use crate::format::record::{Record, folded};
use crate::format::text::Text;
use crate::format::{Format, Log};
use crate::pattern::{Key, Pattern};
use crate::request::Parts;
use crate::{pattern, request};

/// The folded names of the columns with a request, the best first.
const REQUESTS: [&str; 8] =
    ["request", "requesturi", "requesturl", "url", "uri", "requestpath", "path", "csuristem"];
const METHODS: [&str; 4] = ["requestmethod", "method", "httpmethod", "csmethod"];
const QUERIES: [&str; 3] = ["csuriquery", "querystring", "args"];

pub(crate) enum KeyCells {
    Unused,
    Column(usize),
    Pattern { pattern: Box<Pattern>, subject: Subject },
}

/// The columns or the cells that a pattern is matched against.
#[derive(Clone, Copy)]
pub(crate) struct Subject {
    method: Option<usize>,
    text: usize,
    query: Option<usize>,
}

impl Subject {
    /// The text in `column`. A request is completed from the columns with its other parts.
    fn of(log: &Log, column: usize, pattern: &Pattern) -> Self {
        if !pattern.is_route && request_column(log) != Some(column) {
            return Self { method: None, text: column, query: None };
        }

        let has_methods = |column: &usize| {
            let methods = log.values(*column).filter(|value| request::is_method(value));
            methods.count() * 2 > log.values(*column).count()
        };
        let method =
            first_among(log, &METHODS).or_else(|| (0..log.columns.len()).find(has_methods));
        Self { method, text: column, query: first_among(log, &QUERIES) }
    }

    fn parts(self, record: &Record) -> Option<Parts<'_>> {
        let value = |cell: Option<usize>| record.value(cell?);
        let text = record.value(self.text)?;
        Some(Parts { method: value(self.method), text, query: value(self.query) })
    }
}

impl KeyCells {
    pub(super) fn find(log: &Log, query: &Query, wanted: &mut Vec<usize>) -> Result<Self> {
        let Some(key) = query.key.as_deref() else { return Ok(Self::Unused) };
        if !is_pattern(log, query, key) {
            return Ok(Self::Column(add(position(log, "key", key)?, wanted)));
        }

        let mut pattern = Box::new(Pattern::new(key)?);
        let column = match &query.key_in {
            Some(name) => position(log, "key-in", name)?,
            None => searched_column(log, &mut pattern)?,
        };
        let Subject { method, text, query } = Subject::of(log, column, &pattern);
        let subject = Subject {
            method: method.map(|column| add(column, wanted)),
            text: add(text, wanted),
            query: query.map(|column| add(column, wanted)),
        };
        Ok(Self::Pattern { pattern, subject })
    }

    pub(crate) fn are_used(&self) -> bool {
        match self {
            Self::Unused => false,
            Self::Column(_) => true,
            Self::Pattern { pattern, .. } => pattern.has_key(),
        }
    }

    pub(crate) fn read<'a>(&'a mut self, record: &'a Record) -> Key<'a> {
        match self {
            Self::Unused => Key::Unused,
            Self::Column(cell) => record.value(*cell).map_or(Key::Missing, Key::Named),
            Self::Pattern { pattern, subject } => {
                subject.parts(record).map_or(Key::Unselected, |parts| pattern.key(parts))
            }
        }
    }

    /// The error if it selects no row of `log`, whose cells are the `wanted` columns.
    pub(crate) fn nothing_selected(&self, log: &Log, wanted: &[usize]) -> LogError {
        let requests = match self {
            Self::Pattern { pattern, subject } => {
                let column = wanted[subject.text];
                let is_request = pattern.is_route || request_column(log) == Some(column);
                is_request.then(|| Subject::of(log, column, pattern))
            }
            _ => None,
        };
        let parts = log.sample.iter().filter_map(|record| requests?.parts(record));
        let Some(examples) = pattern::examples(parts) else { return no_match(log) };

        let problem = format!("the key matches no request of {log}, which begins with {examples}");
        let remedy = "write a whole path, such as 'POST /orders/{sku}' or '/buy?sku={sku}', or a \
                      regular expression whose group is the key; `key-in` names another column for it";
        LogError::new("key", problem, remedy)
    }
}

/// The column with the HTTP requests of `log`, if its name says so.
fn request_column(log: &Log) -> Option<usize> {
    first_among(log, &REQUESTS)
}

/// Whether a column has HTTP requests, also within an object such as `req.url`.
pub(super) fn has_requests(log: &Log) -> bool {
    let names = log.columns.iter().filter_map(|name| name.rsplit('.').next());
    request_column(log).is_some() || names.map(folded).any(|name| REQUESTS.contains(&name.as_str()))
}

/// Whether `key` is a pattern rather than a column.
fn is_pattern(log: &Log, query: &Query, key: &str) -> bool {
    if query.key_in.is_some() {
        return true;
    }
    if log.columns.iter().any(|name| name == key) {
        return false;
    }

    // The name of a column may have parentheses too.
    let has_group = key.contains('(') && matching(log, key).is_empty();
    log.is_access() || Pattern::is_meant(key) || has_group
}

/// The column that `pattern` is meant for: that of the requests, or else the only one that it matches.
fn searched_column(log: &Log, pattern: &mut Pattern) -> Result<usize> {
    let line = log.columns.iter().position(|name| name == LINE);
    let usual = match log.format {
        Format::Text(Text::Free { .. }) if !pattern.is_route => line,
        Format::Text(_) => request_column(log).or(line),
        _ => request_column(log),
    };
    if let Some(column) = usual {
        return Ok(column);
    }

    let others = Subject::of(log, 0, pattern);
    let matches = |column: &usize| {
        let subject = Subject { text: *column, ..others };
        let mut parts = log.sample.iter().filter_map(|record| subject.parts(record));
        parts.any(|parts| pattern.key(parts) != Key::Unselected)
    };
    match (0..log.columns.len()).filter(matches).collect_vec()[..] {
        [column] => Ok(column),
        [] => Err(no_match(log)),
        ref several => {
            let columns = listed(log, several.iter().copied());
            let problem = format!("the key matches several columns of {log}: {columns}");
            Err(LogError::new("key", problem, "name one of them in `key-in`"))
        }
    }
}

fn no_match(log: &Log) -> LogError {
    let columns = listed(log, 0..log.columns.len());
    let remedy =
        format!("correct the pattern, or name its column in `key-in`; the columns are {columns}");
    LogError::new("key", format!("no match for the key was found in {log}"), remedy)
}
