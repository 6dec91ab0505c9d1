//! The formats of logs. Each is read as records with named columns.

mod access;
mod cells;
mod json;
mod read_ahead;
pub(super) mod record;
mod table;

use crate::log::error::{LogError, Result};
use crate::log::format::cells::Cells;
use crate::log::format::record::Record;
use crate::log::format::table::Table;
use crate::log::source::{Lines, Source};

/// The number of lines or records from which the format and the columns are detected.
const SAMPLE_ROWS: usize = 1_000;
/// No further line is sampled after this many bytes.
const SAMPLE_BYTES: usize = 4 << 20;
/// Columns after this many are not offered.
const COLUMNS_MAX: usize = 2_000;

pub(super) enum Format {
    Table(Table),
    Json,
    Access,
}

/// A log whose format is known.
pub(super) struct Log {
    pub(super) format: Format,
    /// The names of the columns. A column without a name is called by its position.
    pub(super) columns: Vec<String>,
    /// The first records, with all columns.
    pub(super) sample: Vec<Record>,
    source: Source,
}

impl Log {
    /// Opens `file`. The `names` of the expected columns help to find the header of a table.
    pub(super) fn open(file: &str, names: &[&str]) -> Result<Self> {
        let source = Source::open(file)?;
        let head = head_of(&source)?;
        let file = &source.name;
        let Some(first) = head.first() else {
            return Err(no_rows(file));
        };

        let is_common = |test: fn(&[u8]) -> bool| {
            head.iter().filter(|line| test(line)).count() * 3 >= head.len()
        };
        let (format, mut columns) = if is_common(json::is_object) {
            (Format::Json, json::columns(&head))
        } else if json::starts_document(first) {
            let problem = format!("{file} is JSON, but does not have one object in each line");
            return Err(LogError::new("file", problem, "convert it with `jq -c '.[]'`"));
        } else if is_common(access::is_request) {
            (Format::Access, access::columns(&head))
        } else {
            let table = Table::detect(&source, names)?;
            let columns = table.columns();
            (Format::Table(table), columns)
        };
        columns.truncate(COLUMNS_MAX);

        let mut log = Self { format, columns, sample: Vec::new(), source };
        log.sample = log.first_records(head.len())?;
        if log.sample.is_empty() {
            return Err(no_rows(log.name()));
        }
        Ok(log)
    }

    /// The path of the file, safe to print.
    pub(super) fn name(&self) -> &str {
        &self.source.name
    }

    /// The character between the cells of a table.
    pub(super) const fn delimiter(&self) -> Option<u8> {
        match &self.format {
            Format::Table(table) => Some(table.delimiter),
            Format::Json | Format::Access => None,
        }
    }

    /// The line that names the columns, or else that of the first record.
    pub(super) fn header_line(&self) -> u32 {
        match &self.format {
            Format::Table(table) if table.first_line > 1 => table.first_line - 1,
            _ => self.sample[0].line,
        }
    }

    /// The values of a `column` in the sample.
    pub(super) fn values(&self, column: usize) -> impl Iterator<Item = &[u8]> {
        self.sample.iter().filter_map(move |record| record.value(column))
    }

    /// Reads the log from its start. Each record has a cell for each of the `wanted` columns.
    pub(super) fn records(&self, wanted: &[usize]) -> Result<Records<'_>> {
        let mut records = Records {
            log: self,
            lines: self.source.lines()?,
            wanted: wanted.to_vec(),
            names: wanted.iter().map(|column| self.columns[*column].as_str()).collect(),
            cells: Cells::default(),
            path: Vec::new(),
            record: Record::with_cells(wanted.len()),
        };
        if let Format::Table(table) = &self.format {
            records.skip_to(table.first_line)?;
        }
        Ok(records)
    }

    fn first_records(&self, count: usize) -> Result<Vec<Record>> {
        let mut records = self.records(&(0..self.columns.len()).collect::<Vec<_>>())?;
        let mut sample = Vec::new();
        while sample.len() < count
            && let Some(record) = records.read()?
        {
            sample.push(record.clone());
        }
        Ok(sample)
    }
}

fn no_rows(file: &str) -> LogError {
    let remedy = "export the log again, with a row for each request";
    LogError::new("file", format!("the log {file} has no rows"), remedy)
}

/// The first lines that are not blank.
fn head_of(source: &Source) -> Result<Vec<Vec<u8>>> {
    let mut lines = source.lines()?;
    let mut head = Vec::new();
    let mut bytes = 0;
    while head.len() < SAMPLE_ROWS && bytes < SAMPLE_BYTES && lines.advance()? {
        let line = lines.current().trim_ascii();
        bytes += line.len();
        if !line.is_empty() {
            head.push(line.to_vec());
        }
    }
    Ok(head)
}

/// A position in the records of a [`Log`]. Its buffers are reused, so a record allocates nothing.
pub(super) struct Records<'l> {
    log: &'l Log,
    lines: Lines<'l>,
    wanted: Vec<usize>,
    /// The names of the `wanted` columns.
    names: Vec<&'l str>,
    cells: Cells,
    path: Vec<u8>,
    record: Record,
}

impl Records<'_> {
    /// Skips lines without parsing them, so that the next record is the one in `line`.
    pub(super) fn skip_to(&mut self, line: u32) -> Result<()> {
        while self.lines.number < line.saturating_sub(1) && self.lines.advance()? {}
        Ok(())
    }

    /// The next record. Blank lines, repeated headers, borders and footers are not records.
    pub(super) fn read(&mut self) -> Result<Option<&Record>> {
        let Self { log, lines, wanted, names, cells, path, record } = self;
        while lines.advance()? {
            record.reset(lines.number);
            let line = lines.current().trim_ascii();

            match &log.format {
                _ if line.is_empty() => continue,
                Format::Json if json::is_bracket(line) => continue,
                Format::Json => json::read(line, names, path, record),
                Format::Access => access::read(line, names, record),
                Format::Table(table) => {
                    if !table.read(lines, wanted, cells, record)? {
                        continue;
                    }
                }
            }
            return Ok(Some(record));
        }
        Ok(None)
    }
}
