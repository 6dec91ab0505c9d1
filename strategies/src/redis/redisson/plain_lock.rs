//! Redisson's basic re-entrant lock, used alone or as one node of a multi-lock.

use super::call::Call;
use super::hash_lock::{AcquireArgs, Answer, NotifyingRelease, ReleaseArgs, Waiting, Wire, taken};
use super::names;
use crate::lock::{LockError, Release};
use crate::redis::client::script::Script;

/// Acquires or re-enters the lock and returns nil, or returns the holder's TTL in milliseconds.
const TAKE: &str = "if redis.call('EXISTS', KEYS[1]) == 0 or redis.call('HEXISTS', KEYS[1], ARGV[2]) == 1 then \
     redis.call('HINCRBY', KEYS[1], ARGV[2], 1) \
     redis.call('PEXPIRE', KEYS[1], ARGV[1]) \
     return nil end \
     return redis.call('PTTL', KEYS[1])";

/// A lock stored as a hash of owner to hold count.
#[derive(Clone)]
pub(crate) struct PlainLock {
    take: Script,
    release: NotifyingRelease,
}

impl PlainLock {
    pub(crate) fn new() -> Self {
        Self { take: Script::new(TAKE), release: NotifyingRelease::new() }
    }
}

impl Wire for PlainLock {
    fn waiting(&self, key: &str, _owner: &str) -> Waiting {
        Waiting::Message(names::channel(key))
    }

    async fn take(&self, call: &Call<'_>, args: &AcquireArgs) -> Result<Answer, LockError> {
        let arguments = [&*args.milliseconds(), &*args.owner];
        match call.run(&self.take, &[&args.key], &arguments).await? {
            redis::Value::Nil => Ok(Answer::Granted { token: None }),
            answer => taken(call, &answer),
        }
    }

    async fn release(&self, call: &Call<'_>, args: &ReleaseArgs<'_>) -> Result<Release, LockError> {
        self.release.send(call, args).await
    }
}
