//! `seckill`: a flash sale with many buyers, little stock, and a resource that does not prevent
//! overselling.

use std::time::Duration;

use async_trait::async_trait;
use history::aftermath::Aftermath;
use history::arrivals::work::Work;
use history::event::Outcome;
use history::trial::Check;
use serde_json::{Value, json};
use strategies::clock::Moment;
use strategies::options;
use strategies::sql::dialect::Dialect;
use strategies::strategy::{BackendKind, OptionError};
use strategies::units::Period;

use crate::keys::{KeyPicker, random_fraction};
use crate::op::Op;
use crate::range::within;
use crate::register::guard::Guard;
use crate::register::{RegisterError, RegisterSetup, ledger};
use crate::retries::RetryPolicy;
use crate::session::{Held, Session, Standing};
use crate::workload::{Entry, Pick, Workload};

mod layout;
mod purchase;
mod sale;
mod settings;
mod tables;

use layout::Layout;
use sale::STEPS;
use settings::Options;

pub(super) static ENTRY: Entry = Entry {
    name: "seckill",
    summary: "a flash sale: check the stock, lock, read, work, write, append the order",
    page: PAGE,
    schema: options::schema::<Options>,
    build,
};

const PAGE: &str = "\
Each operation is one buyer ordering one unit of an item. The arrival determines the item, whose number is the lock key
unless it has `segments`.

1. **Pre-check** the stock without the lock. If it is sold out, the buyer is rejected (**refused**) and the item's next round
   opens with full stock, unless `rounds` is exhausted.
2. **Lock** the item, waiting up to `acquire-timeout` (**denied** on timeout).
3. **Read** the stock of that round, and check whether the order exists. If it is sold out or already ordered, release the
   lock: **refused**.
4. **Work** for `work`, which represents payment and validation.
5. **Check** the lease, as configured by `callers`. If it is lost, release without writing; the operation still counts as
   **granted**.
6. **Write** the observed stock minus one and append the order, in one round trip.
7. **Release** the lock: **granted**.

By design, the resource does not validate writes unless a guard is set:

| guard | effect on the write |
|---|---|
| `none` | always accepted |
| `fence` | reads and writes under the lock carry the fencing token, and are rejected once a later holder has accessed the resource. The client then releases the lock; the operation still counts as **granted** |
| `cas` | accepted only if the stock is unchanged; otherwise the buyer retries from step 3 until `acquire-timeout` (then **denied**) |
| `atomic` | steps 3, 5 and 6 run as one script after the work; it sells a unit if one is left and the order is new, otherwise **refused** |

**In a database.** With `store: mysql` or `store: postgres`, stock and orders are rows in two tables that lockbench creates for
each trial and then drops. Each worker has its own connection. Steps 3 to 6 are one transaction, `BEGIN`, `SELECT`, `UPDATE`,
`INSERT`, `COMMIT`, which ends before the release. A row lock on the same database shares it, and the commit releases that
lock. A transaction that the server rejects is an **error**, and a commit without a reply is **unknown**.

| guard | update in SQL |
|---|---|
| `none` | `SET stock = ?`, with the observed stock minus one |
| `fence` | `… WHERE token <= ?`; before its transaction, a holder stores its token in the row |
| `cas` | `… WHERE version = ?`; after a conflict the buyer starts a new transaction |
| `atomic` | `SET stock = stock - 1 WHERE stock > 0`, without a read and after the work; a unique key rejects a duplicate order |

**Retries and duplicates.** A denied buyer retries after `retry-pause`, up to `retries` times; each retry is a separate
operation with its own start time. With `backoff`, each pause is `factor` times the one before, up to `max`, and is then
shortened at random by up to the share `jitter`. Every lock meets the same pauses. The fraction `duplicates` of buyers submit their order twice: concurrently on another
worker under open-loop load, or back to back under closed-loop load. Both submissions use the arrival number as the order ID.
The ID is checked under the lock, so it can be stored twice only if two critical sections overlap. With `rounds: 1`,
continued load also measures the period after the sale, when the pre-check rejects all buyers.

**Segments.** `segments: 4` splits the stock of every item evenly over four lock keys; `segments: [3, 2]` splits only the first
two items, which are the most popular under `pick: zipf`. Demand per item does not change. A hash of the order ID selects the
segment, so retries and duplicates use the same one. Each segment has its own rounds, and a buyer who finds it sold out does
not try another. Keys are numbered by item, then segment. `lockbench capacity --target` finds the segments that a rate needs.

