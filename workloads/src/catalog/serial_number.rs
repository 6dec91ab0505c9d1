//! `serial-number`: issues unique, gapless numbers from a counter that enforces neither property.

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

mod counter;

use counter::{KINDS, STEPS};

pub(super) static ENTRY: Entry = Entry {
    name: "serial-number",
    summary: "a sequence generator: lock, read, work, allocate the next number, use it",
    page: PAGE,
    schema: options::schema::<Options>,
    build,
};

const PAGE: &str = "\
Each operation allocates the next number of a series, such as an invoice number. The arrival determines the series, whose
number is the lock key.

1. **Lock** the series, waiting up to `acquire-timeout` (**denied** on timeout).
2. **Read** the last number.
3. **Work** for `work`.
4. **Check** the lease, as configured by `callers`. If it is lost, release without writing; the operation still counts as
   **granted**.
5. **Allocate**: write the observed number plus one.
6. **Check** the lease again. If it is lost, the number stays unused: **unknown**.
7. **Use** the number: append it to the issued list, in a separate round trip.
8. **Release** the lock: **granted**.

By design, the resource does not validate writes unless a guard is set:

| guard | effect on the write |
|---|---|
| `none` | always accepted |
| `fence` | reads and writes under the lock carry the fencing token, and are rejected once a later holder has accessed the resource. The client then releases the lock; the operation still counts as **granted** |
| `cas` | accepted, and the number used in the same step, only if the last number is unchanged; otherwise the client retries from step 2 until `acquire-timeout` (then **denied**) |
| `atomic` | steps 2 and 4 to 7 run as one script after the work |

If `fence` rejects only step 7, the operation ends as **unknown**.

**Invariant**, per series, after the load ends: numbers are allocated consecutively, and all are used in that order.
Otherwise two clients read the same number and one overwrote the other's allocation (*lost-update*). A client that crashes,
is cancelled or gets no reply between steps 5 and 7 leaves a gap even with a correct lock. Such gaps are allowed, matched to
their operations, and counted as `torn`.

`numbers` in run.json counts allocated, used and out-of-order numbers, gaps, and torn gaps.

| option | default | meaning |
|---|---|---|
| `series` | `1` | number of series, each with its own lock |
| `pick` | `uniform` | key distribution: `uniform`, `zipf`, or weights such as `[60%]`, as in `lock-only` |
| `work` | `1ms` | work time under the lock: a duration, or percentiles such as `{ p50: 12ms, p99: 120ms }` |
| `outside` | none | work time of a granted operation outside the lock, in the same forms. It keeps the worker, and counts towards the response time |
";

#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
struct Options {
    /// Number of series, each with its own lock.
    #[schemars(range(min = 1))]
    series: u32,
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
        Self { series: 1, pick: Popularity::UNIFORM, work: WorkTime::millis(1), outside: None }
    }
}

struct SerialNumber {
    options: Options,
}

fn build(block: &Value) -> Result<Box<dyn Workload>, OptionError> {
    let mut options: Options = options::read(block)?;
    options.series = options.pick.key_count(block, "series", options.series, 1..=100_000)?;
    Ok(Box::new(SerialNumber { options }))
}

#[async_trait(?Send)]
impl Workload for SerialNumber {
    fn options(&self) -> Value {
        options::filled(&self.options)
    }

    fn exposed(&self) -> Value {
        json!({ "series": 1, "work": "2ms" })
    }

    fn keys(&self, _workers: u32) -> u32 {
        self.options.series
    }

    fn pick(&self) -> Pick {
        self.options.pick.rule()
    }

    fn picker(&self, _workers: u32, seed: u64) -> KeyPicker {
        self.options.pick.picker(self.options.series, seed)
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
        let held = match session.acquire(op).await {
            Ok(held) => held,
            Err(outcome) => return outcome,
        };

        let series = i64::from(op.key);
        let numbered = match session.guard() {
            Guard::Atomic => self.allocate_atomically(series, &held, session).await,
            Guard::Cas => self.allocate_with_cas(series, &held, session).await,
            _ => self.allocate(series, &held, session).await,
        };
        session.release(held).await;
        numbered.unwrap_or_else(|outcome| outcome)
    }

    async fn aftermath_of(
        &self,
        setup: &RegisterSetup,
        keys: &[u32],
    ) -> Result<Aftermath, RegisterError> {
        let serials = counter::serials(setup, keys).await?;
        Ok(Aftermath { serials: Some(serials), ..Aftermath::default() })
    }

    async fn clear_keys(&self, setup: &RegisterSetup, keys: &[u32]) -> Result<(), RegisterError> {
        ledger::clear(setup, KINDS, keys).await
    }

    fn commands(&self) -> &'static [&'static str] {
        &["GET", "SET"]
    }

    fn checks(&self) -> Vec<Check> {
        vec![Check::SerialNumber]
    }
}

/// In these methods, `Ok` and `Err` both hold the operation's outcome; `Err` means that a resource
/// access ended it early.
impl SerialNumber {
    /// Reads the counter, works, writes the next number and then uses it.
    async fn allocate(
        &self,
        series: i64,
        held: &Held,
        session: &mut Session,
    ) -> Result<Outcome, Outcome> {
        let last = session.read(held, &STEPS.read, &[series]).await?.value;
        session.work_for(&self.options.work).await;
        if session.check(held) == Standing::Gone {
            session.leave(held, &STEPS.leave, &[series]).await;
            return Ok(Outcome::Granted);
        }

        let number = session.commit(held, &STEPS.put, &[series, last]).await?.value;
        if session.check(held) == Standing::Gone {
            session.leave(held, &STEPS.leave, &[series]).await;
            return Ok(Outcome::Unknown);
        }

        let used = session.commit(held, &STEPS.issue, &[series, number]).await;
        // The number is already allocated, so the operation has taken effect even if using the
        // number failed.
        Ok(used.map_or(Outcome::Unknown, |_| Outcome::Granted))
    }

    /// Reads and works, then writes and uses the number in one step, retrying after a conflict.
    async fn allocate_with_cas(
        &self,
        series: i64,
        held: &Held,
        session: &mut Session,
    ) -> Result<Outcome, Outcome> {
        let deadline = Moment::now() + session.patience();
        loop {
            let last = session.read(held, &STEPS.read, &[series]).await?.value;
            session.work_for(&self.options.work).await;
            if session.check(held) == Standing::Gone {
                session.leave(held, &STEPS.leave, &[series]).await;
                return Ok(Outcome::Granted);
            }

            if session.commit(held, &STEPS.cas, &[series, last]).await?.applied {
                return Ok(Outcome::Granted);
            }
            if Moment::now() >= deadline {
                session.leave(held, &STEPS.leave, &[series]).await;
                return Ok(Outcome::Denied);
            }
        }
    }

    /// Works, then allocates and uses the number in one atomic step.
    async fn allocate_atomically(
        &self,
        series: i64,
        held: &Held,
        session: &mut Session,
    ) -> Result<Outcome, Outcome> {
        session.work_for(&self.options.work).await;
        session.commit(held, &STEPS.atomic, &[series]).await?;
        Ok(Outcome::Granted)
    }
}
