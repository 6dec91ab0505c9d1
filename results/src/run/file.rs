//! `run.json` on disk: written whole, read with distrust, described by a JSON Schema.

use std::io;
use std::path::{Path, PathBuf};

use serde::Deserialize;
use serde_json::Value;

use crate::fs::atomic_file;
use crate::fs::regular_file;
use crate::history::verdict::ViolationKind;
use crate::run::{FORMAT, RunResult};

/// The largest file that is read, in bytes.
const SIZE_MAX: u64 = 256 << 20;
/// The most cells, controls or gates that are read.
const ENTRIES_MAX: usize = 100_000;

/// A result of a run that cannot be read or written.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum RunFileError {
    /// The file cannot be read or written.
    #[error("{path}")]
    File {
        /// Which.
        path: PathBuf,
        /// What the system says.
        source: io::Error,
    },
    /// The file holds something else.
    #[error("{path}: {why}")]
    Unfit {
        /// Which.
        path: PathBuf,
        /// Why it is not a result.
        why: Unfit,
    },
}

/// Why a text is not the result of a run that this build can read, and what to do about it.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum Unfit {
    /// Larger than any result.
    #[error("larger than {SIZE_MAX} bytes, the limit for a run result")]
    TooLarge,
    /// More entries than any result has.
    #[error("more than {ENTRIES_MAX} {what}, the limit for a run result")]
    TooMany {
        /// Of what.
        what: &'static str,
    },
    /// Not the result of a run.
    #[error("not a valid run result: {0}; restore an unmodified copy, or run the scenario again")]
    Malformed(serde_json::Error),
    /// Written by another version.
    #[error(
        "format {found}, but this build reads {FORMAT}; use the lockbench version that wrote it"
    )]
    Format {
        /// Its version.
        found: u64,
    },
}

/// Only what tells the version.
#[derive(Deserialize)]
struct Version {
    format: u64,
}

/// Reads the result of a run from text that nobody vouches for. Bounded in size, depth and entries.
///
/// # Errors
///
/// [`Unfit`] if it is anything else than a result of this version.
pub fn parse(json: &[u8]) -> Result<RunResult, Unfit> {
    if json.len() as u64 > SIZE_MAX {
        return Err(Unfit::TooLarge);
    }
    let version: Version = serde_json::from_slice(json).map_err(Unfit::Malformed)?;
    if version.format != u64::from(FORMAT) {
        return Err(Unfit::Format { found: version.format });
    }
    let mut run: RunResult = serde_json::from_slice(json).map_err(Unfit::Malformed)?;
    let sizes =
        [(run.cells.len(), "cells"), (run.controls.len(), "controls"), (run.gates.len(), "gates")];
    if let Some((_, what)) = sizes.into_iter().find(|(size, _)| *size > ENTRIES_MAX) {
        return Err(Unfit::TooMany { what });
    }
    // An older file does not know the newer kinds: nobody looked for them.
    for cell in &mut run.cells {
        for kind in ViolationKind::ALL {
            cell.violations.entry(kind).or_insert(None);
        }
    }
    Ok(run)
}

/// Reads the result of a run.
///
/// # Errors
///
/// [`RunFileError`] if the file cannot be read or is [`Unfit`].
pub fn load(path: &Path) -> Result<RunResult, RunFileError> {
    let json = regular_file::read(path, SIZE_MAX + 1)
        .map_err(|source| RunFileError::File { path: path.to_owned(), source })?;
    parse(&json).map_err(|why| RunFileError::Unfit { path: path.to_owned(), why })
}

/// Writes the result of a run, whole or not at all.
///
/// # Errors
///
/// [`RunFileError::File`] if the disk is full or not ours.
pub fn save(path: &Path, run: &RunResult) -> Result<(), RunFileError> {
    let written = serde_json::to_vec_pretty(run).map_err(io::Error::from).and_then(|mut json| {
        json.push(b'\n');
        atomic_file::write(path, &json)
    });
    written.map_err(|source| RunFileError::File { path: path.to_owned(), source })
}

/// The JSON Schema of `run.json`.
pub fn schema() -> Value {
    schemars::schema_for!(RunResult).to_value()
}

#[cfg(test)]
mod tests;
