//! `transfer`: moves money between two accounts in separate resources, under two locks.

use std::time::Duration;

use async_trait::async_trait;
use history::aftermath::Aftermath;
use history::arrivals::work::Work;
use history::event::Outcome;
use history::terms::remedy::RemedyKind;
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

mod banks;
mod order;

use banks::STEPS;
use order::Order;

pub(super) static ENTRY: Entry = Entry {
    name: "transfer",
    summary: "money transfers between two banks, under two locks, which can deadlock",
    page: PAGE,
    schema: options::schema::<Options>,
    build,
};

const PAGE: &str = "\
Each operation transfers an amount from 1 to 10 between two banks, each a separate protected resource. One bank holds the
even-numbered accounts and the other the odd-numbered ones. The arrival determines the payer; the payee and the amount are
fixed per operation. The account number is the lock key.

1. **Lock** both accounts, in the order `lock-order`, waiting up to `acquire-timeout` for each. On timeout,
   release any lock held: **denied**.
2. **Read** both balances. If funds are insufficient, release both locks: **refused**.
3. **Work** for `work`.
4. **Check** both leases, as configured by `callers`. If either is lost, release without writing; the operation still counts
   as **granted**.
5. **Debit**: write the payer's observed balance minus the amount.
6. **Check** the leases again. If either is lost, the transfer is half complete: **unknown**.
7. **Credit**: write the payee's observed balance plus the amount, in a separate round trip.
8. **Release** the locks in reverse order: **granted**.

By design, the resources do not validate writes unless a guard is set:

| guard | effect on each write |
|---|---|
| `none` | always accepted |
| `fence` | reads and writes carry the account's fencing token, and are rejected once a later holder has accessed the account. The operation ends as **granted** before the debit, and as **unknown** between the two writes |
| `cas` | accepted only if the balance is unchanged. A rejected debit is retried from step 2 until `acquire-timeout` (then **denied**); a rejected credit re-reads the balance until it succeeds |
| `atomic` | not applicable: the two resources cannot be updated atomically |

**Invariant**, per account, after the load ends: each written balance follows from the previous one, the last matches the
stored balance, and every transfer has both its debit and its credit (otherwise *lost-update*). The total is then conserved.
A client that crashes, is cancelled or gets no reply between debit and credit leaves half a transfer even with correct locks.
Such transfers are allowed, matched to their operations, and counted as `torn`.

Wait, hold and release times cover both locks, and each transfer counts as one acquisition. Overlaps and handoffs are
evaluated per lock.

`transfers` in run.json reports the number of transfers, overwrites (`overwritten`), half-complete transfers (`torn`), and
the amount missing from the total.

**Deadlocks.** With `lock-order: as-given` the payer is locked first, so transfers in opposite directions wait for each other.
The report counts these cycles, and says how long they lasted and what ended them: the server's detection, an acquire
timeout, or the expiry of a lease. A deadlock is not a violation, but a client that continues after its lease has expired
causes one.

| option | default | meaning |
|---|---|---|
| `accounts` | `8` | number of accounts, at least 2, each with its own lock |
| `pick` | `uniform` | key distribution: `uniform`, `zipf`, or weights such as `[60%]`, as in `lock-only` |
| `work` | `1ms` | work time under the locks: a duration, or percentiles such as `{ p50: 12ms, p99: 120ms }` |
| `outside` | none | work time of a granted operation outside the lock, in the same forms. It keeps the worker, and counts towards the response time |
| `lock-order` | `ascending` | `ascending` locks the lower account number first, which cannot deadlock; `as-given` locks the payer first |
";

#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
struct Options {
    /// Number of accounts, each with its own lock.
    #[schemars(range(min = 2))]
    accounts: u32,
    /// Key distribution: a rule, or a list of weights. Default: `uniform`.
    #[serde(skip_serializing_if = "Popularity::is_uniform")]
    pick: Popularity,
    /// Work time under the locks.
    work: WorkTime,
    /// Work time of a granted operation outside the lock. Default: none.
    #[serde(skip_serializing_if = "Option::is_none")]
    outside: Option<WorkTime>,
    /// The order in which the two accounts are locked. Default: `ascending`.
    #[serde(skip_serializing_if = "Option::is_none")]
    lock_order: Option<LockOrder>,
}

