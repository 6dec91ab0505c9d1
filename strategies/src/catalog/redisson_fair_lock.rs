//! `redisson-fair-lock`: Redisson's reentrant lock that serves waiters in FIFO order.

use std::time::Duration;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::lock::{LockError, Release};
use crate::redis::client::script::Script;
use crate::redis::line::millis;
use crate::redis::redisson::call::Call;
use crate::redis::redisson::hash_lock::{
    AcquireArgs, Answer, PUBLISH, ReleaseArgs, UNLOCKED, Waiting, Wire, parse_release, taken,
};
use crate::redis::redisson::strategy::{BASE, CLAIMS, RedissonStrategy};
use crate::redis::redisson::{names, own_options, wall_clock};
use crate::strategy::{Claims, Entry, OptionError, Strategy};
use crate::units::Period;

pub(super) const ENTRY: Entry = Entry {
    name: "redisson-fair-lock",
    summary: "Redisson's RFairLock: redisson-lock with a FIFO queue of waiters",
    page: PAGE,
    claims: Claims { fifo: true, ..CLAIMS },
    commands: |_| {
        &[
            "EVALSHA",
            "SCRIPT|LOAD",
            "EXISTS",
            "HEXISTS",
            "HINCRBY",
            "HSET",
            "PEXPIRE",
            "PTTL",
            "GET",
            "SET",
            "DEL",
            "LINDEX",
            "LPOP",
            "LRANGE",
            "LREM",
            "RPUSH",
            "ZADD",
            "ZINCRBY",
            "ZRANGE",
            "ZREM",
            "ZSCORE",
            "PUBLISH",
            "SUBSCRIBE",
            "UNSUBSCRIBE",
        ]
    },
    schema: own_options::schema::<FairOptions>,
    build,
    ..BASE
};

const PAGE: &str = "\
`redisson-lock` with a queue of waiters, each with a deadline after which it is removed from the head.

**On the wire.** Acquire: `EVALSHA` of a script that removes expired heads and takes the lock if it is free and the client is
first; otherwise it adds the client to `redisson_lock_queue:{key}` and `redisson_lock_timeout:{key}` (1 round trip). A waiter
subscribes to its own channel, `redisson_lock__channel:{key}:uuid:worker`, and continues as in `redisson-lock`. A waiter that
gives up leaves the queue with another script. Release: one script that notifies only the head of the queue, then an
asynchronous `DEL` of the latch.

**Queue deadlines.** A waiter's deadline is its predecessor's plus its acquire timeout (`fair-lock-wait-timeout` if it has
none), measured by the client hosts' clocks. A head that crashes or silently stops waiting blocks the queue until its
deadline; the other waiters then poll the free lock ten times per second. The next acquire after the deadline removes the
stale entry. Until then it stays on the server, and is not counted as a leak because the lock is free.

**Based on.** Redisson 4.8.0 (`RedissonFairLock`) on a single server, verified command by command (see
[fidelity](fidelity.md)). Upstream reports success when any client releases an expired fair lock; this client reports that it
was not held. See `redisson-lock` for the other differences.

**Optional upstream defect.** With `hot-spin: true`, waiters behind a crashed head retry without delay, as upstream does.
Each sends thousands of scripts per second until the head's deadline.

**Limitations.** Those of `redisson-lock`, except that queued waiters are ordered. There is no ordering for clients not yet
queued, or across hosts whose clock skew exceeds the acquire timeout. Each deadline derives from the previous one, not from
the current time. If the queue stays non-empty for a lease plus an acquire timeout, a live waiter is dropped and starts over.
This is reported as `fifo-inversion` and does not count towards the verdict.
";

/// Removes expired waiters from the head of the queue.
const DROP_LATE: &str = "local function drop_late(now) \
     while true do \
     local head = redis.call('LINDEX', KEYS[2], 0) \
     if head == false then return end \
     local time = redis.call('ZSCORE', KEYS[3], head) \
     if time == false or tonumber(time) > tonumber(now) then return end \
     redis.call('ZREM', KEYS[3], head) \
     redis.call('LPOP', KEYS[2]) end end ";

/// Acquires the lock if it is free and the caller is first in the queue, or re-enters it. Returns
/// whether it succeeded.
const TAKE_IF_FIRST: &str = "local function take_if_first(wait) \
     if redis.call('EXISTS', KEYS[1]) == 0 and \
     (redis.call('EXISTS', KEYS[2]) == 0 or redis.call('LINDEX', KEYS[2], 0) == ARGV[2]) then \
     redis.call('LPOP', KEYS[2]) \
     redis.call('ZREM', KEYS[3], ARGV[2]) \
     for _, waiter in ipairs(redis.call('ZRANGE', KEYS[3], 0, -1)) do \
     redis.call('ZINCRBY', KEYS[3], -tonumber(wait), waiter) end \
     redis.call('HSET', KEYS[1], ARGV[2], 1) \
     redis.call('PEXPIRE', KEYS[1], ARGV[1]) \
     return true end \
     if redis.call('HEXISTS', KEYS[1], ARGV[2]) == 1 then \
     redis.call('HINCRBY', KEYS[1], ARGV[2], 1) \
     redis.call('PEXPIRE', KEYS[1], ARGV[1]) \
     return true end \
     return false end ";

