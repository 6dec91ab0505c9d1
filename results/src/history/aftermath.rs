//! What was found after everything had come to rest.

use serde::{Deserialize, Serialize};

use crate::history::books::{
    Account, Admissions, CacheEntry, Document, Job, OrderFile, PermitPool, Pool, Series,
};

/// The state of the register and of the lock service after quiescence.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Aftermath {
    /// Each pool of things that was drawn from; `None` if the register could not be read.
    pub pools: Option<Vec<Pool>>,
    /// Objects of the lock that were still there; `None` if nobody looked.
    pub leftovers: Option<Vec<Leftover>>,
    /// Whom a limiter let in and whom it turned away, per user; `None` if there is none or it could not be read.
    #[serde(default)]
    pub admissions: Option<Vec<Admissions>>,
    /// Who rebuilt what, per cached value; `None` if there is no cache or it could not be read.
    #[serde(default)]
    pub cache: Option<Vec<CacheEntry>>,
    /// Each series of numbers that was drawn from; `None` if there is none or it could not be read.
    #[serde(default)]
    pub serials: Option<Vec<Series>>,
    /// Each job that is to run once per tick; `None` as above.
    #[serde(default)]
    pub jobs: Option<Vec<Job>>,
    /// Each file of orders; `None` as above.
    #[serde(default)]
    pub orders: Option<Vec<OrderFile>>,
    /// Each account; `None` as above.
    #[serde(default)]
    pub accounts: Option<Vec<Account>>,
    /// Each document; `None` as above.
    #[serde(default)]
    pub documents: Option<Vec<Document>>,
    /// The permits of each key; `None` for a lock without permits.
    #[serde(default)]
    pub permits: Option<Vec<PermitPool>>,
}

/// An object that a lock left behind on its server.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Leftover {
    /// Its name on the server, without the run's prefix.
    pub name: String,
    /// Milliseconds until the server removes it by itself; `None` if it never will.
    pub expires_in_ms: Option<u64>,
}

/// How the name of a leftover begins that is a channel.
const CHANNEL: &str = "channel ";

impl Leftover {
    /// A channel to which somebody still listens. It goes with his connection, which may take its time on a slow link.
    pub fn channel(name: &str) -> Self {
        Self { name: format!("{CHANNEL}{name}"), expires_in_ms: Some(0) }
    }

    /// The name of the channel, if it is one.
    pub fn as_channel(&self) -> Option<&str> {
        self.name.strip_prefix(CHANNEL)
    }
}
