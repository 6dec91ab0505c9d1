//! `transfer`: money from one account to another, which another register keeps, under two locks.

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

mod banks;
mod order;

use banks::STEPS;
use order::Order;

/// The entry in the catalogue.
pub(super) static ENTRY: Entry = Entry {
    name: "transfer",
    summary: "money between accounts on two registers, under two locks in key order",
    page: PAGE,
    schema: options::schema::<Options>,
    build,
};

const PAGE: &str = "\
One operation moves 1 to 10 from one account to another. There are two banks, each with a register of its own: accounts with even numbers are
kept by the one, those with odd numbers by the other, and every transfer goes from one bank to the other. The paying account is bound to
the arrival; the receiving account and the amount are bound to the operation. The number of an account is its lock key.

1. **Lock** both accounts, the one with the lower number first, so that nobody waits in a circle; each is waited for at most
   `patience`. Either not granted: what was granted is given back, **denied**.
2. **Read** the balance of each. The payer has too little: give both locks back, **refused**.
3. **Work** for `work`.
4. **Check** both leases, as carefully as the caller is. If one is gone, nothing is written; the locks are given back and the
   operation is **granted**, because the locks were.
5. **Pay**: write the payer's balance = what was read - amount.
6. **Check** again. If a lease is gone now, half of the transfer is done: the operation ends as **unknown**.
7. **Receive**: write the receiver's balance = what was read + amount. The two registers share no step, so this is a round trip of its own.
8. **Give the locks back**, the later first: **granted**.

The registers are fragile on purpose: they take whatever balance they are told. What else they do is up to the guard:

| guard | each of the two writes |
|---|---|
| `none` | is always taken |
| `fence` | is refused, like the reads before them, if a later holder of that account has read or written already: every access carries the token of the account's lock. Before paying the operation ends as **granted**, because the locks were; between the two writes as **unknown** |
| `cas` | is taken only if the balance is still what was read. If paying is refused, the caller goes back to step 2, until `patience` is over (then **denied**); if receiving is refused, it reads that balance again until it is taken |
| `atomic` | is not applicable: two registers share no atomic step |

**Invariant**, for each account, after everything has come to rest: each balance that was written follows from the one before, the last
is what the register holds, and each transfer is there with both its halves (else *lost-update*); then the sum over all accounts is what
it was. A caller that died, was cancelled or got no answer between paying and receiving leaves half a transfer under perfect locks too: such
halves are allowed, matched to their operations, and counted as `torn`.

Wait is the time until both locks were granted, hold that with both, release the time until both were given back; grants are transfers.
Overlaps and hand-overs are judged for each lock on its own.

`transfers` in run.json: how many were made, writes that overwrote another (`overwritten`), halves (`torn`), and what is missing of the sum.

| option | default | meaning |
|---|---|---|
| `accounts` | `8` | how many accounts there are, from 2, each under a lock of its own |
| `work` | `1ms` | how long the business works under the locks |
";

/// What every account has at the beginning.
const BALANCE: i64 = 1_000;

#[derive(Debug, Clone, Copy, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
struct Options {
    /// How many accounts there are, each under a lock of its own.
    #[schemars(range(min = 2))]
    accounts: u32,
    /// How long the business works under the locks.
    work: Period,
}

impl Default for Options {
    fn default() -> Self {
        Self { accounts: 8, work: Period::millis(1) }
    }
}

struct Transfer {
    options: Options,
}

fn build(block: &Value) -> Result<Box<dyn Workload>, OptionError> {
    let options: Options = options::read(block)?;
    within("accounts", u64::from(options.accounts), 2..=100_000)?;
    Ok(Box::new(Transfer { options }))
}

#[async_trait(?Send)]
impl Workload for Transfer {
    fn options(&self) -> Value {
        options::filled(&self.options)
    }

    fn exposed(&self) -> Value {
        json!({ "accounts": 2, "work": "2ms" })
    }

    fn keys(&self, _workers: u32) -> u32 {
        self.options.accounts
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
            Guard::None | Guard::Fence | Guard::Cas => Ok(()),
            Guard::Atomic => {
                Err("the accounts of a transfer are on two registers, which share no atomic step")
            }
        }
    }

    async fn prepare(&self, setup: &RegisterSetup) -> Result<(), RegisterError> {
        banks::open(setup, self.options.accounts, BALANCE).await
    }

    async fn operate(&self, op: &Op, session: &mut Session) -> Outcome {
        let order = Order::of(op, self.options.accounts);
        let [lower, higher] = order.in_order();
        let first = match session.acquire_key(op, lower).await {
            Ok(held) => held,
            Err(outcome) => return outcome,
        };
        let second = match session.acquire_key(op, higher).await {
            Ok(held) => held,
            Err(outcome) => {
                session.release(first).await;
                return outcome;
            }
        };
        let [payer, receiver] =
            if lower == order.payer { [&first, &second] } else { [&second, &first] };
        let way = Way { order, payer, receiver };
        let moved = match session.guard() {
            Guard::Cas => self.exchange(&way, session).await,
            _ => self.put(&way, session).await,
        };
        if moved.is_err() && session.guard() == Guard::Fence {
            // Turned away at one bank, it may still stand in the section of the other.
            way.leave(session).await;
        }
        session.release(second).await;
        session.release(first).await;
        moved.unwrap_or_else(|outcome| outcome)
    }

    async fn aftermath(&self, setup: &RegisterSetup) -> Result<Aftermath, RegisterError> {
        let accounts = banks::accounts(setup, self.options.accounts, BALANCE).await?;
        Ok(Aftermath { accounts: Some(accounts), ..Aftermath::default() })
    }

    async fn clear(&self, setup: &RegisterSetup) -> Result<(), RegisterError> {
        banks::clear(setup, self.options.accounts).await
    }

    fn commands(&self) -> &'static [&'static str] {
        &["GET", "SET"]
    }

    fn checks(&self) -> Vec<Check> {
        vec![Check::Balance]
    }
}

