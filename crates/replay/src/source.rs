//! The lines of a log as UTF-8, however its files are compressed and encoded.

use std::io::{self, BufRead as _, BufReader, Read};
use std::path::PathBuf;

use encoding_rs::{Encoding, UTF_8};
use encoding_rs_io::DecodeReaderBytesBuilder;
use flate2::bufread::MultiGzDecoder;
use history::arrivals::query::Files;
use text::escape;

use crate::encoding::{guess, name_if_guessed};
use crate::error::{LogError, Result};
use crate::files;

/// The most bytes in a line, and in a row of CSV with line breaks.
pub(super) const LINE_MAX: usize = 1 << 20;
/// No further line is sampled after this many bytes.
pub(super) const SAMPLE_BYTES: usize = 4 << 20;
/// The number of bytes from which the encoding is detected, and the size of the buffers.
const BLOCK: usize = 1 << 16;

const GZIP: &[u8] = b"\x1f\x8b";
const BYTE_ORDER_MARK: &[u8] = b"\xef\xbb\xbf";
/// The first bytes of a zip archive, such as an .xlsx file, and of an .xls file.
const WORKBOOKS: [&[u8]; 2] = [b"PK\x03\x04", b"\xd0\xcf\x11\xe0"];
/// A file is binary if more than one of this many bytes is a control character.
const BYTES_PER_CONTROL: usize = 20;

/// Text files that follow each other, and can be read more than once.
pub(super) struct Source {
    /// Their paths, safe to print.
    pub(super) name: String,
    parts: Vec<Part>,
}

#[derive(Clone)]
struct Part {
    name: String,
    path: PathBuf,
    encoding: &'static Encoding,
}

impl Source {
    pub(super) fn open(files: &Files) -> Result<Self> {
        let parts = files::paths(files).into_iter().map(Part::open).collect::<Result<_>>()?;
        Ok(Self { name: escape::plain(&files.to_string()), parts })
    }

    /// The name of the first encoding of its files that is a guess.
    pub(super) fn guessed_encoding(&self) -> Option<&'static str> {
        self.parts.iter().find_map(|part| name_if_guessed(part.encoding))
    }

    /// Each of its files by itself.
    pub(super) fn each(&self) -> impl Iterator<Item = Self> {
        self.parts.iter().map(|part| Self { name: part.name.clone(), parts: vec![part.clone()] })
    }

    /// The file that has this `line` of all, and the number of the line in it.
    pub(super) fn place(&self, line: u32) -> Result<(&str, u32)> {
        let mut lines = self.lines();
        let mut place = ("", 0);
        while lines.number < line && lines.advance()? {
            place = (lines.part, if lines.part == place.0 { place.1 + 1 } else { 1 });
        }
        Ok(place)
    }

    /// Its lines, before the first.
    pub(super) fn lines(&self) -> Lines<'_> {
        Lines {
            file: &self.name,
            number: 0,
            text: BufReader::new(Box::new(io::empty())),
            part: &self.name,
            later: self.parts.iter(),
            line: Vec::new(),
            follows_return: false,
            clips: false,
        }
    }
}

impl Part {
    fn open(path: PathBuf) -> Result<Self> {
        let mut part = Self { name: escape::plain(&path.to_string_lossy()), path, encoding: UTF_8 };
        let mut head = Vec::new();
        let read = part.unpacked()?.take(BLOCK as u64).read_to_end(&mut head);
        read.map_err(|error| damaged(&part.name, &error))?;

        let file = &part.name;
        if WORKBOOKS.iter().any(|magic| head.starts_with(magic)) {
            let problem = format!("{file} is an Excel workbook or a zip archive");
            return Err(LogError::new("file", problem, "save the sheet as CSV, or unpack the log"));
        }
        part.encoding = text_encoding(&head).ok_or_else(|| {
            let remedy = "give CSV, JSON lines or lines of text, either plain or gzipped";
            LogError::new("file", format!("{file} is not a text file"), remedy)
        })?;
        Ok(part)
    }

    fn decoded(&self) -> Result<BufReader<Box<dyn Read + Send>>> {
        let mut text = self.unpacked()?;
        if self.encoding != UTF_8 {
            let mut decoder = DecodeReaderBytesBuilder::new();
            text = Box::new(decoder.encoding(Some(self.encoding)).build(text));
        }
        Ok(BufReader::with_capacity(BLOCK, text))
    }

