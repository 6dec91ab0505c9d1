//! The times in a log. All are nanoseconds since 1970.

mod dates;
mod numbers;
pub(super) mod stamp;
#[cfg(test)]
mod tests;

use chrono::DateTime;
pub(super) use dates::{ORDERS, time_of_day};
use history::arrivals::query::DateOrder;
use stamp::{Flaw, Stamp};

/// Reads a time. `order` applies to a date that has only numbers and does not start with a full year.
pub(super) fn parse(text: &[u8], order: Option<DateOrder>) -> Result<Stamp, Flaw> {
    match numbers::parse(text) {
        Err(Flaw::Unreadable) => dates::parse(text, order),
        result => result,
    }
}

/// Whether `text` is meant as a time, although it may be ambiguous or damaged.
pub(super) fn resembles_time(text: &[u8]) -> bool {
    parse(text, None) != Err(Flaw::Unreadable)
}

/// Whether the meaning of `text` depends on the order of day and month.
pub(super) fn has_order(text: &[u8]) -> bool {
    ORDERS.iter().any(|order| parse(text, Some(*order)) != parse(text, None))
}

/// A `time` on a clock that is `offset` ahead of UTC, in a form that `from` accepts.
pub(super) fn show(time: i64, offset: Option<i64>) -> String {
    let local = DateTime::from_timestamp_nanos(time + offset.unwrap_or(0)).naive_utc();
    match offset.map(|offset| offset / stamp::MINUTE) {
        None => local.to_string(),
        Some(0) => format!("{local} UTC"),
        Some(minutes) => {
            let sign = if minutes < 0 { '-' } else { '+' };
            format!("{local} {sign}{:02}:{:02}", minutes.abs() / 60, minutes.abs() % 60)
        }
    }
}

/// A length of time, as a scenario writes it.
pub(super) fn show_length(length: i64) -> String {
    humantime::format_duration(stamp::duration(length)).to_string()
}
