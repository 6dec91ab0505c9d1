//! Reads a history in JSON lines.

use std::fs::File;
use std::io::{BufRead, BufReader, Read};
use std::path::Path;

use serde::Deserialize;
use text::message::text;

use crate::event::Event;
use crate::stop_reason::StopReason;
use crate::{Header, HistoryError};

/// The maximum length of a line.
const LINE_BYTES_MAX: u64 = 64 * 1024;

/// Reads a history one line at a time.
#[derive(Debug)]
pub(super) struct Lines {
    reader: BufReader<File>,
    line: String,
    /// The number of the line in `line`, from 1.
    number: u64,
}

/// Reads the header line, and returns it with a reader of the events that follow.
pub(super) fn open_lines(path: &Path, file: File) -> Result<(Header, Lines), HistoryError> {
    let mut lines = Lines { reader: BufReader::new(file), line: String::new(), number: 0 };
    lines.advance().map_err(|problem| HistoryError::malformed(path, 0, problem))?;
    let header = serde_json::from_slice(lines.line.as_bytes())
        .map_err(|e| HistoryError::malformed(path, 0, format!("header: {e}")))?;
    Ok((header, lines))
}

/// The trailer line, which holds the number of events.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct End {
    end: u64,
}

impl Lines {
    /// Returns the next event. `read` is the number of events returned so far.
    pub(super) fn step(&mut self, read: u64) -> Result<Event, StopReason> {
        let damaged = |line: u64, problem: &str| {
            StopReason::Damaged(text!("history-at-line", count = line, why = problem))
        };

        self.advance().map_err(|problem| damaged(self.number + 1, &problem))?;
        if self.line.is_empty() {
            let what = text!(
                "history-at-line",
                count = self.number + 1,
                why = text!("history-unfinished")
            );
            return Err(StopReason::Unfinished(what));
        }

        let error = match serde_json::from_str(&self.line) {
            Ok(event) => return Ok(event),
            Err(error) => error,
        };

        // The line is not an event, so it is the trailer, or it was cut off, or it is corrupt.
        match serde_json::from_str::<End>(&self.line) {
            Ok(End { end }) if end == read => Err(StopReason::Complete),
            Ok(End { end }) => {
                let problem = text!("history-event-count", count = read, count_declared = end);
                Err(damaged(self.number, &problem))
            }
            Err(_) if !self.line.ends_with('\n') => {
                Err(StopReason::Unfinished(text!("history-mid-line", count = self.number)))
            }
            Err(_) => Err(damaged(self.number, &error.to_string())),
        }
    }

    /// Reads one line; leaves it empty at the end of the file.
    fn advance(&mut self) -> Result<(), String> {
        self.line.clear();
        let mut limited = self.reader.by_ref().take(LINE_BYTES_MAX);
        limited.read_line(&mut self.line).map_err(|error| error.to_string())?;
        if self.line.len() as u64 == LINE_BYTES_MAX {
            return Err(text!("history-long-line", count = LINE_BYTES_MAX));
        }

        if !self.line.is_empty() {
            self.number += 1;
        }
        Ok(())
    }
}
