//! An application's lock, as the proxies saw it.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The longest hold of a lock that the buyers of one item share, in a typical request that ran alone.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct TracedHold {
    /// Its key in Redis, with `{{item}}` for the item; `null` for a lock in the database.
    pub key: Option<String>,
    /// How long it was held.
    pub hold_us: u64,
    /// The commands from the acquire to the release.
    pub commands: Vec<TracedCommand>,
}

/// A command under a lock.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct TracedCommand {
    /// Its text, shortened and without secrets.
    pub text: String,
    /// The time until the next command, which includes the application's own work.
    pub duration_us: u64,
    /// The part of that until its reply; `null` if the next command did not wait for it.
    #[serde(default)]
    pub reply_us: Option<u64>,
}

/// What the requests of an application cost while each ran alone, just before the load of a trial.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RequestCost {
    /// For each group of requests, the longest hold of a lock that other users take too, without the delays
    /// of the host. With named requests, the sum for one of each.
    pub holds_us: Vec<u64>,
    /// The median number of round trips to all servers. With named requests, that of one of each.
    pub round_trips: Option<u64>,
}

impl TracedHold {
    /// Whether each item has its own lock. A lock in the database is assumed to be per item.
    pub fn is_per_item(&self) -> bool {
        self.key.as_ref().is_none_or(|key| key.contains("{{item}}"))
    }
}
