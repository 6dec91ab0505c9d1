//! `redisson-fenced-lock`: Redisson's re-entrant lock with fencing tokens.

use crate::lock::{LockError, Release};
use crate::redis::client::script::Script;
use crate::redis::redisson::call::Call;
use crate::redis::redisson::hash_lock::{
    AcquireArgs, Answer, COMMANDS, NotifyingRelease, ReleaseArgs, Unsynced, Waiting, Wire,
    taken_for,
};
use crate::redis::redisson::names;
use crate::redis::redisson::strategy::{BASE, CLAIMS, RedissonStrategy};
use crate::strategy::{Claims, Entry};

/// The commands of `redisson-lock`, plus `INCR` for the token.
const WITH_TOKEN: [&str; COMMANDS.len() + 1] = {
    let mut commands = ["INCR"; COMMANDS.len() + 1];
    let mut place = 0;
    while place < COMMANDS.len() {
        commands[place] = COMMANDS[place];
        place += 1;
    }
    commands
};

pub(super) const ENTRY: Entry = Entry {
    name: "redisson-fenced-lock",
    summary: "Redisson's RFencedLock: redisson-lock with an increasing fencing token",
    page: PAGE,
    claims: Claims { tokens: true, ..CLAIMS },
    commands: |_| &WITH_TOKEN,
    build: |block| RedissonStrategy::build(FencedLock::new(), block),
    ..BASE
};

const PAGE: &str = "\
`redisson-lock` with a fencing token for each acquisition, so that the protected resource can reject stale holders.

**On the wire.** As in `redisson-lock`, but the acquire script also runs `INCR redisson_lock_token:{key}`, which returns the
token. Each nested acquire gets a new token.

**With replicas.** An acquire that no replica acknowledges fails, and is neither rolled back nor retried. As upstream, its hold
stays until the lease ends. If the worker acquires again before that, one release does not free the lock.

**Based on.** Redisson 4.8.0 (`RedissonFencedLock.tryLockAndGetToken`), verified command by command and under faults (see
[fidelity](fidelity.md)). An acquire timeout of 0 makes one attempt here, whereas upstream's no-argument method blocks.
Upstream's `lockAndGetToken(lease)` ignores its lease; this client honours a fixed lease.

**Limitations.** The counter is stored on the lock's server without a TTL: one permanent key per lock, which is not counted
as a leak. If the server loses its data or the counter is deleted, tokens restart at 1. The limitations of `redisson-lock`
also apply.
";

/// Acquires or re-enters the lock and returns `{-1, token}`, or `{ttl, -1}` if another client holds
/// it.
const TAKE: &str = "if redis.call('EXISTS', KEYS[1]) == 0 or redis.call('HEXISTS', KEYS[1], ARGV[2]) == 1 then \
     local token = redis.call('INCR', KEYS[2]) \
     redis.call('HINCRBY', KEYS[1], ARGV[2], 1) \
     redis.call('PEXPIRE', KEYS[1], ARGV[1]) \
     return {-1, token} end \
     return {redis.call('PTTL', KEYS[1]), -1}";

/// Prefix of the token counter's key.
const TOKEN: &str = "redisson_lock_token";

#[derive(Clone)]
struct FencedLock {
    take: Script,
    release: NotifyingRelease,
}

impl FencedLock {
    fn new() -> Self {
        Self { take: Script::new(TAKE), release: NotifyingRelease::new() }
    }
}

impl Wire for FencedLock {
    const UNSYNCED: Unsynced = Unsynced::Keep;

    fn waiting(&self, key: &str, _owner: &str) -> Waiting {
        Waiting::Message(names::channel(key))
    }

    fn objects(&self, key: &str) -> Vec<String> {
        vec![key.to_owned(), names::prefixed(TOKEN, key)]
    }

    fn keeps(&self, key: &str) -> Vec<String> {
        vec![names::prefixed(TOKEN, key)]
    }

    async fn take(&self, call: &Call<'_>, args: &AcquireArgs) -> Result<Answer, LockError> {
        let counter = names::prefixed(TOKEN, &args.key);
        let arguments = [&*args.milliseconds(), &*args.owner];
        let answer: Vec<i64> = call.run(&self.take, &[&args.key, &counter], &arguments).await?;
        match *answer {
            [-1, token] if token > 0 => Ok(Answer::Granted { token: Some(token.unsigned_abs()) }),
            [ttl, -1] => Ok(taken_for(ttl)),
            _ => Err(call.link.unexpected(&redis::Value::SimpleString(format!("{answer:?}")))),
        }
    }

    async fn release(&self, call: &Call<'_>, args: &ReleaseArgs<'_>) -> Result<Release, LockError> {
        self.release.send(call, args).await
    }
}
