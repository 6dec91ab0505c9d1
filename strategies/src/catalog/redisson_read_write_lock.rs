//! `redisson-read-write-lock`: Redisson's read-write lock.

use std::rc::Rc;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::lock::{LockError, Mode, Modes, Release};
use crate::redis::client::script::Script;
use crate::redis::redisson::call::Call;
use crate::redis::redisson::hash_lock::{
    AcquireArgs, Answer, PUBLISH, ReleaseArgs, UNLOCKED, Waiting, Wire, parse_release, taken,
};
use crate::redis::redisson::strategy::{BASE, CLAIMS, RedissonStrategy};
use crate::redis::redisson::{names, own_options};
use crate::strategy::{Entry, OptionError, Strategy};

pub(super) const ENTRY: Entry = Entry {
    name: "redisson-read-write-lock",
    summary: "Redisson's RReadWriteLock: shared readers and exclusive writers; writers may starve",
    page: PAGE,
    claims: CLAIMS,
    commands: |_| {
        &[
            "EVALSHA",
            "SCRIPT|LOAD",
            "HEXISTS",
            "HGET",
            "HSET",
            "HDEL",
            "HLEN",
            "HKEYS",
            "HINCRBY",
            "PEXPIRE",
            "PTTL",
            "GET",
            "SET",
            "DEL",
            "PUBLISH",
            "SUBSCRIBE",
            "UNSUBSCRIBE",
        ]
    },
    schema: own_options::schema::<ReadWriteOptions>,
    build,
    ..BASE
};

const PAGE: &str = "\
One hash stores the mode (read or write), the holders and their hold counts. Exclusive requests take the write lock, and
shared requests the read lock.

**On the wire.** Acquire: `EVALSHA` of the read or the write script (1 round trip). Each read hold also creates
`{key}:uuid:worker:rwlock_timeout:n` with that hold's TTL. Readers and writers wait as in `redisson-lock`, on the channel
`redisson_rwlock:{key}`. Release: one script, then an asynchronous `DEL` of the latch. A read release sets the lock's TTL to
the longest among the remaining holds, at one command per hold. The last reader wakes one waiter per instance; a writer wakes
all.

**Reentrancy.** A writer may also take the read lock, and keeps it after releasing the write lock (a downgrade). A nested
write adds its lease to the remaining TTL; a nested read sets the TTL to that of the longest hold.

**Based on.** Redisson 4.8.0 (`RedissonReadLock`, `RedissonWriteLock`) on a single server, verified command by command (see
[fidelity](fidelity.md)). This client delivers two wake-ups that upstream misses: a downgrade notifies waiting readers, and a
wake-all notification also reaches waiters that are about to sleep. A writer that releases its read lock is still renewed;
upstream stops renewing, and the write lock expires one lease later. See `redisson-lock` for the other differences.

**Optional upstream defect.** With `silent-downgrade: true`, a downgrade sends no notification, so eligible readers sleep
until the observed TTL elapses.

**Limitations.** Writers can starve, because new readers are admitted while any reader holds the lock. A reader that tries to
upgrade blocks on its own lock until the acquire timeout. The limitations of `redisson-lock` also apply.
";

/// Acquires a read lock and returns nil, or returns the lock's TTL. The writer may also acquire a
/// read lock.
const READ: &str = "local mode = redis.call('HGET', KEYS[1], 'mode') \
     if mode == false then \
     redis.call('HSET', KEYS[1], 'mode', 'read') \
     redis.call('HSET', KEYS[1], ARGV[2], 1) \
     redis.call('SET', KEYS[2] .. ':1', 1) \
     redis.call('PEXPIRE', KEYS[2] .. ':1', ARGV[1]) \
     redis.call('PEXPIRE', KEYS[1], ARGV[1]) \
     return nil end \
     if mode == 'read' or redis.call('HEXISTS', KEYS[1], ARGV[3]) == 1 then \
     local hold = KEYS[2] .. ':' .. redis.call('HINCRBY', KEYS[1], ARGV[2], 1) \
     redis.call('SET', hold, 1) \
     redis.call('PEXPIRE', hold, ARGV[1]) \
     redis.call('PEXPIRE', KEYS[1], math.max(redis.call('PTTL', KEYS[1]), tonumber(ARGV[1]))) \
     return nil end \
     return redis.call('PTTL', KEYS[1])";

