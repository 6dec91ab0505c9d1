//! The loads that a rule of `stop-on` ended.

use serde::{Deserialize, Serialize};

/// The file in which a trial saves its [`LoadStop`].
pub const STOP_FILE: &str = "stop.json";

/// The early end of one load.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct LoadStop {
    /// The rule as it was written.
    pub rule: String,
    /// The id of the cell.
    pub cell: String,
    /// The number of the trial.
    pub trial: u32,
    /// Whether the load ended before anything was measured.
    pub in_warmup: bool,
    /// The time since the start of the measured window, or of the warm-up if it ended there.
    pub after_us: f64,
    /// The value of the rule's metric in the last second: a fraction of 1, or microseconds.
    pub value: f64,
}
