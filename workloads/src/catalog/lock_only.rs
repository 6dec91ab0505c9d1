//! `lock-only`: the lock itself and nothing else.

use std::time::Duration;

use async_trait::async_trait;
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

pub(super) static ENTRY: Entry = Entry {
    name: "lock-only",
    summary: "acquire, hold and release the lock, without a protected resource",
    page: PAGE,
    schema: options::schema::<Options>,
    build,
};

const PAGE: &str = "\
Each operation has three steps:

1. **Lock** the key, waiting up to `acquire-timeout` (**denied** on timeout).
2. **Hold** the lock for `hold`.
3. **Release** the lock: **granted**.

There is no protected resource, so it measures the lock alone.

**Invariant:** no two holds of one key overlap. A hold lasts from the return of acquire until just before the release is
sent.

| option | default | meaning |
|---|---|---|
| `keys` | `1` | number of locks; omit it with `pick: own`, which uses one per worker |
| `pick` | `uniform` | key distribution: `own` (one key per worker, no contention), `uniform`, or `zipf` (the k-th key has a share proportional to 1/k) |
| `hold` | `0ms` | time to hold the lock |

Only the guard `none` applies.
";

#[derive(Debug, Clone, Copy, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
struct Options {
    /// Number of locks; one per worker with `pick: own`.
    #[schemars(range(min = 1))]
    keys: u32,
    /// Key distribution.
    pick: Choice,
    /// Time to hold the lock.
    hold: Period,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
enum Choice {
    Own,
    Uniform,
    Zipf,
}

impl Default for Options {
    fn default() -> Self {
        Self { keys: 1, pick: Choice::Uniform, hold: Period(Duration::ZERO) }
    }
}

struct LockOnly {
    options: Options,
}

fn build(block: &Value) -> Result<Box<dyn Workload>, OptionError> {
    let options: Options = options::read(block)?;
    within("keys", u64::from(options.keys), 1..=1_000_000)?;
    if options.pick == Choice::Own && options.keys != 1 {
        return Err(OptionError {
            path: "keys".into(),
            message: "`pick: own` gives each worker its own key: remove `keys`".into(),
        });
    }
    Ok(Box::new(LockOnly { options }))
}

#[async_trait(?Send)]
impl Workload for LockOnly {
    fn options(&self) -> Value {
        options::filled(&self.options)
    }

    fn exposed(&self) -> Value {
        json!({ "keys": 1, "pick": "uniform", "hold": "2ms" })
    }

    fn keys(&self, workers: u32) -> u32 {
        if self.options.pick == Choice::Own { workers } else { self.options.keys }
    }

    fn pick(&self) -> Pick {
        match self.options.pick {
            Choice::Own => Pick::Own,
            Choice::Uniform => Pick::Uniform,
            Choice::Zipf => Pick::Zipf { exponent: 1.0 },
        }
    }

    fn work(&self) -> Duration {
        self.options.hold.0
    }

    fn register(&self) -> bool {
        false
    }

    fn supports(&self, guard: Guard) -> Result<(), &'static str> {
        match guard {
            Guard::None => Ok(()),
            _ => Err("lock-only has no protected resource, so there is nothing to guard"),
        }
    }

    async fn prepare(&self, _setup: &RegisterSetup) -> Result<(), RegisterError> {
        Ok(())
    }

    async fn operate(&self, op: &Op, session: &mut Session) -> Outcome {
        let held = match session.acquire(op).await {
            Ok(held) => held,
            Err(outcome) => return outcome,
        };
        session.work(self.options.hold.0).await;
        session.release(held).await;
        Outcome::Granted
    }

    fn commands(&self) -> &'static [&'static str] {
        &[]
    }

    fn checks(&self) -> Vec<Check> {
        Vec::new()
    }
}