/// Acquires or re-enters the write lock and returns nil, or returns the lock's TTL.
const WRITE: &str = "local mode = redis.call('HGET', KEYS[1], 'mode') \
     if mode == false then \
     redis.call('HSET', KEYS[1], 'mode', 'write') \
     redis.call('HSET', KEYS[1], ARGV[2], 1) \
     redis.call('PEXPIRE', KEYS[1], ARGV[1]) \
     return nil end \
     if mode == 'write' and redis.call('HEXISTS', KEYS[1], ARGV[2]) == 1 then \
     redis.call('HINCRBY', KEYS[1], ARGV[2], 1) \
     redis.call('PEXPIRE', KEYS[1], redis.call('PTTL', KEYS[1]) + ARGV[1]) \
     return nil end \
     return redis.call('PTTL', KEYS[1])";

/// Releases one read hold. Returns nil if the caller is not a holder, 0 if the lock is still held,
/// and 1 if it is free. The result is saved in a temporary key (the latch), so a resent request
/// gets the same reply.
const STOP_READING: &str = "local before = redis.call('GET', KEYS[5]) \
     if before ~= false then return tonumber(before) end \
     local function answer(left) redis.call('SET', KEYS[5], left, 'PX', ARGV[4]) return left end \
     local mode = redis.call('HGET', KEYS[1], 'mode') \
     if mode == false then \
     redis.call(ARGV[3], KEYS[2], ARGV[1]) \
     answer(1) \
     return nil end \
     if redis.call('HEXISTS', KEYS[1], ARGV[2]) == 0 then return nil end \
     local holds = redis.call('HINCRBY', KEYS[1], ARGV[2], -1) \
     if holds == 0 then redis.call('HDEL', KEYS[1], ARGV[2]) end \
     redis.call('DEL', KEYS[3] .. ':' .. holds + 1) \
     if redis.call('HLEN', KEYS[1]) > 1 then \
     local longest = 0 \
     for _, field in ipairs(redis.call('HKEYS', KEYS[1])) do \
     for hold = tonumber(redis.call('HGET', KEYS[1], field)) or 0, 1, -1 do \
     longest = math.max(longest, redis.call('PTTL', KEYS[4] .. ':' .. field .. ':rwlock_timeout:' .. hold)) end end \
     if longest > 0 then \
     redis.call('PEXPIRE', KEYS[1], longest) \
     return answer(0) end \
     if mode == 'write' then return answer(0) end end \
     redis.call('DEL', KEYS[1]) \
     redis.call(ARGV[3], KEYS[2], ARGV[1]) \
     return answer(1)";

/// Releases one write hold, with the same replies as `STOP_READING`. If the writer also holds a
/// read lock, the lock is downgraded to read mode. This text is only the first part of the script:
/// it ends inside the downgrade branch, and `NOTIFY_ALL` completes it.
const STOP_WRITING: &str = "local before = redis.call('GET', KEYS[3]) \
     if before ~= false then return tonumber(before) end \
     local function answer(left) redis.call('SET', KEYS[3], left, 'PX', ARGV[5]) return left end \
     local mode = redis.call('HGET', KEYS[1], 'mode') \
     if mode == false then \
     redis.call(ARGV[4], KEYS[2], ARGV[1]) \
     answer(1) \
     return nil end \
     if mode ~= 'write' or redis.call('HEXISTS', KEYS[1], ARGV[3]) == 0 then return nil end \
     if redis.call('HINCRBY', KEYS[1], ARGV[3], -1) > 0 then \
     redis.call('PEXPIRE', KEYS[1], ARGV[2]) \
     return answer(0) end \
     redis.call('HDEL', KEYS[1], ARGV[3]) \
     if redis.call('HLEN', KEYS[1]) == 1 then redis.call('DEL', KEYS[1]) \
     else redis.call('HSET', KEYS[1], 'mode', 'read') ";

/// Appended to `STOP_WRITING` for `silent-downgrade`, so that a downgrade returns before waiters
/// are notified.
const RETURN_WITHOUT_NOTIFYING: &str = "return answer(1) ";

