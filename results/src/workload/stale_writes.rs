//! Stale writes: how many the resource accepted, and how many fencing rejected.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Operations that accessed the resource after a later holder, over all trials, including warm-up.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct StaleWrites {
    /// Stale writes accepted; equals the count of `stale-write-accepted`.
    pub accepted: u64,
    /// Stale reads or writes rejected by fencing; `null` unless the resource checks fencing tokens
    /// (`guard: fence`).
    pub rejected: Option<u64>,
}
