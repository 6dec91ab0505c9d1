//! `lock-only`: the lock itself and nothing else.

mod families;

use std::time::Duration;

use async_trait::async_trait;
use history::arrivals::visits::Visits;
use history::arrivals::work::Work;
use history::event::Outcome;
use history::trial::Check;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use strategies::options;
use strategies::strategy::OptionError;
use strategies::units::Period;

use self::families::{Arrival, Families};
use crate::action::Action;
use crate::keys::KeyPicker;
use crate::op::Op;
use crate::range::within;
use crate::register::guard::Guard;
use crate::register::{RegisterError, RegisterSetup};
use crate::session::Session;
use crate::weights::Popularity;
use crate::work_time::WorkTime;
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

There is no protected resource, so it measures the lock alone. A request of a capture also takes the locks that its
caller took inside the first.

**Invariant:** no two holds of one key overlap. A hold lasts from the return of acquire until just before the release is
sent.

| option | default | meaning |
|---|---|---|
| `keys` | `1` | number of locks; omit it with `pick: own`, which uses one per worker |
| `pick` | `uniform` | key distribution: `own` (one key per worker, no contention), `uniform`, `zipf` (the k-th key has a share proportional to 1/k), or weights such as `[70, 20, 10]`, which set the default of `keys`. Percentages such as `[40%, 20%]` leave the rest to the other keys equally |
| `hold` | `0ms` | time to hold the lock: a duration, or percentiles such as `{ p50: 12ms, p99: 120ms }` |
| `outside` | none | work time of a granted operation outside the lock, in the same forms. It keeps the worker, and counts towards the response time |
| `families` | none | for each family of a replayed capture, by its name: a fixed `lease`, an `acquire-timeout`, the `retry` of clients that poll, and the `segments` of its hottest keys, such as `[3, 2]` |

Only the guard `none` applies.
";

#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
struct Options {
    /// Number of locks; one per worker with `pick: own`.
    #[schemars(range(min = 1))]
    keys: u32,
    /// Key distribution: a rule, or a list of weights.
    pick: Popularity<Choice>,
    /// Time to hold the lock.
    hold: WorkTime,
    /// Work time of a granted operation outside the lock. Default: none.
    #[serde(skip_serializing_if = "Option::is_none")]
    outside: Option<WorkTime>,
    /// The settings of each family of a replayed capture. Default: none.
    #[serde(skip_serializing_if = "Families::is_empty")]
    families: Families,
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
        Self {
            keys: 1,
            pick: Popularity::Named(Choice::Uniform),
            hold: WorkTime::millis(0),
            outside: None,
            families: Families::default(),
        }
    }
}

struct LockOnly {
    options: Options,
    /// The share of each key, if `pick` is a list.
    shares: Option<Vec<f64>>,
}

fn build(block: &Value) -> Result<Box<dyn Workload>, OptionError> {
    let mut options: Options = options::read(block)?;
    options.keys = options.pick.keys_listed(block, "keys").unwrap_or(options.keys);
    within("keys", u64::from(options.keys), 1..=1_000_000)?;
    if options.pick == Popularity::Named(Choice::Own) && options.keys != 1 {
        return Err(OptionError {
            path: "keys".into(),
            message: "`pick: own` gives each worker its own key: remove `keys`".into(),
        });
    }

    options.families.validate()?;
    let shares = options.pick.shares("keys", options.keys)?;
    Ok(Box::new(LockOnly { options, shares }))
}

impl LockOnly {
    /// Its keys without further segments.
    fn picked_keys(&self, workers: u32) -> u32 {
        if self.pick() == Pick::Own { workers } else { self.options.keys }
    }
}

#[async_trait(?Send)]
impl Workload for LockOnly {
    fn options(&self) -> Value {
        options::filled(&self.options)
    }

    fn exposed(&self) -> Value {
        json!({ "keys": 1, "pick": "uniform", "hold": "2ms" })
    }

    fn contested(&self, work: Period, _period: Period) -> Value {
        json!({ "keys": 1, "hold": work })
    }

    fn keys(&self, workers: u32) -> u32 {
        self.picked_keys(workers) + self.options.families.added_keys()
    }

    fn pick(&self) -> Pick {
        match self.options.pick {
            Popularity::Named(Choice::Own) => Pick::Own,
            Popularity::Named(Choice::Uniform) | Popularity::Weighted(_) => Pick::Uniform,
            Popularity::Named(Choice::Zipf) => Pick::Zipf { exponent: 1.0 },
        }
    }

    fn picker(&self, workers: u32, seed: u64) -> KeyPicker {
        KeyPicker::new(self.pick(), self.picked_keys(workers), seed)
            .weighted(self.shares.as_deref())
    }

    fn work(&self) -> Duration {
        self.work_time().longest_stated()
    }

    fn work_time(&self) -> Work {
        self.options.hold.0
    }

    fn outside_work(&self) -> Option<Work> {
        self.options.outside.map(|time| time.0)
    }

    fn actions(&self, visits: &Visits, number: u64, seed: u64) -> Option<Vec<Action>> {
        let logged = visits.numbered(number)?.work();
        let work = logged.unwrap_or_else(|| self.work_time().of_arrival(seed, number));
        let arrival = Arrival { visits, number, seed, keys: self.options.keys };
        self.options.families.actions(&arrival, work)
    }

    fn longest_pause(&self) -> Duration {
        self.options.families.longest_pause()
    }

    fn has_own_timeout(&self) -> bool {
        self.options.families.has_own_timeout()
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
        if let Some(actions) = session.actions(self, op) {
            return Box::pin(session.perform_actions(op, &actions)).await;
        }

        let held = match session.acquire(op).await {
            Ok(held) => held,
            Err(outcome) => return outcome,
        };
        session.work_for(&self.options.hold).await;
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
