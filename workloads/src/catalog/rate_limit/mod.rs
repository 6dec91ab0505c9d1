//! `rate-limit`: a per-user rate limit, enforced by check-then-act or by a lock that is left to
//! expire.

use std::time::Duration;

use async_trait::async_trait;
use history::aftermath::Aftermath;
use history::arrivals::work::Work;
use history::event::Outcome;
use history::period::{Cycle, Staging};
use history::trial::Check;
use serde_json::{Value, json};
use strategies::clock::Moment;
use strategies::options;
use strategies::strategy::OptionError;
use strategies::units::Period;

use crate::keys::{KeyPicker, Pick};
use crate::op::Op;
use crate::range::within;
use crate::register::guard::Guard;
use crate::register::{RegisterError, RegisterSetup};
use crate::session::{Held, Session, Standing};
use crate::workload::{Entry, Workload};

mod limiter;
mod settings;

use limiter::{Clock, Steps};
use settings::{Mode, Options};

pub(super) static ENTRY: Entry = Entry {
    name: "rate-limit",
    summary: "a rate limiter: lock the user, check the count, work, admit; \
        or use the lock itself as the limit",
    page: PAGE,
    schema: options::schema::<Options>,
    build,
};

const PAGE: &str = "\
Each operation is one request from a user who may be admitted `limit` times per `window`. The arrival determines the user,
whose number is the lock key.

With `mode: check-then-act`:

1. **Lock** the user, waiting up to `acquire-timeout` (**denied** on timeout).
2. **Check the limit**: one script takes a timestamp from the resource store and checks the quota at that time. If it is
   exhausted, release the lock: **refused**.
3. **Work** for `work`.
4. **Check** the lease, as configured by `callers`. If it is lost, release without writing; the operation still counts as
   **granted**.
5. **Admit**: write the observed count plus one, with the timestamp from step 2.
6. **Release** the lock: **granted**.

The checker uses the timestamp from step 2, so the delay before the write cannot turn a correct decision into a violation.

| algorithm | maximum admissions |
|---|---|
| `fixed` | `limit` per window on the resource store's clock; windows start at multiples of their length, so twice the limit is allowed around a boundary |
| `sliding-log` | `limit` in any half-open interval of length `window` |
| `token-bucket` | `limit` + `limit` / `window` x time in any interval: a bucket of `limit` tokens, refilled continuously |

By design, the resource does not validate writes unless a guard is set:

| guard | effect on the write |
|---|---|
| `none` | always accepted |
| `fence` | reads and writes under the lock carry the fencing token, and are rejected once a later holder has accessed the resource. The client then releases the lock; the operation still counts as **granted** |
| `cas` | accepted only if the count, or the whole state of a bucket, is unchanged; otherwise the client retries from step 2 until `acquire-timeout` (then **denied**) |
| `atomic` | steps 2, 4 and 5 run as one script after the work, with its own timestamp |

Write the real `window`. If it outlasts the trial, the busiest users of an open-loop load begin near their quota, and the
result is weighted by the real window.

With `mode: lapse`, the lock itself is the limiter, a common pattern: the client tries once to lock the user's key for one
`window`, and lets it expire. **Granted** means admitted, and **denied** means rate limited. This admits one request per
window, so it requires `limit: 1` and `algorithm: sliding-log`. It takes no lease or acquire timeout from `lock`, and
there is no resource to guard. A hold lasts until its lease expires, an unreleased lock is not a leak, and release and waiter
checks are skipped. Locks that do not expire do not apply. Controls run in check-then-act mode.

**Invariant** (*over-admission*), per user: no request is admitted beyond the quota, counting all earlier admissions by
timestamp. With `mode: lapse`, no two acquisitions are provably less than a window apart, given that each occurred between
its request and its reply. The result is unknown if the resource store's clock went backwards. Requests **rejected despite
available quota** are counted, but are not violations.

