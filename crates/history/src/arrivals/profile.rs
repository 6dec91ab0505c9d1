//! The locks that a capture of Redis shows.

use serde::Serialize;

/// The locks of a capture.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct Profile {
    /// The files, as they were named.
    pub files: Vec<String>,
    /// The time from the first command to the last.
    pub seconds: f64,
    /// The commands of all clients and scripts.
    pub commands: u64,
    /// The lines that are not a whole command.
    pub unreadable_lines: u64,
    /// The scripts of Redisson's read-write lock, which is not followed.
    pub read_write_lock_scripts: u64,
    /// The most contended first, and those without a hold last.
    pub families: Vec<LockFamily>,
}

/// The locks whose names differ only in an id.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct LockFamily {
    /// Their name, as the `key` of a replay selects it.
    pub key: String,
    /// The kind of client that asked for them.
    pub client: Client,
    /// How most were released.
    pub release_by: ReleaseBy,
    /// Whether most got their lease from a second command.
    pub has_separate_lease: bool,
    /// The nodes that most requests went to.
    pub nodes: usize,
    /// The processes that asked, if their values tell.
    pub instances: Option<usize>,
    /// The number of different keys.
    pub keys: u64,
    /// The calls that asked for a lock. Retries, re-entries and renewals are none.
    pub requests: u64,
    /// The requests per second.
    pub rate: f64,
    /// The requests that got the lock.
    pub acquisitions: u64,
    /// The requests that got the lock after a denial.
    pub waited: u64,
    /// The requests that never got it.
    pub gave_up: u64,
    /// From the acquire to the release, as the server saw them; `None` if no hold had both.
    pub hold: Option<Durations>,
    /// From the first try to the acquire.
    pub wait: Option<Durations>,
    /// About the longest time from the first try of a request to its last, without outliers.
    pub longest_wait_ms: f64,
    /// The share of the time for which the busiest key was held.
    pub hottest_key_busy: Option<f64>,
    /// The usual lease; `None` if they have none.
    pub lease_ms: Option<i64>,
    /// Whether any lease was renewed.
    pub is_renewed: bool,
    /// The pause between the tries of a client that polls.
    pub retry_delay: Option<RetryDelay>,
    /// Whether waiters were seen to try again at each release.
    pub wakes_waiters: bool,
    /// The holds that were released with less than a fifth of their lease left.
    pub neared_lease: u64,
    /// The holds that were released after their lease.
    pub outlasted_lease: u64,
    /// The holds whose lease ended, and whose release was not seen.
    pub expired_unreleased: u64,
    /// The releases of holds that began before the capture.
    pub began_earlier: u64,
    /// The requests that still held or waited when the capture ended.
    pub unfinished: u64,
    /// Why its requests may be miscounted.
    pub doubt: Option<Doubt>,
}

/// A kind of client, by the commands that it sends.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Client {
    /// Redisson's `RLock`.
    Redisson,
    /// Redisson's fair lock.
    RedissonFair,
    /// Spring's `RedisLockRegistry`.
    Spring,
    /// Any lock that sets a key if it is absent.
    SetNx,
}

/// How a lock is released.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum ReleaseBy {
    /// One script or command compares the owner and deletes the key.
    AtomicCheck,
    /// `GET`, and then `DEL`.
    ReadThenDelete,
    /// `DEL` alone.
    Delete,
}

/// What a capture cannot show of a family.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Doubt {
    /// Threads wait within their process before they ask Redis.
    LocalQueue,
    /// Retries cannot be told from new requests, so every denied try is counted as one that gave up.
    Retries,
}

/// A distribution of durations.
#[derive(Debug, Clone, Copy, PartialEq, Serialize)]
pub struct Durations {
    /// Their number.
    pub count: u64,
    /// The mean.
    pub mean_ms: f64,
    /// The median.
    pub p50_ms: f64,
    /// The 99th percentile.
    pub p99_ms: f64,
    /// The longest.
    pub max_ms: f64,
}

/// The pauses between tries.
#[derive(Debug, Clone, Copy, PartialEq, Serialize)]
pub struct RetryDelay {
    /// The 10th percentile.
    pub p10_ms: f64,
    /// The median.
    pub p50_ms: f64,
    /// The 90th percentile.
    pub p90_ms: f64,
}

impl RetryDelay {
    /// Whether the pauses differ only as much as a timer does.
    pub fn is_fixed(&self) -> bool {
        self.p90_ms <= 1.5 * self.p10_ms
    }
}
