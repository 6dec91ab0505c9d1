//! The time of a row.

use history::arrivals::query::Query;
use itertools::Itertools as _;

use crate::columns::lookup::{JOINER, listed, matching, names, positions};
use crate::error::{LogError, ONE_LAYOUT, Result, quoted};
use crate::format::record::{Record, folded};
use crate::format::{Format, Log};
use crate::time::stamp::DAY;
use crate::{amounts, time};

pub(crate) struct TimeCells {
    /// The name of the column, quoted.
    pub(crate) name: String,
    /// The column of the time, or those of the date and the time of day. They are the first cells.
    pub(crate) columns: Vec<usize>,
    joined: Vec<u8>,
}

impl TimeCells {
    pub(super) fn find(log: &Log, query: &Query) -> Result<Self> {
        let columns = match (&log.format, query.time.as_deref()) {
            (Format::Text(_) | Format::Stated(_), time) if time.is_none() || log.is_access() => {
                vec![0]
            }
            (_, Some(names)) => positions(log, "time", names)?,
            (_, None) => with_time_of_day(log, only_time(log, query)?),
        };
        let name = quoted(columns.iter().map(|column| &log.columns[*column]).join(JOINER));
        let mut cells = Self { name, columns, joined: Vec::new() };
        cells.check_files(log, &names(query))?;
        Ok(cells)
    }

    /// Fails if one file of `log` has its header and its times in these cells, and another does not.
    fn check_files(&mut self, log: &Log, names: &[&str]) -> Result<()> {
        let mut fitting = None;
        let mut other = None;
        for file in log.source.each() {
            let sample = log.records(&file, &self.columns)?.batch(Vec::new())?;
            let differs =
                matches!(&log.format, Format::Table(it) if it.differs_from(&file, names)?);
            let has_time = |record| self.text(record).is_some_and(time::resembles_time);
            if !differs && sample.iter().any(has_time) {
                fitting.get_or_insert(file.name);
            } else if !sample.is_empty() {
                other.get_or_insert(file.name);
            }
        }
        let Some((first, file)) = fitting.zip(other) else { return Ok(()) };
        let problem = format!("{file} has other columns than {first}, or its times elsewhere");
        Err(LogError::new("file", problem, ONE_LAYOUT))
    }

    /// The time of `record`, as the log wrote it.
    pub(crate) fn text<'a>(&'a mut self, record: &'a Record) -> Option<&'a [u8]> {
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

fn has_hours(log: &Log, column: usize) -> bool {
    let is_day = |value| time::parse(value, None).is_ok_and(|stamp| stamp.precision >= DAY);
    !log.values(column).all(is_day)
}

/// `column`, and the next one if that has the times of its dates.
fn with_time_of_day(log: &Log, column: usize) -> Vec<usize> {
    let is_next = log.columns.get(column + 1).is_some_and(|name| folded(name) == "time");
    if is_next && !has_hours(log, column) { vec![column, column + 1] } else { vec![column] }
}

/// A time of day in the first row of `log`, as syslog has it, and its line.
fn time_without_date(log: &Log) -> Option<(String, u32)> {
    let first = &log.sample[0];
    let cells = (0..log.columns.len()).filter_map(|cell| first.value(cell));
    let mut words = cells.flat_map(|cell| cell.split(|byte| b" []".contains(byte)));
    Some((quoted(words.find(|word| time::time_of_day(word).is_some())?), first.line))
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
    if found.iter().any(|column| has_hours(log, *column)) {
        found.retain(|column| has_hours(log, *column));
    }

    match found[..] {
        [column] => Ok(column),
        [] if let Some((clock, line)) = time_without_date(log) => {
            let problem =
                format!("the time {clock} in line {line} of {log} has no date with a year");
            let remedy =
                "log times like 2024-01-05 09:03:07, as `journalctl -o short-iso-precise` does";
            Err(LogError::new("time", problem, remedy))
        }
        [] => {
            let columns = listed(log, 0..log.columns.len());
            let problem = format!("no column of {log} has dates with times, or epoch times");
            let remedy = format!("name one in `time` to see why; the columns are {columns}");
            Err(LogError::new("time", problem, remedy))
        }
        _ => {
            let columns = listed(log, found.into_iter());
            let problem = format!("several columns of {log} can be the time: {columns}");
            Err(LogError::new("time", problem, "name the time of the arrival in `time`"))
        }
    }
}