| option | default | meaning |
|---|---|---|
| `users` | `1` | number of users, each with their own lock |
| `pick` | `uniform` | key distribution: `uniform`, `zipf`, or weights such as `[60%]`, as in `lock-only` |
| `limit` | `10` | requests admitted per user and window |
| `window` | `100ms` | window length |
| `algorithm` | `fixed` | `fixed`, `sliding-log` or `token-bucket` |
| `mode` | `check-then-act` | `check-then-act` or `lapse` |
| `work` | `1ms` | work time between the check and the write: a duration, or percentiles such as `{ p50: 12ms, p99: 120ms }` |
| `outside` | none | work time of a granted operation outside the lock, in the same forms. It keeps the worker, and counts towards the response time |
";

struct RateLimit {
    options: Options,
}

fn build(block: &Value) -> Result<Box<dyn Workload>, OptionError> {
    let mut options: Options = options::read(block)?;
    options.users = options.pick.key_count(block, "users", options.users, 1..=100_000)?;
    within("limit", u64::from(options.limit), 1..=100_000)?;
    options.validate()?;
    Ok(Box::new(RateLimit { options }))
}

#[async_trait(?Send)]
impl Workload for RateLimit {
    fn options(&self) -> Value {
        options::filled(&self.options)
    }

    fn exposed(&self) -> Value {
        let algorithm = self.options.algorithm;
        json!({
            "users": 1, "limit": 4, "window": "100ms", "algorithm": algorithm, "mode": "check-then-act", "work": "2ms"
        })
    }

    fn contested(&self, work: Period, period: Period) -> Value {
        let Options { algorithm, mode, .. } = self.options;
        json!({
            "users": 1, "limit": 1, "window": period, "algorithm": algorithm, "mode": mode, "work": work
        })
    }

    fn keys(&self, _workers: u32) -> u32 {
        self.options.users
    }

    fn pick(&self) -> Pick {
        self.options.pick.rule()
    }

    fn picker(&self, _workers: u32, seed: u64) -> KeyPicker {
        self.options.pick.picker(self.options.users, seed)
    }

    fn settling_time(&self) -> Option<Duration> {
        (!self.lapses()).then_some(self.options.window.0)
    }

    fn cycle(&self) -> Option<Cycle> {
        (!self.lapses()).then(|| Cycle::Quota(self.options.rule()))
    }

    fn work(&self) -> Duration {
        self.work_time().longest_stated()
    }

    fn work_time(&self) -> Work {
        // Planning rejects a fixed lease that is no longer than this work time. `mode: lapse`
        // ignores the configured lease, so it reports no work to skip that check.
        if self.lapses() { Work::constant(Duration::ZERO) } else { self.options.work.0 }
    }

    fn outside_work(&self) -> Option<Work> {
        self.options.outside.map(|time| time.0)
    }

    fn work_in_hold(&self, work: Duration) -> Duration {
        if self.lapses() { Duration::ZERO } else { work }
    }

    fn lapses(&self) -> bool {
        self.options.mode == Mode::Lapse
    }

    fn supports(&self, guard: Guard) -> Result<(), &'static str> {
        match guard {
            Guard::Fence | Guard::Cas | Guard::Atomic if self.lapses() => {
                Err("the lock itself is the limit: there is no resource to guard")
            }
            Guard::None | Guard::Fence | Guard::Cas | Guard::Atomic => Ok(()),
        }
    }

    async fn prepare(&self, setup: &RegisterSetup) -> Result<(), RegisterError> {
        limiter::open(setup, &self.options).await
    }

    async fn operate(&self, op: &Op, session: &mut Session) -> Outcome {
        if self.lapses() {
            return self.admit_by_lease(op, session).await.unwrap_or_else(|outcome| outcome);
        }

        let held = match session.acquire(op).await {
            Ok(held) => held,
            Err(outcome) => return outcome,
        };
        let decided = match session.guard() {
            Guard::Atomic => self.admit_atomically(op, &held, session).await,
            _ => self.admit(op, &held, session).await,
        };
        session.release(held).await;
        decided.unwrap_or_else(|outcome| outcome)
    }

    async fn aftermath_of(
        &self,
        setup: &RegisterSetup,
        keys: &[u32],
    ) -> Result<Aftermath, RegisterError> {
        let admissions = limiter::admissions(setup, &self.options, keys).await?;
        Ok(Aftermath { admissions: Some(admissions), ..Aftermath::default() })
    }

    async fn clear_keys(&self, setup: &RegisterSetup, keys: &[u32]) -> Result<(), RegisterError> {
        limiter::clear(setup, keys).await
    }

    fn commands(&self) -> &'static [&'static str] {
        &["TIME", "GET", "SET", "HMGET", "HSET", "ZADD", "ZCOUNT", "ZRANGE", "EXISTS"]
    }

    fn checks(&self) -> Vec<Check> {
        vec![Check::OverAdmission]
    }
}

