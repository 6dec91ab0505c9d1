//! What an application promises, for each kind of HTTP workload.

use std::time::Duration;

use results::internal::http::{CacheLog, InvariantLog, Log, Quota, SaleLog, Updates};

use super::invariant::Invariant;
use super::versioning::Versioning;

/// An audit needs this many users of a rate limiter, because it uses each once.
const FRESH_USERS: u32 = 50;

/// The promise that a workload tests.
#[derive(Clone)]
pub enum Terms {
    /// `http-sale`.
    Sale {
        /// The units of each item.
        stock: u32,
        /// The requests for each item, without repeated ones.
        buyers: u32,
        /// The most orders of one user for one item.
        per_user: Option<u32>,
        /// How long the rows must stay unchanged before what is missing counts.
        settle: Duration,
        /// Whether the load asks for one item.
        is_hot: bool,
    },
    /// `http-rate-limit`.
    Limit {
        /// The quota of each user.
        quota: Quota,
        /// The users who send requests.
        users: u32,
    },
    /// `http-cache`.
    Cache {
        /// The pattern of the statement that rebuilds the entry; `None` if only updates are tested.
        rebuild: Option<String>,
        /// The most rebuilds for one expiry.
        allowed: u32,
        /// The time between expiries.
        every: Duration,
        /// How its value is changed and read.
        versioning: Option<Box<Versioning>>,
    },
    /// `http-invariant`.
    Invariants(Mix),
}

/// Named requests, and what they must never cause.
#[derive(Clone)]
pub struct Mix {
    /// The name of each call.
    pub names: Vec<String>,
    /// The invariants.
    pub never: Vec<Invariant>,
    /// The most requests for one item.
    pub per_item: u32,
    /// How long the data must stay unchanged before it is checked.
    pub settle: Duration,
}

impl Mix {
    /// The numbers of its calls.
    pub fn calls(&self) -> impl Iterator<Item = u8> + Clone + use<> {
        (0..=u8::MAX).take(self.names.len())
    }

    /// The requests for successive items under load. The first item reaches its limit. The others
    /// get few, because many races need a new item.
    pub fn batch(&self) -> [u32; 5] {
        let few = self.per_item.min(3);
        [self.per_item, few, few, few, few]
    }
}

impl Terms {
    /// The fewest users that a file must have.
    pub fn users(&self) -> u32 {
        match *self {
            Self::Sale { buyers, .. } => buyers,
            Self::Limit { users, quota } if quota.is_shared() => users,
            Self::Limit { users, .. } => users.max(FRESH_USERS),
            Self::Cache { .. } => 1,
            Self::Invariants(ref mix) => mix.per_item,
        }
    }

    /// The most orders of one user for one item.
    pub const fn per_user(&self) -> Option<u32> {
        if let Self::Sale { per_user, .. } = self { *per_user } else { None }
    }

    /// The units of each item of a sale.
    pub const fn stock(&self) -> Option<u32> {
        if let Self::Sale { stock, .. } = self { Some(*stock) } else { None }
    }

    /// Those of `http-invariant`.
    pub const fn mix(&self) -> Option<&Mix> {
        if let Self::Invariants(mix) = self { Some(mix) } else { None }
    }

    /// The quota of a rate limiter.
    pub const fn quota(&self) -> Option<Quota> {
        if let Self::Limit { quota, .. } = self { Some(*quota) } else { None }
    }

    pub(super) fn versioning(&self) -> Option<&Versioning> {
        if let Self::Cache { versioning, .. } = self { versioning.as_deref() } else { None }
    }

    /// For how long a cache may serve an old value; `None` without an `update` request.
    pub fn stale_for(&self) -> Option<Duration> {
        self.versioning().map(|versioning| versioning.stale_for)
    }

    /// How long the effect of a request may follow its reply.
    pub const fn settle(&self) -> Duration {
        if let Self::Sale { settle, .. } | Self::Invariants(Mix { settle, .. }) = self {
            *settle
        } else {
            Duration::from_secs(2)
        }
    }

    /// The log of a trial, before anything has happened.
    pub fn log(&self) -> Log {
        match *self {
            Self::Sale { stock, per_user, .. } => {
                Log::Sale(SaleLog { stock, per_user, ..SaleLog::default() })
            }
            Self::Limit { quota, .. } => Log::Limiter(quota),
            Self::Invariants(ref mix) => Log::Invariants(InvariantLog {
                requests: mix.names.clone(),
                settle_us: nanos(mix.settle) / 1_000,
                ..InvariantLog::default()
            }),
            Self::Cache { allowed, .. } => {
                let updates = self
                    .stale_for()
                    .map(|time| Updates { stale_for_ns: nanos(time), all: Vec::new() });
                Log::Cache(CacheLog { allowed, updates, ..CacheLog::default() })
            }
        }
    }
}

/// `time` as a record has it.
pub fn nanos(time: Duration) -> u64 {
    time.as_nanos().try_into().unwrap_or(u64::MAX)
}
