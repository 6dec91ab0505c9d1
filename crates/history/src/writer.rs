//! Writes a history so that a killed process loses nothing it recorded.
//!
//! `history-<instance>.lbh` is little-endian and starts with a 4,096-byte header:
//!
//! | bytes | content |
//! | --- | --- |
//! | 0..8 | `LBHIST02` |
//! | 8..12 | length of the header text |
//! | 12..16 | CRC-32C of the header text |
//! | 16.. | the header as JSON, then zeros up to byte 4096 |
//!
//! The **slot**, 65,536 bytes at offset 65,536, holds the block being filled. Full blocks follow
//! every 65,536 bytes, starting with block 1 at 131,072. With the magic `LBHIST01`, the slot is at
//! 4,096 and block 1 at 69,632.
//!
//! After checking a trial, the controller compresses each complete history under the same name,
//! with the magic `LBHIST03` (see `packed.rs`). Agents do not write this format; `lockbench
//! history` prints any of them as JSON lines.
//! A block has a 40-byte header and up to 1,637 records of 40 bytes:
//!
//! | block header bytes | content |
//! | --- | --- |
//! | 0..4 | length of its records in bytes |
//! | 4..8 | CRC-32C of everything from byte 8 to the end of its records |
//! | 8..16 | number of the block, from 1 |
//! | 16..20 | number of records |
//! | 20..24 | 0 |
//! | 24..32 | time of its first record |
//! | 32..40 | 0 |
//!
//! | record bytes | content |
//! | --- | --- |
//! | 0..8 | time, nanoseconds of `CLOCK_MONOTONIC` |
//! | 8..16 | operation |
//! | 16..20 | index of the lock key |
//! | 20 | kind |
//! | 21 | outcome of the step |
//! | 22..24 | flags |
//! | 24..32 | `arg` |
//! | 32..40 | `seq` |
//!
//! **Writing.** The open block has its number set, and zero length and checksum. The writer stores
//! each record's kind last, so records are valid up to the first kind 0. With a shared mapping they
//! survive SIGKILL.
//! When the block is full, the writer stores checksum and length atomically, appends the block,
//! clears the slot, and only then sets the next number. An agent that needs no crash safety may
//! leave the slot zero and write only full blocks.
//!
//! **End marker.** In place of the next block, write a block header with the ASCII length `LBEN`,
//! the checksum of its bytes 8..40, the next block number, 0 records, and the total record count in
//! bytes 24..32. The slot's number is then 2^64 − 1.
//!
//! **Reading.** If the next block is missing or invalid, look for its number in the slot, open or
//! full. Stop at the first invalid number, length, checksum, kind or outcome.
//! Earlier records remain usable, but the history is truncated and cannot be `valid`. A missing end
//! marker is accepted if an `obituary` proves that the writer was killed.

use std::fs::{File, OpenOptions};
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering, compiler_fence};

use memmap2::{MmapMut, MmapOptions};
use nix::fcntl::posix_fallocate;
use zerocopy::FromBytes;

use crate::event::Event;
use crate::{
    BLOCK_BYTES, BLOCK_HEAD_BYTES, BLOCK_RECORDS, END_MARK, HEADER_BYTES, Header, HistoryError,
    MAGIC, NO_BLOCK, RECORD_BYTES, SLOT_START, block_start, words,
};

/// Appends events to a history file.
///
/// The block that is being filled (the *open* block) is a shared memory mapping of a fixed area of
/// the file (the *slot*), so its events survive in the page cache if the process is killed. A full
/// block is appended with one write. Mapping the whole file would instead cause a page fault every
/// hundred events, during the measurement.
#[derive(Debug)]
pub struct HistoryWriter {
    path: PathBuf,
    file: File,
    /// The mapping of the open block.
    slot: MmapMut,
    /// Records in the open block.
    records: usize,
    /// Number of the open block, from 1.
    number: u64,
    recorded: u64,
    stopped: Option<String>,
}

impl HistoryWriter {
    /// Creates the file, which must not exist yet, and writes its header.
    ///
    /// Fails with [`HistoryError::File`] if the file cannot be created, allocated or mapped, and
    /// with [`HistoryError::HeaderTooLong`] if the header does not fit.
    pub fn create(path: &Path, header: &Header) -> Result<Self, HistoryError> {
        let text = header_text(path, header)?;
        let file = OpenOptions::new()
            .read(true)
            .write(true)
            .create_new(true)
            .open(path)
            .map_err(|e| HistoryError::file("create", path, e))?;
        write_header(&file, &text).map_err(|e| HistoryError::file("write", path, e))?;
        let slot =
            map_slot(&file).map_err(|e| HistoryError::file("allocate space for", path, e))?;

        let path = path.to_owned();
        let mut writer =
            Self { path, file, slot, records: 0, number: 0, recorded: 0, stopped: None };
        writer.open_block();
        Ok(writer)
    }

    /// Records `event`. After the first failure it records nothing more; [`stopped`](Self::stopped)
    /// then says why.
    #[inline]
    pub fn push(&mut self, event: Event) {
        if self.records == BLOCK_RECORDS {
            self.next_block();
            if self.stopped.is_some() {
                return;
            }
        }

        let [at, op, what, arg, seq] = words(event);
        let place = &record_words(&mut self.slot)[self.records];
        for (word, value) in [(0, at), (1, op), (3, arg), (4, seq)] {
            place[word].store(value, Ordering::Relaxed);
        }
        // This word holds the kind, which marks the record as valid, so it must become visible
        // last.
        place[2].store(what, Ordering::Release);

        self.records += 1;
        self.recorded += 1;
    }

