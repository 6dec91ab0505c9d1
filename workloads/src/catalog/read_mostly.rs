//! `read-mostly`: documents that are read often and rewritten occasionally.

use std::time::Duration;

use async_trait::async_trait;
use history::aftermath::Aftermath;
use history::arrivals::work::Work;
use history::event::{OpId, Outcome};
use history::trial::Check;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use strategies::clock::Moment;
use strategies::options;
use strategies::strategy::OptionError;
use strategies::units::Period;

use crate::keys::{KeyPicker, Pick, random_fraction};
use crate::op::Op;
use crate::register::guard::Guard;
use crate::register::{RegisterError, RegisterSetup, ledger};
use crate::session::{Held, Session, Standing};
use crate::weights::Popularity;
use crate::work_time::WorkTime;
use crate::workload::{Demand, Entry, Workload};

mod documents;

use documents::{KINDS, STEPS};

pub(super) static ENTRY: Entry = Entry {
    name: "read-mostly",
    summary: "documents with many readers and few writers: measures read sharing and writer \
        starvation",
    page: PAGE,
    schema: options::schema::<Options>,
    build,
};

const PAGE: &str = "\
Each operation reads or rewrites a document. The choice and the document are fixed per operation; the document's number is
the lock key.

**Readers**

1. **Lock** the document, in shared mode if supported and exclusively otherwise (**denied** on timeout).
2. **Read** its revision number.
3. **Work** for `work`.
4. **Check** the lease, as configured by `callers`. If it is lost, skip the second read.
5. **Re-read** the revision and release the lock: **granted**. A changed revision is a *torn read*.

**Writers**

1. **Lock** the document exclusively, waiting up to `acquire-timeout` (**denied** on timeout).
2. **Read** the revision and **work** for `work`. **Check** the lease, as configured by `callers`. If it is lost, release
   without writing; the operation still counts as **granted**.
3. **Write** the next revision and release the lock: **granted**.

| guard | effect |
|---|---|
| `none` | every write is accepted |
| `cas` | a read or write succeeds only if the revision is unchanged; otherwise the client retries until `acquire-timeout` (then **denied**) |
| `atomic` | each read, and each read-modify-write, is one step after the work |

`fence` does not apply: concurrent readers have no order for fencing to enforce.

**Invariant:** a writer's hold overlaps no other hold of the same document (otherwise *reader-writer-overlap*), and each
revision derives from the previous one (otherwise *lost-update*). A hold lasts from the return of acquire until just before
the release is sent. Operations that crashed, were cancelled or got no reply are not counted as violations.

`reading` in run.json reports read and write acquisitions per second, their wait times including timeouts, torn reads and
overwritten revisions. A writer repeatedly overtaken by later readers counts as *starvation*, like any other waiter.

| option | default | meaning |
|---|---|---|
| `documents` | `1` | number of documents, each with its own lock |
| `pick` | `uniform` | key distribution: `uniform`, `zipf`, or weights such as `[60%]`, as in `lock-only` |
| `reads` | `0.95` | fraction of operations that only read, from 0 to 1 |
| `work` | `1ms` | work time under the lock, for readers and writers: a duration, or percentiles such as `{ p50: 12ms, p99: 120ms }` |
| `outside` | none | work time of a granted operation outside the lock, in the same forms. It keeps the worker, and counts towards the response time |
";

#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
struct Options {
    /// Number of documents, each with its own lock.
    #[schemars(range(min = 1))]
    documents: u32,
    /// Key distribution: a rule, or a list of weights. Default: `uniform`.
    #[serde(skip_serializing_if = "Popularity::is_uniform")]
    pick: Popularity,
    /// Fraction of operations that only read, from 0 to 1.
    #[schemars(range(min = 0, max = 1))]
    reads: f64,
    /// Work time under the lock, for readers and writers.
    work: WorkTime,
    /// Work time of a granted operation outside the lock. Default: none.
    #[serde(skip_serializing_if = "Option::is_none")]
    outside: Option<WorkTime>,
}

impl Default for Options {
    fn default() -> Self {
        Self {
            documents: 1,
            pick: Popularity::UNIFORM,
            reads: 0.95,
            work: WorkTime::millis(1),
            outside: None,
        }
    }
}

struct ReadMostly {
    options: Options,
}

fn build(block: &Value) -> Result<Box<dyn Workload>, OptionError> {
    let mut options: Options = options::read(block)?;
    options.documents =
        options.pick.key_count(block, "documents", options.documents, 1..=100_000)?;
    if !(0.0..=1.0).contains(&options.reads) {
        let message = format!("{} is out of range: use a number from 0 to 1", options.reads);
        return Err(OptionError { path: "reads".into(), message });
    }
    Ok(Box::new(ReadMostly { options }))
}

#[async_trait(?Send)]
impl Workload for ReadMostly {
    fn options(&self) -> Value {
        options::filled(&self.options)
    }

