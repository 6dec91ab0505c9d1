//! The resource that a lock protects (the "register"), and the steps that access it. It is
//! deliberately unsafe under concurrent access. It lives in the resource store (the "witness"), a
//! Redis server that is separate from the lock's server. A resource in SQL uses
//! `session::transaction` instead.
//!
//! A step is a small Lua script. The resource store runs it atomically and gives it the next
//! sequence number, so sequence numbers order all steps of a trial independently of client clocks.
//!
//! A workload builds each [`Step`] from fragments, and its session runs it through a [`Register`]
//! and records the [`Answer`]. The [`Guard`](guard::Guard) determines which steps a workload uses,
//! and whether they carry a [`Fence`]. `ledger` loads the steps before a trial, and reads and
//! deletes their keys after it.

pub(crate) mod certainty;
pub mod guard;
pub(crate) mod ledger;

use std::rc::Rc;
use std::slice::Chunks;

use redis::{FromRedisValue, Pipeline, Value};
use strategies::lock::{Certainty, LockError};
use strategies::net::ceiling::batch_size;
use strategies::redis::client::link::{RedisLink, Transport};
use strategies::redis::client::script::Script;
use strategies::sql::session::SqlError;
use strategies::strategy::ServerAddress;

/// The commands that every resource needs, to run steps, track operations in the critical section
/// and clean up. `SCRIPT|LOAD` is a command with its subcommand.
pub const COMMANDS: &[&str] =
    &["EVALSHA", "EVAL", "SCRIPT|LOAD", "INCR", "SADD", "SREM", "SCARD", "UNLINK"];

/// Additional commands for a resource that logs its operations in Redis lists.
pub const BOOK_COMMANDS: &[&str] = &["RPUSH", "LRANGE"];

/// Additional commands for a resource that checks fencing tokens.
pub const FENCE_COMMANDS: &[&str] = &["GET", "SET"];

/// The most commands in one pipeline. Each pipeline has its own timeout.
const MAX_PIPELINE: usize = 64;

/// The location of a trial's resource: the resource store, and a prefix unique to the trial.
#[derive(Debug, Clone)]
pub struct RegisterSetup {
    /// The address of the resource store.
    pub witness: ServerAddress,
    /// Prefix of every resource key of this trial.
    pub prefix: String,
}

/// A failure to run a step on the resource. A rejection by fencing or compare-and-set is a normal
/// reply, not an error.
#[derive(Debug, Clone, thiserror::Error)]
#[error("the resource store (witness) failed: {0}")]
pub struct RegisterError(pub(crate) LockError);

impl From<SqlError> for RegisterError {
    fn from(error: SqlError) -> Self {
        Self(error.error)
    }
}

impl RegisterError {
    /// The error of the store's client.
    pub const fn of_client(&self) -> &LockError {
        &self.0
    }

    /// Whether the step may have had an effect. When in doubt, `Unknown`.
    pub const fn certainty(&self) -> Certainty {
        self.0.certainty()
    }

    /// A short name of the error class, for counting. It is distinct from the lock error classes.
    pub const fn class(&self) -> &'static str {
        match self.0 {
            LockError::Unreachable { .. } => "register-unreachable",
            LockError::Lost { .. } => "register-lost",
            LockError::Refused { .. } | LockError::Deadlock { .. } => "register-refused",
            _ => "register-unexpected",
        }
    }
}

/// One step on the resource: a script whose first key is the prefix, and which returns an
/// [`Answer`].
#[derive(Debug)]
pub struct Step {
    script: Script,
}

impl Step {
    /// Builds a step from script fragments, which may use `P` (prefix), `seq` (the number of this
    /// step), `now()` (microseconds on the resource store's clock), `arg(n)` (the n-th argument as
    /// a number) and `stored(key, initial)` (the number at `key`, and whether this step has just
    /// initialized it).
    ///
    /// The script ends with `return answer(applied, left, others, value, round)`. Its text is never
    /// freed, so create each step once per process.
    pub fn new(pieces: &[&str]) -> Self {
        let source: &'static str =
            Box::leak((PROLOGUE.to_owned() + &pieces.concat()).into_boxed_str());
        Self { script: Script::new(source) }
    }

    /// Builds a step that reads or writes the protected data, guarded by the access's fencing token
    /// if it has one. If the resource has already seen a higher token, the access is rejected: the
    /// step only calls `leave()`, which removes the operation from the store's record of who is in
    /// the critical section. Otherwise the token is recorded as the highest seen.
    ///
    /// `helpers` is the script fragment that defines `leave()`, and `pieces` are the remaining
    /// fragments, as in [`Step::new`].
    pub fn fenced(helpers: &str, pieces: &[&str]) -> Self {
        Self::new(&[&[helpers, FENCE], pieces].concat())
    }
}

/// The fencing token of one access, and the lock that issued it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Fence {
    /// The key of the lock.
    pub key: u32,
    /// The fencing token that the lock issued with the lease.
    pub token: u64,
}

const PROLOGUE: &str = r"
local P = KEYS[1]
local seq = redis.call('INCR', P .. ':seq')
local function arg(n) return tonumber(ARGV[n]) end
local function now()
  local time = redis.call('TIME')
  return string.format('%.0f', time[1] * 1000000 + time[2])
