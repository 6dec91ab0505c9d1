//! `scheduled-job`: every instance wakes at every tick, and one of them is to run the job.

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
use crate::session::{Held, Session, Standing};
use crate::workload::{Entry, Pick, Workload};

mod timetable;

use timetable::STEPS;

/// The entry in the catalogue.
pub(super) static ENTRY: Entry = Entry {
    name: "scheduled-job",
    summary: "one run per tick: is it due? lock, read the mark, work, mark it done",
    page: PAGE,
    schema: options::schema::<Options>,
    build,
};

const PAGE: &str = "\
One operation is one instance that tries to run one job at one tick. The job is bound to the arrival; its number is the lock key.
The tick is the intended start of the operation divided by `every`, on the one monotonic clock of the host: no caller asks a clock
of its own which tick it is, and all that are due in the same tick try for the same one.

1. **Look** at the mark of the job, without the lock. This tick or a later one is marked done: nothing to do, **refused**.
2. **Lock** the job, waiting at most `patience`; not granted: **denied**.
3. **Read** the mark. Marked done meanwhile: give the lock back, **refused**. Otherwise the run begins.
4. **Work** for `work`.
5. **Check** the lease, as carefully as the caller is. If it is gone, the run is given up and leaves no effect; the lock is given
   back and the operation is **granted**, because the lock was.
6. **Write** the effect of the run and the mark, in one round trip.
7. **Give the lock back**: **granted**.

With a closed load every caller tries over and over, so that every tick has as many competitors as there are callers. With a schedule
of arrivals, a rate of jobs x instances / `every` lets every instance try at every tick.

| guard | the run |
|---|---|
| `none` | always takes effect |
| `fence` | takes effect only if no later holder has read the mark: both accesses carry the token of the lock, and an older one is refused. The caller gives the lock back and is **granted**, because the lock was |
| `cas` | takes effect only if the mark is still what was read, otherwise it is thrown away: **refused** |
| `atomic` | steps 3 and 6 are one script before the work: the tick is claimed, or it is not |

**Invariant**, for each job and tick, after everything has come to rest: at most one run took effect (else *double-run*; the evidence
says whether the runs overlapped or came one after the other). A run that was given up, or whose caller died before its effect, may be
run again by another. What a caller did that died, was cancelled or got no answer is held against nobody.

`runs` in run.json: ticks that were run, ticks between the first and the last that nobody ran (`missed`), runs beyond the first
(`doubled`, and of these `overlapping`), ticks begun by a caller that was cut short and run by another (`retried`).

| option | default | meaning |
|---|---|---|
| `jobs` | `1` | how many jobs there are, each under a lock of its own |
| `every` | `100ms` | how long a tick is, from `1ms` |
| `work` | `1ms` | how long a run works under the lock |
";

#[derive(Debug, Clone, Copy, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields, default)]
struct Options {
    /// How many jobs there are, each under a lock of its own.
    #[schemars(range(min = 1))]
    jobs: u32,
    /// How long a tick is.
    every: Period,
    /// How long a run works under the lock.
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
        let message = format!("{} is too short for a tick: write at least 1ms", options.every);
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
            Guard::None | Guard::Fence | Guard::Cas | Guard::Atomic => Ok(()),
        }
    }

    async fn prepare(&self, setup: &RegisterSetup) -> Result<(), RegisterError> {
        timetable::open(setup, self.options.jobs).await
    }

    async fn operate(&self, op: &Op, session: &mut Session) -> Outcome {
        let due = [i64::from(op.key), self.tick(op)];
        match session.look(op, &STEPS.look, &due).await {
            Ok(look) if look.value >= due[1] => return Outcome::Refused,
            Ok(_) => {}
            Err(outcome) => return outcome,
        }
        let held = match session.acquire(op).await {
            Ok(held) => held,
            Err(outcome) => return outcome,
        };
        let ran = match session.guard() {
            Guard::Atomic => self.claim(due, &held, session).await,
            _ => self.run(due, &held, session).await,
        };
        session.release(held).await;
        ran.unwrap_or_else(|outcome| outcome)
    }

    async fn aftermath(&self, setup: &RegisterSetup) -> Result<Aftermath, RegisterError> {
        let jobs = timetable::jobs(setup, self.options.jobs).await?;
        Ok(Aftermath { jobs: Some(jobs), ..Aftermath::default() })
    }

    async fn clear(&self, setup: &RegisterSetup) -> Result<(), RegisterError> {
        timetable::clear(setup, self.options.jobs).await
    }

    fn commands(&self) -> &'static [&'static str] {
        &["GET", "SET"]
    }

    fn checks(&self) -> Vec<Check> {
        vec![Check::DoubleRun]
    }
}

impl ScheduledJob {
    /// Which tick `op` is due in.
    fn tick(&self, op: &Op) -> i64 {
        let tick = u128::from(op.intended) / self.options.every.0.as_nanos();
        i64::try_from(tick).unwrap_or(i64::MAX)
    }

    /// Read, work, write. Both arms are how the operation ends.
    async fn run(
        &self,
        [job, tick]: [i64; 2],
        held: &Held,
        session: &Session,
    ) -> Result<Outcome, Outcome> {
        let mark = session.read(held, &STEPS.read, &[job, tick]).await?.value;
        if mark >= tick {
            return Ok(Outcome::Refused);
        }
        session.work(self.options.work.0).await;
        if session.check(held) == Standing::Gone {
            session.leave(held, &STEPS.leave, &[job, tick]).await;
            return Ok(Outcome::Granted);
        }
        let write = match session.guard() {
            Guard::Cas => &STEPS.exchange,
            _ => &STEPS.put,
        };
        let took_effect = session.write(held, write, &[job, tick, mark]).await?.applied;
        Ok(if took_effect { Outcome::Granted } else { Outcome::Refused })
    }

    /// Claim the tick, then work. Both arms are how the operation ends.
    async fn claim(
        &self,
        due: [i64; 2],
        held: &Held,
        session: &Session,
    ) -> Result<Outcome, Outcome> {
        if !session.write(held, &STEPS.claim, &due).await?.applied {
            return Ok(Outcome::Refused);
        }
        session.work(self.options.work.0).await;
        Ok(Outcome::Granted)
    }
}
