//! `scheduled-job`: every instance wakes on each tick, and only one should run the job.

use std::time::Duration;

use async_trait::async_trait;
use history::aftermath::Aftermath;
use history::arrivals::work::Work;
use history::event::Outcome;
use history::period::ticks::JobCycle;
use history::period::{Cycle, Staging};
use history::terms::remedy::RemedyKind;
use history::trial::Check;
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
use crate::workload::{Entry, Workload};

mod resource;
mod settings;

use resource::{KINDS, STEPS};
use settings::Options;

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
key. The tick is the operation's scheduled start divided by `every`, on the clock of the trial. Clients do not use their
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

**Without the marker.** With `marker: false`, the lock is the only protection, as with ShedLock. Each worker is a node. An
operation waits for the next tick plus a random part of `skew`, and then for the lock, up to `acquire-timeout`. That is `0s` by
default here: one attempt, as in ShedLock. A node that does not get the lock skips the tick (**refused**). Otherwise it runs the job. So under a
correct lock, a job runs on each node in turn if it is shorter than the skew, or if the nodes wait for it. Use a closed-loop load; the latency of an operation includes its wait for the tick. The guards
`cas` and `atomic` need the marker.

`lock-at-least-for` is the fix: a run keeps its lock for at least that long. Choose more than `skew` plus `acquire-timeout` and the longest delay of
a node, and less than `every` minus `skew`, or ticks are missed. ShedLock shortens the lease and returns; here the worker waits
and then releases, so that it works with every lock. The `lease` is ShedLock's `lockAtMostFor`, and must not be shorter. The scenario `scheduled-job`
shows the double runs and the fix:

```yaml
workloads:
  - scheduled-job: { every: 500ms, skew: 50ms, marker: false }
  - scheduled-job: { every: 500ms, skew: 50ms, marker: false, lock-at-least-for: 400ms }
```

**Invariant**, per job and tick, after the load ends: at most one run took effect (otherwise *double-run*; the evidence shows
whether the runs overlapped). Another client may repeat a run that was abandoned, or whose client crashed before the write.
Operations that crashed, were cancelled or got no reply are not counted as violations.

`runs` in run.json counts executed ticks, those that were due and did not run (`missed`), duplicate runs (`doubled`,
including `overlapping`), and interrupted ticks that another client completed (`retried`).
The gates are `double-run` and `missed-ticks`. Write the real `every`: a trial without faults skips the idle time.

| option | default | meaning |
|---|---|---|
| `jobs` | `1` | number of jobs, each with its own lock |
| `pick` | `uniform` | key distribution: `uniform`, `zipf`, or weights such as `[60%]`, as in `lock-only` |
| `every` | `100ms` | tick interval, at least `1ms` |
| `work` | `1ms` | work time under the lock: a duration, or percentiles such as `{ p50: 12ms, p99: 120ms }` |
| `marker` | `true` | whether clients read the completion marker |
| `skew` | a tenth of `every` without the marker | the time after a tick within which the nodes wake; with the marker, operations wait for a tick only if it is set |
| `lock-at-least-for` | none | the minimum time for which a run keeps its lock |
";

/// A seed that makes the delay of a node independent of the choice of its job.
const SKEW_SEED: u64 = 0x736b_6577;

struct ScheduledJob {
    options: Options,
}

