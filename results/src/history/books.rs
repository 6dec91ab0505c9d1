//! The books that a register keeps for the oracle: who did what to it, in the order in which it happened.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::history::event::{Nanos, OpId};

/// A number of things drawn from under the lock: the stock of one item in one round.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Pool {
    /// For humans: `item 3, round 2`.
    pub name: String,
    /// Index of the lock key that protects it.
    pub key: u32,
    /// How many there were.
    pub initial: i64,
    /// What the register says is left.
    pub remaining: i64,
    /// Whether somebody was turned away because it seemed empty.
    pub exhausted: bool,
    /// Each taking that the register holds, in order, with repetitions as they are.
    pub takings: Vec<OpId>,
    /// Takings that callers were told had succeeded: operations with a write that the register confirmed (from the
    /// histories). Which pool a write went to is not recorded, so those of all pools of a key stand at its first.
    #[serde(default)]
    pub acknowledged: Vec<OpId>,
    /// Number of the order behind each of the takings, in the same order; empty where every taking is an order of its own.
    #[serde(default)]
    pub orders: Vec<u64>,
    /// First look to sold out, in nanoseconds of the witness's clock; `None` if it never sold out.
    pub sold_out_after: Option<Nanos>,
}

/// What a limiter decided about one user.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Admissions {
    /// For humans: `user 3`.
    pub name: String,
    /// Index of the lock key that protects it.
    pub key: u32,
    /// What it allows.
    pub rule: Rule,
    /// Whether the lock itself is the limit: granted for one window and never given back. Then the times of grants
    /// decide, and stamps are for humans.
    #[serde(default)]
    pub lapse: bool,
    /// Everybody who was let in, in no order.
    pub admitted: Vec<Admitted>,
    /// Stamps of the decisions that turned somebody away, microseconds of the witness's clock.
    #[serde(default)]
    pub refused: Vec<u64>,
    /// Whether the witness's clock ran backwards meanwhile: then stamps prove nothing.
    #[serde(default)]
    pub clock_set_back: bool,
}

/// One operation that a limiter let in.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Admitted {
    /// Whose.
    pub op: OpId,
    /// When that was decided, microseconds of the witness's clock: taken once, and carried from the check to the act.
    pub stamp_us: u64,
}

/// A cached value and everybody who rebuilt it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct CacheEntry {
    /// For humans: `entry 3`.
    pub name: String,
    /// Index of the lock key that protects it.
    pub key: u32,
    /// Every rebuild that began, in no order.
    pub rebuilds: Vec<Rebuild>,
}

/// One rebuild of a cached value.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Rebuild {
    /// Whose.
    pub op: OpId,
    /// Version of the value that was found expired; 0 if there was none yet.
    pub epoch: u64,
    /// Sequence number of the witness when it began.
    pub began: u64,
    /// Sequence number when it was written or given up; `None` if nothing was heard of it.
    pub ended: Option<u64>,
    /// Whether it was written.
    #[serde(default)]
    pub written: bool,
    /// Whether it was written over a value that was newer than what it was made from.
    #[serde(default)]
    pub overwrote: bool,
    /// How many readers missed this epoch.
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

/// What a limiter allows each of its users.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Rule {
    /// How it counts.
    pub algorithm: Algorithm,
    /// How many.
    pub limit: u32,
    /// In which time, microseconds.
    pub window_us: u64,
}

impl std::fmt::Display for Rule {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let name = match self.algorithm {
            Algorithm::Fixed => "in a fixed window of",
            Algorithm::SlidingLog => "in any",
            Algorithm::TokenBucket => "tokens, refilled in",
        };
        write!(f, "{} {name} {} ms", self.limit, self.window_us as f64 / 1e3)
    }
}

/// A series of numbers that are drawn one after the other, and used.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Series {
    /// For humans: `series 3`.
    pub name: String,
    /// Index of the lock key that protects it.
    pub key: u32,
    /// Each number that was drawn, in order; the first is 1.
    pub drawn: Vec<Numbered>,
    /// Each number that was used, in order.
    pub issued: Vec<Numbered>,
}

/// A number and the operation that drew or used it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Numbered {
    /// The number.
    pub number: u64,
    /// Whose.
    pub op: OpId,
}

/// A job that is to run once per tick.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Job {
    /// For humans: `job 3`.
    pub name: String,
    /// Index of the lock key that protects it.
    pub key: u32,
    /// Each run that began, in order.
    pub runs: Vec<Run>,
}

/// One run of a job.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Run {
    /// For which tick.
    pub tick: u64,
    /// Whose.
    pub op: OpId,
    /// Sequence number of the step with which it began.
    pub begun: u64,
    /// Sequence number of the step with which it took effect; `None` if it never did.
    pub ended: Option<u64>,
}

/// A file of orders, each of which goes from state to state.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct OrderFile {
    /// For humans: `file 3`.
    pub name: String,
    /// Index of the lock key that protects it.
    pub key: u32,
    /// What the states are called, by their number; 0 is that of a new order.
    pub states: Vec<String>,
    /// Each transition, in order.
    pub transitions: Vec<Transition>,
}

/// One step of an order from one state to another.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Transition {
    /// Which order of the file.
    pub order: u64,
    /// The state that the caller had read.
    pub from: u64,
    /// The state that it wrote.
    pub to: u64,
    /// Whose.
    pub op: OpId,
}

/// An account whose balance is read and written anew.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Account {
    /// For humans: `account 3`.
    pub name: String,
    /// Index of the lock key that protects it.
    pub key: u32,
    /// Its balance at the beginning.
    pub initial: i64,
    /// Its balance after everything had come to rest.
    pub balance: i64,
    /// Each write of its balance, in order.
    pub moves: Vec<Move>,
}

/// One write of a balance: half a transfer.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Move {
    /// Whose.
    pub op: OpId,
    /// The balance that the caller had read.
    pub seen: i64,
    /// The balance that it wrote.
    pub left: i64,
}

/// A document that is read by many and written anew by a few.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Document {
    /// For humans: `document 3`.
    pub name: String,
    /// Index of the lock key that protects it.
    pub key: u32,
    /// Each revision, in the order in which they were written.
    pub revisions: Vec<Revision>,
    /// Readers who found another revision at the end than at the beginning.
    pub torn: Vec<OpId>,
}

/// One revision of a document. It has the number of the one that it was made from, and one more.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Revision {
    /// Whose.
    pub op: OpId,
    /// Number of the revision that its writer had read; 0 is the document as it was laid out.
    pub seen: u64,
}

/// The permits of one key.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct PermitPool {
    /// Index of the lock key.
    pub key: u32,
    /// How many there are.
    pub limit: u32,
    /// How many could be had after everything had come to rest; `None` if nobody could count them.
    pub free: Option<u64>,
}
