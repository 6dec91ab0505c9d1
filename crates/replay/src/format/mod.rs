//! The formats of logs. Each is read as records with named columns.

pub(super) mod access;
mod cells;
mod fields;
mod json;
mod read_ahead;
pub(super) mod record;
mod table;
mod text;

use crate::error::{LogError, Result};
use crate::format::access::Access;
use crate::format::cells::Cells;
use crate::format::record::Record;
use crate::format::table::Table;
use crate::format::text::Text;
use crate::source::{Lines, Source};

/// The number of lines or records from which the format and the columns are detected.
const SAMPLE_ROWS: usize = 1_000;
/// No further line is sampled after this many bytes.
const SAMPLE_BYTES: usize = 4 << 20;
/// Columns after this many are not offered.
const COLUMNS_MAX: usize = 2_000;

pub(super) enum Format {
    Table(Table),
    Json,
    Access(Access),
    Text(Text),
}

impl Format {
    /// The format of `source`, which begins with the lines `head`, and its columns.
    fn detect(source: &Source, head: &[Vec<u8>], names: &[&str]) -> Result<(Self, Vec<String>)> {
        let is_common = |test: fn(&[u8]) -> bool| {
            head.iter().filter(|line| test(line)).count() * 3 >= head.len()
        };
        if is_common(json::is_object) {
            return Ok((Self::Json, json::columns(head)));
        }
        if head.first().is_some_and(|first| json::starts_document(first)) {
            let file = &source.name;
            let problem = format!("{file} is JSON, but does not have one object in each line");
            let remedy = "convert it with `jq -c 'first(.. | arrays)[]'`";
            return Err(LogError::new("file", problem, remedy));
        }
        if is_common(access::is_request) {
            let access = Access::detect(head);
            let columns = access.columns(head);
            return Ok((Self::Access(access), columns));
        }

        let table = Table::detect(source, names)?;
        let lacks_times =
            |text: &Text| !table.fit.has_times || text.has_comma && table.delimiter == b',';
        if !table.fit.is_named()
            && let Some(text) = Text::detect(head).filter(lacks_times)
        {
            let columns = text.columns(head);
            return Ok((Self::Text(text), columns));
        }
        table.check_parts(source, names)?;
        let columns = table.columns();
        Ok((Self::Table(table), columns))
    }

    /// Whether its rows are lines of text, whose fields are columns by their position.
    pub(super) const fn has_fields(&self) -> bool {
        matches!(self, Self::Access(_) | Self::Text(_))
    }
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
    /// Opens `source`. The `names` of the expected columns help to find the header of a table.
    pub(super) fn open(source: Source, names: &[&str]) -> Result<Self> {
        let head = head_of(&source)?;
        if head.is_empty() {
            return Err(no_rows(&source.name));
        }

        let (format, mut columns) = Format::detect(&source, &head, names)?;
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
            Format::Json | Format::Access(_) | Format::Text(_) => None,
        }
    }

    /// The column with the whole line, if its rows are lines of text.
    pub(super) fn line_column(&self) -> Option<usize> {
        let column = self.columns.iter().position(|name| name == fields::LINE);
        column.filter(|_| self.format.has_fields())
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
            lines: self.source.lines(),
            wanted: wanted.to_vec(),
            names: wanted.iter().map(|column| self.columns[*column].as_str()).collect(),
            cells: Cells::new(match &self.format {
                Format::Table(table) => table.delimiter,
                _ => b',',
            }),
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
    let mut lines = source.lines();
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
                Format::Access(access) => access.read(line, names, record),
                Format::Text(text) => text.read(line, names, record),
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