**Invariant**, per item or segment and round, after the load ends: there are no more distinct orders than units (otherwise *oversell*), and
every confirmed order is stored and deducted from the stock (otherwise *lost-update*).

`sale` in the results counts units sold, orders stored twice, retries, duplicate submissions, and buyers rejected by the
pre-check.

| option | default | meaning |
|---|---|---|
| `items` | `1` | number of items, each with its own lock |
| `stock` | `100` | units per item and round |
| `segments` | `1` | locks that an item's stock is split over: a number for every item, or a list for the first items |
| `work` | `1ms` | work time under the lock: a duration, or percentiles such as `{ p50: 12ms, p99: 120ms }` |
| `outside` | none | work time of a granted operation outside the lock, in the same forms. It keeps the worker, and counts towards the response time |
| `rounds` | `unlimited` | number of sale rounds before an item stays sold out |
| `pick` | `uniform` | item distribution: `uniform`, `zipf` (the k-th item has a share proportional to 1/k), or weights such as `[70, 20, 10]`, which set the default of `items`. Percentages such as `[40%, 20%]` leave the rest to the other items equally |
| `retries` | `0` | maximum retries by a buyer who fails to acquire the lock |
| `retry-pause` | `50ms` | delay before each retry; with `backoff`, before the first |
| `backoff` | `none` | `exponential`, which is `{ factor: 2, max: 10s, jitter: 1 }`, or a block that changes some of these |
| `duplicates` | `0` | fraction of buyers who submit their order twice, from 0 to 1 |
| `store` | `redis` | where stock and orders are kept: `redis`, `mysql` or `postgres` |
| `isolation` | the server's | `read-committed`, `repeatable-read` or `serializable`, for a SQL store |
";

/// A seed salt that makes the choice of duplicate submissions independent of all other random
/// choices.
const DUPLICATE_SALT: u64 = 0x636c_6963_6b73;

struct Seckill {
    options: Options,
    layout: Layout,
    /// The share of each item, if `pick` is a list.
    shares: Option<Vec<f64>>,
    retries: RetryPolicy,
}

fn build(block: &Value) -> Result<Box<dyn Workload>, OptionError> {
    let mut options: Options = options::read(block)?;
    options.items = options.pick.keys_listed(block, "items").unwrap_or(options.items);
    within("items", u64::from(options.items), 1..=100_000)?;
    let shares = options.pick.shares("items", options.items)?;
    within("stock", u64::from(options.stock), 1..=1_000_000_000)?;
    let retries = RetryPolicy::read(block)?;
    if !(0.0..=1.0).contains(&options.duplicates) {
        return Err(OptionError {
            path: "duplicates".into(),
            message: format!("{} is out of range: use a number from 0 to 1", options.duplicates),
        });
    }
    if options.isolation.is_some() && options.store.dialect().is_none() {
        let message = "only a SQL store has an isolation level: set store to mysql or postgres";
        return Err(OptionError { path: "isolation".into(), message: message.into() });
    }
    Ok(Box::new(Seckill { layout: Layout::new(&options)?, options, shares, retries }))
}

#[async_trait(?Send)]
impl Workload for Seckill {
    fn options(&self) -> Value {
        options::filled(&self.options)
    }

    fn exposed(&self) -> Value {
        let mut exposed = json!({
            "items": 1, "stock": 20, "work": "2ms", "rounds": "unlimited", "retries": 0, "duplicates": 0.0
        });
        if self.database().is_some() {
            // A stricter level would protect the stock without a lock. Commits may be slow, so the
            // stock is small enough to sell out.
            exposed["isolation"] = json!("read-committed");
            exposed["store"] = json!(self.options.store);
            exposed["stock"] = json!(5);
        }
        exposed
    }

    fn contested(&self, work: Period, _period: Period) -> Value {
        // Every sale is that of the last unit.
        let mut options = json!({ "items": 1, "stock": 1, "work": work });
        if self.database().is_some() {
            options["store"] = json!(self.options.store);
        }
        if let Some(isolation) = self.options.isolation {
            options["isolation"] = json!(isolation);
        }
        options
    }

    fn keys(&self, _workers: u32) -> u32 {
        self.layout.keys()
    }

    fn picker(&self, _workers: u32, seed: u64) -> KeyPicker {
        KeyPicker::new(self.pick(), self.options.items, seed)
            .weighted(self.shares.as_deref())
            .split(self.layout.first_keys.clone())
    }

    fn pick(&self) -> Pick {
        self.options.pick.rule()
    }

