//! How long the servers of a lock wait for a sign of life of a client before they free what it holds.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The timeout of the sessions by which a lock lives. Of two, the one that was granted longer is greater: who waits behind
/// a client that died may have to wait for that long.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
pub struct SessionTimeout {
    /// What the servers granted, microseconds.
    pub granted_us: u64,
    /// What the client asked for, microseconds.
    pub asked_us: u64,
}
