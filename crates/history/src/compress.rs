//! Compresses a finished history in place.

use std::io::{self, Read, Write};
use std::path::Path;

use crate::fs::{atomic_file, regular_file};
use crate::reader::HistoryReader;
use crate::{HEADER_BYTES, MAGIC, packed};

/// Compresses the history in `path`. A crash or an error leaves the original.
///
/// An unfinished or damaged history is left unchanged, because a compressed file could not show
/// that it was cut short.
pub fn compress(path: &Path) -> io::Result<()> {
    // The header is kept, with the magic of the compressed format.
    let mut out = Vec::new();
    regular_file::open(path)?.take(HEADER_BYTES as u64).read_to_end(&mut out)?;
    if !out.starts_with(&MAGIC) {
        return Ok(());
    }
    out[..MAGIC.len()].copy_from_slice(&packed::MAGIC);

    let mut reader = HistoryReader::open(path).map_err(io::Error::other)?;
    let mut written = 0;
    atomic_file::write_with(path, |file| {
        loop {
            let events: Vec<_> = reader.by_ref().take(packed::CHUNK_EVENTS).collect();
            packed::append(&events, written, &mut out)?;
            file.write_all(&out)?;
            out.clear();
            written += events.len() as u64;

            // The empty chunk that was just written marks the end of the file.
            if events.is_empty() {
                return Ok(reader.truncated().is_none());
            }
        }
    })
}
