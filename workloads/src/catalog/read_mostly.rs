//! `read-mostly`: documents that most callers only read, and a few write anew.

use std::time::Duration;

use async_trait::async_trait;
use results::history::aftermath::Aftermath;
use results::history::event::{OpId, Outcome};
use results::history::trial::Check;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use strategies::clock::Moment;
use strategies::options;
use strategies::strategy::OptionError;
use strategies::units::Period;

use crate::keys::lot;
use crate::op::Op;
use crate::range::within;
use crate::register::guard::Guard;
use crate::register::{RegisterError, RegisterSetup};
use crate::session::{Held, Session, Standing};
use crate::workload::{Demand, Entry, Pick, Workload};

mod documents;

use documents::STEPS;

/// The entry in the catalogue.
pub(super) static ENTRY: Entry = Entry {
    name: "read-mostly",
    summary: "documents that most callers read and a few write: do readers share, do writers get their turn?",
    page: PAGE,
    schema: options::schema::<Options>,
    build,
};

const PAGE: &str = "\
One operation reads a document or writes it anew. Which of the two, and which document, is bound to the operation; the number of the
document is the lock key.

**A reader**

1. **Locks** the document to read it: together with other readers if the lock has them, otherwise alone. Not granted: **denied**.
2. **Reads** the number of its revision.
3. **Works** for `work`, as one does who reads on.
4. **Checks** the lease, as carefully as the caller is; if it is gone, nothing more is read.
5. **Looks again** whether the document still is at that revision, and gives the lock back: **granted**. If it is not, the reader has seen
   half of one revision and half of another: a *torn read*.

**A writer**

1. **Locks** the document alone, waiting at most `patience`; not granted: **denied**.
2. **Reads** the revision, **works** for `work`, and **checks** the lease, as carefully as the caller is. If it is gone, nothing is
   written; the lock is given back and the operation is **granted**, because the lock was.
3. **Writes** what it made as the next revision, and gives the lock back: **granted**.

| guard | |
|---|---|
| `none` | the register takes every write |
| `cas` | a write is taken only if the revision is still the one that was read, and a reader that finds another one begins anew, both until `patience` is over (then **denied**) |
| `atomic` | a reader reads everything in one step, a writer reads and writes in one step, both after the work |

`fence` makes no sense here: readers that share a lock have no order that a fence could keep.

**Invariant:** no writer holds the lock of a document together with anybody else (else *reader-writer-overlap*; the hold of a reader counts
like that of a writer, from the moment that acquire returned until the moment before release is sent), and each revision is made from the one
before it (else *lost-update*). What a caller did that died, was cancelled or got no answer is held against nobody.

`reading` in run.json: locks granted to readers and to writers per second, how long each of them waited, in vain or not, torn reads, and
revisions that undid another. A writer that later readers pass over again and again counts as *starvation* like any other waiter.

| option | default | meaning |
|---|---|---|
| `documents` | `1` | how many documents there are, each under a lock of its own |
| `reads` | `0.95` | share of the operations that only read, from 0 to 1 |
| `work` | `1ms` | how long a reader reads and a writer writes, under the lock |
";

#[derive(Debug, Clone, Copy, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
struct Options {
    /// How many documents there are, each under a lock of its own.
    #[schemars(range(min = 1))]
    documents: u32,
    /// Share of the operations that only read, from 0 to 1.
    #[schemars(range(min = 0, max = 1))]
    reads: f64,
    /// How long a reader reads and a writer writes, under the lock.
    work: Period,
}

impl Default for Options {
    fn default() -> Self {
        Self { documents: 1, reads: 0.95, work: Period::millis(1) }
    }
}

struct ReadMostly {
    options: Options,
}

