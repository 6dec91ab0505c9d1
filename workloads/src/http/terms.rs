//! The terms of an HTTP workload: what the application promises, and is tested against.

use std::time::Duration;

use history::http::invariants::InvariantLog;
use history::http::quota::Quota;
use history::http::rebuilds::CacheLog;
use history::http::record::{Log, SaleLog};
use history::http::staleness::Updates;

use super::invariant::Invariant;
use super::versioning::Versioning;

/// The users that the audit of a rate limiter needs, because it uses each user's quota only once.
const AUDIT_USERS: u32 = 50;

/// The most requests for an item that is not meant to reach its limit.
const FEW_REQUESTS: u32 = 3;

/// How long an effect may follow its reply, in the workloads without a `settle` option.
const DEFAULT_SETTLE: Duration = Duration::from_secs(2);

/// The promise that a workload tests.
#[derive(Clone)]
pub enum Terms {
    /// `http-sale`: no item is sold beyond its stock, and the orders match the replies.
    Sale {
        /// The initial number of units of each item.
        stock: u32,
        /// Whether the keys of a log give each item a stock for most of its requests instead.
        is_stock_auto: bool,
        /// The number of requests for each item, not counting double submissions.
        buyers: u32,
        /// The most orders that one user may have for one item.
        per_user: Option<u32>,
        /// How long the rows must stay unchanged before a missing write counts as lost.
        settle: Duration,
        /// Whether the whole load asks for one item at a time.
        is_hot: bool,
    },
    /// `http-rate-limit`: requests are admitted as the quota says.
    Limiter {
        /// The declared quota.
        quota: Quota,
        /// The number of users who send requests.
        users: u32,
    },
    /// `http-cache`: an expired entry is rebuilt only so often, and updates become visible.
    Cache {
        /// The pattern of the statement that rebuilds the entry; `None` if only updates are tested.
        rebuild: Option<String>,
        /// The most rebuilds that one expiry may cause.
        allowed: u32,
        /// The time between expiries.
        every: Duration,
        /// How the cached value is updated and read; `None` without an `update` request.
        versioning: Option<Box<Versioning>>,
    },
    /// `http-invariant`: no query of `never` finds anything.
    Invariants(Mix),
}

/// The terms of `http-invariant`: named requests, and the states that they must never cause.
#[derive(Clone)]
pub struct Mix {
    /// The name of each call, in the order of their indices.
    pub names: Vec<String>,
    /// The entries of `never`.
    pub never: Vec<Invariant>,
    /// The most requests for one item.
    pub per_item: u32,
    /// How long the data must stay unchanged before it is checked.
    pub settle: Duration,
}

impl Mix {
    /// The indices of the calls.
    pub fn calls(&self) -> impl Iterator<Item = u8> + Clone + use<> {
        (0..=u8::MAX).take(self.names.len())
    }

    /// The numbers of requests for five successive items, which the load repeats. The first item
    /// gets enough to reach its limit. The others get few, because many races need a new item.
    pub fn batch(&self) -> [u32; 5] {
        let few = self.per_item.min(FEW_REQUESTS);
        [self.per_item, few, few, few, few]
    }
}

impl Terms {
    /// The fewest rows that a users file must have.
    pub fn users(&self) -> u32 {
        match *self {
            Self::Sale { buyers, .. } => buyers,
            Self::Limiter { users, quota } if quota.is_shared() => users,
            Self::Limiter { users, .. } => users.max(AUDIT_USERS),
            Self::Cache { .. } => 1,
            Self::Invariants(ref mix) => mix.per_item,
        }
    }

    /// The most orders that one user may have for one item of a sale.
    pub const fn per_user(&self) -> Option<u32> {
        if let Self::Sale { per_user, .. } = self { *per_user } else { None }
    }

    /// The initial number of units of each item of a sale.
    pub const fn stock(&self) -> Option<u32> {
        if let Self::Sale { stock, .. } = self { Some(*stock) } else { None }
    }

    /// The terms of `http-invariant`; `None` for the other workloads.
    pub const fn mix(&self) -> Option<&Mix> {
        if let Self::Invariants(mix) = self { Some(mix) } else { None }
    }

    /// The window of a quota, or the time between the expiries of a cache.
    pub const fn period(&self) -> Option<Duration> {
        match self {
            Self::Limiter { quota, .. } => Some(Duration::from_nanos(quota.window_ns)),
            Self::Cache { rebuild: Some(_), every, .. } => Some(*every),
            _ => None,
        }
    }

    /// The quota of a rate limiter.
    pub const fn quota(&self) -> Option<Quota> {
        if let Self::Limiter { quota, .. } = self { Some(*quota) } else { None }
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
            DEFAULT_SETTLE
        }
    }

    /// The empty log in which the controller records a trial under these terms.
    pub fn log(&self) -> Log {
        match *self {
            Self::Sale { stock, per_user, .. } => {
                Log::Sale(SaleLog { stock, per_user, ..SaleLog::default() })
            }
            Self::Limiter { quota, .. } => Log::Limiter(quota),
            Self::Invariants(ref mix) => Log::Invariants(InvariantLog {
                requests: mix.names.clone(),
                settle_us: nanos(mix.settle) / 1_000,
                ..InvariantLog::default()
            }),
            Self::Cache { allowed, .. } => {
                let updates = self
                    .stale_for()
                    .map(|stale_for| Updates { stale_for_ns: nanos(stale_for), all: Vec::new() });
                Log::Cache(CacheLog { allowed, updates, ..CacheLog::default() })
            }
        }
    }
}

/// Converts `time` to the nanoseconds that a record stores, saturating at `u64::MAX`.
pub fn nanos(time: Duration) -> u64 {
    time.as_nanos().try_into().unwrap_or(u64::MAX)
}
