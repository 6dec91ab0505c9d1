//! The file of commands and replies that `run --trace-wire` saves.

use serde::{Deserialize, Serialize};

use crate::timeline::Step;

/// The file in a trial's directory, with one [`Record`] in each line.
pub const WIRE_FILE: &str = "wire.jsonl";

/// The size at which the recording of a trial stops, in bytes.
pub const WIRE_MAX: u64 = 64 << 20;

/// A line of [`WIRE_FILE`].
#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Record {
    /// A command or reply on the connection with this number. Its time is `CLOCK_MONOTONIC`.
    Step(u64, Step),
    /// The file reached [`WIRE_MAX`] at this time, in microseconds.
    Full(u64),
}
