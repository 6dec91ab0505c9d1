//! Reads and writes files of JSON.

use std::path::Path;

use anyhow::Context as _;
use history::fs::{atomic_file, regular_file};
use serde::Serialize;
use serde::de::DeserializeOwned;

/// Atomically writes `value` as JSON to `path`.
pub fn write_json<T: Serialize>(path: &Path, value: &T) -> anyhow::Result<()> {
    let mut content = serde_json::to_vec_pretty(value)
        .with_context(|| format!("could not serialize {}", path.display()))?;
    content.push(b'\n');
    write_atomically(path, &content)
}

/// The maximum number of bytes read from a JSON file. A longer file is truncated and fails to
/// parse.
const JSON_MAX: u64 = 256 << 20;

/// Reads a JSON file.
pub fn read_json<T: DeserializeOwned>(path: &Path) -> anyhow::Result<T> {
    let content = regular_file::read(path, JSON_MAX)
        .with_context(|| format!("could not read {}", path.display()))?;
    serde_json::from_slice(&content).with_context(|| format!("could not parse {}", path.display()))
}

/// Replaces the file at `path`, so that a crash leaves its old or its new content.
pub fn write_atomically(path: &Path, content: &[u8]) -> anyhow::Result<()> {
    atomic_file::write(path, content).with_context(|| format!("could not write {}", path.display()))
}
