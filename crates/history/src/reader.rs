//! Reads a history, including an unfinished or damaged one.

use std::fs::File;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};

use text::message::text;
use zerocopy::{IntoBytes, TryFromBytes};

use crate::event::Event;
use crate::fs::regular_file;
use crate::lines::{Lines, open_lines};
use crate::packed::Chunks;
use crate::stop_reason::StopReason;
use crate::{
    BLOCK_BYTES, BLOCK_HEAD_BYTES, BLOCK_RECORDS, END_MARK, FILE_BYTES_MAX, FORMAT, HEADER_BYTES,
    Header, HistoryError, KIND_AT, MAGIC, OLDER_MAGIC, OLDER_SLOT_START, RECORD_BYTES, SLOT_START,
    block_start, decode, number, packed, read_u32,
};

/// Iterates over the events of one history file, binary or JSON lines, in recording order.
///
/// Memory use is limited to one block, compressed chunk or line, whatever the file contains.
/// Iteration stops at the first corrupt data, and [`truncated`](Self::truncated) then describes it.
#[derive(Debug)]
pub struct HistoryReader {
    path: PathBuf,
    header: Header,
    source: Source,
    /// `None` while there may be more events.
    stop_reason: Option<StopReason>,
    /// The number of events returned so far.
    read: u64,
    /// A buffer for events that cannot be borrowed directly from the block.
    buffer: Vec<Event>,
}

/// The reader of each file format.
#[derive(Debug)]
enum Source {
    Blocks(Box<Blocks>),
    Lines(Lines),
    Packed(Chunks),
}

/// Reads an uncompressed binary history one block at a time.
#[derive(Debug)]
struct Blocks {
    file: File,
    /// File offset of the slot, the fixed area that holds the block that the writer was filling.
    slot_start: u64,
    /// The current block. It is stored as words so that its records are aligned like [`Event`].
    words: Vec<u64>,
    /// `next..end` is the byte range of the records not yet returned.
    next: usize,
    end: usize,
    /// Number of the block in `words`, from 1; 0 before the first.
    block: u64,
    /// Whether the writer was still filling this block.
    open: bool,
}

impl HistoryReader {
    /// Opens a history: JSON lines if its name ends in `.jsonl`, binary otherwise.
    ///
    /// Fails with [`HistoryError::File`] if it cannot be read, and with [`HistoryError::Malformed`]
    /// if its header is invalid.
    pub fn open(path: &Path) -> Result<Self, HistoryError> {
        let file = regular_file::open(path).map_err(|e| HistoryError::file("open", path, e))?;
        let length = file.metadata().map_err(|e| HistoryError::file("read", path, e))?.len();
        if length > FILE_BYTES_MAX {
            let problem = format!("{length} bytes exceeds the history size limit");
            return Err(HistoryError::malformed(path, FILE_BYTES_MAX, problem));
        }

        let (header, source) = if path.extension().is_some_and(|e| e == "jsonl") {
            open_lines(path, file).map(|(header, lines)| (header, Source::Lines(lines)))?
        } else {
            open_blocks(path, file)?
        };
        if header.format != FORMAT {
            let problem = format!("unsupported format {}, expected {FORMAT}", header.format);
            return Err(HistoryError::malformed(path, 16, problem));
        }

        Ok(Self {
            path: path.to_owned(),
            header,
            source,
            stop_reason: None,
            read: 0,
            buffer: Vec::new(),
        })
    }

    /// Returns the events of the next block or line, or `None` once the history has ended. The call
    /// that reaches the end may still return events.
    ///
    /// This yields the same events as the iterator but is faster, because a valid block is not
    /// copied.
    pub fn batch(&mut self) -> Option<&[Event]> {
        if self.stop_reason.is_some() {
            return None;
        }

        self.buffer.clear();
        let (events, stop_reason) = match &mut self.source {
            Source::Blocks(blocks) => blocks.batch(self.read, &mut self.buffer),
            Source::Packed(chunks) => chunks.batch(self.read),
            Source::Lines(lines) => {
                let step = lines.step(self.read).map(|event| self.buffer.push(event));
                (self.buffer.as_slice(), step.err())
            }
        };

        self.read += events.len() as u64;
        self.stop_reason = stop_reason;
        Some(events)
    }

    /// The header of the history.
    pub const fn header(&self) -> &Header {
        &self.header
    }

