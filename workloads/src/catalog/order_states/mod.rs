//! `order-states`: clients compete to advance the state of an order, in a resource that accepts any
//! transition.

use std::time::Duration;

use async_trait::async_trait;
use history::aftermath::Aftermath;
use history::arrivals::work::Work;
use history::event::Outcome;
use history::trial::Check;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use strategies::clock::Moment;
use strategies::options;
use strategies::strategy::OptionError;

use crate::keys::{KeyPicker, Pick};
use crate::op::Op;
use crate::register::guard::Guard;
use crate::register::{RegisterError, RegisterSetup, ledger};
use crate::session::{Held, Session, Standing};
use crate::weights::Popularity;
use crate::work_time::WorkTime;
use crate::workload::{Entry, Workload};

mod action;
mod resource;

use action::Action;
use resource::{KINDS, STEPS};

pub(super) static ENTRY: Entry = Entry {
    name: "order-states",
    summary: "an order state machine (pay, ship, receive, cancel): lock, read the state, work, \
        write the next",
    page: PAGE,
    schema: options::schema::<Options>,
    build,
};

const PAGE: &str = "\
Each operation advances one order by one state. The arrival determines the order file, whose number is the lock key. Each
file has one open order; when it is received or cancelled, the next one opens.

```
created --pay--> paid --ship--> shipped --receive--> received
   |               |
   +----cancel-----+--> cancelled
```

1. **Pre-check** the state without the lock and choose the next transition. Created and paid orders are cancelled one time in
   four. Many clients see the same state and choose the same transition.
2. **Lock** the file, waiting up to `acquire-timeout` (**denied** on timeout).
3. **Read** the state. If the transition is no longer valid, release the lock: **refused**.
4. **Work** for `work`.
5. **Check** the lease, as configured by `callers`. If it is lost, release without writing; the operation still counts as
   **granted**.
6. **Write** the new state and append the transition, in one round trip.
7. **Release** the lock: **granted**.

By design, the resource does not validate writes unless a guard is set:

| guard | effect on the write |
|---|---|
| `none` | always accepted |
| `fence` | reads and writes under the lock carry the fencing token, and are rejected once a later holder has accessed the resource. The client then releases the lock; the operation still counts as **granted** |
| `cas` | accepted only if the state is unchanged; otherwise the client retries from step 3 until `acquire-timeout` (then **denied**) |
| `atomic` | steps 3, 5 and 6 run as one script after the work; an invalid transition is **refused** |

**Invariant**, per order, after the load ends: the first transition starts from `created`, and each later one from the result
of the previous one. Otherwise a confirmed transition was overwritten from a stale state (*lost-update*): for example, an
order was paid twice or shipped after cancellation. Operations that crashed, were cancelled or got no reply are not counted
as violations.

`transitions` in run.json counts orders opened, transitions, and transitions from a stale state.

| option | default | meaning |
|---|---|---|
| `orders` | `1` | number of orders open at a time, each with its own lock |
| `pick` | `uniform` | key distribution: `uniform`, `zipf`, or weights such as `[60%]`, as in `lock-only` |
| `work` | `1ms` | work time under the lock: a duration, or percentiles such as `{ p50: 12ms, p99: 120ms }` |
| `outside` | none | work time of a granted operation outside the lock, in the same forms. It keeps the worker, and counts towards the response time |
";

#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
struct Options {
    /// Number of orders open at a time, each with its own lock.
    #[schemars(range(min = 1))]
    orders: u32,
    /// Key distribution: a rule, or a list of weights. Default: `uniform`.
    #[serde(skip_serializing_if = "Popularity::is_uniform")]
    pick: Popularity,
    /// Work time under the lock.
    work: WorkTime,
    /// Work time of a granted operation outside the lock. Default: none.
    #[serde(skip_serializing_if = "Option::is_none")]
    outside: Option<WorkTime>,
}

impl Default for Options {
    fn default() -> Self {
        Self { orders: 1, pick: Popularity::UNIFORM, work: WorkTime::millis(1), outside: None }
    }
}

struct OrderStates {
    options: Options,
}

