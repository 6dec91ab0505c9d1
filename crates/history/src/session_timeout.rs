//! The session timeout: how long the servers wait for a client's heartbeat before they release its
//! locks.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Session timeout of a session-based lock. Ordered by the negotiated timeout, which is how long a dead client may block waiters.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
pub struct SessionTimeout {
    /// Timeout set by the servers, in microseconds.
    pub granted_us: u64,
    /// Timeout requested by the client, in microseconds.
    pub asked_us: u64,
}
