//! `rate-limit`: so many per user and time, decided by check-then-act, or by a lock that is let lapse.

use std::time::Duration;

use async_trait::async_trait;
use results::history::aftermath::Aftermath;
use results::history::event::Outcome;
use results::history::trial::Check;
use serde_json::{Value, json};
use strategies::clock::Moment;
use strategies::options;
use strategies::strategy::OptionError;

use crate::op::Op;
use crate::range::within;
use crate::register::guard::Guard;
use crate::register::{RegisterError, RegisterSetup};
use crate::session::{Held, Session, Standing};
use crate::workload::{Entry, Pick, Workload};

mod limiter;
mod settings;

use limiter::Steps;
use settings::{Mode, Options};

/// The entry in the catalogue.
pub(super) static ENTRY: Entry = Entry {
    name: "rate-limit",
    summary: "a limiter: lock the user, check what was let in, work, let in; or a lock that is the limit itself",
    page: PAGE,
    schema: options::schema::<Options>,
    build,
};

const PAGE: &str = "\
One operation is one request of one user, who may be let in `limit` times per `window`. The user is bound to the arrival; its
number is the lock key.

With `mode: check-then-act`:

1. **Lock** the user, waiting at most `patience`; not granted: **denied**.
2. **Check**: one script takes the time of the witness, the *stamp* of this decision, and sees whether there is room at that
   time. No room: give the lock back, **refused**.
3. **Work** for `work`.
4. **Check the lease**, as carefully as the caller is. If it is gone, nobody is let in; the operation is **granted**,
   because the lock was.
5. **Let in**: write what was seen plus one, with the stamp of the check.
6. **Give the lock back**: **granted**.

There is one stamp per decision, taken at the check and carried into the write, and it is what is judged by: a limiter that was right
when it looked is not accused of what happened until it wrote.

| algorithm | let in is at most |
|---|---|
| `fixed` | `limit` in each window of the witness's clock; windows begin at multiples of their length, so twice the limit around an edge is allowed |
| `sliding-log` | `limit` in every half-open stretch as long as a window |
| `token-bucket` | `limit` + `limit` / `window` x time in every stretch: a bucket of `limit` tokens, refilled steadily |

The register is fragile on purpose: it takes whatever it is told. What else it does is up to the guard:

| guard | the write |
|---|---|
| `none` | is always taken |
| `fence` | is refused, like the check before it, if a later holder has read or written already: the check and the write carries the token of its lock. The caller gives the lock back and is **granted**, because the lock was |
| `cas` | is taken only if the register still says what was seen; otherwise the caller goes back to step 2, until `patience` is over (then **denied**) |
| `atomic` | steps 2, 4 and 5 are one script after the work, with a stamp of its own |

With `mode: lapse` the lock itself is the limit, as people do it in practice: the key of the user is set for one `window`, in one try, and never
given back. Granted: let in, and the lock runs out by itself. **Denied**: over the limit. It lets one in per window, so it asks for `limit: 1` and
`algorithm: sliding-log`; what `lock` says of lease and patience is left aside, and there is no register to guard. A hold lasts until its lease has run
out, a lock that is left to lapse is no leak, and what a release or a waiter could do wrong is not looked for. A lock whose grants do not end by
themselves fits no such cell. The controls of this mode run as check-then-act.

**Invariant** (*over-admission*): for each user, no operation was let in when its rule had no room, everybody before it counted, by the stamps of the decisions.
With `mode: lapse`: no two were let in whose grants were certainly less than a window apart; a grant happened between its request and its answer.
Where the witness's clock was set back meanwhile, nobody can tell. Counted besides, as a loss and no violation: who was **refused although there was room**.

| option | default | meaning |
|---|---|---|
| `users` | `1` | how many users there are, each under a lock of its own |
| `limit` | `10` | how many requests of a user are let in per window |
| `window` | `100ms` | in which time |
| `algorithm` | `fixed` | `fixed`, `sliding-log` or `token-bucket` |
| `mode` | `check-then-act` | `check-then-act` or `lapse` |
| `work` | `1ms` | how long the business works between check and act |
";

struct RateLimit {
    options: Options,
}