    /// How many events the file holds.
    pub const fn recorded(&self) -> u64 {
        self.recorded
    }

    /// Why recording stopped, if it did.
    pub fn stopped(&self) -> Option<&str> {
        self.stopped.as_deref()
    }

    /// Appends the last block and the end mark, and returns the number of events.
    ///
    /// Fails with [`HistoryError::Stopped`] if recording had already stopped, and with
    /// [`HistoryError::File`] if the end mark cannot be written.
    pub fn finish(mut self) -> Result<u64, HistoryError> {
        if self.records > 0 {
            self.next_block();
        }
        if let Some(reason) = self.stopped.take() {
            return Err(HistoryError::Stopped { path: self.path, recorded: self.recorded, reason });
        }

        let mut end = [0; BLOCK_HEAD_BYTES];
        write_head(&mut end, END_MARK, self.number, self.recorded);
        self.file
            .write_all_at(&end, block_start(SLOT_START, self.number))
            .map_err(|e| HistoryError::file("finish", &self.path, e))?;
        self.slot[8..16].copy_from_slice(&NO_BLOCK.to_le_bytes());
        Ok(self.recorded)
    }

    /// Closes the open block, appends it to the file, and opens the next.
    #[cold]
    fn next_block(&mut self) {
        if self.stopped.is_some() {
            return;
        }

        let length = self.records * RECORD_BYTES;
        let first = crate::number(&self.slot, BLOCK_HEAD_BYTES);
        let block = &mut self.slot[..BLOCK_HEAD_BYTES + length];
        let length = u32::try_from(length).expect("a block is shorter than 4 GiB");
        write_head(block, length, self.number, first);

        // Write the zero padding too, because writing whole pages is faster.
        if let Err(error) = self.file.write_all_at(&self.slot, block_start(SLOT_START, self.number))
        {
            self.stopped = Some(format!("could not append a block: {error}"));
            return;
        }
        self.open_block();
    }

    /// Resets the slot to an empty block with the next number. The number changes last: until then,
    /// a reader finds the previous block in the file and ignores the slot.
    fn open_block(&mut self) {
        self.slot[0..8].fill(0);
        compiler_fence(Ordering::Release);
        self.slot[16..].fill(0);
        compiler_fence(Ordering::Release);
        self.number += 1;
        self.slot[8..16].copy_from_slice(&self.number.to_le_bytes());
        self.records = 0;
    }
}

/// Views the record area of `slot` as words. They are stored one by one, because copying a whole
/// record would stall until the words that the caller has just written leave the CPU's store
/// buffer.
#[inline]
fn record_words(slot: &mut [u8]) -> &[[AtomicU64; RECORD_BYTES / 8]] {
    let records = &mut slot[BLOCK_HEAD_BYTES..][..BLOCK_RECORDS * RECORD_BYTES];
    <[[AtomicU64; RECORD_BYTES / 8]]>::mut_from_bytes(records)
        .expect("a page begins at a whole word")
}

/// Writes the head of `block`. The checksum and length come last, and mark the block as closed.
fn write_head(block: &mut [u8], length: u32, number: u64, first: u64) {
    let records = u32::try_from((block.len() - BLOCK_HEAD_BYTES) / RECORD_BYTES)
        .expect("a block has few records");
    block[8..16].copy_from_slice(&number.to_le_bytes());
    block[16..20].copy_from_slice(&records.to_le_bytes());
    block[24..32].copy_from_slice(&first.to_le_bytes());
    let checksum = crc32c::crc32c(&block[8..]);

    // A single 8-byte store, so that a killed process leaves the block either open or closed.
    let closing = (u64::from(checksum) << 32) | u64::from(length);
    compiler_fence(Ordering::Release);
    block[0..8].copy_from_slice(&closing.to_le_bytes());
}

fn header_text(path: &Path, header: &Header) -> Result<Vec<u8>, HistoryError> {
    let text = serde_json::to_vec(header)
        .map_err(|e| HistoryError::file("write the header of", path, e.into()))?;
    if text.len() > HEADER_BYTES - 16 {
        return Err(HistoryError::HeaderTooLong { path: path.to_owned(), length: text.len() });
    }
    Ok(text)
}

fn write_header(file: &File, text: &[u8]) -> std::io::Result<()> {
    let mut header = vec![0; HEADER_BYTES];
    header[0..8].copy_from_slice(&MAGIC);
    let length = u32::try_from(text.len()).expect("the header fits into 4096 bytes");
    header[8..12].copy_from_slice(&length.to_le_bytes());
    header[12..16].copy_from_slice(&crc32c::crc32c(text).to_le_bytes());
    header[16..16 + text.len()].copy_from_slice(text);
    file.write_all_at(&header, 0)
}

/// Allocates disk space for the slot before mapping it, so that a full disk is an error here and
/// not a `SIGBUS` later.
fn map_slot(file: &File) -> std::io::Result<MmapMut> {
    let offset = i64::try_from(SLOT_START).map_err(std::io::Error::other)?;
    let length = i64::try_from(BLOCK_BYTES).map_err(std::io::Error::other)?;
    posix_fallocate(file, offset, length)?;
    map(file)
}

#[allow(
    unsafe_code,
    reason = "only a shared mapping keeps the last events of a killed process, and mapping a file \
        is unsafe"
)]
fn map(file: &File) -> std::io::Result<MmapMut> {
    // SAFETY: this process created the file under a new name and has just allocated the range. No
    // other process truncates or writes the file, and a reader of a live file copies its bytes.
    unsafe { MmapOptions::new().offset(SLOT_START).len(BLOCK_BYTES).map_mut(file) }
}
