//! What a step means: the name and the effect of a request, and the outcome of a reply.
//!
//! Whoever records a step states its meaning, from what it has decoded. Reports then need not parse
//! the text that they show.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The Redis commands that only read.
#[rustfmt::skip]
const READS: &[&str] = &[
    "BITCOUNT", "EXISTS", "GET", "GETBIT", "HEXISTS", "HGET", "HGETALL", "HKEYS", "HLEN", "HMGET", "HVALS",
    "KEYS", "LINDEX", "LLEN", "LRANGE", "MGET", "PTTL", "SCAN", "SCARD", "SISMEMBER", "SMEMBERS", "STRLEN",
    "TIME", "TTL", "TYPE", "XLEN", "XPENDING", "XRANGE", "ZCARD", "ZCOUNT", "ZRANGE", "ZRANGEBYSCORE",
    "ZRANK", "ZSCORE",
];

/// The Redis commands that access no data.
#[rustfmt::skip]
const NEUTRAL: &[&str] = &[
    "DISCARD", "MULTI", "PSUBSCRIBE", "PUBLISH", "PUNSUBSCRIBE", "SCRIPT", "SSUBSCRIBE", "SUBSCRIBE",
    "SUNSUBSCRIBE", "UNSUBSCRIBE", "UNWATCH", "WAIT", "WATCH",
];

/// The Redis commands with which a consumer waits for work.
#[rustfmt::skip]
const POLLS: &[&str] = &[
    "BLMOVE", "BLPOP", "BRPOP", "BRPOPLPUSH", "BZPOPMAX", "BZPOPMIN", "XAUTOCLAIM", "XREAD", "XREADGROUP",
];

/// The Redis commands that run a script or a function.
pub const SCRIPTS: &[&str] = &["EVAL", "EVALSHA", "FCALL"];

/// The Redis commands that reply with the number of their changes.
#[rustfmt::skip]
const COUNTED: &[&str] = &[
    "SETNX", "HSETNX", "DEL", "UNLINK", "EXPIRE", "PEXPIRE", "HDEL", "ZREM", "SREM", "ZREMRANGEBYSCORE",
];

/// What a request does to the data of its server.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[schemars(rename = "AuditStepEffect")]
pub enum Access {
    /// It accesses no data.
    Neutral,
    /// It only reads.
    Read,
    /// It waits for work, and takes it.
    Poll,
    /// It runs a script or a routine, or asks for a lock, so it may have changed something.
    Opaque,
    /// It changes data.
    Write,
    /// It commits or rolls back.
    EndsTransaction,
    /// Only its size is known. A reply can be undecoded too.
    Undecoded,
}

/// How a server or a lock has answered.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[schemars(rename = "AuditStepOutcome")]
pub enum Answered {
    /// With `OK` or 1, or by granting the lock.
    Success,
    /// In a way that proves that nothing has changed.
    NoEffect,
    /// With an error.
    Error,
    /// With any other value.
    #[default]
    Value,
}

/// The reply with which a Redis command says that it has changed nothing.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SignOfNoEffect {
    /// A null reply.
    Nil,
    /// The number 0.
    Zero,
}

/// The meaning of a step. Each part is missing where it does not apply, and in runs of 0.4.0 and
/// earlier.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Meaning {
    /// The name of a command or a call, such as `SET` or `acquire`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub command: Option<String>,
    /// What a request does.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub effect: Option<Access>,
    /// What a reply or a return says.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub outcome: Option<Answered>,
    /// Whether the key of a state expires.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub has_ttl: Option<bool>,
}

impl Access {
    /// That of the Redis command `name`, which is in upper case.
    pub fn of_redis(name: &str) -> Self {
        match name {
            _ if READS.contains(&name) => Self::Read,
            _ if NEUTRAL.contains(&name) => Self::Neutral,
            _ if POLLS.contains(&name) => Self::Poll,
            _ if SCRIPTS.contains(&name) => Self::Opaque,
            _ => Self::Write,
        }
    }
}

impl SignOfNoEffect {
    /// That of the Redis command `name`, if it has one. With `GET`, a `SET` replies with the old
    /// value instead.
    pub fn of_redis(name: &str, has_get_option: bool) -> Option<Self> {
        if COUNTED.contains(&name) {
            return Some(Self::Zero);
        }
        (name == "SET" && !has_get_option || POLLS.contains(&name)).then_some(Self::Nil)
    }
}

impl Meaning {
    /// A request with this `command` and `effect`.
    pub fn of_request(command: &str, effect: Access) -> Self {
        Self { command: Some(command.to_owned()), effect: Some(effect), ..Self::default() }
    }

    /// A reply or a return with this `outcome`.
    pub fn of_answer(outcome: Answered) -> Self {
        Self { outcome: Some(outcome), ..Self::default() }
    }
}
