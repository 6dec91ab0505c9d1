//! Lines of text: the log of an application, logfmt, or the access log of nginx, Apache or a proxy.
//!
//! An access log has its time in brackets and then its request in quotes, wherever those are. Any other
//! log has its time in the same field of each line.

use std::cmp::Reverse;

use itertools::Itertools as _;
use memchr::{memchr, memchr_iter};

use crate::format::fields;
use crate::format::fields::{LINE, PATH, REQUEST, REQUEST_TIME, TIME, closing_quote};
use crate::format::record::{Names, Record};
use crate::format::table::Table;
use crate::{amounts, request, time};

/// A time begins within this many fields, or brackets.
const START_MAX: usize = 8;
/// The most words of a time, as in `Fri Jan 5 09:03:07 CST 2024`.
const TIME_WORDS: usize = 6;
/// The signs that may follow a time, and the first bytes of a no-break and an ideographic space.
const TIME_ENDS: &[u8] = b" \t[]\"|,;\xc2\xe3";
/// The bytes of an epoch time. A shorter number is no time.
const TIME_BYTES_MIN: usize = 10;
/// At least one of this many lines has a time. The others may be stack traces.
const LINES_PER_TIME: usize = 10;
/// Only this many fields of a line are columns by their position.
const POSITIONS_MAX: usize = 60;

/// The layout of such lines.
#[derive(Clone, Copy)]
pub(crate) enum Text {
    Access,
    /// The time begins in the field `start`.
    Free {
        start: usize,
        has_requests: bool,
    },
}

impl Text {
    /// The layout of a log with these `lines`; `None` if too few have a time at one place, or if they
    /// are the rows of `table`, which they are not if they label a column with one of the `names`.
    pub(super) fn detect(lines: &[Vec<u8>], table: &Table, names: &[&str]) -> Option<Self> {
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

        // A table would split the seconds at a decimal comma.
        let is_comma = |signs: &[u8]| matches!(signs, [b':', _, _, b',', b'0'..=b'9']);
        let is_no_cell = |(time, rest): &(&[u8], &[u8])| match rest {
            [b',' | b';' | b'|', ..] => false,
            [_, ..] if table.delimiter == b',' && time.windows(5).any(is_comma) => true,
            _ => !table.fit.has_times,
        };
        let times = lines.iter().filter_map(|line| time_at(line, start));
        let mut labels = lines.iter().flat_map(|line| fields::labelled(line));
        let is_text = times.filter(is_no_cell).count() * 2 > count
            || labels.any(|(label, _)| names.contains(&label));

        let has_requests = lines.iter().filter_map(|it| request::within(it)).count() * 2 > count;
        (is_text && table.fit.named == 0 && count * LINES_PER_TIME >= lines.len())
            .then_some(Self::Free { start, has_requests })
    }

    /// Its columns, given its first `lines`: the time, its other parts, then all labels and positions.
    pub(super) fn columns(self, lines: &[Vec<u8>]) -> Vec<String> {
        let is_timed = |line: &Vec<u8>| entry(line).and_then(|[.., tail]| duration(tail)).is_some();
        let own: &[&str] = match self {
            Self::Access if lines.iter().any(is_timed) => {
                &[TIME, REQUEST, PATH, REQUEST_TIME, LINE]
            }
            Self::Free { has_requests: false, .. } => &[TIME, LINE],
            _ => &[TIME, REQUEST, PATH, LINE],
        };
        let labels = lines.iter().flat_map(|line| fields::labelled(line).map(|(label, _)| label));
        let names = own.iter().copied().chain(labels).unique().map(str::to_owned);

        let count = lines.iter().map(|line| fields::all(line).count()).max().unwrap_or(0);
        names.chain((1..=count.min(POSITIONS_MAX)).map(|position| position.to_string())).collect()
    }

    /// Reads the values with these `names` from `line`; `None` if it has another format.
    pub(super) fn read(self, line: &[u8], names: &Names<'_>, record: &mut Record) -> Option<()> {
        let [time, request, tail] = match self {
            Self::Access => entry(line)?,
            Self::Free { start, has_requests } => {
                let request = has_requests.then(|| request::within(line)).flatten();
                [time_at(line, start), request, None].map(|part| part.unwrap_or_default().0)
            }
        };
        let path = request::path(request).unwrap_or_default();
        for (name, value) in [(TIME, time), (LINE, line), (REQUEST, request), (PATH, path)] {
            record.store(names, name, value);
        }

        // Digits sort before the letter that begins a label.
        for (name, cell) in names.range("1".."A") {
            let field = fields::all(line).nth(name.parse::<usize>().ok()? - 1);
            record.set(*cell, field.map_or(&[], |(field, _)| fields::value(field)));
        }
        if !record.is_complete() {
            for (label, value) in fields::labelled(line) {
                record.store(names, label, value);
                if record.is_complete() {
                    return Some(());
                }
            }
            record.store(names, REQUEST_TIME, duration(tail).unwrap_or_default());
        }
        Some(())
    }
}

/// Whether `line` is one of an access log.
pub(super) fn is_request(line: &[u8]) -> bool {
    entry(line).is_some_and(|[at, request, _]| time::resembles_time(at) && request.contains(&b' '))
}

/// The time and the request in a `line` of an access log, and the text after them.
fn entry(line: &[u8]) -> Option<[&[u8]; 3]> {
    // An IPv6 address or a process id may be in brackets too.
    memchr_iter(b'[', line).take(START_MAX).find_map(|open| {
        let (time, rest) = line[open + 1..].split_at(memchr(b']', &line[open + 1..])?);
        if !time.first()?.is_ascii_digit() || !time.iter().any(|it| b"/-.".contains(it)) {
            return None;
        }

        let rest = &rest[memchr(b'"', rest)? + 1..];
        let end = closing_quote(rest)?;
        let first = (&rest[..end], &rest[end + 1..]);

        // The first quotes may hold a host, or what a client sent in place of a request.
        let later = if first.0.contains(&b' ') { None } else { request::within(first.1) };
        let (request, tail) = later.unwrap_or(first);
        Some([time, request, tail])
    })
}

/// The only field after a request that is a number with a unit of time.
fn duration(tail: &[u8]) -> Option<&[u8]> {
    fields::all(tail).map(|(field, _)| field).filter(|it| amounts::has_unit(it)).exactly_one().ok()
}

/// The longest time that begins in the field `start` of `line`, and the text after it.
fn time_at(line: &[u8], start: usize) -> Option<(&[u8], &[u8])> {
    let (_, rest) = fields::all(line).nth(start)?;
    let ([b'[' | b'"', text @ ..] | text) = fields::after_label(rest).unwrap_or(rest);

    let is_end = |at: usize| text.get(at).is_none_or(|byte| TIME_ENDS.contains(byte));
    let mut ends = (1..=text.len()).filter(|at| is_end(*at) && !is_end(at - 1));
    let ends: [Option<usize>; TIME_WORDS] = std::array::from_fn(|_| ends.next());

    let mut splits = ends.into_iter().rev().flatten().map(|end| text.split_at(end));
    splits.find(|(time, _)| time.len() >= TIME_BYTES_MIN && time::resembles_time(time))
}