fn build(block: &Value) -> Result<Box<dyn Workload>, OptionError> {
    let options: Options = options::read(block)?;
    within("users", u64::from(options.users), 1..=100_000)?;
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

    fn keys(&self, _workers: u32) -> u32 {
        self.options.users
    }

    fn pick(&self) -> Pick {
        Pick::Uniform
    }

    fn work(&self) -> Duration {
        // A lock that is the limit protects no work.
        if self.lapses() { Duration::ZERO } else { self.options.work.0 }
    }

    fn lapses(&self) -> bool {
        self.options.mode == Mode::Lapse
    }

    fn register(&self) -> bool {
        true
    }

    fn supports(&self, guard: Guard) -> Result<(), &'static str> {
        match guard {
            Guard::Fence | Guard::Cas | Guard::Atomic if self.lapses() => {
                Err("the lock itself is the limit: there is no register to guard")
            }
            Guard::None | Guard::Fence | Guard::Cas | Guard::Atomic => Ok(()),
        }
    }

    async fn prepare(&self, setup: &RegisterSetup) -> Result<(), RegisterError> {
        limiter::open(setup, &self.options).await
    }

    async fn operate(&self, op: &Op, session: &mut Session) -> Outcome {
        if self.lapses() {
            return self.claim(op, session).await.unwrap_or_else(|outcome| outcome);
        }
        let held = match session.acquire(op).await {
            Ok(held) => held,
            Err(outcome) => return outcome,
        };
        let decided = match session.guard() {
            Guard::Atomic => self.decide(op, &held, session).await,
            _ => self.admit(op, &held, session).await,
        };
        session.release(held).await;
        decided.unwrap_or_else(|outcome| outcome)
    }

    async fn aftermath(&self, setup: &RegisterSetup) -> Result<Aftermath, RegisterError> {
        let admissions = limiter::admissions(setup, &self.options).await?;
        Ok(Aftermath { admissions: Some(admissions), ..Aftermath::default() })
    }

    async fn clear(&self, setup: &RegisterSetup) -> Result<(), RegisterError> {
        limiter::clear(setup, &self.options).await
    }

    fn commands(&self) -> &'static [&'static str] {
        &["TIME", "GET", "SET", "HMGET", "HSET", "ZADD", "ZCOUNT", "ZRANGE", "EXISTS"]
    }

    fn checks(&self) -> Vec<Check> {
        vec![Check::OverAdmission]
    }
}

impl RateLimit {
    /// Check, work, let in; again after a conflict. Both arms are how the operation ends.
    async fn admit(&self, op: &Op, held: &Held, session: &Session) -> Result<Outcome, Outcome> {
        let give_up = Moment::now() + session.patience();
        let steps = self.steps();
        let user = self.user(op);
        let write = match session.guard() {
            Guard::Cas => &steps.exchange,
            _ => &steps.put,
        };
        loop {
            let seen = session.read(held, &steps.check, &user).await?;
            if !seen.applied {
                return Ok(Outcome::Refused);
            }
            session.work(self.options.work.0).await;
            if session.check(held) == Standing::Gone {
                session.leave(held, &steps.leave, &user).await;
                return Ok(Outcome::Granted);
            }
            let [user, limit, window] = user;
            let decision = [user, limit, window, seen.value, seen.round];
            if session.write(held, write, &decision).await?.applied {
                return Ok(Outcome::Granted);
            }
            if Moment::now() >= give_up {
                session.leave(held, &steps.leave, &[user, limit, window]).await;
                return Ok(Outcome::Denied);
            }
        }
    }

    /// Work, then the whole decision in one step.
    async fn decide(&self, op: &Op, held: &Held, session: &Session) -> Result<Outcome, Outcome> {
        session.work(self.options.work.0).await;
        let decided = session.write(held, &self.steps().take, &self.user(op)).await?;
        Ok(if decided.applied { Outcome::Granted } else { Outcome::Refused })
    }

    /// Takes the lock for one window and leaves it to lapse.
    async fn claim(&self, op: &Op, session: &mut Session) -> Result<Outcome, Outcome> {
        let held = session.acquire_to_lapse(op, self.options.window.0).await?;
        session.work(self.options.work.0).await;
        let mut admitted = Ok(Outcome::Granted);
        if session.check(&held) == Standing::Good {
            let written = session.write(&held, &self.steps().note, &self.user(op)).await;
            admitted = written.map(|_| Outcome::Granted);
        }
        session.let_lapse(held);
        admitted
    }

    fn steps(&self) -> &'static Steps {
        limiter::steps(self.options.algorithm)
    }

    /// What every step is told: user, limit, window.
    fn user(&self, op: &Op) -> [i64; 3] {
        let window = i64::try_from(self.options.window_us()).unwrap_or(i64::MAX);
        [i64::from(op.key), i64::from(self.options.limit), window]
    }
}
