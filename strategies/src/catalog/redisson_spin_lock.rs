//! `redisson-spin-lock`: Redisson's re-entrant lock whose waiters poll instead of subscribing.

use std::time::Duration;

use crate::lock::{LockError, Release};
use crate::redis::client::script::Script;
use crate::redis::redisson::call::Call;
use crate::redis::redisson::hash_lock::{
    AcquireArgs, Answer, ReleaseArgs, Unsynced, Waiting, Wire, parse_release, taken,
};
use crate::redis::redisson::spin;
use crate::redis::redisson::strategy::{BASE, CLAIMS, RedissonStrategy};
use crate::strategy::Entry;

pub(super) const ENTRY: Entry = Entry {
    name: "redisson-spin-lock",
    summary: "Redisson's RSpinLock: re-entrant, with watchdog renewal; waiters poll with backoff",
    page: PAGE,
    claims: CLAIMS,
    commands: |_| {
        &[
            "EVALSHA",
            "SCRIPT|LOAD",
            "EXISTS",
            "HEXISTS",
            "HINCRBY",
            "PEXPIRE",
            "PTTL",
            "GET",
            "SET",
            "DEL",
        ]
    },
    build: |block| RedissonStrategy::build(SpinLock::new(), block),
    ..BASE
};

const PAGE: &str = "\
`redisson-lock` without pub/sub, for servers where publishing is too expensive.

**On the wire.** Acquire: as in `redisson-lock` (1 round trip per attempt), but waiters do not subscribe and ignore the
remaining TTL. They retry after a delay that starts at 1 ms and doubles, with jitter, up to 128 ms. Release: `EVALSHA` of a
script that decrements and deletes without publishing (1 round trip), then an asynchronous `DEL` of the latch. Leases,
reentrancy and the watchdog are as in `redisson-lock`. An acquire that no replica acknowledges is rolled back, but not
retried.

**Based on.** Redisson 4.8.0 (`RedissonSpinLock`) on a single server with the default backoff, verified command by command
(see [fidelity](fidelity.md)). As upstream, the last delay is not capped, so an acquire can time out up to 128 ms late.

**Limitations.** Those of `redisson-lock`. In addition, a free lock is noticed up to 128 ms late, and waiters load the server
while they wait.
";

/// Acquires or re-enters the lock and returns nil, or returns the holder's TTL in milliseconds.
const TAKE: &str = "if redis.call('EXISTS', KEYS[1]) == 0 then \
     redis.call('HINCRBY', KEYS[1], ARGV[2], 1) \
     redis.call('PEXPIRE', KEYS[1], ARGV[1]) \
     return nil end \
     if redis.call('HEXISTS', KEYS[1], ARGV[2]) == 1 then \
     redis.call('HINCRBY', KEYS[1], ARGV[2], 1) \
     redis.call('PEXPIRE', KEYS[1], ARGV[1]) \
     return nil end \
     return redis.call('PTTL', KEYS[1])";

/// Releases one hold. Returns 0 if holds remain, 1 if none do, and nil if the caller is not the
/// holder. The result is saved in a temporary key (the latch), so a resent request gets the same
/// reply.
const RELEASE: &str = "local before = redis.call('GET', KEYS[2]) \
     if before ~= false then return tonumber(before) end \
     if redis.call('HEXISTS', KEYS[1], ARGV[2]) == 0 then return nil end \
     if redis.call('HINCRBY', KEYS[1], ARGV[2], -1) > 0 then \
     redis.call('PEXPIRE', KEYS[1], ARGV[1]) \
     redis.call('SET', KEYS[2], 0, 'PX', ARGV[3]) \
     return 0 end \
     redis.call('DEL', KEYS[1]) \
     redis.call('SET', KEYS[2], 1, 'PX', ARGV[3]) \
     return 1";

#[derive(Clone)]
struct SpinLock {
    take: Script,
    release: Script,
}

impl SpinLock {
    fn new() -> Self {
        Self { take: Script::new(TAKE), release: Script::new(RELEASE) }
    }
}

impl Wire for SpinLock {
    const UNSYNCED: Unsynced = Unsynced::RollBack;

    fn waiting(&self, _key: &str, _owner: &str) -> Waiting {
        Waiting::Pauses
    }

    fn wake_bound(&self, _lease: Duration) -> Option<Duration> {
        Some(spin::LONGEST)
    }

    async fn take(&self, call: &Call<'_>, args: &AcquireArgs) -> Result<Answer, LockError> {
        let arguments = [&*args.milliseconds(), &*args.owner];
        match call.run(&self.take, &[&args.key], &arguments).await? {
            redis::Value::Nil => Ok(Answer::Granted { token: None }),
            answer => taken(call, &answer),
        }
    }

    async fn release(&self, call: &Call<'_>, args: &ReleaseArgs<'_>) -> Result<Release, LockError> {
        let arguments = [&*args.milliseconds(), &*args.lease.owner, &*args.latch_milliseconds()];
        let answer = call.run(&self.release, &[&args.lease.key, args.latch], &arguments).await?;
        parse_release(call, &answer)
    }
}
