//! `cache-rebuild`: a read-through cache with many readers, only one of which should rebuild an
//! expired value.

use std::time::Duration;

use async_trait::async_trait;
use history::aftermath::Aftermath;
use history::arrivals::work::Work;
use history::event::Outcome;
use history::period::Cycle;
use history::period::cache::{CacheCycle, CacheStart};
use history::terms::remedy::RemedyKind;
use history::trial::Check;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use strategies::options;
use strategies::retry::Retry;
use strategies::strategy::OptionError;
use strategies::units::Period;

use crate::keys::{KeyPicker, Pick, random_fraction};
use crate::op::Op;
use crate::range::invalid;
use crate::register::guard::Guard;
use crate::register::{RegisterError, RegisterSetup, ledger};
use crate::session::{Held, Session, Standing};
use crate::weights::Popularity;
use crate::work_time::WorkTime;
use crate::workload::{Entry, Workload};

mod entry;
mod resource;

use entry::StagedEntry;
use resource::STEPS;

pub(super) static ENTRY: Entry = Entry {
    name: "cache-rebuild",
    summary: "a read-through cache: on a miss, lock, re-read, rebuild and write",
    page: PAGE,
    schema: options::schema::<Options>,
    build,
};

const PAGE: &str = "\
Each operation reads one cached value. The arrival determines the value, whose number is the lock key.

1. **Read** the cache without the lock. A hit ends as **granted**, without acquiring the lock.
2. On a miss (expired or absent), the version found is the miss's *epoch*. **Lock** the value. With `others: wait`, wait up
   to `acquire-timeout` (**denied** on timeout). With `others: stale`, do so only if no value exists yet; otherwise try once,
   and serve the expired value on failure (**granted**). With `others: reread`, try once, sleep for `pause` and read the cache again, until
   that has a newer value (**granted**), a try succeeds, or `acquire-timeout` has passed.
3. **Re-read** under the lock. If a newer version exists, release the lock: **granted**.
4. **Rebuild** the value, which takes `rebuild`.
5. **Check** the lease, as configured by `callers`. If it is lost, release without writing; the operation still counts as
   **granted**.
6. **Write** the value as version epoch + 1, valid for `expire-after`, in one round trip.
7. **Release** the lock: **granted**.

Reads served without the lock count towards `served`, `slo-attainment`, `goodput` and response time, but not towards
acquisitions per second.

Write the real `expire-after`: a trial brings expiries forward, and weights its result by the real period.

By design, the unguarded resource accepts any value, even an older one (a *stale overwrite*). With the guard `cas`, it
accepts a value only if the version is unchanged; a rejected client is served the newer value. With `fence`, the re-read and
the write carry the fencing token; a stale holder is rejected and served the current value. `atomic` does not apply, because
the rebuild happens outside the resource. Without a lock, `cas` keeps the data correct but does not prevent duplicate
rebuilds.

**Invariant** (*duplicate-rebuild*): each value is rebuilt once per epoch. A duplicate is *concurrent* if it started during
another rebuild, and *serial* if it started after another was written. It is allowed if all earlier rebuilds were abandoned
or never finished because their clients gave up, crashed or were partitioned. The resource store determines the order, not
client clocks.

| option | default | meaning |
|---|---|---|
| `keys` | `1` | number of cached values, each with its own lock |
| `pick` | `uniform` | key distribution: `uniform`, `zipf`, or weights such as `[60%]`, as in `lock-only` |
| `expire-after` | `50ms` | time until a value expires |
| `jitter` | none | a random time of up to this is added to each `expire-after` |
| `rebuild` | `10ms` | time to rebuild a value: a duration, or percentiles such as `{ p50: 12ms, p99: 120ms }` |
| `outside` | none | work time of a granted operation outside the lock, in the same forms. It keeps the worker, and counts towards the response time |
| `others` | `wait` | what other readers do during a rebuild: `wait` for the lock, sleep and read the cache again (`reread`), or use the expired value (`stale`) |
| `pause` | `50ms` | time for which a reader sleeps with `others: reread` |
| `start` | `steady` | `steady` begins with entries of all ages; `cold` empties the cache when the window begins; with `preloaded`, the `expire-after` of all entries ends then |
";

