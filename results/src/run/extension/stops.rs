//! The loads that a rule of `stop-on` ended.

use serde::{Deserialize, Serialize};

use crate::run::RunResult;
use crate::run::extension::keyed::Extension;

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

/// The stops of a run, in its environment. Only a resumed run can have several.
pub(super) struct LoadStops;

impl Extension for LoadStops {
    const KEY: &str = "load_stops";
    type Data = Vec<LoadStop>;
}

impl LoadStop {
    /// The stops of `run`.
    pub fn all(run: &RunResult) -> Vec<Self> {
        LoadStops::of(&run.environment).unwrap_or_default()
    }

    /// Replaces the stops of `run`. Any stop makes it partial.
    pub fn set_all(run: &mut RunResult, stops: &[Self]) {
        LoadStops::take(&mut run.environment);
        if !stops.is_empty() {
            LoadStops::set(&mut run.environment, &stops.to_vec());
            run.partial = true;
        }
    }
}
