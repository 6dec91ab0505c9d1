//! Reads `run.json` as untrusted input, writes it atomically, and generates its JSON Schema.

mod messages;
mod saved;

use std::io;
use std::path::{Path, PathBuf};

use history::fs::{atomic_file, regular_file};
use history::verdict::ViolationKind;
use serde::Deserialize;
use serde_json::Value;

use crate::migrate;
use crate::run::file::messages::Messages;
use crate::run::file::saved::SavedRun;
use crate::run::{FORMAT, RunResult};

/// The largest file that is read, in bytes.
const SIZE_MAX: u64 = 256 << 20;
/// The most cells, controls or gates that are read.
const ENTRIES_MAX: usize = 100_000;

/// A run result cannot be read or written.
#[derive(Debug, thiserror::Error)]
pub enum RunFileError {
    /// The file cannot be read or written.
    #[error("{path}")]
    File {
        /// The file.
        path: PathBuf,
        /// The I/O error.
        source: io::Error,
    },
    /// The file is not a supported run result.
    #[error("{path}: {why}")]
    Unfit {
        /// The file.
        path: PathBuf,
        /// Why it is not a result.
        why: Unfit,
    },
}

/// Why the input is not a run result that this build can read.
#[derive(Debug, thiserror::Error)]
pub enum Unfit {
    /// The input exceeds the size limit.
    #[error("larger than {SIZE_MAX} bytes, the limit for a run result")]
    TooLarge,
    /// A list exceeds the entry limit.
    #[error("more than {ENTRIES_MAX} {what}, the limit for a run result")]
    TooMany {
        /// The name of the list.
        what: &'static str,
    },
    /// The input is not valid JSON of the expected shape.
    #[error("not a valid run result: {0}; restore an unmodified copy, or run the scenario again")]
    Malformed(serde_json::Error),
    /// The input has an unsupported format version.
    #[error(
        "format {found}, but this build reads {FORMAT}; use the lockbench version that wrote it"
    )]
    Format {
        /// Its version.
        found: u64,
    },
}

/// Just the format version, which is checked before the rest is parsed.
#[derive(Deserialize)]
struct Version {
    format: u64,
}

/// Just the codes of the messages.
#[derive(Deserialize)]
struct Coded {
    #[serde(default)]
    messages: Messages,
}

/// Parses a run result from untrusted input, with limits on size, depth and entries. Rejects other
/// format versions.
// `inline` leaves the large deserializers to the calling crate, which need not optimise them.
#[inline]
pub fn parse(json: &[u8]) -> Result<RunResult, Unfit> {
    if json.len() as u64 > SIZE_MAX {
        return Err(Unfit::TooLarge);
    }
    let mut saved = Value::Object(serde_json::from_slice(json).map_err(Unfit::Malformed)?);
    let version = Version::deserialize(&saved).map_err(Unfit::Malformed)?;
    if version.format != u64::from(FORMAT) {
        return Err(Unfit::Format { found: version.format });
    }

    migrate::run(&mut saved);
    let mut run = serde_path_to_error::deserialize::<_, RunResult>(&saved)
        .map_err(|error| Unfit::Malformed(serde::de::Error::custom(error)))?;
    if run.is_audit() && run.audit.is_none() {
        return Err(Unfit::Malformed(serde::de::Error::missing_field("audit")));
    }
    run.reword(&Coded::deserialize(&saved).map_err(Unfit::Malformed)?.messages);

    let sizes =
        [(run.cells.len(), "cells"), (run.controls.len(), "controls"), (run.gates.len(), "gates")];
    if let Some((_, what)) = sizes.into_iter().find(|(size, _)| *size > ENTRIES_MAX) {
        return Err(Unfit::TooMany { what });
    }

    // Mark violation kinds that are newer than the file as not checked.
    for cell in &mut run.cells {
        for kind in ViolationKind::ALL {
            cell.violations.entry(kind).or_insert(None);
        }
    }
    Ok(run)
}

/// Reads and [`parse`]s the run result at `path`.
#[inline]
pub fn load(path: &Path) -> Result<RunResult, RunFileError> {
    let json = regular_file::read(path, SIZE_MAX + 1)
        .map_err(|source| RunFileError::File { path: path.to_owned(), source })?;
    parse(&json).map_err(|why| RunFileError::Unfit { path: path.to_owned(), why })
}

/// Writes a run result atomically.
pub fn save(path: &Path, run: &RunResult) -> Result<(), RunFileError> {
    let written =
        serde_json::to_vec_pretty(&run.saved()).map_err(io::Error::from).and_then(|mut json| {
            json.push(b'\n');
            atomic_file::write(path, &json)
        });
    written.map_err(|source| RunFileError::File { path: path.to_owned(), source })
}

/// The JSON Schema of `run.json`.
pub fn schema() -> Value {
    schemars::schema_for!(SavedRun<'_>).to_value()
}

#[cfg(test)]
mod tests;
