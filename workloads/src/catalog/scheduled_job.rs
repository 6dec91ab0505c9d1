//! `scheduled-job`: every instance wakes on each tick, and only one should run the job.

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
use crate::register::{RegisterError, RegisterSetup, ledger};
use crate::session::{Held, Session, Standing};
use crate::workload::{Entry, Workload};

mod resource;

use resource::{KINDS, STEPS};

pub(super) static ENTRY: Entry = Entry {
    name: "scheduled-job",
    summary: "a job that must run once per tick: lock, read the completion marker, work, mark it \
        done",
    page: PAGE,
    schema: options::schema::<Options>,
    build,
};

const PAGE: &str = "\
Each operation is one instance's attempt to run a job for one tick. The arrival determines the job, whose number is the lock
key. The tick is the operation's scheduled start divided by `every`, on the host's monotonic clock. Clients do not use their
own clocks, so all operations scheduled within a tick compete for the same run.

1. **Pre-check** the job's completion marker without the lock. If this tick or a later one is done: **refused**.
2. **Lock** the job, waiting up to `acquire-timeout` (**denied** on timeout).
3. **Read** the marker. If the tick is now done, release the lock: **refused**. Otherwise the run starts.
4. **Work** for `work`.
5. **Check** the lease, as configured by `callers`. If it is lost, release without writing; the operation still counts as
   **granted**.
6. **Write** the run's effect and the marker, in one round trip.
7. **Release** the lock: **granted**.

Under closed-loop load, all clients compete for every tick. Under open-loop load, a rate of jobs x instances / `every` gives
each instance one attempt per tick.

By design, the resource does not validate writes unless a guard is set:

| guard | effect on the write |
|---|---|
| `none` | always accepted |
| `fence` | reads and writes under the lock carry the fencing token, and are rejected once a later holder has accessed the resource. The client then releases the lock; the operation still counts as **granted** |
| `cas` | accepted only if the marker is unchanged; otherwise the run is discarded: **refused** |
| `atomic` | steps 3 and 6 run as one script that claims the tick before the work |

**Invariant**, per job and tick, after the load ends: at most one run took effect (otherwise *double-run*; the evidence shows
whether the runs overlapped). Another client may repeat a run that was abandoned, or whose client crashed before the write.
Operations that crashed, were cancelled or got no reply are not counted as violations.

`runs` in run.json counts executed ticks, skipped ticks between the first and the last (`missed`), duplicate runs (`doubled`,
including `overlapping`), and interrupted ticks that another client completed (`retried`).

| option | default | meaning |
|---|---|---|
| `jobs` | `1` | number of jobs, each with its own lock |
| `every` | `100ms` | tick interval, at least `1ms` |
| `work` | `1ms` | work time under the lock |
";

#[derive(Debug, Clone, Copy, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
struct Options {
    /// Number of jobs, each with its own lock.
    #[schemars(range(min = 1))]
    jobs: u32,
    /// Tick interval.
    every: Period,
    /// Work time under the lock.
    work: Period,
}

impl Default for Options {
    fn default() -> Self {
        Self { jobs: 1, every: Period::millis(100), work: Period::millis(1) }
    }
}

struct ScheduledJob {
    options: Options,
}

fn build(block: &Value) -> Result<Box<dyn Workload>, OptionError> {
    let options: Options = options::read(block)?;
    within("jobs", u64::from(options.jobs), 1..=100_000)?;
    if options.every.0 < Duration::from_millis(1) {
        let message = format!("{} is too short for a tick: use at least 1ms", options.every);
        return Err(OptionError { path: "every".into(), message });
    }
    Ok(Box::new(ScheduledJob { options }))
}

#[async_trait(?Send)]
impl Workload for ScheduledJob {
    fn options(&self) -> Value {
        options::filled(&self.options)
    }

    fn exposed(&self) -> Value {
        json!({ "jobs": 1, "every": "20ms", "work": "2ms" })
    }

    fn keys(&self, _workers: u32) -> u32 {
        self.options.jobs
    }

    fn work(&self) -> Duration {
        self.options.work.0
    }

    async fn prepare(&self, setup: &RegisterSetup) -> Result<(), RegisterError> {
        ledger::open(setup, &STEPS.all()).await
    }

    async fn operate(&self, op: &Op, session: &mut Session) -> Outcome {
        let job_and_tick = [i64::from(op.key), self.tick(op)];
        match session.look(op, &STEPS.precheck, &job_and_tick).await {
            Ok(precheck) if precheck.value >= job_and_tick[1] => return Outcome::Refused,
            Ok(_) => {}
            Err(outcome) => return outcome,
        }
        let held = match session.acquire(op).await {
            Ok(held) => held,
            Err(outcome) => return outcome,
        };
        let ran = match session.guard() {
            Guard::Atomic => self.claim(job_and_tick, &held, session).await,
            _ => self.run(job_and_tick, &held, session).await,
        };
        session.release(held).await;
        ran.unwrap_or_else(|outcome| outcome)
    }

    async fn aftermath_of(
        &self,
        setup: &RegisterSetup,
        keys: &[u32],
    ) -> Result<Aftermath, RegisterError> {
        let jobs = resource::jobs(setup, keys).await?;
        Ok(Aftermath { jobs: Some(jobs), ..Aftermath::default() })
    }

    async fn clear_keys(&self, setup: &RegisterSetup, keys: &[u32]) -> Result<(), RegisterError> {
        ledger::clear(setup, KINDS, keys).await
    }

    fn commands(&self) -> &'static [&'static str] {
        &["GET", "SET"]
    }

    fn checks(&self) -> Vec<Check> {
        vec![Check::DoubleRun]
    }
}

impl ScheduledJob {
    /// The tick that contains the scheduled start of `op`.
    fn tick(&self, op: &Op) -> i64 {
        let tick = u128::from(op.intended) / self.options.every.0.as_nanos();
        i64::try_from(tick).unwrap_or(i64::MAX)
    }

    /// Reads, works and writes. `Ok` and `Err` both hold the operation's outcome; `Err` means that
    /// a resource access ended it early.
    async fn run(
        &self,
        [job, tick]: [i64; 2],
        held: &Held,
        session: &mut Session,
    ) -> Result<Outcome, Outcome> {
        let last_tick = session.read(held, &STEPS.read, &[job, tick]).await?.value;
        if last_tick >= tick {
            return Ok(Outcome::Refused);
        }
        session.work(self.options.work.0).await;
        if session.check(held) == Standing::Gone {
            session.leave(held, &STEPS.leave, &[job, tick]).await;
            return Ok(Outcome::Granted);
        }
        let write = match session.guard() {
            Guard::Cas => &STEPS.cas,
            _ => &STEPS.put,
        };
        let took_effect = session.commit(held, write, &[job, tick, last_tick]).await?.applied;
        Ok(if took_effect { Outcome::Granted } else { Outcome::Refused })
    }

    /// Claims the tick, then works. `Ok` and `Err` both hold the operation's outcome; `Err` means
    /// that a resource access ended it early.
    async fn claim(
        &self,
        job_and_tick: [i64; 2],
        held: &Held,
        session: &Session,
    ) -> Result<Outcome, Outcome> {
        if !session.write(held, &STEPS.claim, &job_and_tick).await?.applied {
            return Ok(Outcome::Refused);
        }
        session.work(self.options.work.0).await;
        Ok(Outcome::Granted)
    }
}
