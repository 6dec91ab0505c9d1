//! `seckill`: a flash sale. Many buyers, few things, and a register that would sell one of them twice.

use std::time::Duration;

use async_trait::async_trait;
use results::history::aftermath::Aftermath;
use results::history::event::Outcome;
use results::history::trial::Check;
use serde_json::{Value, json};
use strategies::clock::Moment;
use strategies::options;
use strategies::strategy::OptionError;

use crate::keys::lot;
use crate::op::{Attempt, Op};
use crate::range::within;
use crate::register::guard::Guard;
use crate::register::{RegisterError, RegisterSetup};
use crate::session::{Held, Session, Standing};
use crate::workload::{Entry, Pick, Workload};

mod sale;
mod settings;

use sale::STEPS;
use settings::{Choice, Options};

/// The entry in the catalogue.
pub(super) static ENTRY: Entry = Entry {
    name: "seckill",
    summary: "a flash sale: look at the stock, lock, read, work, write, append the order",
    page: PAGE,
    schema: options::schema::<Options>,
    build,
};

const PAGE: &str = "\
One operation is one buyer who wants one piece of one item. The item is bound to the arrival; its number is the lock key.

1. **Look** at the stock, without the lock. Nothing left: the buyer is turned away (**refused**), and the next round of
   that item opens with full stock, unless `rounds` are used up.
2. **Lock** the item, waiting at most `patience`; not granted: **denied**.
3. **Read** the stock of the item in the round that was looked at, and whether the order stands there already. Nothing
   left, or already ordered: give the lock back, **refused**.
4. **Work** for `work`: payment, checks, whatever the business does.
5. **Check** the lease, as carefully as the caller is. If it is gone, nothing is written; the lock is given back and the
   operation is **granted**, because the lock was.
6. **Write** stock = what was read - 1, and append the order, in one round trip.
7. **Give the lock back**: **granted**.

The register is fragile on purpose: it takes whatever stock it is told. What else it does is up to the guard:

| guard | the write |
|---|---|
| `none` | is always taken |
| `fence` | is refused, like the read before it, if a later holder has read or written already: every access under the lock carries the token of its lock. The caller gives the lock back and is **granted**, because the lock was |
| `cas` | is taken only if the stock is still what was read; otherwise the buyer goes back to step 3, until `patience` is over (then **denied**) |
| `atomic` | steps 3, 5 and 6 are one script after the work: it takes a piece if there is one and the order is new, otherwise **refused** |

As in life, buyers may be **impatient**: one who was denied comes back after `retry-pause`, `retries` times, each time as an
operation of its own that begins when it comes back. And they may click twice: a share of `duplicates` submits the same
order a second time at once. Under a schedule the second one is taken by another worker while the first is under way; under a
closed load the worker submits it right after the first. Both carry the number of the order, which is that of the arrival;
the shop looks it up under the lock, so a second order of the same number can stand in the register only if two callers
were in the section at once. With `rounds: 1` and a load that goes on, the tail after the sale is measured too: buyers who
are turned away by the look alone.

**Invariant**, for each item and round, after everything has come to rest: the number of distinct orders is at most
`stock` (else *oversell*), and each order that was confirmed to its buyer is among the orders and counted in the stock (else
*lost update*). What was sold, how many orders stand there twice, how many tries were repeated or doubled, and how many
buyers were turned away before they asked for the lock, stands with the results under `sale`.

| option | default | meaning |
|---|---|---|
| `items` | `1` | how many items are sold, each under a lock of its own |
| `stock` | `100` | pieces of each item in each round |
| `work` | `1ms` | how long the business works under the lock |
| `rounds` | `unlimited` | how often an item is sold out before it stays so |
| `pick` | `uniform` | which item a buyer wants: `uniform` (any is as likely), `zipf` (the k-th has a share proportional to 1/k) |
| `retries` | `0` | how often a buyer who was denied the lock comes back |
| `retry-pause` | `50ms` | after how long |
| `duplicates` | `0` | share of the buyers who submit their order twice at once, from 0 to 1 |
";

/// Sets the lots of who clicks twice apart from all others.
const CLICKS: u64 = 0x636c_6963_6b73;

struct Seckill {
    options: Options,
}

/// Number of the buyer's order: that of the arrival, which is below 2^63.
fn order_of(op: &Op) -> i64 {
    i64::try_from(op.arrival).unwrap_or(i64::MAX)
}

