//! The access logs of nginx, Apache and the proxies that imitate them.
//!
//! A line has its time in brackets and then its request in quotes. Whatever precedes the time, such
//! as a virtual host, is ignored. A field after the request is its duration only if it says so.

use itertools::Itertools as _;
use memchr::{memchr, memchr_iter};

use crate::format::fields;
use crate::format::fields::{PATH, REQUEST, REQUEST_TIME, TIME, closing_quote};
use crate::format::record::{Names, Record};
use crate::{amounts, request, time};

/// The time is in one of this many first brackets.
const BRACKETS_MAX: usize = 8;

/// The parts of a line.
struct Entry<'a> {
    time: &'a [u8],
    request: &'a [u8],
    /// The text after the request.
    tail: &'a [u8],
}

impl<'a> Entry<'a> {
    fn of(line: &'a [u8]) -> Option<Self> {
        // An IPv6 address or a process id may be in brackets too.
        memchr_iter(b'[', line).take(BRACKETS_MAX).find_map(|open| {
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
            Some(Self { time, request, tail })
        })
    }

    /// The only field that is a number with a unit of time.
    fn duration(&self) -> Option<&'a [u8]> {
        fields::all(self.tail).filter(|field| amounts::has_unit(field)).exactly_one().ok()
    }
}

pub(super) fn is_request(line: &[u8]) -> bool {
    Entry::of(line).is_some_and(|it| time::resembles_time(it.time) && it.request.contains(&b' '))
}

/// The columns of a log with these `lines`. The time is the first.
pub(super) fn columns(lines: &[Vec<u8>]) -> Vec<String> {
    let mut own = vec![TIME, REQUEST, PATH];
    own.extend(lines.iter().find_map(|line| Entry::of(line)?.duration()).and(Some(REQUEST_TIME)));
    fields::columns(&own, lines)
}

/// Reads the values with these `names` from `line`; `None` if it has another format.
pub(super) fn read(line: &[u8], names: &Names<'_>, record: &mut Record) -> Option<()> {
    let entry = Entry::of(line)?;
    fields::read(line, Some(entry.time), Some(entry.request), names, record);
    if !record.is_complete() {
        record.store(names, REQUEST_TIME, entry.duration());
    }
    Some(())
}
