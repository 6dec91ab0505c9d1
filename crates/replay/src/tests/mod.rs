//! Reads whole logs.

mod curves;
mod formats;
mod lines;
mod mistakes;
mod saved;
mod selection;
mod stated;
mod windows;

use history::arrivals::visits::Visit;
use serde_json::{Value, json};

use super::*;

/// Reads a log with this `content`. Messages call it `log`.
fn try_read(content: impl AsRef<[u8]>, mut block: Value) -> Result<Reading, LogError> {
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, content).unwrap();
    let path = file.path().to_str().unwrap();
    block["file"] = json!(path);

    let rename = |text: &mut String| *text = text.replace(path, "log");
    let mut result = read(&serde_json::from_value(block).unwrap());
    match &mut result {
        Ok(Reading { recording, description }) => {
            recording.notes.iter_mut().chain(description).for_each(rename);
        }
        Err(error) => rename(&mut error.problem),
    }
    result
}

fn reading(content: impl AsRef<[u8]>, block: Value) -> Reading {
    try_read(content, block).unwrap()
}

/// The error as `key: problem = remedy`.
fn error(content: impl AsRef<[u8]>, block: Value) -> String {
    let LogError { key, problem, remedy } = try_read(content, block).unwrap_err();
    format!("{key}: {problem} = {remedy}")
}

/// The arrivals in each period of this many `seconds`.
fn counts(reading: &Reading, seconds: u64) -> Vec<usize> {
    let Recording { summary, rows, .. } = &reading.recording;
    let count =
        |period| rows.iter().filter(|row| row.due_ns() / 1_000_000_000 / seconds == period).count();
    (0..summary.window_ms.div_ceil(seconds * 1_000)).map(count).collect()
}

/// Each arrival as `MILLISECOND:KEY:WORK_US`, without what it does not have.
fn arrivals(reading: &Reading) -> Vec<String> {
    let show = |row: &Visit| {
        let key = row.key().map_or_default(|key| format!(":{key}"));
        let work = row.work().map_or_default(|work| format!(":{}", work.as_micros()));
        format!("{}{key}{work}", row.due_ns() / 1_000_000)
    };
    reading.recording.rows.iter().map(show).collect()
}
