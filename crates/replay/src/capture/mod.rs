//! Reads the locks from a capture: the output of `MONITOR` of Redis.
//!
//! `line` splits a line, and `calls` joins each script with its commands. `command` knows their effects
//! on keys, and `steps` tells from those what a client did. A capture has no replies, so `tracker` follows
//! the state of each key, and counts the calls that no lock explains. `families` groups the keys, `retries`
//! joins tries into requests, and `quorum` those that several nodes saw. `nesting` finds the locks that a
//! caller holds together. `profile` sums up each family, `proof` tests that reading, and `replay` makes a recording.
//!
//! Values become digests as they are read, and only the names of families are kept.

mod calls;
mod command;
mod coverage;
mod families;
mod habits;
mod hold;
mod late_holders;
mod library;
mod line;
mod nesting;
pub mod profile;
mod proof;
mod quorum;
pub(super) mod replay;
mod request;
mod retries;
mod selector;
mod shape;
mod steps;
#[cfg(test)]
mod tests;
mod tracker;

use std::ops::Range;

use calls::Calls;
use coverage::Coverage;
use families::{Family, Shapes};
use history::arrivals::profile::NestedBy;
use history::arrivals::query::Denied;
use itertools::Itertools as _;
use line::Line;
use nesting::{Outer, Outers};
use request::{Fate, Request};
use retries::{Retry, Rule};
use selector::Selector;
use steps::Steps;
use tracker::Tracker;

use crate::error::{LogError, Result};
use crate::source::{Lines, Source};

/// The number of lines from which a capture is recognised.
const SAMPLE_LINES: usize = 100;
/// The most tries for locks. They take 640 MB.
const TRIES_MAX: usize = 20_000_000;
/// A file is rejected if more than one of this many lines is not a command.
const LINES_PER_UNREADABLE: u64 = 10;
/// This many other lines are accepted in any file, such as a warning of `redis-cli`.
const UNREADABLE_ANYWAY: u64 = 3;

const HOW_TO_CAPTURE: &str = "make one with `timeout 60 redis-cli monitor > capture.txt`";

/// The locks of a capture.
struct Capture {
    /// Sorted by family, key and time, on the clock of `coverage`.
    requests: Vec<Request>,
    families: Vec<Family>,
    outers: Outers,
    /// For each family, how its tries were joined, and a sample of its retries.
    retries: Vec<(Rule, Vec<Retry>)>,
    coverage: Coverage,
    counts: Counts,
}

#[derive(Default, Clone, Copy)]
struct Counts {
    commands: u64,
    /// The lines that are not a whole command.
    unreadable: u64,
    /// The scripts of read-write locks, which are not followed.
    unsupported: u64,
    /// The scripts of the files that show no command of any.
    unseen: u64,
}

/// Whether `source` begins like a capture.
pub(super) fn is_capture(source: &Source) -> Result<bool> {
    let mut lines = source.lines().clipping();
    for _ in 0..SAMPLE_LINES {
        if lines.advance()? && Line::parse(lines.current()).is_some() {
            return Ok(true);
        }
    }
    Ok(false)
}

impl Capture {
    /// Reads the locks that `key` selects from the files of `source`. Each capture in them is one node.
    fn read(source: &Source, key: Option<&str>, denied: Option<Denied>) -> Result<Self> {
        let mut reader = Reader {
            tries: Vec::new(),
            shapes: Shapes::new(key.map(Selector::new).transpose()?),
            steps: Steps::default(),
            spans: Vec::new(),
            counts: Counts::default(),
        };
        for file in source.each() {
            reader.read_file(&file)?;
        }
        let Reader { tries: mut requests, shapes, steps, spans, counts } = reader;

        let has_nodes = spans.len() > 1;
        let coverage = Coverage::of(spans);
        for request in &mut requests {
            request.asked_us = coverage.without_gaps(request.asked_us);
        }
        let mut families = shapes.group(&mut requests, key);

        requests.sort_unstable_by_key(|it| (it.family, it.key, it.node, it.owner, it.asked_us));
        let mut retries = vec![(Rule::Never, Vec::new()); families.len()];
        for tries in requests.chunk_by_mut(|one, next| one.family == next.family) {
            // Among several families, `denied` is meant for those of which the capture does not tell.
            let rule = match (denied, retries::rule(tries)) {
                (Some(_), Rule::Unknown) => Rule::Never,
                (Some(Denied::Requests | Denied::Served), _) if families.len() == 1 => Rule::Never,
                (_, rule) => rule,
            };
            retries[usize::from(tries[0].family)] = (rule, retries::join(tries, rule));
        }
        requests.retain(|it| it.fate != Fate::Repeated);

        if has_nodes {
            quorum::join(&mut requests, &mut families);
        }
        requests.sort_unstable_by(|one, other| (one.family, one).cmp(&(other.family, other)));
        let counts = Counts { unsupported: steps.unsupported, ..counts };
        let outers = nesting::by_owners(&requests, &families);
        Ok(Self { requests, families, outers, retries, coverage, counts })
    }

