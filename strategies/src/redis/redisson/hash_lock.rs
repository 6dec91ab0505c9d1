//! Shared acquire and release code of the locks that are stored as a hash of owner to hold count. A
//! hold is one acquisition of a re-entrant lock.

use std::rc::Rc;
use std::time::Duration;

use super::call::Call;
use super::channels::MessageKind;
use super::names;
use crate::lock::{Lease, LockError, Mode, Modes, Release};
use crate::redis::client::script::Script;
use crate::redis::line::millis;

/// The parameters of one acquire attempt.
pub(crate) struct AcquireArgs {
    pub(crate) key: Rc<str>,
    pub(crate) owner: Rc<str>,
    pub(crate) mode: Mode,
    pub(crate) ttl: Duration,
    /// The acquire timeout.
    pub(crate) patience: Duration,
    /// Whether the watchdog is to renew the lease.
    pub(crate) renewed: bool,
}

impl AcquireArgs {
    /// The lease in milliseconds, as a script argument.
    pub(crate) fn milliseconds(&self) -> String {
        millis(self.ttl).to_string()
    }

    /// Whether this is Java Redisson's `tryLock()` without arguments: a single attempt with a
    /// renewed lease.
    pub(crate) fn is_plain_try(&self) -> bool {
        self.renewed && self.patience.is_zero()
    }
}

/// The result of one attempt.
#[derive(Debug)]
pub(crate) enum Answer {
    /// Acquired, with a fencing token if the lock issues them.
    Granted { token: Option<u64> },
    /// Held by another client, with its remaining TTL, or `None` if it never expires.
    Taken { retry_after: Option<Duration> },
}

/// How a waiter waits.
pub(crate) enum Waiting {
    /// For a message on this channel.
    Message(String),
    /// By polling with exponential backoff.
    Pauses,
}

/// The parameters of one release.
pub(crate) struct ReleaseArgs<'a> {
    pub(crate) lease: &'a Lease,
    /// The new TTL of the lock if an outer hold remains.
    pub(crate) ttl: Duration,
    /// The key under which the server temporarily stores the result, so that retries are
    /// idempotent.
    pub(crate) latch: &'a str,
    pub(crate) latch_ttl: Duration,
}

impl ReleaseArgs<'_> {
    /// The lease in milliseconds, as a script argument.
    pub(crate) fn milliseconds(&self) -> String {
        millis(self.ttl).to_string()
    }

    /// The TTL of the latch in milliseconds, as a script argument.
    pub(crate) fn latch_milliseconds(&self) -> String {
        millis(self.latch_ttl).to_string()
    }
}

/// How a lock expires if it is not released.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Expiry {
    /// With its lease, which the watchdog renews on request.
    Watched,
    /// With its lease, which cannot be renewed.
    Lease,
    /// It does not expire.
    Never,
}

/// What a client does about an acquire attempt that no replica acknowledged.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Unsynced {
    /// It releases, even if the attempt was denied, and tries again.
    Retry,
    /// It releases and fails.
    RollBack,
    /// It fails, and any hold stays on the master.
    Keep,
}

/// The Redis commands with which one kind of Redisson lock is acquired and released.
pub(crate) trait Wire: Clone + 'static {
    /// How the lock expires if it is not released.
    const EXPIRY: Expiry = Expiry::Watched;

    /// Whether a release saves its result in a temporary key (the latch), so that a resent request
    /// gets the same reply. The client then deletes that key.
    const LATCHED: bool = true;

    /// What follows an acquire attempt that no replica acknowledged.
    const UNSYNCED: Unsynced = Unsynced::Retry;

    /// Whether a release that no replica acknowledged is repeated.
    const REPEATS_RELEASE: bool = true;

    /// Whether a rejected attempt puts the caller in a queue.
    const QUEUED: bool = false;

    /// The meaning of the messages on its channels.
    const MESSAGE_KIND: MessageKind = MessageKind::Releases;

    /// The supported modes.
    const MODES: Modes = Modes::EXCLUSIVE;

    /// The owner value stored on the server when `worker` acquires the lock in this mode.
    fn owner(&self, worker: &Rc<str>, _mode: Mode) -> Rc<str> {
        Rc::clone(worker)
    }

    /// How `owner` waits for `key`.
    fn waiting(&self, key: &str, owner: &str) -> Waiting;

    /// The longest time that a waiter may sleep although the lock is free; `None` if there is no
    /// bound.
    fn wake_bound(&self, lease: Duration) -> Option<Duration> {
        // A waiter that misses the message sleeps until the TTL that it observed has elapsed.
        Some(lease)
    }

    /// The keys that acquiring `key` may create on the server.
    fn objects(&self, key: &str) -> Vec<String> {
        vec![key.to_owned()]
    }

    /// The `objects` that remain after a release by design.
    fn keeps(&self, _key: &str) -> Vec<String> {
        Vec::new()
    }

    /// Patterns of the temporary keys that expire by themselves. `key` may itself be a pattern.
    fn passing(&self, key: &str) -> Vec<String> {
        vec![names::latches(key)]
    }

    /// Whether this client must `initialize` `key` before it acquires it.
    fn is_new(&self, _key: &str) -> bool {
        false
    }

    /// Creates the lock on the server, unless it exists.
    async fn initialize(&self, _call: &Call<'_>, _args: &AcquireArgs) -> Result<(), LockError> {
        Ok(())
    }

    /// Makes one acquire attempt.
    async fn take(&self, call: &Call<'_>, args: &AcquireArgs) -> Result<Answer, LockError>;

    /// Cleans up after an acquire that timed out or failed.
    async fn give_up(&self, _call: &Call<'_>, _args: &AcquireArgs) -> Result<(), LockError> {
        Ok(())
    }

    /// Releases one hold.
    async fn release(&self, call: &Call<'_>, args: &ReleaseArgs<'_>) -> Result<Release, LockError>;
}

