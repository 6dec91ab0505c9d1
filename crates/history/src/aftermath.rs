//! The final state of a trial, read after all clients have stopped.

use std::io::{self, BufWriter, Write as _};
use std::path::Path;

use serde::{Deserialize, Serialize};

use crate::books::{
    Account, Admissions, CacheEntry, Document, Job, OrderFile, PermitPool, Pool, Series,
};
use crate::fs::atomic_file;

/// The final state of the protected resource and of the lock server.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Aftermath {
    /// The stock of each item in each round of a flash sale (each round starts with a fresh stock);
    /// `None` if the resource could not be read.
    pub pools: Option<Vec<Pool>>,
    /// Lock objects that remained on the server; `None` if the server was not checked.
    pub leftovers: Option<Vec<Leftover>>,
    /// The rate limiter's decisions per user; `None` if there is no limiter or it could not be
    /// read.
    #[serde(default)]
    pub admissions: Option<Vec<Admissions>>,
    /// The rebuilds of each cached value; `None` if there is no cache or it could not be read.
    #[serde(default)]
    pub cache: Option<Vec<CacheEntry>>,
    /// The serial number series; `None` if there are none or they could not be read.
    #[serde(default)]
    pub serials: Option<Vec<Series>>,
    /// The scheduled jobs; `None` if there are none or they could not be read.
    #[serde(default)]
    pub jobs: Option<Vec<Job>>,
    /// The order state logs; `None` if there are none or they could not be read.
    #[serde(default)]
    pub orders: Option<Vec<OrderFile>>,
    /// The accounts; `None` if there are none or they could not be read.
    #[serde(default)]
    pub accounts: Option<Vec<Account>>,
    /// The documents; `None` if there are none or they could not be read.
    #[serde(default)]
    pub documents: Option<Vec<Document>>,
    /// The permits of each key; `None` for a lock without permits.
    #[serde(default)]
    pub permits: Option<Vec<PermitPool>>,
}

impl Aftermath {
    /// The lock channels that still have subscribers.
    pub fn channels_left(&self) -> Vec<String> {
        let left = self.leftovers.iter().flatten();
        left.filter_map(|left| left.as_channel().map(str::to_owned)).collect()
    }

    /// Writes it to `path` as JSON, atomically, without holding the text in memory.
    pub fn save(&self, path: &Path) -> io::Result<()> {
        atomic_file::write_with(path, |file| {
            let mut file = BufWriter::new(file);
            serde_json::to_writer(&mut file, self)?;
            file.flush().map(|()| true)
        })
    }
}

/// An object that a lock left behind on its server.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Leftover {
    /// Its name on the server, without the run's prefix.
    pub name: String,
    /// Time to live in milliseconds; `None` if it never expires.
    pub expires_in_ms: Option<u64>,
}

/// The name prefix that marks a leftover as a Pub/Sub channel.
const CHANNEL: &str = "channel ";

impl Leftover {
    /// A channel that still has a subscriber. It counts as expiring, because the subscription ends
    /// with its connection, which can take a while to close on a slow link.
    pub fn channel(name: &str) -> Self {
        Self { name: format!("{CHANNEL}{name}"), expires_in_ms: Some(0) }
    }

    /// The key that it belongs to: the first purely numeric segment of its name, as in `3`,
    /// `3/lock-0000000007` and `redisson_lock_queue:{3}`.
    pub fn key(&self) -> Option<u32> {
        self.name.split([':', '/', '{', '}']).find_map(|part| part.parse().ok())
    }

    /// Returns the channel name, if this leftover is a channel.
    pub fn as_channel(&self) -> Option<&str> {
        self.name.strip_prefix(CHANNEL)
    }
}
