//! `concurrency-limit`: resources that support a limited number of concurrent clients.

use std::num::NonZeroU32;
use std::time::Duration;

use async_trait::async_trait;
use history::aftermath::Aftermath;
use history::arrivals::work::Work;
use history::books::PermitPool;
use history::event::Outcome;
use history::trial::Check;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use strategies::clock::Moment;
use strategies::options;
use strategies::strategy::OptionError;
use strategies::units::Period;

use crate::keys::{KeyPicker, Pick};
use crate::op::Op;
use crate::range::within;
use crate::register::guard::Guard;
use crate::register::{RegisterError, RegisterSetup, ledger};
use crate::session::{Held, Session, Standing};
use crate::weights::Popularity;
use crate::work_time::WorkTime;
use crate::workload::{Demand, Entry, Workload};

mod resource;

use resource::{KINDS, STEPS};

pub(super) static ENTRY: Entry = Entry {
    name: "concurrency-limit",
    summary: "a concurrency limit: acquire a permit, use the resource, release the permit",
    page: PAGE,
    schema: options::schema::<Options>,
    build,
};

const PAGE: &str = "\
Each operation uses a resource that allows at most `limit` concurrent clients. The arrival determines the resource, whose
number is the lock key.

1. **Acquire** one of its `limit` permits, waiting up to `acquire-timeout` (**denied** on timeout).
2. **Enter** the resource, which records the client.
3. **Work** for `work`.
4. **Check** the lease, as configured by `callers`, and **leave**, which is also recorded. A visit that ends with a lost
   lease is not counted. Release the permit: **granted**.

By design, the unguarded resource admits every client and only counts them. With the guard `atomic`, it enforces the limit
without a lock: step 2 succeeds only below the limit, and is retried every millisecond until `acquire-timeout` (then
**denied**). The other guards do not apply: there is no value to compare, and concurrent holders have no order to fence.

The strategy must support permits; exclusive-only locks do not apply.

**Invariant**, per resource: at most `limit` clients hold a permit (otherwise *permit-over-issue*), and the resource store
counts at most `limit` concurrent clients (otherwise *over-admission*). A hold lasts from the return of acquire until just
before the release is sent. After the load ends, the permits are counted by acquiring them all, and the total must be
unchanged. A missing permit is a violation unless a client that crashed, was cancelled or got no reply may hold it. Such
losses are still reported, because some locks never recover them.

`permits` in run.json reports the limit, the peak number held, and the missing or excess permits at the end.

| option | default | meaning |
|---|---|---|
| `resources` | `1` | number of resources, each with its own permits |
| `pick` | `uniform` | key distribution: `uniform`, `zipf`, or weights such as `[60%]`, as in `lock-only` |
| `limit` | `4` | maximum concurrent clients per resource |
| `work` | `1ms` | time spent using the resource: a duration, or percentiles such as `{ p50: 12ms, p99: 120ms }` |
| `outside` | none | work time of a granted operation outside the lock, in the same forms. It keeps the worker, and counts towards the response time |
";

/// The retry delay after the resource itself rejects a client.
const RETRY_DELAY: Duration = Duration::from_millis(1);

#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
struct Options {
    /// Number of resources, each with its own permits.
    #[schemars(range(min = 1))]
    resources: u32,
    /// Key distribution: a rule, or a list of weights. Default: `uniform`.
    #[serde(skip_serializing_if = "Popularity::is_uniform")]
    pick: Popularity,
    /// Maximum concurrent clients per resource.
    limit: NonZeroU32,
    /// Time spent using the resource.
    work: WorkTime,
    /// Work time of a granted operation outside the lock. Default: none.
    #[serde(skip_serializing_if = "Option::is_none")]
    outside: Option<WorkTime>,
}

impl Default for Options {
    fn default() -> Self {
        Self {
            resources: 1,
            pick: Popularity::UNIFORM,
            limit: DEFAULT_LIMIT,
            work: WorkTime::millis(1),
            outside: None,
        }
    }
}

const DEFAULT_LIMIT: NonZeroU32 = NonZeroU32::new(4).expect("four is not zero");

struct ConcurrencyLimit {
    options: Options,
}

