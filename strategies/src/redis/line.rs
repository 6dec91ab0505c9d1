//! Commands and scripts shared by the locks that use a plain Redis key.

use std::borrow::Cow;
use std::time::Duration;

use crate::clock::Moment;
use crate::lock::{Extension, Lease, LockError};
use crate::probe::Probe;
use crate::redis::client::link::RedisLink;
use crate::redis::client::script::Script;

/// A borrowed connection, and the observer (`Probe`) that receives its events.
pub(crate) struct Line<'a> {
    pub(crate) link: &'a RedisLink,
    pub(crate) probe: &'a dyn Probe,
}

impl Line<'_> {
    /// Runs a script with the key and owner of `lease`. Returns `true` for 1 (done) and `false` for
    /// 0 (not the owner).
    pub(crate) async fn run(
        &self,
        script: &Script,
        lease: &Lease,
        rest: &[&str],
    ) -> Result<bool, LockError> {
        let owner = [&*lease.owner];
        let arguments =
            if rest.is_empty() { Cow::from(&owner) } else { [&owner, rest].concat().into() };
        self.ask(script, &lease.key, &arguments).await
    }

    /// Runs a script on `key`, and returns its reply of 1 or 0 as a `bool`.
    pub(crate) async fn ask(
        &self,
        script: &Script,
        key: &str,
        arguments: &[&str],
    ) -> Result<bool, LockError> {
        let reloaded = || self.probe.script_reloaded();
        let answer = self.link.run(script, &[key], arguments, reloaded).await?;
        self.parse_bool(&answer)
    }

    /// Sends a command, and returns its reply of 1 or 0 as a `bool`.
    pub(crate) async fn done(&self, command: &redis::Cmd) -> Result<bool, LockError> {
        let answer = self.link.query(command).await?;
        self.parse_bool(&answer)
    }

    /// Sends a `SET`, and returns `true` for OK and `false` for nil.
    pub(crate) async fn set(&self, command: &redis::Cmd) -> Result<bool, LockError> {
        match self.link.query(command).await? {
            redis::Value::Okay => Ok(true),
            redis::Value::Nil => Ok(false),
            answer => Err(self.link.unexpected(&answer)),
        }
    }

    fn parse_bool(&self, answer: &redis::Value) -> Result<bool, LockError> {
        match answer {
            redis::Value::Int(0) => Ok(false),
            redis::Value::Int(1) => Ok(true),
            answer => Err(self.link.unexpected(answer)),
        }
    }
}

/// Deletes the lock and returns 1 if the owner matches, otherwise 0.
const COMPARE_AND_DELETE: &str =
    "if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end return 0";

/// The release script of most locks.
pub(crate) fn compare_and_delete() -> Script {
    Script::new(COMPARE_AND_DELETE)
}

/// Resets the TTL and returns 1 if the owner matches, otherwise 0.
const COMPARE_AND_EXPIRE: &str = "if redis.call('GET', KEYS[1]) == ARGV[1] then \
     return redis.call('PEXPIRE', KEYS[1], ARGV[2]) end return 0";

/// The extend script of most locks.
pub(crate) fn compare_and_expire() -> Script {
    Script::new(COMPARE_AND_EXPIRE)
}

/// Extends `lease` to `ttl` from now with `script`, which must be [`compare_and_expire`].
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

/// `ttl` in milliseconds, rounded up so that the lock does not expire on the server before the
/// holder expects it.
pub(crate) fn millis(ttl: Duration) -> u64 {
    u64::try_from(ttl.as_nanos().div_ceil(1_000_000)).unwrap_or(u64::MAX)
}
