//! One row of a log, in any format.

use std::collections::BTreeMap;

/// How databases and other programs write a missing value.
const NULLS: [&[u8]; 12] = [
    b"", b"-", b"NULL", b"null", b"\\N", b"(null)", b"[NULL]", b"<null>", b"None", b"NaN", b"NaT",
    b"#N/A",
];

/// The cell of each wanted column, by its name.
pub(super) type Names<'a> = BTreeMap<&'a str, usize>;

/// The wanted cells of a row.
pub(crate) struct Record {
    /// The line in which it starts.
    pub(crate) line: u32,
    /// Whether the line does not have the format of the log. Its cells are then meaningless.
    pub(crate) is_malformed: bool,
    cells: Vec<Vec<u8>>,
}

impl Record {
    pub(super) fn with_cells(count: usize) -> Self {
        Self { line: 0, is_malformed: false, cells: vec![Vec::new(); count] }
    }

    /// Empties it for the row in `line`.
    pub(super) fn reset(&mut self, line: u32) {
        self.line = line;
        self.is_malformed = false;
        self.cells.iter_mut().for_each(Vec::clear);
    }

    /// Fills a `cell`, unless it has a value.
    pub(super) fn set(&mut self, cell: usize, value: &[u8]) {
        if self.cells[cell].is_empty() {
            self.cells[cell].extend_from_slice(value);
        }
    }

    /// Fills the cell of the column `name`, if that is wanted.
    pub(super) fn store(&mut self, names: &Names<'_>, name: &str, value: &[u8]) {
        if let Some(cell) = names.get(name) {
            self.set(*cell, value);
        }
    }

    pub(super) fn is_complete(&self) -> bool {
        self.cells.iter().all(|cell| !cell.is_empty())
    }

    /// The bytes of memory that it takes.
    pub(super) fn size(&self) -> usize {
        self.cells.iter().map(|cell| size_of_val(cell) + cell.capacity()).sum()
    }

    /// The value of a `cell`; `None` if it is empty or null.
    pub(crate) fn value(&self, cell: usize) -> Option<&[u8]> {
        let value = self.cells[cell].trim_ascii();
        let is_null = NULLS.contains(&value) || value.starts_with(b"0000-00-00");
        (!is_null && !self.is_malformed).then_some(value)
    }
}

/// A column `name` in lower case and without spaces and punctuation, as names are compared.
pub(crate) fn folded(name: &str) -> String {
    name.chars().filter(|sign| sign.is_alphanumeric()).flat_map(char::to_lowercase).collect()
}
