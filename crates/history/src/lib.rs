//! The saved files of a trial: its histories, its metadata and its final state.
//!
//! Each application instance records its [`Event`]s in a history of its own, through a [`writer`].
//! The controller saves the [`trial`] metadata, which includes every fault [`injection`], and the
//! final state of the resource and the lock server, the [`aftermath`]. A check reads the events
//! back through a [`reader`]. It rebuilds each [`operation`], reduces each acquisition to a
//! [`hold`], and reaches a [`verdict`].
//!
//! The catalogue of faults declares the target of each fault. Its other properties are in one table,
//! [`injection::property`], which both the runner and the checkers read.
//!
//! # The format of a history
//!
//! A binary history (`.lbh`; every number little-endian):
//!
//! | bytes | what |
//! | --- | --- |
//! | 0..8 | the magic `LBHIST02` |
//! | 8..12 | length of the header text |
//! | 12..16 | CRC-32C of the header text |
//! | 16..4096 | the [`Header`] as JSON, padded with zeros |
//! | 65536..131072 | the *slot*: the block that is being filled |
//! | then, every 65,536 bytes | a full block, from number 1 on |
//!
//! Blocks are aligned to their size because aligned writes are faster. In the older format with the
//! magic `LBHIST01`, the slot directly follows the header and the blocks directly follow the slot.
//! The rest is the same.
//!
//! A finished history is compressed and gets the magic `LBHIST03`: see [`packed`].
//!
//! A block is a head of 40 bytes and up to [`BLOCK_RECORDS`] records of 40 bytes:
//!
//! | bytes | head of a block | | bytes | record |
//! | --- | --- | --- | --- | --- |
//! | 0..4 | length of its records, or [`END_MARK`] | | 0..8 | at |
//! | 4..8 | CRC-32C of all that follows, up to that length | | 8..16 | op |
//! | 8..16 | number of the block, from 1 | | 16..20 | key |
//! | 16..20 | number of records | | 20 | kind |
//! | 20..24 | zero | | 21 | outcome |
//! | 24..32 | time of the first record | | 22..24 | flags |
//! | 32..40 | zero | | 24..32 and 32..40 | arg and seq |
//!
//! The block in the slot is *open* while its length and CRC are zero. Its records are valid up to
//! the first whose kind is zero, because the kind is written last. A full block gets its length and
//! CRC and is appended to the file, and the slot is reset to an empty block with the next number. A
//! reader that finds no valid block with the next number tries the slot, which recovers the last
//! events of a killed process.
//!
//! A finished history has a trailer in place of the next block: a head whose length is [`END_MARK`]
//! and whose bytes 24..32 hold the total number of records. The block number in its slot is
//! [`NO_BLOCK`].
//!
//! The JSON lines format (`.jsonl`) has the header, one [`Event`] per line, and a final
//! `{"end": N}`.

pub mod aftermath;
pub mod arrivals;
pub mod books;
pub mod compress;
pub mod event;
pub mod fs;
pub mod hold;
pub mod host;
pub mod hosts;
pub mod http;
pub mod injection;
pub mod instruments;
mod lines;
pub mod marks;
pub mod operation;
pub mod packed;
pub mod paging;
pub mod period;
pub mod reader;
pub mod request_errors;
pub mod session_timeout;
pub mod sleeps;
mod stop_reason;
pub mod terms;
pub mod timeline;
pub mod trial;
pub mod trial_files;
pub mod verdict;
pub mod wake_ups;
pub mod writer;

use std::io;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};
use text::message::text;
use zerocopy::TryFromBytes;

use crate::event::{Event, EventKind};

