//! `redis-lua-fenced`: `redis-lua` with a fencing token that is issued atomically with the lock.

use std::time::Duration;

use crate::clock::Moment;
use crate::lock::{Extension, Lease, LockError, Release};
use crate::redis::client::script::Script;
use crate::redis::line::{Line, compare_and_delete, compare_and_expire, extend, millis};
use crate::redis::polling::{AcquireArgs, BASE, CLAIMS, PollingStrategy, Wire};
use crate::strategy::{Claims, Entry};

pub(super) const ENTRY: Entry = Entry {
    name: "redis-lua-fenced",
    summary: "redis-lua with an increasing fencing token from the same server",
    page: PAGE,
    claims: Claims { tokens: true, ..CLAIMS },
    commands: |_| &["SET", "INCR", "GET", "DEL", "PEXPIRE", "EVALSHA", "EVAL", "SCRIPT|LOAD"],
    build: |block| PollingStrategy::build(Fenced::new(), block),
    ..BASE
};

const PAGE: &str = "\
`redis-lua` with a fencing token for each acquisition, so that the protected resource can reject stale holders.

**On the wire.** Acquire: `EVALSHA` of a script that runs `SET key owner NX PX milliseconds` and, on success,
`INCR key:token`, which returns the token (1 round trip per attempt). Release and extend: as in `redis-lua`. Waiters poll.

**Based on.** RedissonFencedLock (4.x), for the token only: a counter incremented by the acquire script. There is no hash,
reentrancy, watchdog or pub/sub.

**Limitations.** The counter is stored on the lock's server without a TTL: one permanent key per lock, which is not counted
as a leak. If the server loses its data or the counter is deleted, tokens restart at 1. A resource that has seen higher
tokens then rejects valid holders, and one that has not accepts stale writes.
";

/// Acquires the lock if it is free and returns a new token, otherwise nil.
const SET_AND_INCR: &str = "if redis.call('SET', KEYS[1], ARGV[1], 'NX', 'PX', ARGV[2]) then \
     return redis.call('INCR', KEYS[2]) end return false";

#[derive(Clone)]
struct Fenced {
    set_and_incr: Script,
    compare_and_delete: Script,
    compare_and_expire: Script,
}

impl Fenced {
    fn new() -> Self {
        Self {
            set_and_incr: Script::new(SET_AND_INCR),
            compare_and_delete: compare_and_delete(),
            compare_and_expire: compare_and_expire(),
        }
    }
}

/// The key of the token counter for `key`.
fn counter(key: &str) -> String {
    format!("{key}:token")
}

impl Wire for Fenced {
    fn scripts(&self) -> Vec<Script> {
        vec![
            self.set_and_incr.clone(),
            self.compare_and_delete.clone(),
            self.compare_and_expire.clone(),
        ]
    }

    fn objects(&self, key: &str) -> Vec<String> {
        vec![key.to_owned(), counter(key)]
    }

    fn keeps(&self, key: &str) -> Vec<String> {
        vec![counter(key)]
    }

    async fn take(&self, line: &Line<'_>, args: &AcquireArgs) -> Result<Option<Lease>, LockError> {
        let counter = counter(&args.key);
        let milliseconds = millis(args.ttl).to_string();
        let keys = [&*args.key, &counter];
        let reloaded = || line.probe.script_reloaded();
        let sent = Moment::now();
        let answer = line
            .link
            .run(&self.set_and_incr, &keys, &[&args.owner, &milliseconds], reloaded)
            .await?;
        match answer {
            redis::Value::Nil => Ok(None),
            redis::Value::Int(token) if token > 0 => {
                let mut lease = Lease::new(args.key.clone(), args.owner.clone(), sent, args.ttl);
                lease.token = Some(token.unsigned_abs());
                Ok(Some(lease))
            }
            answer => Err(line.link.unexpected(&answer)),
        }
    }

    async fn extend(
        &self,
        line: &Line<'_>,
        lease: &mut Lease,
        ttl: Duration,
    ) -> Result<Extension, LockError> {
        extend(line, &self.compare_and_expire, lease, ttl).await
    }

    async fn release(&self, line: &Line<'_>, lease: &Lease) -> Result<Release, LockError> {
        let removed = line.run(&self.compare_and_delete, lease, &[]).await?;
        Ok(if removed { Release::Removed } else { Release::NotHeld })
    }
}
