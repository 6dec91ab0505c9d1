//! Lines of text with a time near their start, such as the log of an application or logfmt.

use std::cmp::Reverse;

use itertools::Itertools as _;

use crate::format::fields;
use crate::format::fields::{PATH, REQUEST, TIME};
use crate::format::record::Record;
use crate::{request, time};

/// A time begins within this many fields.
const START_MAX: usize = 8;
/// The most fields of a time, as in `Fri Jan 5 09:03:07 CST 2024`.
const TIME_FIELDS: usize = 6;
/// The bytes of an epoch time. A shorter number is no time.
const TIME_BYTES_MIN: usize = 10;
/// At least one of this many lines has a time. The others may be stack traces.
const LINES_PER_TIME: usize = 10;

/// The layout of such lines.
pub(crate) struct Text {
    /// The field in which the time begins.
    start: usize,
    has_requests: bool,
    /// Whether its seconds have a decimal comma, at which a table would split them.
    pub(super) has_comma: bool,
}

impl Text {
    /// The layout of a log with these `lines`; `None` if too few have a time at one place.
    pub(super) fn detect(lines: &[Vec<u8>]) -> Option<Self> {
        // A date needs its time of day, and within a line, a bare number is more likely an id.
        let is_number = |text: &[u8]| text.iter().all(|it| it.is_ascii_digit() || *it == b'.');
        let start_in = |line: &Vec<u8>| {
            (0..START_MAX).find(|start| {
                time_at(line, *start)
                    .is_some_and(|it| it.contains(&b':') || *start == 0 && is_number(it))
            })
        };
        let starts = lines.iter().filter_map(start_in).counts();
        let (start, count) = starts.into_iter().max_by_key(|(start, it)| (*it, Reverse(*start)))?;

        let has_comma = |line: &Vec<u8>| {
            let is_comma = |signs: &[u8]| matches!(signs, [b':', _, _, b',', b'0'..=b'9']);
            time_at(line, start)
                .is_some_and(|it| it.len() < line.len() && it.windows(5).any(is_comma))
        };
        let share = |test: &dyn Fn(&Vec<u8>) -> bool| lines.iter().filter(|it| test(it)).count();
        (count * LINES_PER_TIME >= lines.len()).then(|| Self {
            start,
            has_requests: share(&|line| request::within(line).is_some()) * 2 > count,
            has_comma: share(&has_comma) * 2 > count,
        })
    }

    /// Its columns, given its first `lines`. The time is the first.
    pub(super) fn columns(&self, lines: &[Vec<u8>]) -> Vec<String> {
        fields::columns(if self.has_requests { &[TIME, REQUEST, PATH] } else { &[TIME] }, lines)
    }

    /// Reads the values with these `names` from `line`.
    pub(super) fn read(&self, line: &[u8], names: &[&str], record: &mut Record) {
        let request = || request::within(line).map(|(request, _)| request);
        for (cell, name) in names.iter().enumerate() {
            let value = match *name {
                TIME => time_at(line, self.start),
                REQUEST if self.has_requests => request(),
                PATH if self.has_requests => request().and_then(request::path),
                _ => fields::read(line, name),
            };
            record.set(cell, value.unwrap_or_default());
        }
    }
}

/// The longest time that begins in the field `start` of `line`.
fn time_at(line: &[u8], start: usize) -> Option<&[u8]> {
    let mut spans = fields::spans(line).skip(start).peekable();
    let from = spans.peek()?.start;
    let ends: [Option<usize>; TIME_FIELDS] = std::array::from_fn(|_| Some(spans.next()?.end));

    let mut texts = ends.into_iter().rev().flatten().map(|end| fields::value(&line[from..end]));
    texts.find(|text| text.len() >= TIME_BYTES_MIN && time::resembles_time(text))
}