/// The version of the format that this build writes and reads.
pub const FORMAT: u32 = 1;
/// First bytes of a binary history.
pub const MAGIC: [u8; 8] = *b"LBHIST02";
/// First bytes of a binary history in the older format.
pub const OLDER_MAGIC: [u8; 8] = *b"LBHIST01";
/// Bytes of the header, padding included.
pub const HEADER_BYTES: usize = 4096;
/// Bytes of a block.
pub const BLOCK_BYTES: usize = 64 * 1024;
/// Bytes of the head of a block.
pub const BLOCK_HEAD_BYTES: usize = 40;
/// Bytes of a record.
pub const RECORD_BYTES: usize = 40;
/// The block number in the slot of a finished history.
pub const NO_BLOCK: u64 = u64::MAX;
/// File offset of the slot, which holds the block that is being filled.
pub(crate) const SLOT_START: u64 = BLOCK_BYTES as u64;
/// File offset of the slot in the older format.
pub(crate) const OLDER_SLOT_START: u64 = HEADER_BYTES as u64;
/// How many records a block holds at most.
pub const BLOCK_RECORDS: usize = (BLOCK_BYTES - BLOCK_HEAD_BYTES) / RECORD_BYTES;
/// The length that marks the end of a finished history: `LBEN`.
pub const END_MARK: u32 = u32::from_le_bytes(*b"LBEN");
/// Larger files are rejected, because no real history reaches a terabyte.
pub const FILE_BYTES_MAX: u64 = 1 << 40;

/// Identifies the trial, the process and the clock of a history.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Header {
    /// Version of the format: 1.
    pub format: u32,
    /// Id of the run.
    pub run: String,
    /// Id of the cell (one configuration of the benchmark matrix).
    pub cell: String,
    /// The trial number, from 1.
    pub trial: u32,
    /// Number of the agent (load process), from 0.
    pub agent: u32,
    /// Number of the instance within the trial, from 0.
    pub instance: u32,
    /// The kernel's boot id, which identifies the clock.
    pub boot_id: String,
    /// Inode of the time namespace whose clock was read.
    pub time_namespace: u64,
    /// Name of the clock: `monotonic`.
    pub clock: String,
    /// The largest backward clock step seen between the cores of the host, in nanoseconds; 0 if the
    /// process did not measure it. The checkers use the largest value reported for the trial.
    pub epsilon_ns: u64,
    /// Id of the recording process.
    pub pid: u32,
    /// Name of the strategy.
    pub strategy: String,
    /// Version of the tool that recorded.
    pub tool_version: String,
}

/// The fields of a [`Header`] that identify the trial and the instance.
#[derive(Debug, Clone, Copy)]
pub struct Origin<'a> {
    /// Id of the run.
    pub run: &'a str,
    /// Id of the cell (one configuration of the benchmark matrix).
    pub cell: &'a str,
    /// The trial number, from 1.
    pub trial: u32,
    /// Number of the agent (load process), from 0.
    pub agent: u32,
    /// Number of the instance within the trial, from 0.
    pub instance: u32,
    /// Name of the strategy.
    pub strategy: &'a str,
}

impl Header {
    /// Builds a header with the pid, boot id and time namespace of this process. Fails with
    /// [`HistoryError::File`] if they cannot be read from `/proc`.
    pub fn of_this_process(origin: &Origin<'_>) -> Result<Self, HistoryError> {
        Ok(Self {
            format: FORMAT,
            run: origin.run.to_owned(),
            cell: origin.cell.to_owned(),
            trial: origin.trial,
            agent: origin.agent,
            instance: origin.instance,
            boot_id: boot_id()?,
            time_namespace: time_namespace()?,
            clock: "monotonic".to_owned(),
            epsilon_ns: 0,
            pid: std::process::id(),
            strategy: origin.strategy.to_owned(),
            tool_version: env!("CARGO_PKG_VERSION").to_owned(),
        })
    }

    /// Whether the timestamps of both histories come from the same clock.
    pub fn shares_clock_with(&self, other: &Self) -> bool {
        self.boot_id == other.boot_id
            && self.time_namespace == other.time_namespace
            && self.clock == other.clock
    }
}

fn boot_id() -> Result<String, HistoryError> {
    let path = Path::new("/proc/sys/kernel/random/boot_id");
    let text = std::fs::read_to_string(path).map_err(|e| HistoryError::file("read", path, e))?;
    Ok(text.trim().to_owned())
}

fn time_namespace() -> Result<u64, HistoryError> {
    use std::os::unix::fs::MetadataExt;
    let path = Path::new("/proc/self/ns/time");
    std::fs::metadata(path).map(|m| m.ino()).map_err(|e| HistoryError::file("read", path, e))
}

