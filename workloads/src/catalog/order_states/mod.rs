//! `order-states`: callers that compete for the next state of an order, at a register that takes whatever it is told.

use std::time::Duration;

use async_trait::async_trait;
use results::history::aftermath::Aftermath;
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
use crate::workload::{Entry, Pick, Workload};

mod action;
mod files;

use action::Action;
use files::STEPS;

/// The entry in the catalogue.
pub(super) static ENTRY: Entry = Entry {
    name: "order-states",
    summary: "an order is paid, shipped, received or cancelled: lock, read its state, work, write the next",
    page: PAGE,
    schema: options::schema::<Options>,
    build,
};

const PAGE: &str = "\
One operation is one caller who wants to take one order one step further. The file of orders is bound to the arrival; its number is the
lock key. Each file has one open order; when that is received or cancelled, the next one is opened.

```
created --pay--> paid --ship--> shipped --receive--> received
   |               |
   +----cancel-----+--> cancelled
```

1. **Look** at the state of the open order, without the lock, and choose: a created order is paid or (one in four) cancelled, a paid
   one is shipped or (one in four) cancelled, a shipped one is received. Many callers see the same state and want the same.
2. **Lock** the file, waiting at most `patience`; not granted: **denied**.
3. **Read** the state. If what the caller wants is not allowed any more: give the lock back, **refused**.
4. **Work** for `work`.
5. **Check** the lease, as carefully as the caller is. If it is gone, nothing is written; the lock is given back and the
   operation is **granted**, because the lock was.
6. **Write** the new state, and append the transition, in one round trip.
7. **Give the lock back**: **granted**.

The register is fragile on purpose: it knows no rules and takes whatever state it is told. What else it does is up to the guard:

| guard | the write |
|---|---|
| `none` | is always taken |
| `fence` | is refused, like the read before it, if a later holder has read or written already: every access under the lock carries the token of its lock. The caller gives the lock back and is **granted**, because the lock was |
| `cas` | is taken only if the state is still what was read; otherwise the caller goes back to step 3, until `patience` is over (then **denied**) |
| `atomic` | steps 3, 5 and 6 are one script after the work: it takes the step if it is allowed, otherwise **refused** |

**Invariant**, for each order, after everything has come to rest: its first transition leaves `created`, and each later one leaves the
state to which the one before had led (else *lost-update*: somebody went on from a state that was no longer current, so an order was paid
twice, or shipped after it was cancelled, and a transition that its caller was told had succeeded was overwritten). What a caller did
that died, was cancelled or got no answer is held against nobody.

`transitions` in run.json: how many orders were opened, how many transitions were made, how many from a state that was not current.

| option | default | meaning |
|---|---|---|
| `orders` | `1` | how many orders are open at a time, each under a lock of its own |
| `work` | `1ms` | how long the business works under the lock |
";

#[derive(Debug, Clone, Copy, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
struct Options {
    /// How many orders are open at a time, each under a lock of its own.
    #[schemars(range(min = 1))]
    orders: u32,
    /// How long the business works under the lock.
    work: Period,
}

impl Default for Options {
    fn default() -> Self {
        Self { orders: 1, work: Period::millis(1) }
    }
}

struct OrderStates {
    options: Options,
}

fn build(block: &Value) -> Result<Box<dyn Workload>, OptionError> {
    let options: Options = options::read(block)?;
    within("orders", u64::from(options.orders), 1..=100_000)?;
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
        Pick::Uniform
    }

    fn work(&self) -> Duration {
        self.options.work.0
    }

    fn register(&self) -> bool {
        true
    }

    fn supports(&self, guard: Guard) -> Result<(), &'static str> {
        match guard {
            Guard::None | Guard::Fence | Guard::Cas | Guard::Atomic => Ok(()),
        }
    }

    async fn prepare(&self, setup: &RegisterSetup) -> Result<(), RegisterError> {
        files::open(setup, self.options.orders).await
    }

    async fn operate(&self, op: &Op, session: &mut Session) -> Outcome {
        let file = i64::from(op.key);
        let look = match session.look(op, &STEPS.look, &[file]).await {
            Ok(look) => look,
            Err(outcome) => return outcome,
        };
        let Some(action) = Action::wanted(look.value, op.id) else { return Outcome::Refused };
        let held = match session.acquire(op).await {
            Ok(held) => held,
            Err(outcome) => return outcome,
        };
        let order = [file, look.round];
        let stepped = match session.guard() {
            Guard::Atomic => self.step(order, action, &held, session).await,
            _ => self.advance(order, action, &held, session).await,
        };
        session.release(held).await;
        stepped.unwrap_or_else(|outcome| outcome)
    }

    async fn aftermath(&self, setup: &RegisterSetup) -> Result<Aftermath, RegisterError> {
        let orders = files::books(setup, self.options.orders).await?;
        Ok(Aftermath { orders: Some(orders), ..Aftermath::default() })
    }

    async fn clear(&self, setup: &RegisterSetup) -> Result<(), RegisterError> {
        files::clear(setup, self.options.orders).await
    }

    fn commands(&self) -> &'static [&'static str] {
        &["GET", "SET", "HGET", "HSET"]
    }

    fn checks(&self) -> Vec<Check> {
        vec![Check::StaleTransition]
    }
}

/// Both arms of what they answer are how the operation ends.
impl OrderStates {
    /// Read, work, write; again after a conflict.
    async fn advance(
        &self,
        [file, order]: [i64; 2],
        action: Action,
        held: &Held,
        session: &Session,
    ) -> Result<Outcome, Outcome> {
        let give_up = Moment::now() + session.patience();
        let write = match session.guard() {
            Guard::Cas => &STEPS.exchange,
            _ => &STEPS.put,
        };
        let [one, other] = action.from();
        loop {
            let read = session.read(held, &STEPS.read, &[file, order, one, other]).await?;
            if read.left {
                return Ok(Outcome::Refused);
            }
            session.work(self.options.work.0).await;
            if session.check(held) == Standing::Gone {
                session.leave(held, &STEPS.leave, &[file, order]).await;
                return Ok(Outcome::Granted);
            }
            let change = [file, order, read.value, action.to()];
            if session.write(held, write, &change).await?.applied {
                return Ok(Outcome::Granted);
            }
            if Moment::now() >= give_up {
                session.leave(held, &STEPS.leave, &[file, order]).await;
                return Ok(Outcome::Denied);
            }
        }
    }

    /// Work, then the whole decision in one step.
    async fn step(
        &self,
        [file, order]: [i64; 2],
        action: Action,
        held: &Held,
        session: &Session,
    ) -> Result<Outcome, Outcome> {
        session.work(self.options.work.0).await;
        let [one, other] = action.from();
        let change = [file, order, one, other, action.to()];
        let taken = session.write(held, &STEPS.step, &change).await?;
        Ok(if taken.applied { Outcome::Granted } else { Outcome::Refused })
    }
}