/// A seed that makes the jitter of a TTL independent of the choice of its key.
const JITTER_SEED: u64 = 0x6a69_7474;
const PAUSE: Period = Period::millis(50);

#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
struct Options {
    /// Number of cached values, each with its own lock.
    #[schemars(range(min = 1))]
    keys: u32,
    /// Key distribution: a rule, or a list of weights. Default: `uniform`.
    #[serde(skip_serializing_if = "Popularity::is_uniform")]
    pick: Popularity,
    /// Time until a value expires.
    expire_after: Period,
    /// A random time of up to this is added to each `expire-after`. Default: none.
    #[serde(skip_serializing_if = "Option::is_none")]
    jitter: Option<Period>,
    /// Time to rebuild a value.
    rebuild: WorkTime,
    /// Work time of a granted operation outside the lock. Default: none.
    #[serde(skip_serializing_if = "Option::is_none")]
    outside: Option<WorkTime>,
    /// What other readers do during a rebuild.
    others: Others,
    /// Time for which a reader sleeps with `others: reread`. Default: `50ms`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pause: Option<Period>,
    /// The state of the cache when the window begins. Default: `steady`.
    #[serde(skip_serializing_if = "Option::is_none")]
    start: Option<CacheStart>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
enum Others {
    Wait,
    Reread,
    Stale,
}

impl Default for Options {
    fn default() -> Self {
        Self {
            keys: 1,
            pick: Popularity::UNIFORM,
            expire_after: Period::millis(50),
            jitter: None,
            rebuild: WorkTime::millis(10),
            outside: None,
            others: Others::Wait,
            pause: None,
            start: None,
        }
    }
}

struct CacheRebuild {
    options: Options,
}

fn build(block: &Value) -> Result<Box<dyn Workload>, OptionError> {
    let mut options: Options = options::read(block)?;
    options.keys = options.pick.key_count(block, "keys", options.keys, 1..=100_000)?;
    if options.pause.is_some_and(|pause| pause.0.is_zero()) {
        return invalid("pause", "a delay of 0 would be a busy loop: use at least 1ms");
    }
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

    fn contested(&self, work: Period, _period: Period) -> Value {
        json!({ "keys": 1, "expire-after": "1ms", "rebuild": work, "others": "wait" })
    }

    fn keys(&self, _workers: u32) -> u32 {
        self.options.keys
    }

    fn pick(&self) -> Pick {
        self.options.pick.rule()
    }

    fn picker(&self, _workers: u32, seed: u64) -> KeyPicker {
        self.options.pick.picker(self.options.keys, seed)
    }

    fn settling_time(&self) -> Option<Duration> {
        let period = self.options.expire_after.0 + self.jitter() + self.work();
        (self.start() == CacheStart::Steady).then_some(period)
    }

    fn cycle(&self) -> Option<Cycle> {
        Some(Cycle::Cache(CacheCycle {
            ttl: self.options.expire_after.0,
            jitter: self.jitter(),
            rebuild: self.work_time(),
            others_wait: self.options.others != Others::Stale,
            start: self.start(),
        }))
    }

    fn remedies(&self) -> Vec<(RemedyKind, Value)> {
        match self.options.others {
            Others::Wait => vec![
                (RemedyKind::Rereading, json!({ "others": Others::Reread })),
                (RemedyKind::StaleValues, json!({ "others": Others::Stale })),
            ],
            Others::Reread => vec![(RemedyKind::StaleValues, json!({ "others": Others::Stale }))],
            Others::Stale => Vec::new(),
        }
    }

    fn longest_pause(&self) -> Duration {
        self.pause().map_or_default(|pause| pause.0)
    }

    fn work(&self) -> Duration {
        self.work_time().longest_stated()
    }

    fn work_time(&self) -> Work {
        self.options.rebuild.0
    }

    fn outside_work(&self) -> Option<Work> {
        self.options.outside.map(|time| time.0)
    }

    fn supports(&self, guard: Guard) -> Result<(), &'static str> {
        match guard {
            Guard::None | Guard::Fence | Guard::Cas => Ok(()),
            Guard::Atomic => {
                Err("a rebuild happens outside the protected resource, so it cannot be atomic")
            }
        }
    }

    async fn prepare(&self, setup: &RegisterSetup) -> Result<(), RegisterError> {
        ledger::load(setup, &STEPS.all()).await
    }