/// Acquires the lock and returns nil. Otherwise enqueues the caller and returns the time left for
/// the lock or the preceding waiter, which is negative if the lock is free but another waiter is
/// first.
const TAKE: &str = "drop_late(ARGV[4]) \
     if take_if_first(ARGV[3]) then return nil end \
     if redis.call('ZSCORE', KEYS[3], ARGV[2]) ~= false then \
     return redis.call('PTTL', KEYS[1]) end \
     local last = redis.call('LINDEX', KEYS[2], -1) \
     local ttl \
     if last ~= false and last ~= ARGV[2] and redis.call('ZSCORE', KEYS[3], last) ~= false then \
     ttl = tonumber(redis.call('ZSCORE', KEYS[3], last)) - tonumber(ARGV[4]) \
     else ttl = redis.call('PTTL', KEYS[1]) end \
     if redis.call('ZADD', KEYS[3], ttl + tonumber(ARGV[3]) + tonumber(ARGV[4]), ARGV[2]) == 1 then \
     redis.call('RPUSH', KEYS[2], ARGV[2]) end \
     return ttl";

/// Returns nil if it acquires the lock, otherwise 1 without enqueuing. Its last two arguments are
/// in the opposite order from those of `TAKE`.
const TRY: &str = "drop_late(ARGV[3]) \
     if take_if_first(ARGV[4]) then return nil end \
     return 1";

/// Leaves the queue, and moves the deadlines of later waiters earlier by the caller's wait time.
const GIVE_UP: &str = "local queue = redis.call('LRANGE', KEYS[1], 0, -1) \
     local behind = false \
     for _, waiter in ipairs(queue) do \
     if behind then redis.call('ZINCRBY', KEYS[2], -tonumber(ARGV[2]), waiter) end \
     behind = behind or waiter == ARGV[1] end \
     redis.call('ZREM', KEYS[2], ARGV[1]) \
     redis.call('LREM', KEYS[1], 0, ARGV[1])";

/// Releases one hold and notifies the head of the queue. Returns nil if another client holds the
/// lock, 0 if a hold remains, 1 if none remains, and 2 if the lock did not exist. The result is
/// saved in a temporary key (the latch), so a resent request gets the same reply.
const RELEASE: &str = "local function tell_next() \
     local head = redis.call('LINDEX', KEYS[2], 0) \
     if head ~= false then redis.call(ARGV[5], KEYS[4] .. ':' .. head, ARGV[1]) end end \
     local before = redis.call('GET', KEYS[5]) \
     if before ~= false then return tonumber(before) end \
     drop_late(ARGV[4]) \
     if redis.call('EXISTS', KEYS[1]) == 0 then \
     tell_next() \
     redis.call('SET', KEYS[5], 2, 'PX', ARGV[6]) \
     return 2 end \
     if redis.call('HEXISTS', KEYS[1], ARGV[3]) == 0 then return nil end \
     if redis.call('HINCRBY', KEYS[1], ARGV[3], -1) > 0 then \
     redis.call('PEXPIRE', KEYS[1], ARGV[2]) \
     redis.call('SET', KEYS[5], 0, 'PX', ARGV[6]) \
     return 0 end \
     redis.call('DEL', KEYS[1]) \
     redis.call('SET', KEYS[5], 1, 'PX', ARGV[6]) \
     tell_next() \
     return 1";

/// The reply when the lock is free but another waiter is first.
const NOT_YOUR_TURN: i64 = -2;

/// How long a waiter sleeps after `NOT_YOUR_TURN`, unless notified. It must poll, because no
/// notification is sent when the queue entry of a crashed first waiter expires.
const PAUSE: Duration = Duration::from_millis(100);

/// The reply to releasing an expired lock.
const EXPIRED: i64 = 2;

/// Options in addition to those of the Redisson client.
#[derive(Debug, Clone, Copy, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default, rename_all = "kebab-case")]
struct FairOptions {
    /// Time that a waiter without an acquire timeout may stay at the head of the queue.
    fair_lock_wait_timeout: Period,
    /// Reproduces an upstream defect: waiters behind a crashed head retry without delay.
    hot_spin: bool,
}

impl Default for FairOptions {
    fn default() -> Self {
        Self { fair_lock_wait_timeout: Period(Duration::from_mins(5)), hot_spin: false }
    }
}

fn build(block: &Value) -> Result<Box<dyn Strategy>, OptionError> {
    let (client, own) = own_options::read::<FairOptions>(block)?;
    if own.fair_lock_wait_timeout.0.is_zero() {
        let message = "with 0 no waiter could reach the head of the queue: use a positive \
            timeout, for example 5m";
        let path = "fair-lock-wait-timeout".to_owned();
        return Err(OptionError { path, message: message.to_owned() });
    }
    RedissonStrategy::with(FairLock::new(own), client, own_options::filled(&client, &own))
}

#[derive(Clone)]
struct FairLock {
    options: FairOptions,
    take: Script,
    take_at_once: Script,
    give_up: Script,
    release: Script,
}

