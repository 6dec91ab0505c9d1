//! Reads the locks from a capture: the output of `MONITOR` of Redis.
//!
//! `line` splits a line, and `command` keeps what concerns a lock. `steps` tells from those commands,
//! and from those of each script, what a client did. A capture has no replies, so `tracker` follows
//! the state of each key, and gives one `Request` for each call that asked for a lock. `quorum` joins
//! the requests that several nodes saw, and `families` groups keys by their names. `profile` then
//! sums up each family, and `replay` makes a recording.
//!
//! Values become digests as they are read, and only the names of families are kept.

mod addresses;
mod command;
mod doubt;
mod families;
mod habits;
mod late_holders;
mod ledger;
mod line;
pub mod profile;
mod quorum;
pub(super) mod replay;
mod request;
mod selector;
mod steps;
#[cfg(test)]
mod tests;
mod tracker;
mod waiter;

use std::ops::Range;

use families::Families;
use history::arrivals::query::Denied;
use line::Line;
use request::Request;
use selector::Selector;
use steps::Steps;
use tracker::Tracker;

use crate::error::{LogError, Result};
use crate::source::Source;

/// The number of lines from which a capture is recognised.
const SAMPLE_LINES: usize = 100;
/// The most requests for locks. They take 640 MB.
const REQUESTS_MAX: usize = 20_000_000;
/// A file is rejected if more than one of this many lines is not a command.
const LINES_PER_UNREADABLE: u64 = 10;
/// This many other lines are accepted in any file, such as a warning of `redis-cli`.
const UNREADABLE_ANYWAY: u64 = 3;

const HOW_TO_CAPTURE: &str = "make one with `timeout 60 redis-cli monitor > capture.txt`";

/// The locks of a capture.
struct Capture {
    /// The names of its files, safe to print.
    file: String,
    requests: Vec<Request>,
    families: Families,
    /// From its first command to its last, in microseconds since 1970.
    span: Range<i64>,
    commands: u64,
    /// The lines that are not a whole command.
    unreadable: u64,
    /// The scripts of read-write locks, which are not followed.
    unsupported: u64,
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
    /// Reads the keys that `selector` matches from the files of `source`, each of which is one node.
    fn read(source: &Source, selector: Option<Selector>, denied: Option<Denied>) -> Result<Self> {
        let mut capture = Self {
            file: source.name.clone(),
            requests: Vec::new(),
            families: Families::new(selector),
            span: Range { start: i64::MAX, end: i64::MIN },
            commands: 0,
            unreadable: 0,
            unsupported: 0,
        };
        for (node, file) in source.each().enumerate() {
            capture.read_node(&file, node.try_into().unwrap_or(u8::MAX), denied)?;
        }

        if source.each().count() > 1 {
            quorum::join(&mut capture.requests, &mut capture.families);
        }
        capture.families.group(&mut capture.requests);
        Ok(capture)
    }

    fn read_node(&mut self, source: &Source, node: u8, denied: Option<Denied>) -> Result<()> {
        let file = &source.name;
        let mut tracker = Tracker::new(node, &mut self.requests, &mut self.families);
        tracker.counts_every_try = denied == Some(Denied::Requests);
        let mut steps = Steps::default();
        let mut lines = source.lines().clipping();
        let mut commands = 0;
        let mut unreadable = 0;

        while lines.advance()? {
            let text = lines.current().trim_ascii();
            let Some(line) = Line::parse(text).filter(|it| it.is_whole() || lines.is_clipped())
            else {
                unreadable += u64::from(!matches!(text, b"" | b"OK" | b"+OK"));
                continue;
            };
            commands += 1;
            self.span = self.span.start.min(line.time_us)..self.span.end.max(line.time_us);

            tracker.advance(line.time_us);
            steps.add(&line, &mut |step| tracker.take(&step));
            if tracker.requests() > REQUESTS_MAX {
                let problem = format!("{file} has more than {REQUESTS_MAX} requests for locks");
                return Err(LogError::new("file", problem, "capture a shorter time"));
            }
        }
        steps.end_script(&mut |step| tracker.take(&step));
        tracker.finish();

        if commands == 0 {
            let problem = format!("{file} has no command as `MONITOR` of Redis shows it");
            return Err(LogError::new("file", problem, HOW_TO_CAPTURE));
        }
        if unreadable > UNREADABLE_ANYWAY && unreadable * LINES_PER_UNREADABLE > commands {
            let count = unreadable;
            let problem =
                format!("{count} lines of {file} are not commands as `MONITOR` shows them");
            return Err(LogError::new("file", problem, HOW_TO_CAPTURE));
        }
        self.commands += commands;
        self.unreadable += unreadable;
        self.unsupported += steps.unsupported;
        Ok(())
    }
}
