//! Lines of text with a time near their start, such as the log of an application or logfmt.

use std::cmp::Reverse;

use itertools::Itertools as _;

use crate::format::fields;
use crate::format::fields::{PATH, REQUEST, TIME};
use crate::format::record::{Names, Record};
use crate::{request, time};

/// A time begins within this many fields.
const START_MAX: usize = 8;
/// The most words of a time, as in `Fri Jan 5 09:03:07 CST 2024`.
const TIME_WORDS: usize = 6;
/// The signs that may follow a time.
const TIME_ENDS: &[u8] = b" \t[]\"|,;";
/// The bytes of an epoch time. A shorter number is no time.
const TIME_BYTES_MIN: usize = 10;
/// At least one of this many lines has a time. The others may be stack traces.
const LINES_PER_TIME: usize = 10;

/// The layout of such lines.
pub(crate) struct Text {
    /// The field in which the time begins.
    start: usize,
    has_requests: bool,
    /// Whether a space follows its times, rather than a delimiter.
    pub(super) is_spaced: bool,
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
                    .is_some_and(|(it, _)| it.contains(&b':') || *start == 0 && is_number(it))
            })
        };
        let starts = lines.iter().filter_map(start_in).counts();
        let (start, count) = starts.into_iter().max_by_key(|(start, it)| (*it, Reverse(*start)))?;

        let is_comma = |signs: &[u8]| matches!(signs, [b':', _, _, b',', b'0'..=b'9']);
        let times = lines.iter().filter_map(|line| time_at(line, start));
        let spaced = times.filter(|(_, rest)| !matches!(rest, [b',' | b';' | b'|', ..]));
        let commas =
            spaced.clone().filter(|(time, rest)| !rest.is_empty() && time.windows(5).any(is_comma));
        let requests = lines.iter().filter_map(|line| request::within(line));
        (count * LINES_PER_TIME >= lines.len()).then(|| Self {
            start,
            has_requests: requests.count() * 2 > count,
            is_spaced: spaced.count() * 2 > count,
            has_comma: commas.count() * 2 > count,
        })
    }

    /// Its columns, given its first `lines`. The time is the first.
    pub(super) fn columns(&self, lines: &[Vec<u8>]) -> Vec<String> {
        fields::columns(if self.has_requests { &[TIME, REQUEST, PATH] } else { &[TIME] }, lines)
    }

    /// Reads the values with these `names` from `line`.
    pub(super) fn read(&self, line: &[u8], names: &Names<'_>, record: &mut Record) {
        let time = time_at(line, self.start).map(|(time, _)| time);
        let request = self.has_requests.then(|| request::within(line)).flatten();
        fields::read(line, time, request.map(|(request, _)| request), names, record);
    }
}

/// The longest time that begins in the field `start` of `line`, and the text after it.
fn time_at(line: &[u8], start: usize) -> Option<(&[u8], &[u8])> {
    let field = &line[fields::spans(line).nth(start)?.start..];
    let ([b'[' | b'"', text @ ..] | text) = fields::after_label(field).unwrap_or(field);

    let is_end = |at: usize| text.get(at).is_none_or(|byte| TIME_ENDS.contains(byte));
    let mut ends = (1..=text.len()).filter(|at| is_end(*at) && !is_end(at - 1));
    let ends: [Option<usize>; TIME_WORDS] = std::array::from_fn(|_| ends.next());

    let mut splits = ends.into_iter().rev().flatten().map(|end| text.split_at(end));
    splits.find(|(time, _)| time.len() >= TIME_BYTES_MIN && time::resembles_time(time))
}