    /// The path of the file.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Why the history is incomplete, if it is, such as `truncated at block 7: checksum mismatch`.
    /// Call it after the iteration.
    pub fn truncated(&self) -> Option<String> {
        match &self.stop_reason {
            Some(StopReason::Complete) => None,
            Some(StopReason::Unfinished(what) | StopReason::Damaged(what)) => {
                Some(text!("history-truncated", what))
            }
            None => Some(text!("history-not-read")),
        }
    }

    /// Whether the history is intact but has no end mark. Every recorded event was then read.
    pub const fn unfinished(&self) -> bool {
        matches!(self.stop_reason, Some(StopReason::Unfinished(_)))
    }
}

impl Iterator for HistoryReader {
    type Item = Event;

    fn next(&mut self) -> Option<Event> {
        if self.stop_reason.is_some() {
            return None;
        }

        let step = match &mut self.source {
            Source::Blocks(blocks) => blocks.step(self.read),
            Source::Packed(chunks) => chunks.step(self.read),
            Source::Lines(lines) => lines.step(self.read),
        };
        match step {
            Ok(event) => {
                self.read += 1;
                Some(event)
            }
            Err(stop_reason) => {
                self.stop_reason = Some(stop_reason);
                None
            }
        }
    }
}

/// Reads and verifies the header of a binary history, and returns it with a reader of its events.
fn open_blocks(path: &Path, file: File) -> Result<(Header, Source), HistoryError> {
    let mut bytes = vec![0; HEADER_BYTES];
    let length = fill(&file, &mut bytes, 0).map_err(|e| HistoryError::file("read", path, e))?;
    let slot_start = match bytes.first_chunk() {
        Some(&MAGIC | &packed::MAGIC) if length == HEADER_BYTES => SLOT_START,
        Some(&OLDER_MAGIC) if length == HEADER_BYTES => OLDER_SLOT_START,
        _ => {
            let problem = "neither a binary history nor a file ending in `.jsonl`";
            return Err(HistoryError::malformed(path, 0, problem));
        }
    };

    let length = read_u32(&bytes, 8) as usize;
    if length > HEADER_BYTES - 16 {
        let problem = format!("invalid header length of {length} bytes");
        return Err(HistoryError::malformed(path, 8, problem));
    }
    let text = &bytes[16..16 + length];
    if crc32c::crc32c(text) != read_u32(&bytes, 12) {
        return Err(HistoryError::malformed(path, 12, "header checksum mismatch"));
    }
    let header = serde_json::from_slice(text)
        .map_err(|e| HistoryError::malformed(path, 16, format!("header: {e}")))?;

    if bytes.starts_with(&packed::MAGIC) {
        return Ok((header, Source::Packed(Chunks::new(file))));
    }
    let words = vec![0; BLOCK_BYTES / size_of::<u64>()];
    let blocks = Blocks { file, slot_start, words, next: 0, end: 0, block: 0, open: false };
    Ok((header, Source::Blocks(Box::new(blocks))))
}

impl Blocks {
    /// Returns the next event. `read` is the number of events returned so far.
    fn step(&mut self, read: u64) -> Result<Event, StopReason> {
        while self.next >= self.end {
            self.load(read)?;
        }
        let event = self.event_at(self.next)?;
        self.next += RECORD_BYTES;
        Ok(event)
    }