/// The order in which the two accounts are locked.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
enum LockOrder {
    /// The lower number first, which cannot deadlock.
    Ascending,
    /// The payer first.
    AsGiven,
}

impl Default for Options {
    fn default() -> Self {
        Self {
            accounts: 8,
            pick: Popularity::UNIFORM,
            work: WorkTime::millis(1),
            outside: None,
            lock_order: None,
        }
    }
}

struct Transfer {
    options: Options,
}

fn build(block: &Value) -> Result<Box<dyn Workload>, OptionError> {
    let mut options: Options = options::read(block)?;
    options.accounts = options.pick.key_count(block, "accounts", options.accounts, 2..=100_000)?;
    Ok(Box::new(Transfer { options }))
}

#[async_trait(?Send)]
impl Workload for Transfer {
    fn options(&self) -> Value {
        options::filled(&self.options)
    }

    fn remedies(&self) -> Vec<(RemedyKind, Value)> {
        if self.options.lock_order != Some(LockOrder::AsGiven) {
            return Vec::new();
        }
        vec![(RemedyKind::OrderedLocks, json!({ "lock-order": LockOrder::Ascending }))]
    }

    fn exposed(&self) -> Value {
        json!({ "accounts": 2, "work": "2ms" })
    }

    fn keys(&self, _workers: u32) -> u32 {
        self.options.accounts
    }

    fn pick(&self) -> Pick {
        self.options.pick.rule()
    }

    fn picker(&self, _workers: u32, seed: u64) -> KeyPicker {
        self.options.pick.picker(self.options.accounts, seed)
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

    fn supports(&self, guard: Guard) -> Result<(), &'static str> {
        match guard {
            Guard::None | Guard::Fence | Guard::Cas => Ok(()),
            Guard::Atomic => {
                Err("a transfer spans two resources, which cannot be updated atomically")
            }
        }
    }

    async fn prepare(&self, setup: &RegisterSetup) -> Result<(), RegisterError> {
        ledger::open(setup, &STEPS.all()).await
    }

    async fn operate(&self, op: &Op, session: &mut Session) -> Outcome {
        let order = Order::of(op, self.options.accounts);
        let keys = match self.options.lock_order {
            Some(LockOrder::AsGiven) => [order.payer, order.receiver],
            Some(LockOrder::Ascending) | None => order.lock_order(),
        };

        let first = match session.acquire_key(op, keys[0]).await {
            Ok(held) => held,
            Err(outcome) => return outcome,
        };
        let second = match session.acquire_key(op, keys[1]).await {
            Ok(held) => held,
            Err(outcome) => {
                session.release(first).await;
                return outcome;
            }
        };

        let [payer, receiver] =
            if keys[0] == order.payer { [&first, &second] } else { [&second, &first] };
        let locked = LockedTransfer { order, payer, receiver };
        let moved = match session.guard() {
            Guard::Cas => self.put_with_cas(&locked, session).await,
            _ => self.put(&locked, session).await,
        };
        if moved.is_err() && session.guard() == Guard::Fence {
            // After one bank rejects a stale fencing token, the operation may still be in the other
            // bank's critical section, so leave both.
            locked.leave(session).await;
        }

        session.release(second).await;
        session.release(first).await;
        moved.unwrap_or_else(|outcome| outcome)
    }

    async fn aftermath_of(
        &self,
        setup: &RegisterSetup,
        keys: &[u32],
    ) -> Result<Aftermath, RegisterError> {
        let accounts = banks::accounts(setup, keys).await?;
        Ok(Aftermath { accounts: Some(accounts), ..Aftermath::default() })
    }

    async fn clear_keys(&self, setup: &RegisterSetup, keys: &[u32]) -> Result<(), RegisterError> {
        banks::clear(setup, keys).await
    }

    fn commands(&self) -> &'static [&'static str] {
        &["GET", "SET"]
    }

    fn checks(&self) -> Vec<Check> {
        vec![Check::Balance]
    }
}

/// A transfer that holds both its locks.
struct LockedTransfer<'a> {
    order: Order,
    payer: &'a Held,
    receiver: &'a Held,
}

impl LockedTransfer<'_> {
    /// Checks both leases.
    fn check(&self, session: &Session) -> Standing {
        match (session.check(self.payer), session.check(self.receiver)) {
            (Standing::Good, Standing::Good) => Standing::Good,
            _ => Standing::Gone,
        }
    }

    /// Leaves the critical sections of both accounts without writing.
    async fn leave(&self, session: &Session) {
        session.leave(self.payer, &STEPS.leave, &location(self.order.payer)).await;
        session.leave(self.receiver, &STEPS.leave, &location(self.order.receiver)).await;
    }
}

