//! The logs that the protected resource keeps for the data checks: which operation changed what,
//! and in which order. The resource store is the Redis server that holds this resource. It gives
//! each access a sequence number.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use text::message::text;

use crate::event::{Nanos, OpId};

/// The stock of one item in one round of a flash sale, decremented under the lock. Each round
/// starts with a fresh stock.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Pool {
    /// Display name, such as `item 3, round 2`.
    pub name: String,
    /// Index of the lock key that protects it.
    pub key: u32,
    /// The initial stock.
    pub initial: i64,
    /// The final value of the stock counter.
    pub remaining: i64,
    /// Whether a request was rejected as sold out.
    pub exhausted: bool,
    /// The operation behind each logged decrement, in order and including duplicates.
    pub takings: Vec<OpId>,
    /// The operations whose write the resource acknowledged, filled in from the histories. A
    /// history does not record which pool a write went to, so the first pool of a key lists the
    /// writes to all pools of that key.
    #[serde(default)]
    pub acknowledged: Vec<OpId>,
    /// The order number of each entry in `takings`; empty if every entry is a separate order.
    #[serde(default)]
    pub orders: Vec<u64>,
    /// Time from the first read until the stock sold out, in nanoseconds on the resource store's
    /// clock; `None` if it never sold out.
    pub sold_out_after: Option<Nanos>,
}

/// The decisions of a rate limiter for one user.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Admissions {
    /// Display name, such as `user 3`.
    pub name: String,
    /// Index of the lock key that protects it.
    pub key: u32,
    /// The configured limit.
    pub rule: Rule,
    /// Whether the lock itself is the limiter: it is acquired for one window and never released.
    /// The check then uses acquisition times, and the timestamps are informational.
    #[serde(default)]
    pub lapse: bool,
    /// The admitted operations, unordered.
    pub admitted: Vec<Admitted>,
    /// Timestamps of the rejections, in microseconds on the resource store's clock.
    #[serde(default)]
    pub refused: Vec<u64>,
    /// Whether the resource store's clock moved backwards during the trial, which invalidates the
    /// timestamps.
    #[serde(default)]
    pub clock_set_back: bool,
}

/// An operation that a rate limiter admitted.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Admitted {
    /// The admitted operation.
    pub op: OpId,
    /// Time of the decision, in microseconds on the resource store's clock. It is read once, at the
    /// limit check, and reused for the write.
    pub stamp_us: u64,
}

/// A cached value and its rebuilds.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct CacheEntry {
    /// Display name, such as `entry 3`.
    pub name: String,
    /// Index of the lock key that protects it.
    pub key: u32,
    /// Every rebuild that started, unordered.
    pub rebuilds: Vec<Rebuild>,
}

/// One rebuild of a cached value.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Rebuild {
    /// The operation that rebuilt the value.
    pub op: OpId,
    /// Version of the value that was found expired; 0 if there was none yet.
    pub epoch: u64,
    /// The resource store's sequence number at the start of the rebuild.
    pub began: u64,
    /// The sequence number at which it was written or abandoned; `None` if no end was logged.
    pub ended: Option<u64>,
    /// Whether the rebuilt value was written.
    #[serde(default)]
    pub written: bool,
    /// Whether it overwrote a value newer than the one it was based on.
    #[serde(default)]
    pub overwrote: bool,
    /// How many readers had a cache miss on this version (`epoch`).
    pub missed: u64,
}

/// Rate limiting algorithm.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Algorithm {
    /// At most `limit` per window of the resource store's clock; windows start at multiples of their length.
    Fixed,
    /// At most `limit` in any half-open interval of one window's length.
    SlidingLog,
    /// A bucket of `limit` tokens, refilled at a constant rate over one window.
    TokenBucket,
}

/// The rate limit for each user.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Rule {
    /// The algorithm that enforces the limit.
    pub algorithm: Algorithm,
    /// Admissions per window.
    pub limit: u32,
    /// Length of the window in microseconds.
    pub window_us: u64,
}

impl std::fmt::Display for Rule {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let count = self.limit;
        let count_ms = self.window_us as f64 / 1e3;
        f.write_str(&match self.algorithm {
            Algorithm::Fixed => text!("limit-fixed-window", count, count_ms),
            Algorithm::SlidingLog => text!("limit-sliding-log", count, count_ms),
            Algorithm::TokenBucket => text!("limit-token-bucket", count, count_ms),
        })
    }
}

/// A series of serial numbers, each of which is allocated and then used.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Series {
    /// Display name, such as `series 3`.
    pub name: String,
    /// Index of the lock key that protects it.
    pub key: u32,
    /// The allocated numbers, in order of allocation. The first is 1.
    pub drawn: Vec<Numbered>,
    /// The used numbers, in order of use.
    pub issued: Vec<Numbered>,
}

/// A serial number and the operation that allocated or used it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Numbered {
    /// The number.
    pub number: u64,
    /// The operation.
    pub op: OpId,
}

/// A scheduled job that must run once per tick of its schedule.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Job {
    /// Display name, such as `job 3`.
    pub name: String,
    /// Index of the lock key that protects it.
    pub key: u32,
    /// Every run that started, in order.
    pub runs: Vec<Run>,
}

/// One run of a job.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Run {
    /// The tick (scheduled occurrence of the job) that it ran for.
    pub tick: u64,
    /// The operation that ran the job.
    pub op: OpId,
    /// The resource store's sequence number at the start of the run.
    pub begun: u64,
    /// The sequence number at which it took effect; `None` if it never did.
    pub ended: Option<u64>,
}

/// A set of orders that share a lock key, with the log of their state transitions.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct OrderFile {
    /// Display name, such as `file 3`.
    pub name: String,
    /// Index of the lock key that protects it.
    pub key: u32,
    /// State names by state number. A new order is in state 0.
    pub states: Vec<String>,
    /// Each transition, in order.
    pub transitions: Vec<Transition>,
}

/// One state transition of an order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Transition {
    /// The number of the order within its [`OrderFile`].
    pub order: u64,
    /// The state that the client read.
    pub from: u64,
    /// The state that it wrote.
    pub to: u64,
    /// The operation that made the transition.
    pub op: OpId,
}

/// An account whose balance is updated by read-modify-write.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Account {
    /// Display name, such as `account 3`.
    pub name: String,
    /// Index of the lock key that protects it.
    pub key: u32,
    /// The initial balance.
    pub initial: i64,
    /// The final balance.
    pub balance: i64,
    /// Each write of its balance, in order.
    pub moves: Vec<Move>,
}

/// One write of a balance. A transfer consists of two.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Move {
    /// The operation that wrote the balance.
    pub op: OpId,
    /// The balance that the client read.
    pub seen: i64,
    /// The balance that it wrote.
    pub left: i64,
}

/// A document with many readers and few writers.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Document {
    /// Display name, such as `document 3`.
    pub name: String,
    /// Index of the lock key that protects it.
    pub key: u32,
    /// Each revision, in the order in which they were written.
    pub revisions: Vec<Revision>,
    /// Read operations that saw the revision change between their first and last read.
    pub torn: Vec<OpId>,
}

/// One revision of a document. Its number is `seen + 1`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Revision {
    /// The operation that wrote the revision.
    pub op: OpId,
    /// The revision number that the writer read; 0 is the initial document.
    pub seen: u64,
}

/// The permits of one key.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct PermitPool {
    /// Index of the lock key.
    pub key: u32,
    /// The configured number of permits.
    pub limit: u32,
    /// The permits that could be acquired after the trial; `None` if they could not be counted.
    pub free: Option<u64>,
}
