//! The locks that a capture of Redis shows.

use serde::{Deserialize, Serialize};
use text::message::text;

/// Fewer requests that gave up may be miscounted, and do not show the acquire timeout.
const GAVE_UP_MIN: u64 = 3;
/// A key that is held for this share of the time is contended at a few times the load.
const BUSY_MIN: f64 = 0.05;

/// The locks of a capture.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct Profile {
    /// The files, as they were named.
    pub files: Vec<String>,
    /// The time from the first command to the last, without the gaps between captures.
    pub seconds: f64,
    /// The commands of all clients and scripts.
    pub commands: u64,
    /// The lines that are not a whole command.
    pub unreadable_lines: u64,
    /// The scripts of Redisson's read-write lock, which is not followed.
    pub read_write_lock_scripts: u64,
    /// The scripts of a capture that lacks all their commands, so that their locks are not seen.
    pub scripts_without_commands: u64,
    /// The most contended first, and those without a hold last.
    pub families: Vec<LockFamily>,
    /// The families whose locks one caller holds together, the most frequent first.
    pub nestings: Vec<Nesting>,
}

/// Locks of one family that are taken during a hold of another, or of the same.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct Nesting {
    /// The family whose lock is held first.
    pub outer: String,
    /// The other family.
    pub inner: String,
    /// The requests for an inner lock. For a [`NestedBy::Trace`], this is an estimate.
    pub requests: u64,
    /// Their number for each hold of an outer lock.
    pub per_hold: f64,
    /// How that is known.
    pub by: NestedBy,
}

/// What shows that one lock is inside another.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum NestedBy {
    /// The holder of the outer lock asks for the inner one.
    Owner,
    /// One call takes both or neither.
    Call,
    /// Only their times, so it is unknown which hold each belongs to.
    Trace,
}

impl Profile {
    /// The families that make up its service: the contended ones, and those that nest with them. Without
    /// any contention, the first counts as contended.
    pub fn service(&self) -> Vec<&LockFamily> {
        let locks = || self.families.iter().filter(|it| it.hold.is_some());
        let may_limit = |(index, it): &(usize, &LockFamily)| {
            *index == 0 || it.waited + it.gave_up > 0 || it.hottest_key_busy >= Some(BUSY_MIN)
        };
        let mut names: Vec<_> = locks().enumerate().filter(may_limit).map(|it| &it.1.key).collect();
        let is_open = |it: &&Nesting, names: &[&String]| {
            names.contains(&&it.outer) != names.contains(&&it.inner)
        };
        while let Some(nesting) = self.nestings.iter().find(|it| is_open(it, &names)) {
            names.extend([&nesting.outer, &nesting.inner]);
        }
        locks().filter(|it| names.contains(&&it.key)).collect()
    }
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
    /// How its reading was tested.
    pub check: Check,
}

impl LockFamily {
    /// The acquire timeout, if enough requests gave up to show it.
    pub fn patience_ms(&self) -> Option<f64> {
        (self.gave_up >= GAVE_UP_MIN).then_some(self.longest_wait_ms)
    }

    /// The lease, unless it is renewed.
    pub fn fixed_lease_ms(&self) -> Option<i64> {
        self.lease_ms.filter(|_| !self.is_renewed)
    }

    /// Why its figures support no answer, if they do not.
    pub fn misreading(&self) -> Option<Misreading> {
        Some(Misreading { doubt: self.doubt?, check: self.check.clone() })
    }
}

/// The tests of the reading of a family.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Check {
    /// The commands and scripts on its keys.
    pub calls: u64,
    /// Those that a lock with one holder does not explain.
    pub unexplained: u64,
    /// The names of the commands of one such call.
    pub example: Option<String>,
    /// Its offline replay; `None` if no request tried twice.
    pub replay: Option<Comparison>,
}

/// The same requests in a capture and in its offline replay.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Comparison {
    /// Their number.
    pub requests: u64,
    /// As Redis saw them.
    pub captured: Contention,
    /// With the retry delay and the timeout that were read.
    pub replayed: Contention,
}

