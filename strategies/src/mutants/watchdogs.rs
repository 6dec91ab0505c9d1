//! Locks whose watchdog renewals have no effect.

use crate::lock::{LockError, Release};
use crate::mutants::mutant::{Mutant, PAGE};
use crate::redis::client::script::Script;
use crate::redis::redisson::call::Call;
use crate::redis::redisson::hash_lock::{AcquireArgs, Answer, ReleaseArgs, Waiting, Wire, taken};
use crate::redis::redisson::names;
use crate::redis::redisson::strategy::{BASE, CLAIMS, RedissonStrategy};
use crate::strategy::Entry;

pub(super) static RENEWS_WRONG_OWNER: Mutant = Mutant {
    entry: Entry {
        name: "mutant-watchdog-asks-for-a-stranger",
        summary: "acquires and renews the lock under different names",
        page: PAGE,
        claims: CLAIMS,
        build: |block| RedissonStrategy::build(Renamed::new(), block),
        ..BASE
    },
    shows: "mutual-exclusion",
};

/// Acquires a free lock under the owner's name plus `!`, which the watchdog does not renew. Returns
/// nil, or the holder's TTL in milliseconds.
const TAKE: &str = "if redis.call('EXISTS', KEYS[1]) == 0 then \
     redis.call('HINCRBY', KEYS[1], ARGV[2] .. '!', 1) \
     redis.call('PEXPIRE', KEYS[1], ARGV[1]) \
     return nil end \
     return redis.call('PTTL', KEYS[1])";

/// Deletes the lock if it is still held under that name, and notifies the waiters.
const RELEASE: &str = "if redis.call('HEXISTS', KEYS[1], ARGV[1] .. '!') == 0 then return 0 end \
     redis.call('DEL', KEYS[1]) redis.call('PUBLISH', KEYS[2], '0') return 1";

#[derive(Clone)]
struct Renamed {
    take: Script,
    release: Script,
}

impl Renamed {
    fn new() -> Self {
        Self { take: Script::new(TAKE), release: Script::new(RELEASE) }
    }
}

impl Wire for Renamed {
    fn waiting(&self, key: &str, _owner: &str) -> Waiting {
        Waiting::Message(names::channel(key))
    }

    async fn take(&self, call: &Call<'_>, args: &AcquireArgs) -> Result<Answer, LockError> {
        match call.run(&self.take, &[&args.key], &[&args.milliseconds(), &args.owner]).await? {
            redis::Value::Nil => Ok(Answer::Granted { token: None }),
            answer => taken(call, &answer),
        }
    }

    async fn release(&self, call: &Call<'_>, args: &ReleaseArgs<'_>) -> Result<Release, LockError> {
        let key = &*args.lease.key;
        let owner = &*args.lease.owner;
        let keys = [key, &names::channel(key)];
        let removed: u8 = call.run(&self.release, &keys, &[owner]).await?;
        Ok(if removed == 1 { Release::Removed } else { Release::NotHeld })
    }
}