impl RateLimit {
    /// Checks, works and admits, retrying after a conflict. `Ok` and `Err` both hold the
    /// operation's outcome; `Err` means that a resource access ended it early.
    async fn admit(&self, op: &Op, held: &Held, session: &mut Session) -> Result<Outcome, Outcome> {
        let deadline = Moment::now() + session.patience();
        let steps = self.steps();
        let user = self.step_args(op, session);
        let write = match session.guard() {
            Guard::Cas => &steps.cas,
            _ => &steps.put,
        };

        loop {
            let seen = session.read(held, &steps.check, &user).await?;
            if !seen.applied {
                return Ok(Outcome::Refused);
            }

            session.work_for(&self.options.work).await;
            if session.check(held) == Standing::Gone {
                session.leave(held, &steps.leave, &user).await;
                return Ok(Outcome::Granted);
            }

            let [user, limit, window, _] = user;
            let decision = [user, limit, window, seen.value, seen.round, seen.seq.cast_signed()];
            if session.commit(held, write, &decision).await?.applied {
                return Ok(Outcome::Granted);
            }
            if Moment::now() >= deadline {
                session.leave(held, &steps.leave, &[user, limit, window]).await;
                return Ok(Outcome::Denied);
            }
        }
    }

    /// Works, then checks and admits in one atomic step.
    async fn admit_atomically(
        &self,
        op: &Op,
        held: &Held,
        session: &mut Session,
    ) -> Result<Outcome, Outcome> {
        session.work_for(&self.options.work).await;
        let decided =
            session.commit(held, &self.steps().atomic, &self.step_args(op, session)).await?;
        Ok(if decided.applied { Outcome::Granted } else { Outcome::Refused })
    }

    /// Acquires the lock for one window and lets it expire.
    async fn admit_by_lease(&self, op: &Op, session: &mut Session) -> Result<Outcome, Outcome> {
        let held = session.acquire_to_lapse(op, self.options.window.0).await?;
        session.work_for(&self.options.work).await;

        let mut admitted = Ok(Outcome::Granted);
        if session.check(&held) == Standing::Good {
            let written =
                session.write(&held, &self.steps().record, &self.step_args(op, session)).await;
            admitted = written.map(|_| Outcome::Granted);
        }

        session.let_lapse(held);
        admitted
    }

    fn steps(&self) -> &'static Steps {
        limiter::steps(self.options.algorithm)
    }

    /// The arguments of a step that decides: user, limit, window and clock.
    fn step_args(&self, op: &Op, session: &Session) -> [i64; 4] {
        let mut rule = self.options.rule();
        let mut clock = Clock::Real;
        if let Some(period) = session.period.as_deref()
            && let Staging::Quota(quota) = &period.staging
        {
            rule = quota.rule_of(op.key);
            if quota.renews() {
                clock =
                    if op.intended < period.window.0 { Clock::Following } else { Clock::Renewing };
            }
        }

        let window = i64::try_from(rule.window_us).unwrap_or(i64::MAX);
        [i64::from(op.key), i64::from(rule.limit), window, clock as i64]
    }
}
