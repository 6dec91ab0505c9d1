//! The conditions of `where`, which select rows.

use history::arrivals::query::Query;
use itertools::Itertools as _;
use wildmatch::WildMatchPattern;

use crate::columns::lookup::{add, first_among, position};
use crate::error::{LogError, Result, quoted};
use crate::format::Log;
use crate::format::record::Record;

/// The folded names of a column that says which metric a row measures.
const METRICS: [&str; 2] = ["metricname", "metric"];

/// Text in which `*` stands for any characters. A `?` is itself, as in a URL.
type Wildcard = WildMatchPattern<'*', '\0'>;

/// Cells, each with the value that it must have.
pub(crate) struct Filter(Vec<(usize, Wildcard)>);

impl Filter {
    pub(super) fn find(log: &Log, query: &Query, wanted: &mut Vec<usize>) -> Result<Self> {
        let mut conditions = Vec::new();
        for (name, value) in &query.filter {
            conditions.push((add(position(log, "where", name)?, wanted), Wildcard::new(value)));
        }
        check_metrics(log, wanted)?;
        Ok(Self(conditions))
    }

    pub(crate) fn accepts(&self, record: &Record) -> bool {
        self.0.iter().all(|(cell, wildcard)| {
            record.value(*cell).is_some_and(|it| wildcard.matches(&String::from_utf8_lossy(it)))
        })
    }
}

/// Fails if `log` has a row for each metric of a request, and no `wanted` column tells them apart.
fn check_metrics(log: &Log, wanted: &[usize]) -> Result<()> {
    let Some(column) = first_among(log, &METRICS).filter(|it| !wanted.contains(it)) else {
        return Ok(());
    };
    let metrics = log.values(column).unique().take(3).map(quoted).collect_vec();
    if metrics.len() < 2 {
        return Ok(());
    }

    let name = quoted(&log.columns[column]);
    let metrics = metrics.join(", ");
    let problem = format!("the rows of {log} are different metrics, such as {metrics}");
    let remedy = format!("select one that occurs once for each request, with {name} in `where`");
    Err(LogError::new("where", problem, remedy))
}