/// The last part of the `STOP_WRITING` script, which notifies all waiters.
const NOTIFY_ALL: &str = "end \
     redis.call(ARGV[4], KEYS[2], ARGV[1]) \
     return answer(1)";

/// The message that a writer publishes on release: all waiters may proceed.
const WAKE_ALL: &str = "1";

/// The suffix of a writer's id.
const WRITER: &str = ":write";

/// Options in addition to those of the Redisson client.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default, rename_all = "kebab-case")]
struct ReadWriteOptions {
    /// Reproduces an upstream defect: a downgrade from write to read does not notify waiters.
    silent_downgrade: bool,
}

fn build(block: &Value) -> Result<Box<dyn Strategy>, OptionError> {
    let (client, own) = own_options::read::<ReadWriteOptions>(block)?;
    RedissonStrategy::with(ReadWriteLock::new(own), client, own_options::filled(&client, &own))
}

#[derive(Clone)]
struct ReadWriteLock {
    read: Script,
    write: Script,
    stop_reading: Script,
    stop_writing: Script,
}

impl ReadWriteLock {
    fn new(options: ReadWriteOptions) -> Self {
        let downgrade = if options.silent_downgrade { RETURN_WITHOUT_NOTIFYING } else { "" };
        Self {
            read: Script::new(READ),
            write: Script::new(WRITE),
            stop_reading: Script::new(STOP_READING),
            stop_writing: Script::new([STOP_WRITING, downgrade, NOTIFY_ALL].concat()),
        }
    }
}

fn channel(key: &str) -> String {
    names::prefixed("redisson_rwlock", key)
}

/// The prefix of the keys that carry the TTLs of a reader's holds, one key per acquisition.
fn hold_prefix(key: &str, reader: &str) -> String {
    names::suffixed(key, &format!("{reader}:rwlock_timeout"))
}

impl Wire for ReadWriteLock {
    const MODES: Modes = Modes::READ_WRITE;

    fn owner(&self, worker: &Rc<str>, mode: Mode) -> Rc<str> {
        match mode {
            Mode::Exclusive => format!("{worker}{WRITER}").into(),
            Mode::Shared | Mode::Permit { .. } => Rc::clone(worker),
        }
    }

    fn waiting(&self, key: &str, _owner: &str) -> Waiting {
        Waiting::Message(channel(key))
    }

    fn passing(&self, key: &str) -> Vec<String> {
        // The scripts receive the prefixes of the readers' keys in `KEYS`, so a Redis ACL must
        // allow the prefixes too.
        let holds = hold_prefix(key, "*");
        vec![names::latches(key), format!("{holds}:*"), holds, names::slot(key)]
    }

    async fn take(&self, call: &Call<'_>, args: &AcquireArgs) -> Result<Answer, LockError> {
        let ttl = args.milliseconds();
        let answer = if args.mode == Mode::Shared {
            let holds = hold_prefix(&args.key, &args.owner);
            let writer = format!("{}{WRITER}", args.owner);
            call.run(&self.read, &[&args.key, &holds], &[&ttl, &args.owner, &writer]).await?
        } else {
            call.run(&self.write, &[&args.key], &[&ttl, &args.owner]).await?
        };
        match answer {
            redis::Value::Nil => Ok(Answer::Granted { token: None }),
            answer => taken(call, &answer),
        }
    }

    async fn release(&self, call: &Call<'_>, args: &ReleaseArgs<'_>) -> Result<Release, LockError> {
        let key = &*args.lease.key;
        let owner = &*args.lease.owner;
        let channel = channel(&args.lease.key);
        let latch_ttl = args.latch_milliseconds();
        let answer = if owner.ends_with(WRITER) {
            let arguments = [WAKE_ALL, &args.milliseconds(), owner, PUBLISH, &latch_ttl];
            call.run(&self.stop_writing, &[key, &channel, args.latch], &arguments).await?
        } else {
            let keys = [key, &channel, &hold_prefix(key, owner), &names::slot(key), args.latch];
            call.run(&self.stop_reading, &keys, &[UNLOCKED, owner, PUBLISH, &latch_ttl]).await?
        };
        parse_release(call, &answer)
    }
}
