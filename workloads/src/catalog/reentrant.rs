//! `reentrant`: code that holds a lock calls other code that acquires the same lock.

use std::time::Duration;

use async_trait::async_trait;
use history::arrivals::work::Work;
use history::event::Outcome;
use history::trial::Check;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use strategies::options;
use strategies::strategy::OptionError;

use crate::keys::{KeyPicker, Pick};
use crate::op::Op;
use crate::register::guard::Guard;
use crate::register::{RegisterError, RegisterSetup};
use crate::session::Session;
use crate::weights::Popularity;
use crate::work_time::WorkTime;
use crate::workload::{Entry, Workload};

pub(super) static ENTRY: Entry = Entry {
    name: "reentrant",
    summary: "acquire the lock again while holding it, to test reentrancy",
    page: PAGE,
    schema: options::schema::<Options>,
    build,
};

const PAGE: &str = "\
Each operation models a critical section that calls code which takes the same lock:

1. **Lock** the key, waiting up to `acquire-timeout` (**denied** on timeout).
2. **Work** for `work`.
3. **Lock the same key again**, waiting up to `acquire-timeout`. On timeout, release the outer lock: **denied**.
4. **Work** for `work`, then release both in reverse order: **granted**.

A *reentrant* lock admits its own holder. Any other lock blocks it until its own lease expires, which frees the lock for all
clients, or until the acquire times out. `acquire-timeout: 1.5x lease` shows both outcomes. Self-blocking is reported, with
its count and duration, but is not a violation.

**Invariant:** no two holds of one key overlap. The hold of a self-blocked client ends at its second acquire; its later
actions are not counted as violations.

`reentry` in run.json counts nested acquires that re-entered, that succeeded only after the first lease expired, and that
failed, and reports their latency.

| option | default | meaning |
|---|---|---|
| `keys` | `1` | number of locks |
| `pick` | `uniform` | key distribution: `uniform`, `zipf`, or weights such as `[60%]`, as in `lock-only` |
| `work` | `1ms` | work time before the nested acquire, and the same again after it: a duration, or percentiles such as `{ p50: 12ms, p99: 120ms }` |

Only the guard `none` applies.
";

/// An operation works before and after its nested acquire.
const WORKS_PER_HOLD: u32 = 2;

#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
struct Options {
    /// Number of locks.
    #[schemars(range(min = 1))]
    keys: u32,
    /// Key distribution: a rule, or a list of weights. Default: `uniform`.
    #[serde(skip_serializing_if = "Popularity::is_uniform")]
    pick: Popularity,
    /// Work time before and after the nested acquire.
    work: WorkTime,
}

impl Default for Options {
    fn default() -> Self {
        Self { keys: 1, pick: Popularity::UNIFORM, work: WorkTime::millis(1) }
    }
}

struct Reentrant {
    options: Options,
}

fn build(block: &Value) -> Result<Box<dyn Workload>, OptionError> {
    let mut options: Options = options::read(block)?;
    options.keys = options.pick.key_count(block, "keys", options.keys, 1..=1_000_000)?;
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
        self.options.pick.rule()
    }

    fn picker(&self, _workers: u32, seed: u64) -> KeyPicker {
        self.options.pick.picker(self.options.keys, seed)
    }

    fn work(&self) -> Duration {
        self.work_time().longest_stated()
    }

    fn work_time(&self) -> Work {
        self.options.work.0.scaled(WORKS_PER_HOLD.into())
    }

    fn work_in_hold(&self, work: Duration) -> Duration {
        work.saturating_mul(WORKS_PER_HOLD)
    }

    fn register(&self) -> bool {
        false
    }

    fn supports(&self, guard: Guard) -> Result<(), &'static str> {
        match guard {
            Guard::None => Ok(()),
            _ => Err("reentrant has no protected resource, so there is nothing to guard"),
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
        session.work_for(&self.options.work).await;

        let inner_outcome = match session.acquire_again(op).await {
            Ok(inner) => {
                session.work_for(&self.options.work).await;
                session.release(inner).await;
                Outcome::Granted
            }
            Err(outcome) => outcome,
        };

        session.release(outer).await;
        inner_outcome
    }

    fn commands(&self) -> &'static [&'static str] {
        &[]
    }

    fn checks(&self) -> Vec<Check> {
        Vec::new()
    }
}
