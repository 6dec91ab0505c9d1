//! Reads the log that a scenario replays.

use std::time::Duration;

use results::internal::arrivals::{Query, Recording, Visit, Visits};

/// What was read from a log.
#[derive(Debug)]
pub struct Reading {
    /// The rows of the selected window.
    pub recording: Recording,
    /// What `plan` says about the log. It names keys, so it is never saved.
    pub description: Vec<String>,
}

/// Why a log cannot be replayed.
#[derive(Debug, Clone)]
pub struct LogError {
    /// The key of the `replay` block that the error is shown at.
    pub key: &'static str,
    /// The cause, with the file and its line.
    pub problem: String,
    /// What the user can do.
    pub remedy: String,
}

/// Reads the log of `query`.
pub fn read(query: &Query) -> Result<Reading, LogError> {
    // PLACEHOLDER until the reader is written: a header, then `EPOCH_MS[,KEY_NUMBER]`.
    let text = std::fs::read_to_string(&query.file).map_err(|error| LogError {
        key: "file",
        problem: error.to_string(),
        remedy: String::new(),
    })?;
    let rows = text.lines().skip(1).filter_map(|line| {
        let mut fields = line.split(',');
        Some((fields.next()?.parse::<u64>().ok()?, fields.next().and_then(|it| it.parse().ok())))
    });
    let rows: Vec<_> = rows.collect();
    let start = rows.iter().map(|row| row.0).min().unwrap_or(0) / 1000 * 1000;
    let end = rows.iter().map(|row| row.0).max().unwrap_or(0) / 1000 * 1000 + 1000;
    let rows = rows.iter().map(|(ms, key)| Visit::new((ms - start) * 1_000_000, *key, None));
    let window = Duration::from_millis(end - start);
    let recording = Recording::new(query.clone(), window, Visits::sorted(rows.collect()), vec![]);
    Ok(Reading { recording, description: Vec::new() })
}
