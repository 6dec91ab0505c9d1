//! The logs that a scenario replays.

pub use crate::log::{LogError, Reading, read};
