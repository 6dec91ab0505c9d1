//! `concurrency-limit`: resources that stand only so many callers at one time.

use std::num::NonZeroU32;
use std::time::Duration;

use async_trait::async_trait;
use results::history::aftermath::Aftermath;
use results::history::books::PermitPool;
use results::history::event::Outcome;
use results::history::trial::Check;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use strategies::clock::Moment;
use strategies::options;
use strategies::strategy::OptionError;
use strategies::units::Period;

use crate::op::Op;
use crate::range::within;
use crate::register::guard::Guard;
use crate::register::{RegisterError, RegisterSetup};
use crate::session::{Held, Session, Standing};
use crate::workload::{Demand, Entry, Pick, Workload};

mod doors;

use doors::STEPS;

/// The entry in the catalogue.
pub(super) static ENTRY: Entry = Entry {
    name: "concurrency-limit",
    summary: "resources that stand so many callers at one time: take a permit, visit, give it back",
    page: PAGE,
    schema: options::schema::<Options>,
    build,
};

const PAGE: &str = "\
One operation visits a resource, which stands no more than `limit` visitors at one time. The resource is bound to the arrival; its number
is the lock key.

1. **Take** one of its `limit` permits, waiting at most `patience`; not granted: **denied**.
2. **Come** to the resource, which notes who is there.
3. **Work** there for `work`.
4. **Check** the lease, as carefully as the caller is, and **go**, which the resource notes too; a visit is not counted whose end came with a
   lease that was gone. Give the permit back: **granted**.

The resource is fragile on purpose: it lets everybody in and only keeps count. With the guard `atomic` it counts for itself: step 2 lets
the caller in only if there is room, and he tries again every millisecond until `patience` is over (then **denied**). That is
a limit without a lock. The other guards make no sense here: a visit changes no value that could be compared, and who
visits together has no order that a fence could keep.

It needs a lock with permits; one that can only be had alone does not fit.

**Invariant**, for each resource: never do more than `limit` callers hold a permit (else *permit-over-issue*; a hold counts from the moment that
acquire returned until the moment before release is sent), and never are more than `limit` visitors there by the count of the witness (else
*over-admission*). After everything has come to rest there are as many permits as at the beginning: they are counted by taking them all. One
that is missing is a breach as well, unless somebody died, was cancelled or got no answer who may have it: how many are gone in this way is shown,
because some locks never get them back.

`permits` in run.json: the limit, the most that were out at one time, and how many were missing or too many in the end.

| option | default | meaning |
|---|---|---|
| `resources` | `1` | how many resources there are, each with permits of its own |
| `limit` | `4` | how many callers each of them stands at one time |
| `work` | `1ms` | how long a visit takes |
";

/// How long a caller waits whom the resource itself turned away, before he tries again.
const AGAIN: Duration = Duration::from_millis(1);

#[derive(Debug, Clone, Copy, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
struct Options {
    /// How many resources there are, each with permits of its own.
    #[schemars(range(min = 1))]
    resources: u32,
    /// How many callers each of them stands at one time.
    limit: NonZeroU32,
    /// How long a visit takes.
    work: Period,
}

impl Default for Options {
    fn default() -> Self {
        Self { resources: 1, limit: FOUR, work: Period::millis(1) }
    }
}

const FOUR: NonZeroU32 = NonZeroU32::new(4).expect("four is not zero");

struct ConcurrencyLimit {
    options: Options,
}

fn build(block: &Value) -> Result<Box<dyn Workload>, OptionError> {
    let options: Options = options::read(block)?;
    within("resources", u64::from(options.resources), 1..=100_000)?;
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

    fn keys(&self, _workers: u32) -> u32 {
        self.options.resources
    }

    fn pick(&self) -> Pick {
        Pick::Uniform
    }

    fn work(&self) -> Duration {
        self.options.work.0
    }

    fn demand(&self) -> Demand {
        Demand::Permits(self.options.limit)
    }

    fn register(&self) -> bool {
        true
    }

    fn books(&self) -> bool {
        false
    }

    fn supports(&self, guard: Guard) -> Result<(), &'static str> {
        match guard {
            Guard::None | Guard::Atomic => Ok(()),
            Guard::Cas => Err("a visit changes no value that could be compared"),
            Guard::Fence => Err("who visits together has no order that a fence could keep"),
        }
    }

    async fn prepare(&self, setup: &RegisterSetup) -> Result<(), RegisterError> {
        doors::open(setup).await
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

    async fn aftermath(&self, _setup: &RegisterSetup) -> Result<Aftermath, RegisterError> {
        let limit = self.options.limit.get();
        let pools = (0..self.options.resources).map(|key| PermitPool { key, limit, free: None });
        Ok(Aftermath { permits: Some(pools.collect()), ..Aftermath::default() })
    }

    async fn clear(&self, setup: &RegisterSetup) -> Result<(), RegisterError> {
        doors::clear(setup, self.options.resources).await
    }

    fn commands(&self) -> &'static [&'static str] {
        &[]
    }

    fn checks(&self) -> Vec<Check> {
        vec![Check::Overcrowding { limit: self.options.limit.get() }]
    }
}

impl ConcurrencyLimit {
    /// Comes, works and goes. Both arms are how the operation ends.
    async fn visit(
        &self,
        resource: i64,
        held: &Held,
        session: &Session,
    ) -> Result<Outcome, Outcome> {
        if session.guard() == Guard::Atomic {
            let limit = i64::from(self.options.limit.get());
            let give_up = Moment::now() + session.patience();
            while !session.write(held, &STEPS.squeeze, &[resource, limit]).await?.applied {
                if Moment::now() >= give_up {
                    return Ok(Outcome::Denied);
                }
                session.work(AGAIN).await;
            }
        } else {
            session.read(held, &STEPS.come, &[resource]).await?;
        }
        session.work(self.options.work.0).await;
        if session.check(held) == Standing::Gone {
            session.leave(held, &STEPS.go, &[resource]).await;
            return Ok(Outcome::Granted);
        }
        session.write(held, &STEPS.go, &[resource]).await?;
        Ok(Outcome::Granted)
    }
}