/// What requests suffered from each other.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Contention {
    /// The mean wait of those that got the lock.
    pub mean_wait_us: u64,
    /// Those that did not.
    pub gave_up: u64,
}

/// Why the requests that were read from a capture may not be those of its clients.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Misreading {
    /// The kind.
    pub doubt: Doubt,
    /// The evidence.
    pub check: Check,
}

impl Misreading {
    /// A clause that explains it.
    pub fn message(&self) -> String {
        let Check { calls: count_calls, unexplained: count, example, replay } = &self.check;
        match (self.doubt, replay) {
            (Doubt::LocalQueue, _) => text!("capture-local-queue"),
            (Doubt::Nesting, _) => text!("capture-nesting"),
            (Doubt::AllOrNone, _) => text!("capture-all-or-none"),
            (Doubt::Retries, _) => text!("capture-retries"),
            (Doubt::Mismatch, Some(Comparison { requests, captured, replayed })) => {
                let millis = |it: &Contention| (it.mean_wait_us as f64 / 100.0).round() / 10.0;
                text!(
                    "capture-mismatch",
                    count = requests,
                    count_ms = millis(captured),
                    count_gave_up = captured.gave_up,
                    count_replayed_ms = millis(replayed),
                    count_replayed = replayed.gave_up
                )
            }
            (Doubt::Unexplained | Doubt::Mismatch, _) => {
                let example = example.as_deref().unwrap_or_default();
                text!("capture-unexplained", count, count_calls, example)
            }
        }
    }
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
    /// Any other lock that creates a key if it is absent.
    SetNx,
}

/// How a lock is released.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum ReleaseBy {
    /// One script, command or transaction compares the owner and deletes the key.
    AtomicCheck,
    /// `GET`, and then `DEL`.
    ReadThenDelete,
    /// `DEL` alone.
    Delete,
}

/// What a capture cannot show of a family.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Doubt {
    /// Threads wait within their process before they ask Redis.
    LocalQueue,
    /// Retries cannot be told from new requests, so every denied try is counted as one that gave up.
    Retries,
    /// Too many calls on its keys are not those of a lock with one holder.
    Unexplained,
    /// No way of waiting reproduces its waits and the requests that gave up.
    Mismatch,
    /// Its locks are taken inside others, but owners do not tell inside which.
    Nesting,
    /// One call takes several locks or none, while a replay holds the first as it waits for the next.
    AllOrNone,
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
    /// How they grow within a request, if they do.
    pub back_off: Option<BackOff>,
}

/// Pauses that grow by a factor.
#[derive(Debug, Clone, Copy, PartialEq, Serialize)]
pub struct BackOff {
    /// The first.
    pub from_ms: f64,
    /// The longest.
    pub to_ms: f64,
    /// The ratio of one to the last.
    pub factor: f64,
}

impl RetryDelay {
    /// Whether it and `other` are of one kind, and differ only as much as two samples of one client do.
    pub fn is_like(&self, other: &Self) -> bool {
        let kind = |it: &Self| (it.is_fixed(), !it.is_fixed() && it.back_off.is_some());
        kind(self) == kind(other) && (self.p50_ms - other.p50_ms).abs() <= 0.1 * self.p50_ms
    }

    /// Whether the pauses differ only as much as a timer does.
    pub fn is_fixed(&self) -> bool {
        self.p90_ms <= 1.5 * self.p10_ms
    }

    /// The pause after this many `retries`. A random one lies at this `share` of its range.
    pub fn pause_ms(&self, retries: i32, share: f64) -> f64 {
        match self.back_off {
            _ if self.is_fixed() => self.p50_ms,
            Some(BackOff { from_ms, to_ms, factor }) => to_ms.min(from_ms * factor.powi(retries)),
            // A tenth of a uniform distribution lies beyond each of the two percentiles.
            None => self.p10_ms + (self.p90_ms - self.p10_ms) * (share - 0.1) / 0.8,
        }
    }
}