    /// The outer and the inner family of each request that is inside a hold, and how. Those of one call are in
    /// the order of their indices.
    fn nested_families(&self) -> impl Iterator<Item = (u16, u16, NestedBy)> {
        self.outers.iter().map(|(inner, Outer { index, by })| {
            let [outer, inner] = [index, inner].map(|it| self.requests[*it as usize].family);
            match by {
                NestedBy::Call => (outer.min(inner), outer.max(inner), *by),
                _ => (outer, inner, *by),
            }
        })
    }

    /// Each kind of nesting with its requests, also those that only leave a trace.
    fn nestings(&self) -> impl Iterator<Item = ((u16, u16, NestedBy), u64)> {
        let known =
            self.nested_families().counts().into_iter().map(|(it, count)| (it, count as u64));
        let traces = nesting::traces(&self.requests, &self.outers).into_iter();
        known.chain(traces.map(|(outer, inner, count)| ((outer, inner, NestedBy::Trace), count)))
    }
}

struct Reader {
    tries: Vec<Request>,
    shapes: Shapes,
    steps: Steps,
    spans: Vec<Range<i64>>,
    counts: Counts,
}

impl Reader {
    fn read_file(&mut self, source: &Source) -> Result<()> {
        let before = self.counts;
        let mut lines = source.lines().clipping();
        while self.read_capture(&mut lines)? {}

        let file = &source.name;
        let commands = self.counts.commands - before.commands;
        let count = self.counts.unreadable - before.unreadable;
        let problem = if commands == 0 {
            format!("{file} has no command as `MONITOR` of Redis shows it")
        } else if count > UNREADABLE_ANYWAY && count * LINES_PER_UNREADABLE > commands {
            format!("{count} lines of {file} are not commands as `MONITOR` shows them")
        } else {
            return Ok(());
        };
        Err(LogError::new("file", problem, HOW_TO_CAPTURE))
    }

    /// Reads up to the `OK` with which another capture begins, and returns whether there is one.
    fn read_capture(&mut self, lines: &mut Lines<'_>) -> Result<bool> {
        let node = self.spans.len().try_into().unwrap_or(u8::MAX);
        let mut tracker = Tracker::new(node, &mut self.tries, &mut self.shapes);
        let mut calls = Calls::default();
        let mut span = Range { start: i64::MAX, end: i64::MIN };
        let mut is_followed = false;

        while !is_followed && lines.advance()? {
            let text = lines.current().trim_ascii();
            let Some(line) = Line::parse(text).filter(|it| it.is_whole() || lines.is_clipped())
            else {
                // A capture that was cut within a line has the next one's `OK` in that line.
                is_followed = text.ends_with(b"OK");
                self.counts.unreadable += u64::from(!matches!(text, b"" | b"OK" | b"+OK"));
                continue;
            };
            self.counts.commands += 1;
            span = span.start.min(line.time_us)..span.end.max(line.time_us);
            tracker.first_us = span.start;

            calls.add(text, &line, &mut |call| self.steps.add(call, &mut |it| tracker.take(it)));
            if tracker.tries.len() > TRIES_MAX {
                let problem = format!("{} has more than {TRIES_MAX} tries for locks", lines.file);
                return Err(LogError::new("file", problem, "capture a shorter time"));
            }
        }
        calls.end_script(None, &mut |call| self.steps.add(call, &mut |it| tracker.take(it)));
        tracker.forget(i64::MAX, span.end);

        let [scripts, seen] = calls.scripts;
        self.counts.unseen += if seen == 0 { scripts } else { 0 };
        self.spans.extend((span.start <= span.end).then_some(span));
        Ok(is_followed)
    }
}
