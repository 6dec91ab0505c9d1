//! What all locks have in common that are a hash of owner and count: asking, and giving back.

use std::rc::Rc;
use std::time::Duration;

use super::call::Call;
use super::channels::Tidings;
use super::names;
use crate::lock::{Lease, LockError, Mode, Modes, Release};
use crate::redis::client::script::Script;
use crate::redis::line::millis;

/// What one try wants.
pub(crate) struct Ask {
    pub(crate) key: Rc<str>,
    pub(crate) owner: Rc<str>,
    pub(crate) mode: Mode,
    pub(crate) ttl: Duration,
    /// How long the caller is ready to wait.
    pub(crate) patience: Duration,
    /// Whether the watchdog is to renew it.
    pub(crate) renewed: bool,
}

impl Ask {
    /// The length of the lease as the server is told it.
    pub(crate) fn milliseconds(&self) -> String {
        millis(self.ttl).to_string()
    }

    /// Whether it is `tryLock()` without any argument: one try for a renewed lease.
    pub(crate) fn is_plain_try(&self) -> bool {
        self.renewed && self.patience.is_zero()
    }
}

/// The answer to one try.
#[derive(Debug)]
pub(crate) enum Answer {
    /// Ours, with this fencing token if the lock has any.
    Granted { token: Option<u64> },
    /// Somebody else's, for so long unless it is given back or renewed; `None` if for ever.
    Taken { for_now: Option<Duration> },
}

/// How a waiter waits.
pub(crate) enum Waiting {
    /// For a message on this channel.
    Message(String),
    /// For pauses that grow, with a look at the lock after each.
    Pauses,
}

/// What one release brings along.
pub(crate) struct GiveBack<'a> {
    pub(crate) lease: &'a Lease,
    /// The length that the lease gets anew where an outer hold remains.
    pub(crate) ttl: Duration,
    /// The key under which the server keeps its answer for a while.
    pub(crate) latch: &'a str,
    pub(crate) latch_ttl: Duration,
}

impl GiveBack<'_> {
    /// The length of the lease as the server is told it.
    pub(crate) fn milliseconds(&self) -> String {
        millis(self.ttl).to_string()
    }

    /// The time to live of the latch as the server is told it.
    pub(crate) fn latch_milliseconds(&self) -> String {
        millis(self.latch_ttl).to_string()
    }
}

/// What ends a grant that nobody gives back.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Ending {
    /// Its lease, which the watchdog renews if that was asked for.
    Watched,
    /// Its lease, which nobody renews.
    Lease,
    /// Nothing.
    Never,
}

/// The commands of one lock.
pub(crate) trait Wire: Clone + 'static {
    /// What ends a grant that nobody gives back.
    const ENDING: Ending = Ending::Watched;

    /// Whether a release leaves its answer under a latch, which is then taken away.
    const LATCHED: bool = true;

    /// Whether a rejected attempt puts the caller in a queue.
    const QUEUED: bool = false;

    /// What the messages on its channels tell.
    const TIDINGS: Tidings = Tidings::Releases;

    /// The modes in which it can be had.
    const MODES: Modes = Modes::EXCLUSIVE;

    /// The mark on the server of a grant in this mode to `worker`, the name of a caller.
    fn owner(&self, worker: &Rc<str>, _mode: Mode) -> Rc<str> {
        Rc::clone(worker)
    }

    /// How `owner` waits for `key`.
    fn waiting(&self, key: &str, owner: &str) -> Waiting;

    /// The longest time that a waiter may sleep although the lock is free; `None` if there is no bound.
    fn wake_bound(&self, lease: Duration) -> Option<Duration> {
        // Who misses the message sleeps until the lease that he saw would have ended.
        Some(lease)
    }

    /// The names of what a grant of `key` may leave on the server.
    fn objects(&self, key: &str) -> Vec<String> {
        vec![key.to_owned()]
    }

    /// Of these, what stays by design.
    fn keeps(&self, _key: &str) -> Vec<String> {
        Vec::new()
    }

    /// What it sets beside these and what ends by itself: patterns, as `key` may be one.
    fn passing(&self, key: &str) -> Vec<String> {
        vec![names::latches(key)]
    }

    /// One try.
    async fn take(&self, call: &Call<'_>, ask: &Ask) -> Result<Answer, LockError>;

    /// Stops waiting for what was asked in vain.
    async fn give_up(&self, _call: &Call<'_>, _ask: &Ask) -> Result<(), LockError> {
        Ok(())
    }

    /// Gives one hold back.
    async fn give_back(&self, call: &Call<'_>, ask: &GiveBack<'_>) -> Result<Release, LockError>;
}

/// Gives one hold back and tells one waiter of each client: what the latch says if this was asked before, nil if not
/// ours, 0 if a hold remains, 1 if none.
const GIVE_BACK: &str = "local before = redis.call('GET', KEYS[3]) \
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

/// What a release says.
pub(crate) const UNLOCKED: &str = "0";

/// The command that says it.
pub(crate) const PUBLISH: &str = "PUBLISH";

/// The release that tells it on the channel of the lock.
#[derive(Clone)]
pub(crate) struct ToldRelease(Script);

impl ToldRelease {
    pub(crate) fn new() -> Self {
        Self(Script::new(GIVE_BACK))
    }

    /// Sends it.
    pub(crate) async fn send(
        &self,
        call: &Call<'_>,
        ask: &GiveBack<'_>,
    ) -> Result<Release, LockError> {
        let (key, channel) = (&*ask.lease.key, names::channel(&ask.lease.key));
        let keys = [key, &channel, ask.latch];
        let arguments =
            [UNLOCKED, &ask.milliseconds(), &ask.lease.owner, PUBLISH, &ask.latch_milliseconds()];
        given_back(call, &call.run(&self.0, &keys, &arguments).await?)
    }
}

/// The commands of these scripts, of the messages, and of what surrounds them.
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

/// A lock is somebody else's for so many milliseconds; below 0 for as long as may be.
pub(crate) fn taken(call: &Call<'_>, answer: &redis::Value) -> Result<Answer, LockError> {
    match answer {
        redis::Value::Int(ttl) => Ok(taken_for(*ttl)),
        answer => Err(call.link.unexpected(answer)),
    }
}

/// The same for a number.
pub(crate) fn taken_for(milliseconds: i64) -> Answer {
    Answer::Taken { for_now: u64::try_from(milliseconds).ok().map(Duration::from_millis) }
}

/// What the answer to a release means: nil for not ours, 0 for an inner hold, 1 for the last.
pub(crate) fn given_back(call: &Call<'_>, answer: &redis::Value) -> Result<Release, LockError> {
    match answer {
        redis::Value::Nil => Ok(Release::NotHeld),
        redis::Value::Int(last @ (0 | 1)) => {
            call.still_held.set(*last == 0);
            Ok(Release::Removed)
        }
        answer => Err(call.link.unexpected(answer)),
    }
}
