//! The common and combined access logs of nginx and Apache.
//!
//! A line has its time in brackets and then its request in quotes. Whatever precedes the time, such
//! as a virtual host, is ignored. The fields after the status and the size may hold durations.

use itertools::Itertools as _;
use memchr::{memchr, memchr_iter};

use crate::log::format::record::Record;
use crate::log::time;

const TIME: &str = "time";
const REQUEST: &str = "request";
/// The column of a duration that has no name in the log.
const REQUEST_TIME: &str = "request_time";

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
        memchr_iter(b'[', line).find_map(|open| {
            let (time, rest) = line[open + 1..].split_at(memchr(b']', &line[open + 1..])?);
            if !time.first()?.is_ascii_digit() || !time.iter().any(|it| b"/-.".contains(it)) {
                return None;
            }

            let rest = &rest[memchr(b'"', rest)? + 1..];
            let end = closing_quote(rest)?;
            Some(Self { time, request: &rest[..end], tail: &rest[end + 1..] })
        })
    }

    /// The fields after the status and the size, with their quotes.
    fn fields(&self) -> impl Iterator<Item = &'a [u8]> {
        let mut rest = self.tail;
        let fields = std::iter::from_fn(move || {
            rest = rest.trim_ascii_start();
            let mut end = rest.iter().position(|it| b" \t\"".contains(it)).unwrap_or(rest.len());
            if rest.get(end) == Some(&b'"') {
                end = closing_quote(&rest[end + 1..]).map_or(rest.len(), |it| end + it + 2);
            }

            let (field, later) = rest.split_at(end);
            rest = later;
            (!field.is_empty()).then_some(field)
        });
        fields.skip(2)
    }

    /// The value of the field `name=value`.
    fn named(&self, name: &str) -> Option<&'a [u8]> {
        let value = |field: &'a [u8]| field.strip_prefix(name.as_bytes())?.strip_prefix(b"=");
        self.fields().find_map(value).map(unquoted)
    }

    /// The first number with a fraction, as nginx writes seconds, or else the last whole number.
    fn duration(&self) -> Option<&'a [u8]> {
        let mut whole = None;
        for field in self.fields().map(unquoted) {
            let mut others = field.iter().filter(|byte| !byte.is_ascii_digit());
            match (others.next(), others.next()) {
                (Some(b'.'), None) => return Some(field),
                (None, _) if !field.is_empty() => whole = Some(field),
                _ => {}
            }
        }
        whole
    }
}

fn closing_quote(text: &[u8]) -> Option<usize> {
    let is_escaped =
        |at: usize| text[..at].iter().rev().take_while(|it| **it == b'\\').count() % 2 == 1;
    memchr_iter(b'"', text).find(|at| !is_escaped(*at))
}

fn unquoted(field: &[u8]) -> &[u8] {
    if let [b'"', text @ .., b'"'] = field { text } else { field }
}

pub(super) fn is_request(line: &[u8]) -> bool {
    Entry::of(line).is_some_and(|it| time::resembles_time(it.time) && it.request.contains(&b' '))
}

/// The columns of a log with these `lines`. The time is the first.
pub(super) fn columns(lines: &[Vec<u8>]) -> Vec<String> {
    let mut names = vec![TIME, REQUEST];
    for entry in lines.iter().filter_map(|line| Entry::of(line)) {
        names.extend(entry.duration().and(Some(REQUEST_TIME)));

        let labels = entry.fields().filter_map(|it| str::from_utf8(&it[..memchr(b'=', it)?]).ok());
        names.extend(
            labels.filter(|it| it.bytes().all(|it| it.is_ascii_alphabetic() || it == b'_')),
        );
    }
    names.into_iter().unique().map(str::to_owned).collect()
}

/// Reads the values with these `names` from `line`.
pub(super) fn read(line: &[u8], names: &[&str], record: &mut Record) {
    let Some(entry) = Entry::of(line) else {
        record.is_malformed = true;
        return;
    };

    for (cell, name) in names.iter().enumerate() {
        let value = match *name {
            TIME => Some(entry.time),
            REQUEST => Some(entry.request),
            REQUEST_TIME => entry.named(name).or_else(|| entry.duration()),
            _ => entry.named(name),
        };
        record.set(cell, value.unwrap_or_default());
    }
}
