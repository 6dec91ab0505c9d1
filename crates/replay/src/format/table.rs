//! CSV and its relatives: finds the delimiter and the header, and tells rows from decoration.

use crate::error::{LogError, ONE_LAYOUT, Result};
use crate::format::cells::Cells;
use crate::format::record::{Record, folded};
use crate::source::{Lines, SAMPLE_BYTES, Source};
use crate::time;

/// The delimiters that are tried. The last wins a tie, because commas also occur in values.
const DELIMITERS: [u8; 4] = *b",|;\t";
/// The header is searched in this many rows.
const HEAD_ROWS: u32 = 100;
/// The directive that names the columns in the extended log format of the W3C.
const FIELDS: &[u8] = b"#Fields:";

/// The layout of a table.
pub(crate) struct Table {
    pub(super) delimiter: u8,
    /// The first line after the header.
    pub(super) first_line: u32,
    /// Empty if the table has no header.
    header: Vec<Vec<u8>>,
    width: usize,
    /// Whether its header is a directive, like every line that starts with `#`.
    pub(crate) has_directives: bool,
    pub(super) fit: Fit,
}

/// How well a layout explains a file. Earlier fields count more.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Fit {
    /// The number of expected names in its header. With any, the header is certain.
    pub(super) named: usize,
    pub(super) has_times: bool,
    filled: usize,
}

/// One of the first rows of a file.
struct HeadRow {
    cells: Vec<Vec<u8>>,
    last_line: u32,
    /// The number of cells that the scenario names as columns.
    named: usize,
    filled: usize,
    has_time: bool,
}

impl Table {
    /// Finds the layout of `source`, in which columns with these `names` are expected.
    pub(super) fn detect(source: &Source, names: &[&str]) -> Result<Self> {
        if let Some(table) = Self::with_directives(source)? {
            return Ok(table);
        }

        let names: Vec<String> = names.iter().map(|name| folded(name)).collect();
        let mut lines = source.lines();
        lines.advance()?;
        let delimiters = stated_delimiter(lines.current()).map_or(DELIMITERS, |it| [it; 4]);

        let mut layouts = Vec::new();
        for delimiter in delimiters {
            layouts.push(Self::fitted(delimiter, &head_rows(source, delimiter, &names)?));
        }
        let best = layouts.into_iter().max_by(|one, other| one.fit.cmp(&other.fit));
        Ok(best.expect("there are delimiters"))
    }

    /// The layout that the directives at the start of `source` state, if it has them.
    fn with_directives(source: &Source) -> Result<Option<Self>> {
        let mut lines = source.lines();
        let mut header = None;
        while lines.advance()? && lines.number <= HEAD_ROWS {
            match lines.current().trim_ascii() {
                line @ ([] | [b'#', ..]) => header = directed_header(line).or(header),
                // A title may precede the directives, but a row may not.
                [first, ..] if header.is_some() || first.is_ascii_digit() => break,
                _ => {}
            }
        }

        Ok(header.filter(|header| !header.is_empty()).map(|header| Self {
            delimiter: if lines.current().contains(&b'\t') { b'\t' } else { b' ' },
            first_line: lines.number,
            width: header.len(),
            has_directives: true,
            fit: Fit { named: header.len(), has_times: true, filled: header.len() },
            header,
        }))
    }

    fn fitted(delimiter: u8, rows: &[HeadRow]) -> Self {
        let has_times = rows.iter().filter(|row| row.has_time).count() * 3 >= rows.len().max(1);
        let header = header_of(rows);
        let widest = rows.iter().map(|row| row.cells.len()).max().unwrap_or(1);
        let emptiest = rows.iter().map(|row| row.filled).min().unwrap_or(0);
        let (named, filled) = header.map_or((0, emptiest), |row| (row.named, row.filled));
        Self {
            delimiter,
            first_line: header.map_or(1, |row| row.last_line + 1),
            header: header.map_or_default(|row| row.cells.clone()),
            width: header.map_or(widest, |row| row.cells.len()),
            has_directives: false,
            fit: Fit { named, has_times, filled },
        }
    }

    /// Whether `file` has a header of its own, under which its rows would be misread.
    pub(crate) fn differs_from(&self, file: &Source, names: &[&str]) -> Result<bool> {
        let header = Self::detect(file, names)?.header;
        Ok(!header.is_empty() && header != self.header)
    }

    pub(super) fn columns(&self) -> Vec<String> {
        let name = |index: usize| match self.header.get(index) {
            Some(name) if !name.is_empty() => String::from_utf8_lossy(name).into_owned(),
            _ => (index + 1).to_string(),
        };
        (0..self.width).map(name).collect()
    }