/// An error while writing, reading or assembling a history.
#[derive(Debug, thiserror::Error)]
pub enum HistoryError {
    /// A file operation failed.
    #[error("could not {action} {}", path.display())]
    File {
        /// The failed action, such as `create`, `extend` or `read`.
        action: &'static str,
        /// The history file.
        path: PathBuf,
        /// The underlying error.
        source: io::Error,
    },
    /// The file is not a history, or its header is damaged.
    #[error("{} is not a valid history: byte {offset}: {problem}", path.display())]
    Malformed {
        /// The history file.
        path: PathBuf,
        /// The byte offset of the problem.
        offset: u64,
        /// What is wrong there.
        problem: String,
    },
    /// Recording stopped early. The file holds the events recorded until then.
    #[error("{} stopped recording after {recorded} events: {reason}", path.display())]
    Stopped {
        /// The history file.
        path: PathBuf,
        /// How many events it holds.
        recorded: u64,
        /// Why recording stopped.
        reason: String,
    },
    /// The header exceeds the space reserved for it.
    #[error("the header of {} is {length} bytes, over the limit of {}", path.display(), HEADER_BYTES - 16)]
    HeaderTooLong {
        /// The history file.
        path: PathBuf,
        /// Its length as JSON.
        length: usize,
    },
    /// Two histories whose times cannot be compared.
    #[error(
        "{} and {} were recorded on different clocks (another boot, host or time namespace); \
         check them separately",
        first.display(), second.display()
    )]
    ClocksDiffer {
        /// One file.
        first: PathBuf,
        /// The other file.
        second: PathBuf,
    },
    /// The history belongs to another trial.
    #[error("{} was recorded in {found}, not in {expected}: restore the correct file", path.display())]
    OtherTrial {
        /// The history file.
        path: PathBuf,
        /// The trial in the file's header.
        found: String,
        /// The trial that lists the file.
        expected: String,
    },
    /// `trial.json` lists a history path that leads outside the trial directory.
    #[error("the history `{name}` is not a file name within the trial directory")]
    Outside {
        /// The listed path.
        name: String,
    },
}

impl HistoryError {
    pub(crate) fn file(action: &'static str, path: &Path, source: io::Error) -> Self {
        Self::File { action, path: path.to_owned(), source }
    }

    pub(crate) fn malformed(path: &Path, offset: u64, problem: impl Into<String>) -> Self {
        Self::Malformed { path: path.to_owned(), offset, problem: problem.into() }
    }
}

const _: () = assert!(
    cfg!(target_endian = "little") && size_of::<Event>() == RECORD_BYTES,
    "events are stored as they lie in memory"
);

/// Encodes `event` as the words of a record. The third word holds the kind.
#[inline]
pub(crate) const fn words(event: Event) -> [u64; RECORD_BYTES / 8] {
    let Event { at, op, key, kind, outcome, flags, arg, seq } = event;
    let what = key as u64 | (kind as u64) << 32 | (outcome as u64) << 40 | (flags as u64) << 48;
    [at, op.0, what, arg, seq]
}

/// The file offset of full block `number`, in a history whose slot is at `slot_start`.
pub(crate) const fn block_start(slot_start: u64, number: u64) -> u64 {
    slot_start + number * BLOCK_BYTES as u64
}

/// The byte offset of the kind within a record.
pub(crate) const KIND_AT: usize = 20;

/// Decodes a record. The error names the unknown kind or outcome.
#[inline]
pub(crate) fn decode(record: &[u8]) -> Result<Event, String> {
    Event::try_read_from_bytes(record).map_err(|_| match EventKind::from_code(record[KIND_AT]) {
        None => text!("history-unknown-kind", count = record[KIND_AT]),
        Some(_) => text!("history-unknown-outcome", count = record[KIND_AT + 1]),
    })
}

/// Reads the little-endian `u64` at offset `at`, which must be in bounds.
#[inline]
pub(crate) fn number(bytes: &[u8], at: usize) -> u64 {
    u64::from_le_bytes(bytes[at..at + 8].try_into().expect("a slice of 8 bytes has 8 bytes"))
}

/// Reads the little-endian `u32` at offset `at`, which must be in bounds.
#[inline]
pub(crate) fn read_u32(bytes: &[u8], at: usize) -> u32 {
    u32::from_le_bytes(bytes[at..at + 4].try_into().expect("a slice of 4 bytes has 4 bytes"))
}