/// Releases one hold, and on the last one notifies a waiter of each client. Returns 0 if holds
/// remain, 1 if none do, and nil if the caller is not the holder. A repeated request returns the
/// result stored in the latch.
const RELEASE: &str = "local before = redis.call('GET', KEYS[3]) \
     if before ~= false then return tonumber(before) end \
     if redis.call('HEXISTS', KEYS[1], ARGV[3]) == 0 then return nil end \
     if redis.call('HINCRBY', KEYS[1], ARGV[3], -1) > 0 then \
     redis.call('PEXPIRE', KEYS[1], ARGV[2]) \
     redis.call('SET', KEYS[3], 0, 'PX', ARGV[5]) \
     return 0 end \
     redis.call('DEL', KEYS[1]) \
     redis.call(ARGV[4], KEYS[2], ARGV[1]) \
     redis.call('SET', KEYS[3], 1, 'PX', ARGV[5]) \
     return 1";

/// The message that a release publishes.
pub(crate) const UNLOCKED: &str = "0";

/// The command with which scripts publish a message.
pub(crate) const PUBLISH: &str = "PUBLISH";

/// A release script that publishes a notification on the lock's channel.
#[derive(Clone)]
pub(crate) struct NotifyingRelease(Script);

impl NotifyingRelease {
    pub(crate) fn new() -> Self {
        Self(Script::new(RELEASE))
    }

    /// Runs the release script.
    pub(crate) async fn send(
        &self,
        call: &Call<'_>,
        args: &ReleaseArgs<'_>,
    ) -> Result<Release, LockError> {
        let key = &*args.lease.key;
        let channel = names::channel(&args.lease.key);
        let keys = [key, &channel, args.latch];
        let arguments = [
            UNLOCKED,
            &args.milliseconds(),
            &args.lease.owner,
            PUBLISH,
            &args.latch_milliseconds(),
        ];
        parse_release(call, &call.run(&self.0, &keys, &arguments).await?)
    }
}

/// All commands that these locks send, including those in scripts and for pub/sub.
pub(crate) const COMMANDS: [&str; 13] = [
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
    "PUBLISH",
    "SUBSCRIBE",
    "UNSUBSCRIBE",
];

/// Parses the reply for a held lock: its TTL in milliseconds, negative if it does not expire.
pub(crate) fn taken(call: &Call<'_>, answer: &redis::Value) -> Result<Answer, LockError> {
    match answer {
        redis::Value::Int(ttl) => Ok(taken_for(*ttl)),
        answer => Err(call.link.unexpected(answer)),
    }
}

/// Like `taken`, for a TTL that is already parsed.
pub(crate) fn taken_for(milliseconds: i64) -> Answer {
    Answer::Taken { retry_after: u64::try_from(milliseconds).ok().map(Duration::from_millis) }
}

/// Parses the reply to a release: nil if not held, 0 for a nested hold, and 1 for the last.
pub(crate) fn parse_release(call: &Call<'_>, answer: &redis::Value) -> Result<Release, LockError> {
    match answer {
        redis::Value::Nil => Ok(Release::NotHeld),
        redis::Value::Int(last @ (0 | 1)) => {
            call.still_held.set(*last == 0);
            Ok(Release::Removed)
        }
        answer => Err(call.link.unexpected(answer)),
    }
}