end
local function stored(key, initial)
  local value = redis.call('GET', key)
  if value then return tonumber(value), false end
  if not redis.call('GET', P .. ':open') then
    error(redis.error_reply('NORESOURCE the resource of this trial was deleted or evicted'))
  end
  redis.call('SET', key, initial)
  return initial, true
end
local function answer(applied, left, others, value, round)
  return {seq, applied and 1 or 0, left and 1 or 0, others, value, round, 0}
end
";

/// The script fragment that rejects a stale fencing token. The token is the last argument. It is
/// compared as a number, which is exact up to 2^53.
const FENCE: &str = r"
if KEYS[2] then
  local token = ARGV[#ARGV]
  if tonumber(token) < tonumber(redis.call('GET', KEYS[2]) or '0') then
    leave()
    return {seq, 0, 1, 0, 0, 0, 1}
  end
  redis.call('SET', KEYS[2], token)
end
";

/// The result of a step.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Answer {
    /// The sequence number of the step on this resource.
    pub seq: u64,
    /// Whether the step took effect; false if, for example, compare-and-set rejected its write.
    pub applied: bool,
    /// Whether the step left the critical section.
    pub left: bool,
    /// The number of other operations in the critical section.
    pub others: u64,
    /// The value that was read or written.
    pub value: i64,
    /// A second, workload-specific result, such as the round of a sale, an order number or a
    /// timestamp.
    pub round: i64,
    /// Whether the resource rejected the access because it has seen a higher token.
    pub stale: bool,
}

/// A client for the resource; clones share one connection.
#[derive(Debug, Clone)]
pub struct Register {
    link: Rc<RedisLink>,
    prefix: Rc<str>,
    /// Commands per pipeline.
    batch: usize,
}

impl Register {
    /// The connection settings for the resource store.
    pub fn transport() -> Transport {
        Transport::default()
    }

    /// Connects to the resource store.
    pub async fn connect(setup: &RegisterSetup) -> Result<Self, RegisterError> {
        let link = RedisLink::open(&setup.witness, Self::transport()).await;
        let link = Rc::new(link.map_err(RegisterError)?);
        Ok(Self {
            link,
            prefix: setup.prefix.as_str().into(),
            batch: batch_size(&setup.witness, MAX_PIPELINE),
        })
    }

    /// Prefix of every key.
    pub fn prefix(&self) -> &str {
        &self.prefix
    }

    /// Splits `items` into pipelines, given the number of `commands` per item.
    pub(crate) fn batches<'a, T>(&self, items: &'a [T], commands: usize) -> Chunks<'a, T> {
        items.chunks((self.batch / commands).max(1))
    }

    /// Loads `step` into the resource store, so that its first use is no slower than later ones.
    pub async fn load(&self, step: &Step) -> Result<(), RegisterError> {
        self.link.load(&step.script).await.map_err(RegisterError)
    }

    /// Runs `step` for the operation `op`. The script receives `op` as `ARGV[1]`, then `args`, then
    /// the token of `fence`, if any. Calls `reloaded` if the resource store no longer had the
    /// script cached.
    pub async fn take(
        &self,
        step: &Step,
        (op, args): (u64, &[i64]),
        fence: Option<Fence>,
        reloaded: impl FnOnce(),
    ) -> Result<Answer, RegisterError> {
        let mut texts = Vec::with_capacity(args.len() + 2);
        texts.push(op.to_string());
        texts.extend(args.iter().map(i64::to_string));
        texts.extend(fence.map(|fence| fence.token.to_string()));
        let texts: Vec<&str> = texts.iter().map(String::as_str).collect();

        // `KEYS[2]` exists only with a fence, and holds the highest token seen.
        let fence_key = fence.map(|fence| format!("{}:fence:{}", self.prefix, fence.key));
        let keys: Vec<&str> = [&*self.prefix].into_iter().chain(fence_key.as_deref()).collect();

        let reply = self.link.run(&step.script, &keys, &texts, reloaded).await;
        self.answer(&reply.map_err(RegisterError)?)
    }

    fn answer(&self, reply: &Value) -> Result<Answer, RegisterError> {
        let numbers = Vec::<i64>::from_redis_value_ref(reply).unwrap_or_default();
        let [seq, applied, left, others, value, round, stale] = numbers[..] else {
            return Err(RegisterError(self.link.unexpected(reply)));
        };
        Ok(Answer {
            seq: seq.unsigned_abs(),
            applied: applied == 1,
            left: left == 1,
            others: others.unsigned_abs(),
            value,
            round,
            stale: stale == 1,
        })
    }

    /// Runs several commands in one round trip.
    pub async fn query<T: FromRedisValue>(&self, pipeline: &Pipeline) -> Result<T, RegisterError> {
        self.link.pipeline(pipeline).await.map_err(RegisterError)
    }

    /// Converts a reply from [`Register::query`] to the expected type.
    pub fn read<T: FromRedisValue>(&self, value: &Value) -> Result<T, RegisterError> {
        T::from_redis_value_ref(value).map_err(|_| RegisterError(self.link.unexpected(value)))
    }
}