    async fn operate(&self, op: &Op, session: &mut Session) -> Outcome {
        let key = i64::from(op.key);
        let staged = StagedEntry::of(op.key, session);
        let args: &[i64] = match staged {
            Some(entry) => &[key, entry.initial_us, entry.expiry],
            None => &[key],
        };
        let precheck = match session.look(op, &STEPS.precheck, args).await {
            Ok(precheck) => precheck,
            Err(outcome) => return outcome,
        };
        if precheck.applied {
            return Outcome::Granted;
        }

        // A reader that may serve the expired value tries the lock only once.
        let epoch = precheck.value;
        let has_value = epoch > i64::from(staged.is_some_and(|entry| entry.is_cold));
        let may_serve_stale = has_value && self.options.others == Others::Stale;
        let acquired = if let Some(pause) = self.pause() {
            let args = [key, epoch];
            Box::pin(session.acquire_unless(op, Retry::Fixed(pause), &STEPS.reread, &args)).await
        } else if may_serve_stale {
            session.try_acquire(op, Duration::ZERO).await.map(Some)
        } else {
            session.acquire(op).await.map(Some)
        };
        let held = match acquired {
            Ok(Some(held)) => held,
            Ok(None) => return Outcome::Granted,
            Err(Outcome::Denied) if may_serve_stale => return Outcome::Granted,
            Err(outcome) => return outcome,
        };

        let rebuilt = self.rebuild(op, epoch, &held, session).await;
        session.release(held).await;
        rebuilt.map_or_else(|outcome| outcome, |()| Outcome::Granted)
    }

    async fn aftermath_of(
        &self,
        setup: &RegisterSetup,
        keys: &[u32],
    ) -> Result<Aftermath, RegisterError> {
        let cache = resource::entries(setup, keys).await?;
        Ok(Aftermath { cache: Some(cache), ..Aftermath::default() })
    }

    async fn clear_keys(&self, setup: &RegisterSetup, keys: &[u32]) -> Result<(), RegisterError> {
        resource::clear(setup, keys).await
    }

    fn commands(&self) -> &'static [&'static str] {
        &["TIME", "HGET", "HSET", "HINCRBY", "HGETALL"]
    }

    fn checks(&self) -> Vec<Check> {
        vec![Check::DuplicateRebuild]
    }
}

impl CacheRebuild {
    fn start(&self) -> CacheStart {
        self.options.start.unwrap_or_default()
    }

    /// The sleep of a reader that rereads, if they do.
    fn pause(&self) -> Option<Period> {
        (self.options.others == Others::Reread).then(|| self.options.pause.unwrap_or(PAUSE))
    }

    fn jitter(&self) -> Duration {
        self.options.jitter.map_or(Duration::ZERO, |jitter| jitter.0)
    }

    /// Rereads, rebuilds and writes the value. If a resource access fails, `Err` holds the outcome
    /// of the operation.
    async fn rebuild(
        &self,
        op: &Op,
        epoch: i64,
        held: &Held,
        session: &mut Session,
    ) -> Result<(), Outcome> {
        let key = i64::from(op.key);
        let staged = StagedEntry::of(op.key, session);
        if !session.read(held, &STEPS.read, &[key, epoch]).await?.applied {
            return Ok(());
        }

        match staged.and_then(|entry| entry.rebuild) {
            Some(time) => session.work(time).await,
            None => session.work_for(&self.options.rebuild).await,
        }
        if session.check(held) == Standing::Gone {
            session.leave(held, &STEPS.leave, &[key, epoch]).await;
            return Ok(());
        }

        let write = match session.guard() {
            Guard::Cas => &STEPS.cas,
            _ => &STEPS.put,
        };
        let jitter = self.jitter().mul_f64(random_fraction(JITTER_SEED, op.arrival));
        let ttl_us =
            i64::try_from((self.options.expire_after.0 + jitter).as_micros()).unwrap_or(i64::MAX);
        let ttl_us = staged.and_then(|entry| entry.ttl_us).unwrap_or(ttl_us);
        // A rejected write means that the cache has a newer value, so the request is still served.
        session.commit(held, write, &[key, epoch, ttl_us]).await.map(|_| ())
    }
}
