//! Writes of holders who came after a later one: what the register took of them, and what its fence turned away.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Operations that came to the register although a later holder had been there, over all trials, warm-up included.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct StaleWrites {
    /// Whose write the register took: as many breaches as `stale-write-accepted` has.
    pub accepted: u64,
    /// Whose read or write the fence refused, which is what it is for; `null` without the guard `fence`.
    pub rejected: Option<u64>,
}