    fn settling_time(&self) -> Option<Duration> {
        // A sale that ends has no steady state.
        self.options.rounds.0.is_none().then_some(Duration::ZERO)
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

    fn database(&self) -> Option<BackendKind> {
        self.options.store.dialect().map(Dialect::backend)
    }

    async fn prepare(&self, setup: &RegisterSetup) -> Result<(), RegisterError> {
        if self.database().is_some() {
            return tables::create(setup).await;
        }
        ledger::open(setup, &STEPS.all()).await
    }

    async fn operate(&self, op: &Op, session: &mut Session) -> Outcome {
        if self.database().is_some() {
            // Boxed, so that the SQL path does not enlarge the future of every operation on Redis.
            return Box::pin(purchase::buy(&self.options, &self.layout, op, session)).await;
        }

        let rounds = self.options.rounds.0.unwrap_or(0);
        let args = [op.key, rounds, self.layout.stock(op.key)].map(i64::from);
        let precheck = match session.look(op, &STEPS.precheck, &args).await {
            Ok(precheck) => precheck,
            Err(outcome) => return outcome,
        };
        if precheck.value <= 0 {
            return Outcome::Refused;
        }

        let held = match session.acquire(op).await {
            Ok(held) => held,
            Err(outcome) => return outcome,
        };
        let pool = [i64::from(op.key), precheck.round, op.order()];
        let bought = match session.guard() {
            Guard::Atomic => self.buy_atomically(pool, &held, session).await,
            _ => self.buy(pool, &held, session).await,
        };
        session.release(held).await;
        bought.unwrap_or_else(|outcome| outcome)
    }

    async fn aftermath_of(
        &self,
        setup: &RegisterSetup,
        keys: &[u32],
    ) -> Result<Aftermath, RegisterError> {
        let pools = match self.database() {
            Some(_) => tables::pools(setup, &self.layout).await?,
            None => sale::pools(setup, &self.layout, keys).await?,
        };
        Ok(Aftermath { pools: Some(pools), ..Aftermath::default() })
    }

    async fn clear_keys(&self, setup: &RegisterSetup, keys: &[u32]) -> Result<(), RegisterError> {
        match self.database() {
            Some(_) => tables::drop(setup).await,
            None => sale::clear(setup, keys).await,
        }
    }

    fn doubles(&self, arrival: u64, seed: u64) -> bool {
        // Use a different seed than for the keys; otherwise all duplicate submissions would be for
        // the same item.
        random_fraction(seed ^ DUPLICATE_SALT, arrival) < self.options.duplicates
    }

    fn again(&self, op: &Op, outcome: Outcome) -> Option<Duration> {
        self.retries.pause_after(op, outcome)
    }

    fn commands(&self) -> &'static [&'static str] {
        &["TIME", "GET", "SET", "DECR", "HSET", "HSETNX", "HGETALL", "SISMEMBER"]
    }

    fn checks(&self) -> Vec<Check> {
        vec![Check::Oversell, Check::LostUpdate]
    }
}

impl Seckill {
    /// Reads, works and writes, retrying after a conflict. `Ok` and `Err` both hold the operation's
    /// outcome; `Err` means that a resource access ended it early.
    async fn buy(
        &self,
        pool: [i64; 3],
        held: &Held,
        session: &mut Session,
    ) -> Result<Outcome, Outcome> {
        let [item, round, order] = pool;
        let deadline = Moment::now() + session.patience();
        let write = match session.guard() {
            Guard::Cas => &STEPS.cas,
            _ => &STEPS.put,
        };

        loop {
            let seen = session.read(held, &STEPS.read, &pool).await?.value;
            if seen <= 0 {
                return Ok(Outcome::Refused);
            }

            session.work_for(&self.options.work).await;
            if session.check(held) == Standing::Gone {
                session.leave(held, &STEPS.leave, &pool).await;
                return Ok(Outcome::Granted);
            }

            if session.commit(held, write, &[item, round, order, seen]).await?.applied {
                return Ok(Outcome::Granted);
            }
            if Moment::now() >= deadline {
                session.leave(held, &STEPS.leave, &pool).await;
                return Ok(Outcome::Denied);
            }
        }
    }

    /// Works, then checks and decrements the stock in one atomic step.
    async fn buy_atomically(
        &self,
        pool: [i64; 3],
        held: &Held,
        session: &mut Session,
    ) -> Result<Outcome, Outcome> {
        session.work_for(&self.options.work).await;
        let taken = session.commit(held, &STEPS.atomic, &pool).await?;
        Ok(if taken.applied { Outcome::Granted } else { Outcome::Refused })
    }
}