    /// Returns the rest of the current block, or the whole next one. A fully valid block is
    /// borrowed; otherwise its valid prefix is copied to `buffer`.
    fn batch<'a>(
        &'a mut self,
        read: u64,
        buffer: &'a mut Vec<Event>,
    ) -> (&'a [Event], Option<StopReason>) {
        if self.next >= self.end
            && let Err(stop_reason) = self.load(read)
        {
            return (buffer, Some(stop_reason));
        }

        let records = self.next..self.end;
        self.next = self.end;
        let blocks: &'a Self = self;
        if let Ok(events) = <[Event]>::try_ref_from_bytes(&blocks.bytes()[records.clone()]) {
            return (events, None);
        }

        for at in records.step_by(RECORD_BYTES) {
            match blocks.event_at(at) {
                Ok(event) => buffer.push(event),
                Err(stop_reason) => return (buffer, Some(stop_reason)),
            }
        }
        (buffer, None)
    }

    fn bytes(&self) -> &[u8] {
        self.words.as_bytes()
    }

    /// Decodes the record at byte `at` of the current block.
    #[inline]
    fn event_at(&self, at: usize) -> Result<Event, StopReason> {
        let record = &self.bytes()[at..at + RECORD_BYTES];
        if self.open && record[KIND_AT] == 0 {
            return Err(self.unfinished());
        }
        decode(record).map_err(|problem| {
            StopReason::Damaged(text!(
                "history-at-block-byte",
                count = self.block,
                count_byte = at,
                why = problem
            ))
        })
    }

    /// Reads the next block, from the slot if it is not in the file yet, and checks it.
    #[cold]
    fn load(&mut self, read: u64) -> Result<(), StopReason> {
        if self.open {
            return Err(self.unfinished());
        }

        let block = self.block + 1;
        let found = self.load_from(block_start(self.slot_start, block), block, read);
        if matches!(found, Ok(()) | Err(StopReason::Complete)) {
            return found;
        }
        if self.load_from(self.slot_start, block, read).is_ok() {
            return Ok(());
        }

        // If the writer stopped here, its slot has the number of the last block or the next one.
        // Any other number means that the file was cut short.
        let slot = number(self.bytes(), 8);
        match found {
            Err(StopReason::Unfinished(_)) if slot.checked_add(1) != Some(block) => {
                Err(StopReason::Damaged(text!(
                    "history-at-block",
                    count = block,
                    why = text!("history-unexpected-end")
                )))
            }
            _ => found,
        }
    }

    /// Reads and validates block number `block` at file offset `start`.
    fn load_from(&mut self, start: u64, block: u64, read: u64) -> Result<(), StopReason> {
        let damaged = |problem: &str| {
            StopReason::Damaged(text!("history-at-block", count = block, why = problem))
        };

        let length = fill(&self.file, self.words.as_mut_bytes(), start)
            .map_err(|error| damaged(&text!("history-unreadable", error)))?;
        let bytes = &self.bytes()[..length];
        if length < BLOCK_HEAD_BYTES {
            return Err(if length == 0 {
                self.unfinished()
            } else {
                damaged(&text!("history-incomplete-data"))
            });
        }

        let size = read_u32(bytes, 0);
        let checksum = read_u32(bytes, 4);
        let found = number(bytes, 8);
        let records = read_u32(bytes, 16) as usize;
        if found != block {
            return Err(damaged(&text!("history-block-number", count = found)));
        }

        if size == 0 && checksum == 0 && start == self.slot_start {
            // The block is still open, so it has no checksum. Use only its complete records.
            let records = (length - BLOCK_HEAD_BYTES) / RECORD_BYTES;
            self.begin_block(block, records.min(BLOCK_RECORDS), true);
            return Ok(());
        }

        let is_trailer = size == END_MARK;
        let size = if is_trailer { 0 } else { size as usize };
        if records > BLOCK_RECORDS
            || size != records * RECORD_BYTES
            || BLOCK_HEAD_BYTES + size > length
        {
            return Err(damaged(&text!("history-invalid-length")));
        }
        if crc32c::crc32c(&bytes[8..BLOCK_HEAD_BYTES + size]) != checksum {
            return Err(damaged(&text!("history-checksum")));
        }

        if is_trailer {
            let total = number(bytes, 24);
            return Err(if total == read {
                StopReason::Complete
            } else {
                damaged(&text!("history-record-count", count = read, count_declared = total))
            });
        }

        self.begin_block(block, records, false);
        Ok(())
    }

    /// Makes the block in `words` the current one, with all of its `records` still to be returned.
    fn begin_block(&mut self, block: u64, records: usize, open: bool) {
        self.block = block;
        self.open = open;
        self.next = BLOCK_HEAD_BYTES;
        self.end = BLOCK_HEAD_BYTES + records * RECORD_BYTES;
    }

    #[cold]
    fn unfinished(&self) -> StopReason {
        let why = text!("history-unfinished");
        StopReason::Unfinished(text!("history-at-block", count = self.block.max(1), why))
    }
}

/// Reads at `start` until `bytes` is full or the file ends. Returns how many bytes were read.
fn fill(file: &File, bytes: &mut [u8], start: u64) -> std::io::Result<usize> {
    let mut length = 0;
    while length < bytes.len() {
        match file.read_at(&mut bytes[length..], start + length as u64) {
            Ok(0) => break,
            Ok(read) => length += read,
            Err(error) if error.kind() == std::io::ErrorKind::Interrupted => {}
            Err(error) => return Err(error),
        }
    }
    Ok(length)
}
