//! `cache-rebuild`: a read-through cache. Many readers, a value that expires, and one of them should rebuild it.

use std::time::Duration;

use async_trait::async_trait;
use results::history::aftermath::Aftermath;
use results::history::event::Outcome;
use results::history::trial::Check;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use strategies::options;
use strategies::strategy::OptionError;
use strategies::units::Period;

use crate::op::Op;
use crate::range::within;
use crate::register::guard::Guard;
use crate::register::{RegisterError, RegisterSetup};
use crate::session::{Held, Session, Standing};
use crate::workload::{Entry, Pick, Workload};

mod shelf;

use shelf::STEPS;

/// The entry in the catalogue.
pub(super) static ENTRY: Entry = Entry {
    name: "cache-rebuild",
    summary: "a read-through cache: read; on a miss lock, read again, rebuild, write",
    page: PAGE,
    schema: options::schema::<Options>,
    build,
};

const PAGE: &str = "\
One operation is one reader of one cached value. The value is bound to the arrival; its number is the lock key.

1. **Read** the cache, without the lock. Fresh: served, the operation is **granted** although it never asked for the lock.
2. **Missed** (expired, or never made): the version that was found is the *epoch* of this miss. **Lock** the value:
   with `others: wait`, or while there is no value at all, waiting at most `patience`, and **denied** if it was not granted;
   with `others: stale`, one try, and whoever is not granted is served the expired value (**granted**).
3. **Read again**, under the lock. Somebody has made a newer version meanwhile: give the lock back, **granted**.
4. **Rebuild** the value, which takes `rebuild`.
5. **Check the lease**, as carefully as the caller is. If it is gone, nothing is written; the lock is given back and the
   operation is **granted**, because the lock was.
6. **Write** the value as version epoch + 1, fresh for `expire-after`, in one round trip.
7. **Give the lock back**: **granted**.

Reads that are served without the lock count in goodput and response, but not in grants per second: those are what the lock did.

The register is fragile on purpose: it takes whatever value it is given, an older one too (a *stale overwrite*). With the guard `cas` it takes the
value only if the version is still the one that it was made from; a reader whose value is refused is served the newer one. With `fence` reading again and
writing carry the token of the lock, and whoever comes after a later holder is refused and served what there is. `atomic` does not apply: a rebuild is
work outside the register. Note what `cas` does without any lock: the register stays right, and the work is still done many times.

**Invariant** (*duplicate-rebuild*): for each value and epoch there is one rebuild. A second one is *concurrent* if it began while another one was still being made, and
*serial* if it began after another one had been written. It is excused if all before it had ended without a value or were never heard of again: their callers gave up,
died, or were cut off, and somebody has to do it. The witness counts, not the clocks.

| option | default | meaning |
|---|---|---|
| `keys` | `1` | how many values are cached, each under a lock of its own |
| `expire-after` | `50ms` | how long a value is fresh |
| `rebuild` | `10ms` | how long it takes to rebuild one |
| `others` | `wait` | what readers do while somebody else rebuilds: `wait` for it, or take the expired value (`stale`) |
";

#[derive(Debug, Clone, Copy, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
struct Options {
    /// How many values are cached, each under a lock of its own.
    #[schemars(range(min = 1))]
    keys: u32,
    /// How long a value is fresh.
    expire_after: Period,
    /// How long it takes to rebuild one.
    rebuild: Period,
    /// What readers do while somebody else rebuilds.
    others: Others,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
enum Others {
    Wait,
    Stale,
}

impl Default for Options {
    fn default() -> Self {
        Self {
            keys: 1,
            expire_after: Period::millis(50),
            rebuild: Period::millis(10),
            others: Others::Wait,
        }
    }
}

struct CacheRebuild {
    options: Options,
}

fn build(block: &Value) -> Result<Box<dyn Workload>, OptionError> {
    let options: Options = options::read(block)?;
    within("keys", u64::from(options.keys), 1..=100_000)?;
    Ok(Box::new(CacheRebuild { options }))
}

#[async_trait(?Send)]
impl Workload for CacheRebuild {
    fn options(&self) -> Value {
        options::filled(&self.options)
    }

    fn exposed(&self) -> Value {
        json!({ "keys": 1, "expire-after": "5ms", "rebuild": "5ms", "others": "wait" })
    }

    fn keys(&self, _workers: u32) -> u32 {
        self.options.keys
    }

    fn pick(&self) -> Pick {
        Pick::Uniform
    }

    fn work(&self) -> Duration {
        self.options.rebuild.0
    }

    fn register(&self) -> bool {
        true
    }

    fn supports(&self, guard: Guard) -> Result<(), &'static str> {
        match guard {
            Guard::None | Guard::Fence | Guard::Cas => Ok(()),
            Guard::Atomic => Err("a rebuild is work outside the register: it cannot be one step"),
        }
    }

    async fn prepare(&self, setup: &RegisterSetup) -> Result<(), RegisterError> {
        shelf::open(setup).await
    }

    async fn operate(&self, op: &Op, session: &mut Session) -> Outcome {
        let look = match session.look(op, &STEPS.look, &[i64::from(op.key)]).await {
            Ok(look) => look,
            Err(outcome) => return outcome,
        };
        if look.applied {
            return Outcome::Granted;
        }
        let epoch = look.value;
        let expired = epoch > 0 && self.options.others == Others::Stale;
        let asked = if expired { session.try_acquire(op).await } else { session.acquire(op).await };
        let held = match asked {
            Ok(held) => held,
            Err(Outcome::Denied) if expired => return Outcome::Granted,
            Err(outcome) => return outcome,
        };
        let rebuilt = self.rebuild([i64::from(op.key), epoch], &held, session).await;
        session.release(held).await;
        rebuilt.map_or_else(|outcome| outcome, |()| Outcome::Granted)
    }

    async fn aftermath(&self, setup: &RegisterSetup) -> Result<Aftermath, RegisterError> {
        let cache = shelf::entries(setup, self.options.keys).await?;
        Ok(Aftermath { cache: Some(cache), ..Aftermath::default() })
    }

    async fn clear(&self, setup: &RegisterSetup) -> Result<(), RegisterError> {
        shelf::clear(setup, self.options.keys).await
    }

    fn commands(&self) -> &'static [&'static str] {
        &["TIME", "HGET", "HSET", "HINCRBY", "HGETALL"]
    }

    fn checks(&self) -> Vec<Check> {
        vec![Check::DuplicateRebuild]
    }
}

impl CacheRebuild {
    /// Read again, rebuild, write. An error is how the operation ends.
    async fn rebuild(
        &self,
        [key, epoch]: [i64; 2],
        held: &Held,
        session: &Session,
    ) -> Result<(), Outcome> {
        if !session.read(held, &STEPS.read, &[key, epoch]).await?.applied {
            return Ok(());
        }
        session.work(self.options.rebuild.0).await;
        if session.check(held) == Standing::Gone {
            session.leave(held, &STEPS.leave, &[key, epoch]).await;
            return Ok(());
        }
        let write = match session.guard() {
            Guard::Cas => &STEPS.exchange,
            _ => &STEPS.put,
        };
        let fresh = i64::try_from(self.options.expire_after.0.as_micros()).unwrap_or(i64::MAX);
        // A value that is refused is served all the same: the register has a newer one.
        session.write(held, write, &[key, epoch, fresh]).await.map(|_| ())
    }
}
