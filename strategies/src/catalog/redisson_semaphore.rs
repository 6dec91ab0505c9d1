//! `redisson-semaphore`: the semaphore of Redisson that only counts.

use std::time::Duration;

use crate::lock::{LockError, Modes, Release};
use crate::options;
use crate::redis::client::script::Script;
use crate::redis::redisson::call::Call;
use crate::redis::redisson::channels::Tidings;
use crate::redis::redisson::hash_lock::{Answer, Ask, Ending, GiveBack, PUBLISH, Waiting, Wire};
use crate::redis::redisson::permits::{Permits, SemaphoreOptions, build, channel};
use crate::redis::redisson::strategy::CLAIMS;
use crate::strategy::{BackendKind, Claims, Entry, Role};

/// The entry of the catalogue.
pub(super) const ENTRY: Entry = Entry {
    name: "redisson-semaphore",
    summary: "RSemaphore of Redisson: a counter of permits, which a dead holder takes along for ever",
    page: PAGE,
    role: Role::Lock,
    claims: Claims { no_leak: false, wake_up: false, ..CLAIMS },
    renews: true,
    needs: &[BackendKind::Redis],
    commands: |_| {
        &[
            "EVALSHA",
            "SCRIPT|LOAD",
            "GET",
            "SET",
            "INCRBY",
            "DECRBY",
            "PUBLISH",
            "SUBSCRIBE",
            "UNSUBSCRIBE",
        ]
    },
    one_process: false,
    calibration: None,
    schema: options::schema::<SemaphoreOptions>,
    build: |block| build(block, Semaphore::new()),
};

const PAGE: &str = "\
At most so many callers at once, counted by a number on the server. How many there are is up to who asks first. Who wants it alone has the only
permit.

**On the wire.** Acquire: `EVALSHA` of a script that counts the permits down if there are enough (1 round trip). A waiter subscribes to
`redisson_sc:{key}`, asks again, and sleeps until a message comes; waiting is otherwise as with `redisson-lock`. Release: `EVALSHA` of a script
that counts up and publishes how many permits there are now (1 round trip): each instance wakes as many of its waiters. Before
its first try an instance sets the number of permits, unless it is set (1 round trip).

**Follows.** Redisson 4.8.0 (`RSemaphore`) with one server, held against it command by command: see [fidelity](fidelity.md). What departs from it is
said of `redisson-lock`.

**Does not promise.** That a permit comes back: the server knows neither who has one nor for how long, so a lease, fixed or renewed, means nothing
here, and a holder that dies takes its permit along for ever. Nor that there are only so many: whoever gives back what he does not have makes a
permit. A waiter that misses a message sleeps until the next. If the server loses the number, nobody is let in until an instance
starts anew. No order among waiters, and no re-entry: a caller that asks twice takes two permits, or waits for itself.
";

/// Takes so many permits, 1, or none, 0.
const TAKE: &str = "local free = redis.call('GET', KEYS[1]) \
     if free ~= false and tonumber(free) >= tonumber(ARGV[1]) then \
     redis.call('DECRBY', KEYS[1], ARGV[1]) \
     return 1 end \
     return 0";

/// Gives so many permits back and says how many there are.
const GIVE_BACK: &str = "redis.call(ARGV[2], KEYS[2], redis.call('INCRBY', KEYS[1], ARGV[1]))";

/// How many permits a caller takes.
const ONE: &str = "1";

#[derive(Clone)]
struct Semaphore {
    permits: Permits,
    take: Script,
    give_back: Script,
}

impl Semaphore {
    fn new() -> Self {
        Self { permits: Permits::new(), take: Script::new(TAKE), give_back: Script::new(GIVE_BACK) }
    }
}

impl Wire for Semaphore {
    const ENDING: Ending = Ending::Never;

    const LATCHED: bool = false;

    const TIDINGS: Tidings = Tidings::Permits;

    const MODES: Modes = Modes::PERMITS;

    fn waiting(&self, key: &str, _owner: &str) -> Waiting {
        Waiting::Message(channel(key))
    }

    fn wake_bound(&self, _lease: Duration) -> Option<Duration> {
        None
    }

    fn keeps(&self, key: &str) -> Vec<String> {
        vec![key.to_owned()]
    }

    fn passing(&self, _key: &str) -> Vec<String> {
        Vec::new()
    }

    async fn take(&self, call: &Call<'_>, ask: &Ask) -> Result<Answer, LockError> {
        self.permits.lay_out(call, ask).await?;
        match call.run(&self.take, &[&ask.key], &[ONE]).await? {
            redis::Value::Int(1) => Ok(Answer::Granted { token: None }),
            redis::Value::Int(0) => Ok(Answer::Taken { for_now: None }),
            answer => Err(call.link.unexpected(&answer)),
        }
    }

    async fn give_back(&self, call: &Call<'_>, ask: &GiveBack<'_>) -> Result<Release, LockError> {
        let keys = [&*ask.lease.key, &channel(&ask.lease.key)];
        call.run::<redis::Value>(&self.give_back, &keys, &[ONE, PUBLISH]).await?;
        Ok(Release::Removed)
    }
}