/// A transfer that holds both its locks.
struct Way<'a> {
    order: Order,
    payer: &'a Held,
    receiver: &'a Held,
}

impl Way<'_> {
    /// Looks at both leases.
    fn check(&self, session: &Session) -> Standing {
        match (session.check(self.payer), session.check(self.receiver)) {
            (Standing::Good, Standing::Good) => Standing::Good,
            _ => Standing::Gone,
        }
    }

    /// Leaves both sections without a write.
    async fn leave(&self, session: &Session) {
        session.leave(self.payer, &STEPS.leave, &place(self.order.payer)).await;
        session.leave(self.receiver, &STEPS.leave, &place(self.order.receiver)).await;
    }
}

/// Both arms of what they answer are how the operation ends.
impl Transfer {
    /// Read both, work, write one, write the other.
    async fn put(&self, way: &Way<'_>, session: &Session) -> Result<Outcome, Outcome> {
        let Way { order, payer, receiver } = way;
        let paid = session.read(payer, &STEPS.read, &place(order.payer)).await?.value;
        let received = session.read(receiver, &STEPS.read, &place(order.receiver)).await?.value;
        if let Some(ended) = self.prepared(way, paid, session).await {
            return Ok(ended);
        }
        let less = change(order.payer, paid, -order.amount);
        session.write(payer, &STEPS.put, &less).await?;
        if way.check(session) == Standing::Gone {
            session.leave(receiver, &STEPS.leave, &place(order.receiver)).await;
            return Ok(Outcome::Unknown);
        }
        let more = change(order.receiver, received, order.amount);
        let written = session.write(receiver, &STEPS.put, &more).await;
        // The payer has paid: whatever became of the other half, the operation was not without effect.
        Ok(written.map_or(Outcome::Unknown, |_| Outcome::Granted))
    }

    /// Pay, again after a conflict; then receive, again after a conflict.
    async fn exchange(&self, way: &Way<'_>, session: &Session) -> Result<Outcome, Outcome> {
        let Way { order, payer, .. } = way;
        let give_up = Moment::now() + session.patience();
        loop {
            let paid = session.read(payer, &STEPS.read, &place(order.payer)).await?.value;
            if let Some(ended) = self.prepared(way, paid, session).await {
                return Ok(ended);
            }
            let less = change(order.payer, paid, -order.amount);
            if session.write(payer, &STEPS.exchange, &less).await?.applied {
                break;
            }
            if Moment::now() >= give_up {
                way.leave(session).await;
                return Ok(Outcome::Denied);
            }
        }
        // The payer has paid: from here on nothing is without effect.
        Ok(receive(way, session).await.unwrap_or(Outcome::Unknown))
    }

    /// Whether there is enough to pay, the work, and a look at the leases; how the operation ends if it ends here.
    async fn prepared(&self, way: &Way<'_>, paid: i64, session: &Session) -> Option<Outcome> {
        if paid < way.order.amount {
            way.leave(session).await;
            return Some(Outcome::Refused);
        }
        session.work(self.options.work.0).await;
        if way.check(session) == Standing::Gone {
            way.leave(session).await;
            return Some(Outcome::Granted);
        }
        None
    }
}

/// Reads and writes the receiver's balance until nobody was in between.
async fn receive(way: &Way<'_>, session: &Session) -> Result<Outcome, Outcome> {
    let Way { order, receiver, .. } = way;
    loop {
        let received = session.read(receiver, &STEPS.read, &place(order.receiver)).await?.value;
        if way.check(session) == Standing::Gone {
            session.leave(receiver, &STEPS.leave, &place(order.receiver)).await;
            return Ok(Outcome::Unknown);
        }
        let more = change(order.receiver, received, order.amount);
        if session.write(receiver, &STEPS.exchange, &more).await?.applied {
            return Ok(Outcome::Granted);
        }
    }
}

/// Where an account is kept: bank and number.
fn place(account: u32) -> [i64; 2] {
    [i64::from(account % 2), i64::from(account)]
}

/// The arguments of a write: where, what was read, and what is to be there.
fn change(account: u32, seen: i64, by: i64) -> [i64; 4] {
    let [bank, account] = place(account);
    [bank, account, seen, seen + by]
}
