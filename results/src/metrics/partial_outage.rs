//! The keys and instances that stayed unserved after a fault, while others were served again.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::metrics::impact::Span;

/// What stayed unserved after a fault of the servers, while other locks were acquired again.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct PartialOutage {
    /// The number of its trial.
    pub trial: u32,
    /// The time in which no lock at all was acquired.
    pub complete_us: Option<u64>,
    /// The keys that requests did not get, although no client held them.
    pub keys: u64,
    /// The instances whose every acquire failed.
    pub instances: u64,
    /// Up to five of those, the longest first.
    pub longest: Vec<Blockage>,
}

/// The time in which one key or instance was not served.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Blockage {
    /// What was not served.
    pub blocked: Blocked,
    /// From its first unserved request to the end of its last.
    pub length: Span,
    /// What the history shows about the cause.
    pub reason: Reason,
}

/// A key or an instance, by its index.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Blocked {
    /// A lock key.
    Key(u32),
    /// An application instance.
    Instance(u32),
}

/// What preceded a blockage.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[schemars(rename = "BlockageReason")]
pub enum Reason {
    /// The release of the last holder failed, or left the lock on the server.
    FailedRelease,
    /// An acquire failed, and may have taken the lock nevertheless.
    FailedAcquire,
    /// The holder was on the minority side of a partition.
    IsolatedHolder,
    /// Acquires were not denied, but kept failing.
    Errors,
    /// Acquires timed out or waited long, and the history does not show why.
    Unknown,
}

impl PartialOutage {
    pub fn longest_us(&self) -> u64 {
        self.longest.first().map_or(0, |it| it.length.us)
    }

    /// Whether a lock that stayed on the server explains it, which no faster host would change.
    pub(crate) fn is_due_to_leftover(&self) -> bool {
        self.longest
            .first()
            .is_some_and(|it| !matches!(it.reason, Reason::Errors | Reason::Unknown))
    }
}
