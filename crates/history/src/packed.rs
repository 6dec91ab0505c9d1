//! `LBHIST03`: a finished history, compressed.
//!
//! The 4,096 bytes of the header are followed by chunks of up to 8,192 records. A chunk without
//! records ends the file.
//!
//! | bytes | chunk |
//! | --- | --- |
//! | 0..4 | length of the frame |
//! | 4..8 | CRC-32C of the number of earlier records (8 bytes), and of the frame |
//! | 8.. | a zstd frame of LEB128 numbers |
//!
//! A record is five 64-bit words. The frame has the first word of every record, then the second,
//! and so on, each as the zigzag difference to the same word of the previous record. The third word
//! (key, kind, outcome and flags) is not stored as a difference, but only rotated by 32 bits. For
//! `arg` and `seq`, the previous record is the previous one of the same kind.

use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt;

use text::message::text;
use zerocopy::IntoBytes;

use crate::event::Event;
use crate::stop_reason::StopReason;
use crate::{HEADER_BYTES, decode, read_u32, words};

pub(super) const MAGIC: [u8; 8] = *b"LBHIST03";
pub(super) const CHUNK_EVENTS: usize = 8192;
const WORDS: usize = 5;
/// The word with key, kind, outcome and flags.
const KIND_WORD: usize = 2;
/// An upper bound on the size of a chunk, compressed or not.
const CHUNK_BYTES_MAX: usize = CHUNK_EVENTS * WORDS * 11;

type Record = [u64; WORDS];

/// Selects the previous value that the word in `column` of `record` is delta-encoded against.
const fn context(record: &Record, column: usize) -> usize {
    if column > KIND_WORD { record[KIND_WORD].to_le_bytes()[4] as usize } else { 0 }
}

fn checksum(before: u64, frame: &[u8]) -> u32 {
    crc32c::crc32c_append(crc32c::crc32c(&before.to_le_bytes()), frame)
}

/// Appends a chunk of `events`, which are preceded by `before` other events in the history.
pub(super) fn append(events: &[Event], before: u64, out: &mut Vec<u8>) -> io::Result<()> {
    let records: Vec<Record> = events.iter().copied().map(words).collect();

    let mut numbers = Vec::new();
    for column in 0..WORDS {
        let mut previous = [0; 256];
        for record in &records {
            let word = record[column];
            let previous_word = std::mem::replace(&mut previous[context(record, column)], word);
            let number = if column == KIND_WORD {
                word.rotate_left(32)
            } else {
                zigzag(word.wrapping_sub(previous_word))
            };
            push_leb128(number, &mut numbers);
        }
    }

    let frame = zstd::bulk::compress(&numbers, 1)?;
    out.extend(u32::try_from(frame.len()).map_err(io::Error::other)?.to_le_bytes());
    out.extend(checksum(before, &frame).to_le_bytes());
    out.extend(frame);
    Ok(())
}

/// Maps a two's complement difference near zero, of either sign, to a small number.
const fn zigzag(difference: u64) -> u64 {
    (difference << 1) ^ (difference >> 63).wrapping_neg()
}

/// The inverse of [`zigzag`].
const fn unzigzag(number: u64) -> u64 {
    (number >> 1) ^ (number & 1).wrapping_neg()
}

/// Appends `number` seven bits at a time, lowest first. Every byte but the last has its top bit
/// set.
fn push_leb128(mut number: u64, out: &mut Vec<u8>) {
    while number >= 0x80 {
        out.push(number.to_le_bytes()[0] | 0x80);
        number >>= 7;
    }
    out.push(number.to_le_bytes()[0]);
}

/// Removes the first LEB128 number from `bytes`.
#[inline]
fn take_leb128(bytes: &mut &[u8]) -> u64 {
    let mut number = 0;
    let mut shift = 0;
    while let Some(byte) = bytes.split_off_first() {
        number |= u64::from(byte & 0x7f).unbounded_shl(shift);
        if *byte < 0x80 {
            break;
        }
        shift += 7;
    }
    number
}

/// Decodes the events of a decompressed frame.
fn unpack(mut bytes: &[u8]) -> io::Result<Vec<Event>> {
    let count = bytes.iter().filter(|byte| **byte < 0x80).count() / WORDS;
    let mut records = vec![Record::default(); count];
    for column in 0..WORDS {
        let mut previous = [0_u64; 256];
        for record in &mut records {
            let number = take_leb128(&mut bytes);
            record[column] = if column == KIND_WORD {
                number.rotate_left(32)
            } else {
                let word = &mut previous[context(record, column)];
                *word = word.wrapping_add(unzigzag(number));
                *word
            };
        }
    }

    // Collecting results would lose the length, and copy the events each time the list grows.
    let mut events = Vec::with_capacity(count);
    for record in &records {
        events.push(decode(record.as_bytes()).map_err(io::Error::other)?);
    }
    Ok(events)
}

/// Reads a compressed history one chunk at a time.
#[derive(Debug)]
pub(super) struct Chunks {
    file: File,
    /// The file offset of the next chunk.
    offset: u64,
    /// The events of the current chunk.
    events: Vec<Event>,
    /// The index in `events` of the next event to return.
    next: usize,
}

impl Chunks {
    pub(super) const fn new(file: File) -> Self {
        Self { file, offset: HEADER_BYTES as u64, events: Vec::new(), next: 0 }
    }

    /// Returns the next event. `read` is the number of events returned so far.
    pub(super) fn step(&mut self, read: u64) -> Result<Event, StopReason> {
        self.fill(read)?;
        self.next += 1;
        Ok(self.events[self.next - 1])
    }

    /// Returns the rest of the current chunk. `read` is the number of events returned so far.
    pub(super) fn batch(&mut self, read: u64) -> (&[Event], Option<StopReason>) {
        let stop_reason = self.fill(read).err();
        let first = std::mem::replace(&mut self.next, self.events.len());
        (&self.events[first..], stop_reason)
    }

    /// Loads the next chunk if every event of the current one has been returned.
    fn fill(&mut self, read: u64) -> Result<(), StopReason> {
        if self.next == self.events.len() {
            let at = self.offset;
            self.events = self.load(read).map_err(|error| {
                StopReason::Damaged(text!("history-at-byte", count = at, why = error))
            })?;
            self.next = 0;
        }
        if self.events.is_empty() { Err(StopReason::Complete) } else { Ok(()) }
    }

    /// Reads, verifies and decodes the chunk at `offset`, which follows `read` events.
    fn load(&mut self, read: u64) -> io::Result<Vec<Event>> {
        let mut head = [0; 8];
        self.file.read_exact_at(&mut head, self.offset)?;
        let mut frame = vec![0; (read_u32(&head, 0) as usize).min(CHUNK_BYTES_MAX)];
        self.file.read_exact_at(&mut frame, self.offset + 8)?;
        if checksum(read, &frame) != read_u32(&head, 4) {
            return Err(io::Error::other(text!("history-checksum")));
        }

        self.offset += 8 + frame.len() as u64;
        unpack(&zstd::bulk::decompress(&frame, CHUNK_BYTES_MAX)?)
    }
}