    fn unpacked(&self) -> Result<Box<dyn Read + Send>> {
        let file = &self.name;
        let opened = files::open(&self.path).map_err(|error| {
            let remedy = "give the path of the log, relative to the current directory";
            LogError::new("file", format!("could not open the log {file}: {error}"), remedy)
        })?;

        let mut bytes = BufReader::with_capacity(BLOCK, opened);
        if bytes.fill_buf().map_err(|error| damaged(file, &error))?.starts_with(GZIP) {
            return Ok(Box::new(MultiGzDecoder::new(bytes)));
        }
        Ok(Box::new(bytes))
    }
}

fn damaged(file: &str, error: &io::Error) -> LogError {
    let problem = format!("could not read the log {file} to its end: {error}");
    LogError::new("file", problem, "copy or export the log again")
}

/// The encoding of a file that begins with `head`; `None` if it is not text.
fn text_encoding(head: &[u8]) -> Option<&'static Encoding> {
    let (text, encoding, _) = guess(head).decode(head);
    let controls = text.bytes().filter(|byte| *byte < b' ' && !b"\0\t\n\r\x1b".contains(byte));
    let is_tar = head.get(257..263).is_some_and(|magic| magic == b"ustar\0" || magic == b"ustar ");
    let is_binary = is_tar || controls.count() * BYTES_PER_CONTROL > head.len();
    (!is_binary).then_some(encoding)
}

/// A position in the lines of a [`Source`]. A line ends with LF, CRLF or CR. It has no colours, and
/// none of the NULs that pad a file which is still open or was truncated.
pub(super) struct Lines<'s> {
    /// The name of the source.
    pub(super) file: &'s str,
    /// The number of the current line, from 1 and through all files.
    pub(super) number: u32,
    text: BufReader<Box<dyn Read + Send>>,
    /// The name of the file of `text`.
    part: &'s str,
    later: std::slice::Iter<'s, Part>,
    line: Vec<u8>,
    follows_return: bool,
    clips: bool,
}

impl Lines<'_> {
    /// Makes it keep the start of a line that is too long, instead of failing.
    pub(super) fn clipping(self) -> Self {
        Self { clips: true, ..self }
    }

    pub(super) const fn is_clipped(&self) -> bool {
        self.line.len() == LINE_MAX
    }

    /// The current line. Any line may have had a byte order mark, because files get concatenated.
    pub(super) fn current(&self) -> &[u8] {
        self.line.strip_prefix(BYTE_ORDER_MARK).unwrap_or(&self.line)
    }

    /// Moves to the next line, and returns whether there is one.
    pub(super) fn advance(&mut self) -> Result<bool> {
        let has_line = self.read_line()?;
        if memchr::memchr(b'\x1b', &self.line).is_some() {
            self.line = anstream::adapter::strip_bytes(&self.line).into_vec();
        }
        Ok(has_line)
    }

    fn read_line(&mut self) -> Result<bool> {
        self.line.clear();
        self.number = self.number.saturating_add(1);

        loop {
            let block = self.text.fill_buf().map_err(|error| damaged(self.part, &error))?;
            if block.is_empty() {
                if !self.line.is_empty() {
                    return Ok(true);
                }
                let Some(part) = self.later.next() else { return Ok(false) };
                (self.text, self.part) = (part.decoded()?, &part.name);
                continue;
            }
            if std::mem::take(&mut self.follows_return) && block[0] == b'\n' {
                self.text.consume(1);
                continue;
            }

            let end = memchr::memchr2(b'\n', b'\r', block);
            let length = end.unwrap_or(block.len());
            let piece = &block[..length];
            if memchr::memchr(0, piece).is_none() {
                self.line.extend_from_slice(piece);
            } else if piece.windows(6).any(|it| matches!(it, [0, 1..=127, 0, 1..=127, 0, 1..=127]))
            {
                let Self { file, number, .. } = self;
                let problem = format!("line {number} of {file} is in UTF-16, without its mark");
                let remedy = "save the whole file as UTF-8; `>>` in PowerShell 5 appends UTF-16";
                return Err(LogError::new("file", problem, remedy));
            } else {
                self.line.extend(piece.iter().filter(|byte| **byte != 0));
            }
            self.follows_return = block.get(length) == Some(&b'\r');
            self.text.consume(length + usize::from(end.is_some()));

            if self.clips {
                self.line.truncate(LINE_MAX);
            } else if self.line.len() > LINE_MAX {
                let Self { file, number, .. } = self;
                let problem = format!("line {number} of {file} is longer than 1 MiB");
                let remedy = "write one row in each line; `jq -c '.[]'` does so for a JSON array";
                return Err(LogError::new("file", problem, remedy));
            }
            if end.is_some() {
                return Ok(true);
            }
        }
    }
}