fn build(block: &Value) -> Result<Box<dyn Workload>, OptionError> {
    let options: Options = options::read(block)?;
    within("items", u64::from(options.items), 1..=100_000)?;
    within("stock", u64::from(options.stock), 1..=1_000_000_000)?;
    within("retries", u64::from(options.retries), 0..=1_000)?;
    if !(0.0..=1.0).contains(&options.duplicates) {
        return Err(OptionError {
            path: "duplicates".into(),
            message: format!("{} is no share: write a number from 0 to 1", options.duplicates),
        });
    }
    Ok(Box::new(Seckill { options }))
}

#[async_trait(?Send)]
impl Workload for Seckill {
    fn options(&self) -> Value {
        options::filled(&self.options)
    }

    fn exposed(&self) -> Value {
        json!({ "items": 1, "stock": 20, "work": "2ms", "rounds": "unlimited", "retries": 0, "duplicates": 0.0 })
    }

    fn keys(&self, _workers: u32) -> u32 {
        self.options.items
    }

    fn pick(&self) -> Pick {
        match self.options.pick {
            Choice::Uniform => Pick::Uniform,
            Choice::Zipf => Pick::Zipf { exponent: 1.0 },
        }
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
        sale::open(setup, &self.options).await
    }

    async fn operate(&self, op: &Op, session: &mut Session) -> Outcome {
        let Options { stock, rounds, .. } = self.options;
        let shop = [op.key, rounds.0.unwrap_or(0), stock].map(i64::from);
        let look = match session.look(op, &STEPS.look, &shop).await {
            Ok(look) => look,
            Err(outcome) => return outcome,
        };
        if look.value <= 0 {
            return Outcome::Refused;
        }
        let held = match session.acquire(op).await {
            Ok(held) => held,
            Err(outcome) => return outcome,
        };
        let pool = [i64::from(op.key), look.round, order_of(op)];
        let bought = match session.guard() {
            Guard::Atomic => self.take(pool, &held, session).await,
            _ => self.buy(pool, &held, session).await,
        };
        session.release(held).await;
        bought.unwrap_or_else(|outcome| outcome)
    }

    async fn aftermath(&self, setup: &RegisterSetup) -> Result<Aftermath, RegisterError> {
        let pools = sale::pools(setup, &self.options).await?;
        Ok(Aftermath { pools: Some(pools), ..Aftermath::default() })
    }

    async fn clear(&self, setup: &RegisterSetup) -> Result<(), RegisterError> {
        sale::clear(setup, &self.options).await
    }

    fn doubles(&self, arrival: u64, seed: u64) -> bool {
        // Another seed than that of the keys, or every second click would be for the same item.
        lot(seed ^ CLICKS, arrival) < self.options.duplicates
    }

    fn again(&self, op: &Op, outcome: Outcome) -> Option<Duration> {
        let tries = match op.attempt {
            Attempt::First => 0,
            Attempt::Retry(tries) => tries,
            Attempt::Double => return None,
        };
        let impatient = outcome == Outcome::Denied && tries < self.options.retries;
        impatient.then_some(self.options.retry_pause.0)
    }

    fn commands(&self) -> &'static [&'static str] {
        &["TIME", "GET", "SET", "DECR", "HSET", "HSETNX", "HGETALL", "SISMEMBER"]
    }

    fn checks(&self) -> Vec<Check> {
        vec![Check::Oversell, Check::LostUpdate]
    }
}

impl Seckill {
    /// Read, work, write; again after a conflict. Both arms are how the operation ends.
    async fn buy(
        &self,
        pool: [i64; 3],
        held: &Held,
        session: &Session,
    ) -> Result<Outcome, Outcome> {
        let [item, round, order] = pool;
        let give_up = Moment::now() + session.patience();
        let write = match session.guard() {
            Guard::Cas => &STEPS.exchange,
            _ => &STEPS.put,
        };
        loop {
            let seen = session.read(held, &STEPS.read, &pool).await?.value;
            if seen <= 0 {
                return Ok(Outcome::Refused);
            }
            session.work(self.options.work.0).await;
            if session.check(held) == Standing::Gone {
                session.leave(held, &STEPS.leave, &pool).await;
                return Ok(Outcome::Granted);
            }
            if session.write(held, write, &[item, round, order, seen]).await?.applied {
                return Ok(Outcome::Granted);
            }
            if Moment::now() >= give_up {
                session.leave(held, &STEPS.leave, &pool).await;
                return Ok(Outcome::Denied);
            }
        }
    }

    /// Work, then the whole decision in one step.
    async fn take(
        &self,
        pool: [i64; 3],
        held: &Held,
        session: &Session,
    ) -> Result<Outcome, Outcome> {
        session.work(self.options.work.0).await;
        let taken = session.write(held, &STEPS.take, &pool).await?;
        Ok(if taken.applied { Outcome::Granted } else { Outcome::Refused })
    }
}
