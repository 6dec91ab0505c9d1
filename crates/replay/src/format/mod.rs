//! The formats of logs. Each is read as records with named columns.

mod cells;
pub(super) mod fields;
mod json;
mod read_ahead;
pub(super) mod record;
mod table;
mod template;
pub(super) mod text;

use std::fmt;

use crate::error::{LogError, Result};
use crate::format::cells::Cells;
use crate::format::record::{Names, Record};
use crate::format::table::Table;
use crate::format::template::Template;
use crate::format::text::Text;
use crate::source::{Lines, SAMPLE_BYTES, Source};

/// The number of lines or records from which the format and the columns are detected.
const SAMPLE_ROWS: usize = 1_000;
/// The sample, or any other batch of records, ends when it takes this much memory.
const BATCH_MEMORY: usize = 32 << 20;

pub(super) enum Format {
    Table(Table),
    Json,
    Text(Text),
    /// The one in `log-format`.
    Stated(Template),
}

impl Format {
    /// The columns of `source`, and its format.
    fn detect(source: &Source, names: &[&str]) -> Result<(Vec<String>, Self)> {
        let head = &head_of(source)?;
        let is_common = |test: fn(&[u8]) -> bool| {
            head.iter().filter(|line| test(line)).count() * 3 >= head.len()
        };
        if is_common(json::is_object) {
            return Ok((json::columns(head), Self::Json));
        }
        if head.first().is_some_and(|first| json::starts_document(first)) {
            let file = &source.name;
            let problem = format!("{file} is JSON, but does not have one object in each line");
            let remedy = "convert it with `jq -c 'first(.. | arrays)[]'`";
            return Err(LogError::new("file", problem, remedy));
        }
        if is_common(text::is_request) {
            return Ok((Text::Access.columns(head), Self::Text(Text::Access)));
        }

        let table = Table::detect(source, names)?;
        if let Some(text) = Text::detect(head, &table, names) {
            return Ok((text.columns(head), Self::Text(text)));
        }
        Ok((table.columns(), Self::Table(table)))
    }
}

/// A log whose format is known.
pub(super) struct Log {
    pub(super) format: Format,
    /// The names of the columns. A column without a name is called by its position.
    pub(super) columns: Vec<String>,
    /// The first records, with all columns.
    pub(super) sample: Vec<Record>,
    pub(super) source: Source,
}

impl fmt::Display for Log {
    /// Writes the paths of its files, safe to print.
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.source.name)
    }
}

impl Log {
    /// Opens `source`. Unless its format is `stated`, the `names` of the expected columns help to find it.
    pub(super) fn open(source: Source, stated: Option<&str>, names: &[&str]) -> Result<Self> {
        let (columns, format) = match stated.map(Template::new).transpose()? {
            Some(template) => (template.columns(), Format::Stated(template)),
            None => Format::detect(&source, names)?,
        };

        let mut log = Self { format, columns, sample: Vec::new(), source };
        let all = Vec::from_iter(0..log.columns.len());
        log.sample = log.records(&log.source, &all)?.batch(Vec::new())?;
        let Some(Record { line, .. }) = log.sample.first() else {
            let remedy = "export the log again, with a row for each request";
            return Err(LogError::new("file", format!("the log {log} has no rows"), remedy));
        };
        if stated.is_some() && log.sample.iter().all(|record| record.is_malformed) {
            let problem = format!("`log-format` does not fit line {line} of {log}");
            let remedy = "paste the directive that wrote this log, with all its variables";
            return Err(LogError::new("log-format", problem, remedy));
        }
        Ok(log)
    }

    pub(super) const fn is_access(&self) -> bool {
        matches!(self.format, Format::Text(Text::Access))
    }

    /// The character between the cells of a table.
    pub(super) const fn delimiter(&self) -> Option<u8> {
        match &self.format {
            Format::Table(table) => Some(table.delimiter),
            _ => None,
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

    /// Reads `source`, which is that of the log or one of its files, from its start. Each record has a
    /// cell for each of the `wanted` columns.
    pub(super) fn records<'l>(
        &'l self,
        source: &'l Source,
        wanted: &[usize],
    ) -> Result<Records<'l>> {
        let mut records = Records {
            log: self,
            lines: source.lines(),
            wanted: wanted.to_vec(),
            names: wanted.iter().map(|column| self.columns[*column].as_str()).zip(0..).collect(),
            cells: Cells::new(self.delimiter().unwrap_or(b',')),
            record: Record::with_cells(wanted.len()),
        };
        if let Format::Table(table) = &self.format {
            records.skip_to(table.first_line)?;
        }
        Ok(records)
    }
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

/// A position in the records of a [`Log`]. Its buffers are reused.
pub(super) struct Records<'l> {
    log: &'l Log,
    lines: Lines<'l>,
    wanted: Vec<usize>,
    names: Names<'l>,
    cells: Cells,
    record: Record,
}

impl Records<'_> {
    /// Skips lines without parsing them, so that the next record is the one in `line`.
    pub(super) fn skip_to(&mut self, line: u32) -> Result<()> {
        while self.lines.number < line.saturating_sub(1) && self.lines.advance()? {}
        Ok(())
    }

    /// The next records, as many as a sample has. They reuse the buffers of `spare` ones.
    pub(super) fn batch(&mut self, mut spare: Vec<Record>) -> Result<Vec<Record>> {
        let mut batch = Vec::new();
        let mut bytes = 0;
        while batch.len() < SAMPLE_ROWS && bytes < BATCH_MEMORY && self.read()?.is_some() {
            bytes += self.record.size();
            let next = spare.pop().unwrap_or_else(|| Record::with_cells(self.wanted.len()));
            batch.push(std::mem::replace(&mut self.record, next));
        }
        Ok(batch)
    }

    /// The next record. Blank lines, repeated headers, borders and footers are not records.
    pub(super) fn read(&mut self) -> Result<Option<&Record>> {
        let Self { log, lines, wanted, names, cells, record } = self;
        while lines.advance()? {
            record.reset(lines.number);
            let line = lines.current().trim_ascii();

            match &log.format {
                _ if line.is_empty() => continue,
                Format::Json if json::is_bracket(line) => continue,
                Format::Json => record.is_malformed = json::read(line, names, record).is_none(),
                Format::Stated(it) => record.is_malformed = it.read(line, names, record).is_none(),
                Format::Text(it) => record.is_malformed = it.read(line, names, record).is_none(),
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
