//! The order of day and month in a log, and the errors of times that must not be guessed.

use history::arrivals::query::DateOrder;

use crate::columns::times::TimeCells;
use crate::error::{LogError, Result, quoted};
use crate::format::Log;
use crate::time;
use crate::time::ORDERS;
use crate::time::stamp::Flaw;

pub(super) const NAME_ORDER: &str =
    "add `dates: day-first`, `dates: month-first` or `dates: year-first`";
pub(super) const EXPORT_AS_TEXT: &str =
    "export the log again; in a spreadsheet, import that column as text";

/// The only order in which the dates of `log` exist; `None` if none needs one, or if several fit.
pub(super) fn proven(log: &Log, cells: &mut TimeCells) -> Result<Option<DateOrder>> {
    if !log.values(cells.columns[0]).any(time::has_order) {
        return Ok(None);
    }

    let mut possible = ORDERS.to_vec();
    let mut records = log.records(&log.source, &cells.columns)?;
    while let Some(record) = records.read()? {
        let Some(text) = cells.text(record) else { continue };
        possible.retain(|order| time::parse(text, Some(*order)) != Err(Flaw::OtherOrder));
        match possible[..] {
            [] => return Err(other_order(log.name(), record.line, text)),
            [order] => return Ok(Some(order)),
            _ => {}
        }
    }
    Ok(None)
}

/// The error for the `text` in a `line` of `file`; `None` if its row can simply be skipped.
pub(super) fn error(flaw: Flaw, file: &str, line: u32, text: &[u8]) -> Option<LogError> {
    match flaw {
        Flaw::Unreadable => None,
        Flaw::OtherOrder => Some(other_order(file, line, text)),
        Flaw::Ambiguous => {
            let value = quoted(text);
            let problem = format!("the date {value} in line {line} of {file} is ambiguous");
            Some(LogError::new("time", problem, NAME_ORDER))
        }
        Flaw::Rounded => {
            let value = quoted(text);
            let problem = format!("the time {value} in line {line} of {file} has lost its digits");
            Some(LogError::new("time", problem, EXPORT_AS_TEXT))
        }
    }
}

fn other_order(file: &str, line: u32, text: &[u8]) -> LogError {
    let value = quoted(text);
    let problem =
        format!("the date {value} in line {line} of {file} has another order than expected");
    LogError::new("dates", problem, "correct `dates`, or export all dates like 2024-01-05")
}