fn build(block: &Value) -> Result<Box<dyn Workload>, OptionError> {
    let mut options: Options = options::read(block)?;
    options.resources =
        options.pick.key_count(block, "resources", options.resources, 1..=100_000)?;
    within("limit", u64::from(options.limit.get()), 1..=10_000)?;
    Ok(Box::new(ConcurrencyLimit { options }))
}

#[async_trait(?Send)]
impl Workload for ConcurrencyLimit {
    fn options(&self) -> Value {
        options::filled(&self.options)
    }

    fn exposed(&self) -> Value {
        json!({ "resources": 1, "limit": 2, "work": "2ms" })
    }

    fn contested(&self, work: Period, _period: Period) -> Value {
        json!({ "resources": 1, "limit": 1, "work": work })
    }

    fn keys(&self, _workers: u32) -> u32 {
        self.options.resources
    }

    fn pick(&self) -> Pick {
        self.options.pick.rule()
    }

    fn picker(&self, _workers: u32, seed: u64) -> KeyPicker {
        self.options.pick.picker(self.options.resources, seed)
    }

    fn work(&self) -> Duration {
        self.work_time().longest_stated()
    }

    fn work_time(&self) -> Work {
        self.options.work.0
    }

    fn outside_work(&self) -> Option<Work> {
        self.options.outside.map(|time| time.0)
    }

    fn demand(&self) -> Demand {
        Demand::Permits(self.options.limit)
    }

    fn books(&self) -> bool {
        false
    }

    fn supports(&self, guard: Guard) -> Result<(), &'static str> {
        match guard {
            Guard::None | Guard::Atomic => Ok(()),
            Guard::Cas => Err("this workload changes no value that could be compared"),
            Guard::Fence => Err("concurrent permit holders have no order for fencing to enforce"),
        }
    }

    async fn prepare(&self, setup: &RegisterSetup) -> Result<(), RegisterError> {
        ledger::load(setup, &[&STEPS.enter, &STEPS.enter_below_limit, &STEPS.leave]).await
    }

    async fn operate(&self, op: &Op, session: &mut Session) -> Outcome {
        let held = match session.acquire_permit(op, self.options.limit).await {
            Ok(held) => held,
            Err(outcome) => return outcome,
        };

        let visited = self.visit(i64::from(op.key), &held, session).await;
        session.release(held).await;
        visited.unwrap_or_else(|outcome| outcome)
    }

    async fn aftermath_of(
        &self,
        _setup: &RegisterSetup,
        keys: &[u32],
    ) -> Result<Aftermath, RegisterError> {
        let limit = self.options.limit.get();
        let pools = keys.iter().map(|&key| PermitPool { key, limit, free: None });
        Ok(Aftermath { permits: Some(pools.collect()), ..Aftermath::default() })
    }

    async fn clear_keys(&self, setup: &RegisterSetup, keys: &[u32]) -> Result<(), RegisterError> {
        ledger::clear(setup, KINDS, keys).await
    }

    fn commands(&self) -> &'static [&'static str] {
        &[]
    }

    fn checks(&self) -> Vec<Check> {
        vec![Check::Overcrowding { limit: self.options.limit.get() }]
    }
}

impl ConcurrencyLimit {
    /// Enters the resource, works and leaves. `Ok` and `Err` both hold the operation's outcome;
    /// `Err` means that a resource access ended it early.
    async fn visit(
        &self,
        resource: i64,
        held: &Held,
        session: &mut Session,
    ) -> Result<Outcome, Outcome> {
        if session.guard() == Guard::Atomic {
            let limit = i64::from(self.options.limit.get());
            let deadline = Moment::now() + session.patience();
            while !session.write(held, &STEPS.enter_below_limit, &[resource, limit]).await?.applied
            {
                if Moment::now() >= deadline {
                    return Ok(Outcome::Denied);
                }
                session.work(RETRY_DELAY).await;
            }
        } else {
            session.read(held, &STEPS.enter, &[resource]).await?;
        }

        session.work_for(&self.options.work).await;
        if session.check(held) == Standing::Gone {
            session.leave(held, &STEPS.leave, &[resource]).await;
            return Ok(Outcome::Granted);
        }

        session.commit(held, &STEPS.leave, &[resource]).await?;
        Ok(Outcome::Granted)
    }
}