fn build(block: &Value) -> Result<Box<dyn Workload>, OptionError> {
    let mut options: Options = options::read(block)?;
    options.orders = options.pick.key_count(block, "orders", options.orders, 1..=100_000)?;
    Ok(Box::new(OrderStates { options }))
}

#[async_trait(?Send)]
impl Workload for OrderStates {
    fn options(&self) -> Value {
        options::filled(&self.options)
    }

    fn exposed(&self) -> Value {
        json!({ "orders": 1, "work": "2ms" })
    }

    fn keys(&self, _workers: u32) -> u32 {
        self.options.orders
    }

    fn pick(&self) -> Pick {
        self.options.pick.rule()
    }

    fn picker(&self, _workers: u32, seed: u64) -> KeyPicker {
        self.options.pick.picker(self.options.orders, seed)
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

    async fn prepare(&self, setup: &RegisterSetup) -> Result<(), RegisterError> {
        ledger::open(setup, &STEPS.all()).await
    }

    async fn operate(&self, op: &Op, session: &mut Session) -> Outcome {
        let file = i64::from(op.key);
        let precheck = match session.look(op, &STEPS.precheck, &[file]).await {
            Ok(precheck) => precheck,
            Err(outcome) => return outcome,
        };
        let Some(action) = Action::wanted(precheck.value, op.id) else { return Outcome::Refused };

        let held = match session.acquire(op).await {
            Ok(held) => held,
            Err(outcome) => return outcome,
        };

        let order = [file, precheck.round];
        let advanced = match session.guard() {
            Guard::Atomic => self.advance_atomically(order, action, &held, session).await,
            _ => self.advance(order, action, &held, session).await,
        };
        session.release(held).await;
        advanced.unwrap_or_else(|outcome| outcome)
    }

    async fn aftermath_of(
        &self,
        setup: &RegisterSetup,
        keys: &[u32],
    ) -> Result<Aftermath, RegisterError> {
        let orders = resource::order_files(setup, keys).await?;
        Ok(Aftermath { orders: Some(orders), ..Aftermath::default() })
    }

    async fn clear_keys(&self, setup: &RegisterSetup, keys: &[u32]) -> Result<(), RegisterError> {
        ledger::clear(setup, KINDS, keys).await
    }

    fn commands(&self) -> &'static [&'static str] {
        &["GET", "SET", "HGET", "HSET"]
    }

    fn checks(&self) -> Vec<Check> {
        vec![Check::StaleTransition]
    }
}

/// In these methods, `Ok` and `Err` both hold the operation's outcome; `Err` means that a resource
/// access ended it early.
impl OrderStates {
    /// Reads, works and writes, retrying after a conflict.
    async fn advance(
        &self,
        [file, order]: [i64; 2],
        action: Action,
        held: &Held,
        session: &mut Session,
    ) -> Result<Outcome, Outcome> {
        let deadline = Moment::now() + session.patience();
        let write = match session.guard() {
            Guard::Cas => &STEPS.cas,
            _ => &STEPS.put,
        };
        let [from, or_from] = action.from();

        loop {
            let read = session.read(held, &STEPS.read, &[file, order, from, or_from]).await?;
            if read.left {
                return Ok(Outcome::Refused);
            }

            session.work_for(&self.options.work).await;
            if session.check(held) == Standing::Gone {
                session.leave(held, &STEPS.leave, &[file, order]).await;
                return Ok(Outcome::Granted);
            }

            let change = [file, order, read.value, action.to()];
            if session.commit(held, write, &change).await?.applied {
                return Ok(Outcome::Granted);
            }
            if Moment::now() >= deadline {
                session.leave(held, &STEPS.leave, &[file, order]).await;
                return Ok(Outcome::Denied);
            }
        }
    }

    /// Works, then checks and advances the state in one atomic step.
    async fn advance_atomically(
        &self,
        [file, order]: [i64; 2],
        action: Action,
        held: &Held,
        session: &mut Session,
    ) -> Result<Outcome, Outcome> {
        session.work_for(&self.options.work).await;
        let [from, or_from] = action.from();
        let change = [file, order, from, or_from, action.to()];
        let taken = session.commit(held, &STEPS.atomic, &change).await?;
        Ok(if taken.applied { Outcome::Granted } else { Outcome::Refused })
    }
}