fn build(block: &Value) -> Result<Box<dyn Workload>, OptionError> {
    let mut options: Options = options::read(block)?;
    options.jobs = options.pick.key_count(block, "jobs", options.jobs, 1..=100_000)?;
    options.validate()?;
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

    fn contested(&self, work: Period, period: Period) -> Value {
        // With the marker, nodes keep asking for a tick until its run has ended. Without it, they would
        // ask only once, before the fault.
        json!({ "jobs": 1, "every": period, "work": work })
    }

    fn outlasted(&self, lease: Duration) -> Option<Value> {
        // Each node asks once, so the next holder runs a later tick.
        let asks_in_time = !self.options.has_marker() && self.options.skew()? < lease;
        asks_in_time.then(|| {
            json!({ "jobs": 1, "every": "400ms", "skew": "10ms", "work": "350ms", "marker": false })
        })
    }

    fn keys(&self, _workers: u32) -> u32 {
        self.options.jobs
    }

    fn pick(&self) -> Pick {
        self.options.pick.rule()
    }

    fn picker(&self, _workers: u32, seed: u64) -> KeyPicker {
        self.options.pick.picker(self.options.jobs, seed)
    }

    fn settling_time(&self) -> Option<Duration> {
        None
    }

    fn cycle(&self) -> Option<Cycle> {
        Some(Cycle::Job(JobCycle {
            every: self.options.every.0,
            skew: self.options.skew(),
            work: self.options.work.0,
            least_hold: self.options.shortest_hold(),
            wait: Duration::ZERO,
            nodes: 1,
        }))
    }

    fn tries_once_by_default(&self) -> bool {
        !self.options.has_marker()
    }

    fn remedies(&self) -> Vec<(RemedyKind, Value)> {
        let remedy = |hold| (RemedyKind::MinimumHold, json!({ "lock-at-least-for": Period(hold) }));
        Vec::from_iter(self.options.fitting_hold().map(remedy))
    }

    fn work(&self) -> Duration {
        self.work_time().longest_stated()
    }

    fn work_time(&self) -> Work {
        self.options.work.0.at_least(self.options.shortest_hold())
    }

    fn work_in_hold(&self, work: Duration) -> Duration {
        work.max(self.options.shortest_hold())
    }

    fn supports(&self, guard: Guard) -> Result<(), &'static str> {
        if !self.options.has_marker() && matches!(guard, Guard::Cas | Guard::Atomic) {
            return Err("this guard needs the marker of the job");
        }
        Ok(())
    }

    async fn prepare(&self, setup: &RegisterSetup) -> Result<(), RegisterError> {
        ledger::open(setup, &STEPS.all()).await
    }

    async fn operate(&self, op: &Op, session: &mut Session) -> Outcome {
        let job_and_tick = [i64::from(op.key), self.tick(op, session).await];
        let held = match self.lock(job_and_tick, op, session).await {
            Ok(held) => held,
            Err(outcome) => return outcome,
        };

        let kept_until = self.options.lock_at_least_for.map(|least| {
            let least = match session.period.as_deref().map(|period| &period.staging) {
                Some(Staging::Ticks(ticks)) => ticks.least_hold,
                _ => least.0,
            };
            Moment::now() + session.releasable(least)
        });
        let ran = match session.guard() {
            Guard::Atomic => self.claim(job_and_tick, &held, session).await,
            _ => self.run(job_and_tick, &held, session).await,
        };

        // `lock-at-least-for` does not apply to a run that was refused.
        if let Some(until) = kept_until
            && ran != Ok(Outcome::Refused)
        {
            session.work(until.since(Moment::now())).await;
        }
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
    /// The tick of `op`. With a skew it is the next one, for which this waits; otherwise it is the
    /// one that contains the scheduled start.
    async fn tick(&self, op: &Op, session: &Session) -> i64 {
        let delay =
            self.options.skew().map(|skew| skew.mul_f64(random_fraction(SKEW_SEED, op.arrival)));
        if let Some(period) = session.period.as_deref()
            && let Staging::Ticks(ticks) = &period.staging
        {
            let tick = ticks.tick_of(period.moment(op.intended), period.moment(op.taken));
            if let Some(delay) = delay {
                let wait = ticks.moment_of(tick) + delay.as_secs_f64() - period.now();
                session.work(Duration::try_from_secs_f64(wait).unwrap_or_default()).await;
            }
            return i64::try_from(tick).unwrap_or(i64::MAX);
        }

        let every = u64::try_from(self.options.every.0.as_nanos()).unwrap_or(u64::MAX);
        let mut tick = op.intended / every;
        if let Some(delay) = delay {
            tick = op.taken / every + 1;
            session.work((Moment(tick.saturating_mul(every)) + delay).since(Moment::now())).await;
        }

        // The marker 0 means that no tick is done, and a long period can exceed the uptime of the host.
        i64::try_from(tick + 1).unwrap_or(i64::MAX)
    }

    /// Acquires the lock of the job, unless the marker shows that the tick is done.
    async fn lock(
        &self,
        [job, tick]: [i64; 2],
        op: &Op,
        session: &mut Session,
    ) -> Result<Held, Outcome> {
        if !self.options.has_marker() {
            // A node that does not get the lock has nothing to do, which is no failure.
            return match session.try_acquire(op, session.patience()).await {
                Err(Outcome::Denied) => Err(Outcome::Refused),
                acquired => acquired,
            };
        }

        if session.look(op, &STEPS.precheck, &[job, tick]).await?.value >= tick {
            return Err(Outcome::Refused);
        }
        session.acquire(op).await
    }

    /// Reads, works and writes. `Ok` and `Err` both hold the operation's outcome; `Err` means that
    /// a resource access ended it early.
    async fn run(
        &self,
        [job, tick]: [i64; 2],
        held: &Held,
        session: &mut Session,
    ) -> Result<Outcome, Outcome> {
        let begin = if self.options.has_marker() { &STEPS.read } else { &STEPS.begin };
        let last_tick = session.read(held, begin, &[job, tick]).await?.value;
        if last_tick >= tick {
            return Ok(Outcome::Refused);
        }

        session.work_for(&self.options.work).await;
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
        session.work_for(&self.options.work).await;
        Ok(Outcome::Granted)
    }
}
