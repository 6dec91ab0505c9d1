//! Splits a row of a table into its cells, as RFC 4180 does.
//!
//! The parser gets one line at a time, because a table may have titles, borders and footers, and
//! messages name their line.

use csv_core::{ReadRecordResult, Reader, ReaderBuilder};
use memchr::memmem;

use crate::error::{LogError, Result};
use crate::source::{LINE_MAX, Lines};

/// The cells of one row, without their quotes.
#[derive(Default)]
pub(super) struct Cells {
    parser: Reader,
    /// The lines of the row, each with its line feed.
    written: Vec<u8>,
    /// The room for the parser's output, which only grows. The row has its first `length` bytes and
    /// `count` ends.
    bytes: Vec<u8>,
    ends: Vec<usize>,
    length: usize,
    count: usize,
}

impl Cells {
    pub(super) fn new(delimiter: u8) -> Self {
        Self { parser: ReaderBuilder::new().delimiter(delimiter).build(), ..Self::default() }
    }

    /// Reads the row that starts in the current line, and moves to its last line.
    pub(super) fn split(&mut self, lines: &mut Lines<'_>) -> Result<()> {
        let first_line = lines.number;
        self.written.clear();
        self.length = 0;
        self.count = 0;

        let mut is_closed = self.feed(lines.current());
        while !is_closed && self.written.len() <= LINE_MAX && lines.advance()? {
            is_closed = self.feed(lines.current());
        }
        if is_closed && (lines.number == first_line || self.has_whole_quotes()) {
            return Ok(());
        }
        let file = lines.file;
        let problem = format!("the quote that opens in line {first_line} of {file} is not closed");
        Err(LogError::new(
            "file",
            problem,
            "correct that line, or export the log with quoted cells",
        ))
    }

    /// Parses one more `line`, and returns whether the row ends with it.
    fn feed(&mut self, line: &[u8]) -> bool {
        let start = self.written.len();
        self.written.extend_from_slice(line);
        self.written.push(b'\n');

        // No line has more bytes or more cells than this.
        let room = line.len() + 1;
        self.bytes.resize(self.bytes.len().max(self.length + room), 0);
        self.ends.resize(self.ends.len().max(self.count + room), 0);
        let (result, _, new_bytes, new_cells) = self.parser.read_record(
            &self.written[start..],
            &mut self.bytes[self.length..],
            &mut self.ends[self.count..],
        );
        self.length += new_bytes;
        self.count += new_cells;
        result == ReadRecordResult::Record
    }

    /// Whether each cell with a line break was written in quotes from its start to its end. The parser
    /// lets any later quote close a stray one, which would lose the rows between them.
    fn has_whole_quotes(&self) -> bool {
        let mut cells = (0..self.len()).map(|index| self.raw(index));
        cells.all(|cell| {
            let parts = || cell.split(|byte| *byte == b'"').collect::<Vec<_>>();
            let quoted = || [b"\"", &*parts().join(&b"\"\""[..]), b"\""].concat();
            !cell.contains(&b'\n') || memmem::find(&self.written, &quoted()).is_some()
        })
    }

    pub(super) const fn len(&self) -> usize {
        self.count
    }

    fn raw(&self, index: usize) -> &[u8] {
        let Some(end) = self.ends[..self.count].get(index) else { return &[] };
        &self.bytes[index.checked_sub(1).map_or(0, |before| self.ends[before])..*end]
    }

    /// The cell at `index`, or nothing if the row is shorter. Spaces are removed, and so are quotes
    /// after a space, and what exports add to make a spreadsheet keep a value as text.
    pub(super) fn get(&self, index: usize) -> &[u8] {
        let cell = self.raw(index);
        match cell.trim_ascii() {
            [b'"', text @ .., b'"'] if cell[0] == b' ' => text,
            [b'=', b'"', text @ .., b'"'] | [b'`', text @ ..] | text => text,
        }
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = &[u8]> {
        (0..self.len()).map(|index| self.get(index))
    }
}