impl FairLock {
    fn new(options: FairOptions) -> Self {
        Self {
            options,
            take: Script::new([DROP_LATE, TAKE_IF_FIRST, TAKE].concat()),
            take_at_once: Script::new([DROP_LATE, TAKE_IF_FIRST, TRY].concat()),
            give_up: Script::new(GIVE_UP),
            release: Script::new([DROP_LATE, RELEASE].concat()),
        }
    }

    /// How long a waiter may stay at the head of the queue, in milliseconds.
    fn wait(&self, args: &AcquireArgs) -> String {
        let fallback = self.options.fair_lock_wait_timeout.0;
        millis(if args.patience.is_zero() { fallback } else { args.patience }).to_string()
    }

    /// How long a waiter sleeps when the lock is free but another waiter is first.
    const fn pause(&self) -> Duration {
        if self.options.hot_spin { Duration::ZERO } else { PAUSE }
    }
}

fn queue(key: &str) -> String {
    names::prefixed("redisson_lock_queue", key)
}

fn timeouts(key: &str) -> String {
    names::prefixed("redisson_lock_timeout", key)
}

impl Wire for FairLock {
    const QUEUED: bool = true;

    fn waiting(&self, key: &str, owner: &str) -> Waiting {
        Waiting::Message(format!("{}:{owner}", names::channel(key)))
    }

    fn objects(&self, key: &str) -> Vec<String> {
        vec![key.to_owned(), queue(key), timeouts(key)]
    }

    /// A waiter that stops without dequeuing stays in the queue until the next acquire attempt.
    fn keeps(&self, key: &str) -> Vec<String> {
        vec![queue(key), timeouts(key)]
    }

    /// The temporary keys. The list includes the prefix of the waiters' channels: the release
    /// script receives it in `KEYS`, so a Redis ACL must allow it as a key.
    fn passing(&self, key: &str) -> Vec<String> {
        vec![names::latches(key), names::channel(key)]
    }

    async fn take(&self, call: &Call<'_>, args: &AcquireArgs) -> Result<Answer, LockError> {
        let queue = queue(&args.key);
        let timeouts = timeouts(&args.key);
        let milliseconds = args.milliseconds();
        let wait = self.wait(args);
        let now = wall_clock::now().to_string();

        // The two scripts take the current time and the wait in opposite orders.
        let (script, times) = if args.is_plain_try() {
            (&self.take_at_once, [&now, &wait])
        } else {
            (&self.take, [&wait, &now])
        };
        let arguments = [&milliseconds, &*args.owner, times[0], times[1]];

        match call.run(script, &[&args.key, &queue, &timeouts], &arguments).await? {
            redis::Value::Nil => Ok(Answer::Granted { token: None }),
            redis::Value::Int(NOT_YOUR_TURN) => {
                Ok(Answer::Taken { retry_after: Some(self.pause()) })
            }
            answer => taken(call, &answer),
        }
    }

    async fn give_up(&self, call: &Call<'_>, args: &AcquireArgs) -> Result<(), LockError> {
        if args.is_plain_try() {
            return Ok(());
        }
        let keys = [&*queue(&args.key), &timeouts(&args.key)];
        call.run::<redis::Value>(&self.give_up, &keys, &[&args.owner, &self.wait(args)]).await?;
        Ok(())
    }

    async fn release(&self, call: &Call<'_>, args: &ReleaseArgs<'_>) -> Result<Release, LockError> {
        let key = &*args.lease.key;
        let channel = names::channel(&args.lease.key);
        let keys = [key, &queue(key), &timeouts(key), &channel, args.latch];
        let ttl = args.milliseconds();
        let latch_ttl = args.latch_milliseconds();
        let now = wall_clock::now().to_string();
        let arguments = [UNLOCKED, &ttl, &args.lease.owner, &now, PUBLISH, &latch_ttl];
        match call.run(&self.release, &keys, &arguments).await? {
            redis::Value::Int(EXPIRED) => Ok(Release::NotHeld),
            answer => parse_release(call, &answer),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::rc::Rc;

    use serde_json::json;

    use super::*;
    use crate::lock::Mode;

    fn ask(patience: Duration) -> AcquireArgs {
        let key: Rc<str> = "key".into();
        let owner: Rc<str> = "owner".into();
        let ttl = Duration::from_secs(30);
        AcquireArgs { key, owner, mode: Mode::Exclusive, ttl, patience, renewed: false }
    }

    #[test]
    fn zero_acquire_timeout_uses_the_fair_lock_wait_timeout() {
        let wait = |block, patience| {
            let (_, own) = own_options::read(&block).unwrap();
            FairLock::new(own).wait(&ask(patience))
        };
        assert_eq!(wait(Value::Null, Duration::ZERO), "300000");
        let block = json!({ "fair-lock-wait-timeout": "7s" });
        assert_eq!(wait(block.clone(), Duration::ZERO), "7000");
        assert_eq!(wait(block, Duration::from_secs(2)), "2000");
        let error = build(&json!({ "fair-lock-wait-timeout": "0s" })).err().unwrap();
        assert_eq!(error.path, "fair-lock-wait-timeout");
    }
}