    /// Reads the row in the current line into `record`. Returns false if it holds no data.
    pub(super) fn read(
        &self,
        lines: &mut Lines<'_>,
        wanted: &[usize],
        cells: &mut Cells,
        record: &mut Record,
    ) -> Result<bool> {
        if self.has_directives && lines.current().starts_with(b"#") {
            if directed_header(lines.current()).is_some_and(|header| header != self.header) {
                let Lines { file, number, .. } = lines;
                let problem = format!("the columns of {file} change in line {number}");
                return Err(LogError::new("file", problem, ONE_LAYOUT));
            }
            return Ok(false);
        }
        if is_decoration(lines.current()) {
            return Ok(false);
        }
        cells.split(lines)?;
        if cells.iter().eq(self.header.iter().map(Vec::as_slice)) {
            return Ok(false);
        }

        // A delimiter without quotes may have moved every later cell.
        record.is_malformed = (self.width..cells.len()).any(|index| !cells.get(index).is_empty());
        for (cell, column) in wanted.iter().enumerate() {
            record.set(cell, cells.get(*column));
        }
        Ok(true)
    }
}

/// The columns that `line` names, if it is that directive.
fn directed_header(line: &[u8]) -> Option<Vec<Vec<u8>>> {
    let names = line.strip_prefix(FIELDS)?.split(u8::is_ascii_whitespace);
    Some(names.filter(|name| !name.is_empty()).map(<[u8]>::to_vec).collect())
}

/// The delimiter in Excel's line `sep=;`.
fn stated_delimiter(line: &[u8]) -> Option<u8> {
    match line.strip_prefix(b"\"").unwrap_or(line).strip_prefix(b"sep=")? {
        [delimiter] | [delimiter, b'"'] => Some(*delimiter),
        _ => None,
    }
}

/// Whether `line` is an empty row, a border, or a footer such as `(3 rows)` or `3 rows in set`.
fn is_decoration(line: &[u8]) -> bool {
    if line.iter().all(|byte| b"+-=|:,;\" \t".contains(byte)) || stated_delimiter(line).is_some() {
        return true;
    }

    let line = line.strip_prefix(b"(").unwrap_or(line);
    let digits = line.iter().take_while(|byte| byte.is_ascii_digit()).count();
    let endings = [" row)", " rows)", " row in", " rows in", " rows affected", " rows sel", " 行"];
    digits > 0 && endings.iter().any(|ending| line[digits..].starts_with(ending.as_bytes()))
}

fn head_rows(source: &Source, delimiter: u8, names: &[String]) -> Result<Vec<HeadRow>> {
    let mut lines = source.lines();
    let mut cells = Cells::new(delimiter);
    let mut rows = Vec::new();

    let mut bytes = 0;
    while rows.len() < HEAD_ROWS as usize && bytes < SAMPLE_BYTES && lines.advance()? {
        if is_decoration(lines.current()) {
            continue;
        }
        // The delimiter may be wrong. If it is right, the error recurs when the rows are read.
        if cells.split(&mut lines).is_err() {
            break;
        }
        bytes += cells.iter().map(|cell| cell.len() + 1).sum::<usize>();

        // A name that is a number is the position of a column.
        let is_named = |cell: &&[u8]| {
            let name = folded(&String::from_utf8_lossy(cell));
            name.contains(char::is_alphabetic) && names.contains(&name)
        };
        rows.push(HeadRow {
            cells: cells.iter().map(<[u8]>::to_vec).collect(),
            last_line: lines.number,
            named: cells.iter().filter(is_named).count(),
            filled: cells.iter().filter(|cell| !cell.is_empty()).count(),
            has_time: cells.iter().any(time::resembles_time),
        });
    }
    Ok(rows)
}

/// The row with most of the expected names, or else the fullest row of words above the data.
fn header_of(rows: &[HeadRow]) -> Option<&HeadRow> {
    let candidates = rows.iter().rev().filter(|row| !row.has_time);
    let header = candidates.max_by_key(|row| (row.named, row.filled))?;
    if header.named > 0 {
        return Some(header);
    }

    // Messages list the header, so a row of data must not pass for one.
    let mut data = rows.iter().filter(|row| row.has_time).peekable();
    let is_header = if data.peek().is_some() {
        let is_above = |row: &HeadRow| row.last_line < header.last_line;
        data.all(|row| !is_above(row) || row.filled < header.filled)
            && rows.iter().any(|row| row.has_time && !is_above(row))
            && rows.iter().any(|row| row.has_time && row.filled <= header.cells.len())
    } else {
        !header.cells.iter().flatten().any(u8::is_ascii_digit)
    };
    is_header.then_some(header)
}
