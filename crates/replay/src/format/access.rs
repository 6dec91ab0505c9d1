//! The access logs of nginx, Apache and the proxies that imitate them.
//!
//! A line has its time in brackets and then its request in quotes. Whatever precedes the time, such
//! as a virtual host, is ignored. A field after the request may be its duration.

use memchr::{memchr, memchr_iter};

use crate::format::fields;
use crate::format::fields::{PATH, REQUEST, TIME, closing_quote};
use crate::format::record::Record;
use crate::{amounts, request, time};

/// The column of the duration, also if that has no name in the log.
pub(crate) const REQUEST_TIME: &str = "request_time";
/// The fields after a request that are its status and its size.
const STATUS_AND_SIZE: usize = 2;

/// The layout of an access log.
pub(crate) struct Access {
    duration: Option<Spelling>,
}

/// How a duration can be told from the other fields of its line.
#[derive(Clone, Copy)]
enum Spelling {
    Labelled,
    WithUnit,
    /// The first number with a fraction, as nginx writes seconds.
    Fraction,
    /// The only whole number after the size. With several, the scenario has to give a position.
    Whole,
}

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
            let first = (&rest[..end], &rest[end + 1..]);

            // The first quotes may hold a host, or what a client sent in place of a request.
            let later = if first.0.contains(&b' ') { None } else { request::within(first.1) };
            let (request, tail) = later.unwrap_or(first);
            Some(Self { time, request, tail })
        })
    }

    fn duration(&self, spelling: Spelling) -> Option<&'a [u8]> {
        let unlabelled = fields::all(self.tail).filter(|field| fields::label(field).is_none());
        let mut values = unlabelled.map(fields::value);
        let are_digits = |text: &[u8]| !text.is_empty() && text.iter().all(u8::is_ascii_digit);

        match spelling {
            Spelling::Labelled => fields::labelled(self.tail, REQUEST_TIME),
            Spelling::WithUnit => values.find(|value| amounts::has_unit(value)),
            Spelling::Fraction => values.find(|value| {
                memchr(b'.', value).is_some_and(|point| {
                    // An epoch time has more digits.
                    point < 6 && are_digits(&value[..point]) && are_digits(&value[point + 1..])
                })
            }),
            Spelling::Whole => {
                let mut numbers = values.skip(STATUS_AND_SIZE).filter(|value| are_digits(value));
                numbers.next().filter(|_| numbers.next().is_none())
            }
        }
    }
}

pub(super) fn is_request(line: &[u8]) -> bool {
    Entry::of(line).is_some_and(|it| time::resembles_time(it.time) && it.request.contains(&b' '))
}

impl Access {
    /// The layout of a log with these `lines`.
    pub(super) fn detect(lines: &[Vec<u8>]) -> Self {
        let entries: Vec<_> = lines.iter().filter_map(|line| Entry::of(line)).collect();
        let is_usual = |spelling: &Spelling| {
            let count = entries.iter().filter_map(|entry| entry.duration(*spelling)).count();
            // Few requests may have reached an upstream, but a client chooses its own user agent.
            let divisor = if matches!(spelling, Spelling::Whole) { 2 } else { 10 };
            count * divisor > entries.len()
        };
        let all = [Spelling::Labelled, Spelling::WithUnit, Spelling::Fraction, Spelling::Whole];
        Self { duration: all.into_iter().find(is_usual) }
    }

    /// Its columns, given its first `lines`. The time is the first.
    pub(super) fn columns(&self, lines: &[Vec<u8>]) -> Vec<String> {
        let mut own = vec![TIME, REQUEST, PATH];
        own.extend(self.duration.and(Some(REQUEST_TIME)));
        fields::columns(&own, lines)
    }

    /// Reads the values with these `names` from `line`.
    pub(super) fn read(&self, line: &[u8], names: &[&str], record: &mut Record) {
        let Some(entry) = Entry::of(line) else {
            record.is_malformed = true;
            return;
        };

        for (cell, name) in names.iter().enumerate() {
            let value = match *name {
                TIME => Some(entry.time),
                REQUEST => Some(entry.request),
                PATH => request::path(entry.request),
                REQUEST_TIME => entry.duration(self.duration.unwrap_or(Spelling::Labelled)),
                _ => fields::read(line, name),
            };
            record.set(cell, value.unwrap_or_default());
        }
    }
}