fn build(block: &Value) -> Result<Box<dyn Workload>, OptionError> {
    let options: Options = options::read(block)?;
    within("documents", u64::from(options.documents), 1..=100_000)?;
    if !(0.0..=1.0).contains(&options.reads) {
        let message = format!("{} is not a share: write a number from 0 to 1", options.reads);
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

    fn keys(&self, _workers: u32) -> u32 {
        self.options.documents
    }

    fn pick(&self) -> Pick {
        Pick::Uniform
    }

    fn work(&self) -> Duration {
        self.options.work.0
    }

    fn demand(&self) -> Demand {
        Demand::ReadWrite
    }

    fn register(&self) -> bool {
        true
    }

    fn supports(&self, guard: Guard) -> Result<(), &'static str> {
        match guard {
            Guard::None | Guard::Cas | Guard::Atomic => Ok(()),
            Guard::Fence => Err("readers that share a lock have no order that a fence could keep"),
        }
    }

    async fn prepare(&self, setup: &RegisterSetup) -> Result<(), RegisterError> {
        documents::open(setup, self.options.documents).await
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
            Guard::Atomic => self.at_once(document, reads, &held, session).await,
            _ if reads => self.read(document, &held, session).await,
            _ => self.write(document, &held, session).await,
        };
        session.release(held).await;
        done.unwrap_or_else(|outcome| outcome)
    }

    async fn aftermath(&self, setup: &RegisterSetup) -> Result<Aftermath, RegisterError> {
        let documents = documents::documents(setup, self.options.documents).await?;
        Ok(Aftermath { documents: Some(documents), ..Aftermath::default() })
    }

    async fn clear(&self, setup: &RegisterSetup) -> Result<(), RegisterError> {
        documents::clear(setup, self.options.documents).await
    }

    fn commands(&self) -> &'static [&'static str] {
        &["GET", "SET"]
    }

    fn checks(&self) -> Vec<Check> {
        vec![Check::Revisions]
    }
}

/// Both arms of what they answer are how the operation ends.
impl ReadMostly {
    /// Whether `op` only reads.
    fn reads(&self, op: OpId) -> bool {
        lot(0, op.0) < self.options.reads
    }

    /// Reads from beginning to end; under compare-and-set anew if it was written meanwhile.
    async fn read(
        &self,
        document: i64,
        held: &Held,
        session: &Session,
    ) -> Result<Outcome, Outcome> {
        let give_up = Moment::now() + session.patience();
        loop {
            let seen = session.read(held, &STEPS.open, &[document]).await?.value;
            session.work(self.options.work.0).await;
            if session.check(held) == Standing::Gone {
                session.leave(held, &STEPS.leave, &[document]).await;
                return Ok(Outcome::Granted);
            }
            if session.guard() != Guard::Cas {
                session.read_again(held, &STEPS.finish, &[document, seen]).await?;
                return Ok(Outcome::Granted);
            }
            if session.read_again(held, &STEPS.compare, &[document, seen]).await?.applied {
                return Ok(Outcome::Granted);
            }
            if Moment::now() >= give_up {
                return Ok(Outcome::Denied);
            }
        }
    }

    /// Reads, works and writes; under compare-and-set again after a conflict.
    async fn write(
        &self,
        document: i64,
        held: &Held,
        session: &Session,
    ) -> Result<Outcome, Outcome> {
        let step = if session.guard() == Guard::Cas { &STEPS.exchange } else { &STEPS.put };
        let give_up = Moment::now() + session.patience();
        loop {
            let seen = session.read(held, &STEPS.open, &[document]).await?.value;
            session.work(self.options.work.0).await;
            if session.check(held) == Standing::Gone {
                session.leave(held, &STEPS.leave, &[document]).await;
                return Ok(Outcome::Granted);
            }
            if session.write(held, step, &[document, seen]).await?.applied {
                return Ok(Outcome::Granted);
            }
            if Moment::now() >= give_up {
                return Ok(Outcome::Denied);
            }
        }
    }

    /// Works, and does everything else in one step.
    async fn at_once(
        &self,
        document: i64,
        reads: bool,
        held: &Held,
        session: &Session,
    ) -> Result<Outcome, Outcome> {
        session.work(self.options.work.0).await;
        if reads {
            session.read(held, &STEPS.glance, &[document]).await?;
        } else {
            session.write(held, &STEPS.take, &[document]).await?;
        }
        Ok(Outcome::Granted)
    }
}
