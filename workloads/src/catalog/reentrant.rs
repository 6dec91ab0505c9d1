//! `reentrant`: code under a lock that calls other code, which takes the same lock.

use std::time::Duration;

use async_trait::async_trait;
use results::history::aftermath::Aftermath;
use results::history::event::Outcome;
use results::history::trial::Check;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use strategies::options;
use strategies::strategy::OptionError;
use strategies::units::Period;

use crate::op::Op;
use crate::range::within;
use crate::register::guard::Guard;
use crate::register::{RegisterError, RegisterSetup};
use crate::session::Session;
use crate::workload::{Entry, Pick, Workload};

/// The entry in the catalogue.
pub(super) static ENTRY: Entry = Entry {
    name: "reentrant",
    summary: "take the lock, and take it again while it is held: does it know its own holder?",
    page: PAGE,
    schema: options::schema::<Options>,
    build,
};

const PAGE: &str = "\
One operation is code under a lock that calls other code, which takes the same lock:

1. take the lock of its key, waiting at most `patience`; not granted: the operation is **denied**;
2. work for `work`;
3. **take the same lock again**, waiting at most `patience`. Not granted: give the first one back, **denied**;
4. work for `work`, and give both back, the last one first: **granted**.

A lock that is *reentrant* knows its holder and lets it in. One that is not makes it wait for itself: until its own lease has run out, and
the lock is free for anybody, or until its patience ends. With `patience: 1.5x lease` both can be seen. This is no violation but what such a lock
does, and it is shown as that: how many were let in, how many waited for themselves, and for how long.

**Invariant:** no two holds of one key overlap. The hold of a caller that is made to wait for itself ends when it asked again: what it does
after that is held against nobody.

`reentry` in run.json: callers that were let in, that were granted the lock only when their first lease had run out, and that got nothing;
and how long the answer took.

| option | default | meaning |
|---|---|---|
| `keys` | `1` | how many locks there are |
| `work` | `1ms` | how long the business works before it takes the lock again, and after that |

Only the guard `none` applies: there is nothing to guard.
";

#[derive(Debug, Clone, Copy, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
struct Options {
    /// How many locks there are.
    #[schemars(range(min = 1))]
    keys: u32,
    /// How long the business works before it takes the lock again, and after that.
    work: Period,
}

impl Default for Options {
    fn default() -> Self {
        Self { keys: 1, work: Period::millis(1) }
    }
}

struct Reentrant {
    options: Options,
}

fn build(block: &Value) -> Result<Box<dyn Workload>, OptionError> {
    let options: Options = options::read(block)?;
    within("keys", u64::from(options.keys), 1..=1_000_000)?;
    Ok(Box::new(Reentrant { options }))
}

#[async_trait(?Send)]
impl Workload for Reentrant {
    fn options(&self) -> Value {
        options::filled(&self.options)
    }

    fn exposed(&self) -> Value {
        json!({ "keys": 1, "work": "1ms" })
    }

    fn keys(&self, _workers: u32) -> u32 {
        self.options.keys
    }

    fn pick(&self) -> Pick {
        Pick::Uniform
    }

    fn work(&self) -> Duration {
        self.options.work.0.saturating_mul(2)
    }

    fn register(&self) -> bool {
        false
    }

    fn supports(&self, guard: Guard) -> Result<(), &'static str> {
        match guard {
            Guard::None => Ok(()),
            _ => Err("reentrant touches no register, so there is nothing to guard"),
        }
    }

    async fn prepare(&self, _setup: &RegisterSetup) -> Result<(), RegisterError> {
        Ok(())
    }

    async fn operate(&self, op: &Op, session: &mut Session) -> Outcome {
        let outer = match session.acquire(op).await {
            Ok(held) => held,
            Err(outcome) => return outcome,
        };
        session.work(self.options.work.0).await;
        let again = match session.acquire_again(op).await {
            Ok(inner) => {
                session.work(self.options.work.0).await;
                session.release(inner).await;
                Outcome::Granted
            }
            Err(outcome) => outcome,
        };
        session.release(outer).await;
        again
    }

    async fn aftermath(&self, _setup: &RegisterSetup) -> Result<Aftermath, RegisterError> {
        Ok(Aftermath::default())
    }

    async fn clear(&self, _setup: &RegisterSetup) -> Result<(), RegisterError> {
        Ok(())
    }

    fn commands(&self) -> &'static [&'static str] {
        &[]
    }

    fn checks(&self) -> Vec<Check> {
        Vec::new()
    }
}
