//! What an unfinished capacity search knows about its rate.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The arrival rates, per second, between which an unfinished search is looking.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct RateBounds {
    /// The highest rate that passed, which is not confirmed; `null` if none did.
    pub passed: Option<f64>,
    /// The lowest rate above it that failed; `null` if none did.
    pub failed: Option<f64>,
}
