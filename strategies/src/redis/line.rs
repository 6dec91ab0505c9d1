//! One round trip of a lock that keeps a key of its own on a Redis server, and the scripts that such locks share.

use std::time::Duration;

use crate::clock::Moment;
use crate::lock::{Extension, Lease, LockError};
use crate::probe::Probe;
use crate::redis::client::link::RedisLink;
use crate::redis::client::script::Script;

/// A connection for the next commands, and who hears of them.
pub(crate) struct Line<'a> {
    pub(crate) link: &'a RedisLink,
    pub(crate) probe: &'a dyn Probe,
}

impl Line<'_> {
    /// Runs a script that answers 1 for done and 0 for "not ours".
    pub(crate) async fn run(
        &self,
        script: &Script,
        lease: &Lease,
        rest: &[&str],
    ) -> Result<bool, LockError> {
        self.ask(script, &lease.key, &[&[&*lease.owner], rest].concat()).await
    }

    /// Runs a script on `key` that answers 1 or 0.
    pub(crate) async fn ask(
        &self,
        script: &Script,
        key: &str,
        arguments: &[&str],
    ) -> Result<bool, LockError> {
        let reloaded = || self.probe.script_reloaded();
        let answer = self.link.run(script, &[key], arguments, reloaded).await?;
        self.yes(&answer)
    }

    /// Sends a command that answers 1 or 0.
    pub(crate) async fn done(&self, command: &redis::Cmd) -> Result<bool, LockError> {
        let answer = self.link.query(command).await?;
        self.yes(&answer)
    }

    /// Sends a SET that answers OK or nil.
    pub(crate) async fn set(&self, command: &redis::Cmd) -> Result<bool, LockError> {
        match self.link.query(command).await? {
            redis::Value::Okay => Ok(true),
            redis::Value::Nil => Ok(false),
            answer => Err(self.link.unexpected(&answer)),
        }
    }

    fn yes(&self, answer: &redis::Value) -> Result<bool, LockError> {
        match answer {
            redis::Value::Int(0) => Ok(false),
            redis::Value::Int(1) => Ok(true),
            answer => Err(self.link.unexpected(answer)),
        }
    }
}

/// Deletes the lock if it is ours: 1, or 0.
const COMPARE_AND_DELETE: &str =
    "if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end return 0";

/// The script by which most locks are given back.
pub(crate) fn compare_and_delete() -> Script {
    Script::new(COMPARE_AND_DELETE)
}

/// Gives the lock a new time to live if it is ours: 1, or 0.
const COMPARE_AND_EXPIRE: &str = "if redis.call('GET', KEYS[1]) == ARGV[1] then \
     return redis.call('PEXPIRE', KEYS[1], ARGV[2]) end return 0";

/// The script by which most locks are held longer.
pub(crate) fn compare_and_expire() -> Script {
    Script::new(COMPARE_AND_EXPIRE)
}

/// Makes the lease last `ttl` from now by `script`, which is that of [`compare_and_expire`].
pub(crate) async fn extend(
    line: &Line<'_>,
    script: &Script,
    lease: &mut Lease,
    ttl: Duration,
) -> Result<Extension, LockError> {
    let sent = Moment::now();
    let milliseconds = millis(ttl).to_string();
    if !line.run(script, lease, &[&milliseconds]).await? {
        return Ok(Extension::Gone);
    }
    lease.valid_until = sent + ttl;
    Ok(Extension::Extended)
}

/// The length of a lease in milliseconds, rounded up: the server must not forget it before the holder does.
pub(crate) fn millis(ttl: Duration) -> u64 {
    u64::try_from(ttl.as_nanos().div_ceil(1_000_000)).unwrap_or(u64::MAX)
}
