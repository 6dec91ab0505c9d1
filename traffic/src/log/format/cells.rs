//! Splits a row of a table into its cells.
//!
//! The `csv` crate does not fit: it keeps the quotes after `, `, and reads the rest of a file into
//! one cell if a quote is not closed, which would lose rows without a word.

use memchr::memchr;

use crate::log::error::{LogError, Result};
use crate::log::source::{LINE_MAX, Lines};

/// The cells of one row, without their quotes.
#[derive(Default)]
pub(super) struct Cells {
    bytes: Vec<u8>,
    ends: Vec<usize>,
    /// Whether a backslash escapes a quote in this row, once one has preceded a quote.
    has_escapes: Option<bool>,
}

impl Cells {
    /// Reads the row that starts in the current line, and moves to its last line.
    pub(super) fn split(&mut self, lines: &mut Lines<'_>, delimiter: u8) -> Result<()> {
        self.bytes.clear();
        self.ends.clear();
        self.has_escapes = None;

        let mut at = 0;
        loop {
            let rest = &lines.current()[at..];
            let indent = rest.iter().take_while(|byte| **byte == b' ').count();
            if rest.get(indent) == Some(&b'"') {
                at = self.read_quoted(lines, at + indent + 1, delimiter)?;
            }

            let rest = &lines.current()[at..];
            let end = memchr(delimiter, rest);
            self.bytes.extend_from_slice(&rest[..end.unwrap_or(rest.len())]);
            self.ends.push(self.bytes.len());

            let Some(end) = end else { return Ok(()) };
            at += end + 1;
        }
    }

    /// Reads the quoted text that starts `at` this position, and returns the position after it.
    fn read_quoted(
        &mut self,
        lines: &mut Lines<'_>,
        mut at: usize,
        delimiter: u8,
    ) -> Result<usize> {
        let first_line = lines.number;
        loop {
            let rest = &lines.current()[at..];
            let Some(length) = memchr(b'"', rest) else {
                self.bytes.extend_from_slice(rest);
                self.bytes.push(b'\n');
                if self.bytes.len() > LINE_MAX || !lines.advance()? {
                    return Err(unclosed(lines.file, first_line));
                }
                at = 0;
                continue;
            };
            self.bytes.extend_from_slice(&rest[..length]);
            at += length + 1;

            let after = &rest[length + 1..];
            let backslashes = rest[..length].iter().rev().take_while(|it| **it == b'\\').count();
            let is_escaped = backslashes % 2 == 1
                && *self.has_escapes.get_or_insert_with(|| {
                    reads_better_with_escapes(&rest[length - 1..], delimiter)
                });

            if is_escaped {
                self.bytes.pop();
                self.bytes.push(b'"');
            } else if after.starts_with(b"\"") {
                self.bytes.push(b'"');
                at += 1;
            } else if ends_cell(after, delimiter) || lines.number == first_line {
                return Ok(at);
            } else {
                return Err(unclosed(lines.file, first_line));
            }
        }
    }

    pub(super) const fn len(&self) -> usize {
        self.ends.len()
    }

    /// The cell at `index`, or nothing if the row is shorter. Spaces are removed, and so is what
    /// exports add to make a spreadsheet keep a value as text.
    pub(super) fn get(&self, index: usize) -> &[u8] {
        let Some(end) = self.ends.get(index) else { return &[] };
        let start = index.checked_sub(1).map_or(0, |before| self.ends[before]);
        match self.bytes[start..*end].trim_ascii() {
            [b'=', b'"', text @ .., b'"'] | [b'`', text @ ..] | text => text,
        }
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = &[u8]> {
        (0..self.len()).map(|index| self.get(index))
    }
}

/// Whether a cell ends before this `rest` of its line.
fn ends_cell(rest: &[u8], delimiter: u8) -> bool {
    rest.iter().find(|byte| **byte != b' ').is_none_or(|byte| *byte == delimiter)
}

/// MySQL escapes a quote with a backslash, but in standard CSV a cell may end in one. The `rest` of
/// the line, which begins within a quoted cell, tells them apart.
fn reads_better_with_escapes(rest: &[u8], delimiter: u8) -> bool {
    stray_quotes(rest, delimiter, true) < stray_quotes(rest, delimiter, false)
}

/// The number of quotes in `rest` that are in the middle of a cell, or are not closed.
fn stray_quotes(mut rest: &[u8], delimiter: u8, has_escapes: bool) -> usize {
    let mut strays = 0;
    let mut is_quoted = true;
    let mut begins_cell = false;
    while let Some(&byte) = rest.split_off_first() {
        let is_pair = byte == b'\\' && has_escapes || byte == b'"' && rest.starts_with(b"\"");
        if is_quoted && is_pair {
            rest.split_off_first();
        } else if byte == b'"' {
            let is_in_place = if is_quoted { ends_cell(rest, delimiter) } else { begins_cell };
            strays += usize::from(!is_in_place);
            is_quoted = !is_quoted && begins_cell;
        }
        begins_cell = byte == delimiter || begins_cell && byte == b' ';
    }
    strays + usize::from(is_quoted)
}

fn unclosed(file: &str, line: u32) -> LogError {
    let problem = format!("the quote that opens in line {line} of {file} is not closed");
    LogError::new("file", problem, "correct that line, or export the log with quoted cells")
}
