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
            [] => check(Flaw::OtherOrder, log, record.line, text)?,
            [order] => return Ok(Some(order)),
            _ => {}
        }
    }
    Ok(None)
}

/// Fails unless the row whose time `text` has this `flaw` can simply be skipped.
pub(super) fn check(flaw: Flaw, log: &Log, line: u32, text: &[u8]) -> Result<()> {
    let value = format!("{} in line {line} of {log}", quoted(text));
    let (key, problem, remedy) = match flaw {
        Flaw::Unreadable => return Ok(()),
        Flaw::Ambiguous => ("time", format!("the date {value} is ambiguous"), NAME_ORDER),
        Flaw::Rounded => ("time", format!("the time {value} has lost its digits"), EXPORT_AS_TEXT),
        Flaw::OtherOrder => {
            let remedy = "correct `dates`, or export all dates like 2024-01-05";
            ("dates", format!("the date {value} has another order than expected"), remedy)
        }
    };
    Err(LogError::new(key, problem, remedy))
}