/// In these methods, `Ok` and `Err` both hold the operation's outcome; `Err` means that a resource
/// access ended it early.
impl Transfer {
    /// Reads both balances, works, then writes them one after the other.
    async fn put(
        &self,
        locked: &LockedTransfer<'_>,
        session: &mut Session,
    ) -> Result<Outcome, Outcome> {
        let LockedTransfer { order, payer, receiver } = locked;
        let payer_balance = session.read(payer, &STEPS.read, &location(order.payer)).await?.value;
        let receiver_balance =
            session.read(receiver, &STEPS.read, &location(order.receiver)).await?.value;
        if let Some(ended) = self.prepare_debit(locked, payer_balance, session).await {
            return Ok(ended);
        }

        let debit = change(order.payer, payer_balance, -order.amount);
        session.commit(payer, &STEPS.put, &debit).await?;
        if locked.check(session) == Standing::Gone {
            session.leave(receiver, &STEPS.leave, &location(order.receiver)).await;
            return Ok(Outcome::Unknown);
        }

        let credit = change(order.receiver, receiver_balance, order.amount);
        let written = session.commit(receiver, &STEPS.put, &credit).await;
        // The payer is already debited, so the operation has taken effect even if the credit
        // failed.
        Ok(written.map_or(Outcome::Unknown, |_| Outcome::Granted))
    }

    /// Debits the payer, then credits the receiver, retrying each after a conflict.
    async fn put_with_cas(
        &self,
        locked: &LockedTransfer<'_>,
        session: &mut Session,
    ) -> Result<Outcome, Outcome> {
        let LockedTransfer { order, payer, .. } = locked;
        let deadline = Moment::now() + session.patience();
        loop {
            let payer_balance =
                session.read(payer, &STEPS.read, &location(order.payer)).await?.value;
            if let Some(ended) = self.prepare_debit(locked, payer_balance, session).await {
                return Ok(ended);
            }

            let debit = change(order.payer, payer_balance, -order.amount);
            if session.commit(payer, &STEPS.cas, &debit).await?.applied {
                break;
            }
            if Moment::now() >= deadline {
                locked.leave(session).await;
                return Ok(Outcome::Denied);
            }
        }

        // The payer is already debited, so a failed credit makes the outcome unknown, not an error
        // without effect.
        Ok(credit_with_cas(locked, session).await.unwrap_or(Outcome::Unknown))
    }

    /// Checks for sufficient funds, works and checks the leases. Returns the outcome if the
    /// operation ends here.
    async fn prepare_debit(
        &self,
        locked: &LockedTransfer<'_>,
        payer_balance: i64,
        session: &Session,
    ) -> Option<Outcome> {
        if payer_balance < locked.order.amount {
            locked.leave(session).await;
            return Some(Outcome::Refused);
        }

        session.work_for(&self.options.work).await;
        if locked.check(session) == Standing::Gone {
            locked.leave(session).await;
            return Some(Outcome::Granted);
        }
        None
    }
}

/// Reads and writes the receiver's balance, retrying until there is no conflict.
async fn credit_with_cas(
    locked: &LockedTransfer<'_>,
    session: &mut Session,
) -> Result<Outcome, Outcome> {
    let LockedTransfer { order, receiver, .. } = locked;
    loop {
        let receiver_balance =
            session.read(receiver, &STEPS.read, &location(order.receiver)).await?.value;
        if locked.check(session) == Standing::Gone {
            session.leave(receiver, &STEPS.leave, &location(order.receiver)).await;
            return Ok(Outcome::Unknown);
        }

        let credit = change(order.receiver, receiver_balance, order.amount);
        if session.commit(receiver, &STEPS.cas, &credit).await?.applied {
            return Ok(Outcome::Granted);
        }
    }
}

/// The location of an account: its bank and number.
fn location(account: u32) -> [i64; 2] {
    [i64::from(account % 2), i64::from(account)]
}

/// The arguments of a write: the location, the balance that was read and the new balance.
fn change(account: u32, seen: i64, by: i64) -> [i64; 4] {
    let [bank, account] = location(account);
    [bank, account, seen, seen + by]
}