    fn exposed(&self) -> Value {
        json!({ "documents": 1, "reads": 0.7, "work": "2ms" })
    }

    fn contested(&self, work: Period, _period: Period) -> Value {
        json!({ "documents": 1, "reads": 0.0, "work": work })
    }

    fn keys(&self, _workers: u32) -> u32 {
        self.options.documents
    }

    fn pick(&self) -> Pick {
        self.options.pick.rule()
    }

    fn picker(&self, _workers: u32, seed: u64) -> KeyPicker {
        self.options.pick.picker(self.options.documents, seed)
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
        Demand::ReadWrite
    }

    fn supports(&self, guard: Guard) -> Result<(), &'static str> {
        match guard {
            Guard::None | Guard::Cas | Guard::Atomic => Ok(()),
            Guard::Fence => Err("concurrent readers have no order for fencing to enforce"),
        }
    }

    async fn prepare(&self, setup: &RegisterSetup) -> Result<(), RegisterError> {
        ledger::open(setup, &STEPS.all()).await
    }

    async fn operate(&self, op: &Op, session: &mut Session) -> Outcome {
        let reads = self.reads(op.id);
        let held =
            if reads { session.acquire_to_read(op).await } else { session.acquire(op).await };
        let held = match held {
            Ok(held) => held,
            Err(outcome) => return outcome,
        };

        let document = i64::from(op.key);
        let done = match session.guard() {
            Guard::Atomic => self.access_atomically(document, reads, &held, session).await,
            _ if reads => self.read(document, &held, session).await,
            _ => self.write(document, &held, session).await,
        };
        session.release(held).await;
        done.unwrap_or_else(|outcome| outcome)
    }

    async fn aftermath_of(
        &self,
        setup: &RegisterSetup,
        keys: &[u32],
    ) -> Result<Aftermath, RegisterError> {
        let documents = documents::documents(setup, keys).await?;
        Ok(Aftermath { documents: Some(documents), ..Aftermath::default() })
    }

    async fn clear_keys(&self, setup: &RegisterSetup, keys: &[u32]) -> Result<(), RegisterError> {
        ledger::clear(setup, KINDS, keys).await
    }

    fn commands(&self) -> &'static [&'static str] {
        &["GET", "SET"]
    }

    fn checks(&self) -> Vec<Check> {
        vec![Check::Revisions]
    }
}

/// In these methods, `Ok` and `Err` both hold the operation's outcome; `Err` means that a resource
/// access ended it early.
impl ReadMostly {
    /// Whether `op` only reads.
    fn reads(&self, op: OpId) -> bool {
        random_fraction(0, op.0) < self.options.reads
    }

    /// Reads the whole document. Under compare-and-set, retries after a concurrent write.
    async fn read(
        &self,
        document: i64,
        held: &Held,
        session: &Session,
    ) -> Result<Outcome, Outcome> {
        let deadline = Moment::now() + session.patience();
        loop {
            let seen = session.read(held, &STEPS.read, &[document]).await?.value;
            session.work_for(&self.options.work).await;
            if session.check(held) == Standing::Gone {
                session.leave(held, &STEPS.leave, &[document]).await;
                return Ok(Outcome::Granted);
            }

            if session.guard() != Guard::Cas {
                session.read_again(held, &STEPS.reread, &[document, seen]).await?;
                return Ok(Outcome::Granted);
            }
            if session.read_again(held, &STEPS.compare, &[document, seen]).await?.applied {
                return Ok(Outcome::Granted);
            }
            if Moment::now() >= deadline {
                return Ok(Outcome::Denied);
            }
        }
    }

    /// Reads, works and writes. Under compare-and-set, retries after a conflict.
    async fn write(
        &self,
        document: i64,
        held: &Held,
        session: &mut Session,
    ) -> Result<Outcome, Outcome> {
        let step = if session.guard() == Guard::Cas { &STEPS.cas } else { &STEPS.put };
        let deadline = Moment::now() + session.patience();
        loop {
            let seen = session.read(held, &STEPS.read, &[document]).await?.value;
            session.work_for(&self.options.work).await;
            if session.check(held) == Standing::Gone {
                session.leave(held, &STEPS.leave, &[document]).await;
                return Ok(Outcome::Granted);
            }

            if session.commit(held, step, &[document, seen]).await?.applied {
                return Ok(Outcome::Granted);
            }
            if Moment::now() >= deadline {
                return Ok(Outcome::Denied);
            }
        }
    }

    /// Works, then accesses the document in one atomic step.
    async fn access_atomically(
        &self,
        document: i64,
        reads: bool,
        held: &Held,
        session: &mut Session,
    ) -> Result<Outcome, Outcome> {
        session.work_for(&self.options.work).await;
        if reads {
            session.read(held, &STEPS.atomic_read, &[document]).await?;
        } else {
            session.commit(held, &STEPS.atomic_write, &[document]).await?;
        }
        Ok(Outcome::Granted)
    }
}
