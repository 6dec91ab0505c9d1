//! The rate limiter resource: its Redis keys, the steps (atomic Lua scripts) that access them, and
//! the code that reads the final state.
//!
//! Keys, all under the trial's prefix: `seq` (sequence number of the last step run), `last` (the
//! last timestamp), `setback` (exists if the clock ever went backwards), and per user `log`
//! (admitted operations by timestamp), `state` (hash: `window` and `n` of a fixed window, or
//! `level`, `since` and `seq` of a token bucket), `refused` (timestamps of rejected requests), `present`
//! (operations in the critical section), `fence` (the highest fencing token seen). `skipped`
//! is the time by which a staged trial has moved the clock.

use std::sync::LazyLock;

use history::books::{Admissions, Admitted, Algorithm};
use history::event::OpId;
use redis::{Pipeline, pipe};

use super::settings::{Mode, Options};
use crate::register::{Register, RegisterError, RegisterSetup, Step, ledger};

/// The Lua scripts that access the resource. `ARGV[1]` is the operation id, followed by the user,
/// limit, window and step-specific arguments.
#[derive(Debug)]
pub(super) struct Steps {
    /// Enters the critical section, reads the clock and checks for capacity; leaves if there is
    /// none. The `value` field of the step's reply holds the user's observed usage, such as the
    /// admissions in the current window, and its `round` field holds the timestamp.
    pub(super) check: Step,
    /// Admits the request unconditionally and leaves the critical section. Its arguments are the
    /// usage and the timestamp that `check` returned.
    pub(super) put: Step,
    /// Also takes the sequence number of `check`. Like `put` if the state is unchanged since then;
    /// otherwise rejects the write.
    pub(super) cas: Step,
    /// Reads the clock, and admits the request if there is capacity; otherwise rejects it.
    pub(super) atomic: Step,
    /// Records an admission in `mode: lapse`, where acquiring the lock is the only check.
    pub(super) record: Step,
    /// Leaves the critical section.
    pub(super) leave: Step,
}

/// The steps of `algorithm`; their scripts depend on no other option.
pub(super) fn steps(algorithm: Algorithm) -> &'static Steps {
    static FIXED: LazyLock<Steps> = LazyLock::new(|| Steps::of(FIXED_WINDOW));
    static SLIDING: LazyLock<Steps> = LazyLock::new(|| Steps::of(SLIDING_LOG));
    static BUCKET: LazyLock<Steps> = LazyLock::new(|| Steps::of(TOKEN_BUCKET));
    match algorithm {
        Algorithm::Fixed => &FIXED,
        Algorithm::SlidingLog => &SLIDING,
        Algorithm::TokenBucket => &BUCKET,
    }
}

impl Steps {
    fn of(algorithm: &str) -> Self {
        Self {
            check: Step::fenced(HELPERS, &[algorithm, STAMP, CHECK]),
            put: Step::fenced(HELPERS, &[algorithm, PUT]),
            cas: Step::new(&[HELPERS, algorithm, CAS, PUT]),
            atomic: Step::new(&[HELPERS, algorithm, STAMP, ATOMIC]),
            record: Step::new(&[HELPERS, STAMP, RECORD]),
            leave: Step::new(&[HELPERS, LEAVE]),
        }
    }

    fn all(&self) -> [&Step; 6] {
        [&self.check, &self.put, &self.cas, &self.atomic, &self.record, &self.leave]
    }
}

const HELPERS: &str = r"
local function key(kind) return P .. ':' .. kind .. ':' .. ARGV[2] end
local limit, window = arg(3), arg(4)
local state = key('state')
local function whole(number) return string.format('%.0f', number) end
local function let_in(stamp) redis.call('ZADD', key('log'), whole(stamp), ARGV[1]) end
local function leave() redis.call('SREM', key('present'), ARGV[1]) end
local function turn_away(stamp) redis.call('RPUSH', key('refused'), whole(stamp)) end
";

/// The clock of a step that takes a timestamp, which is its fifth argument.
pub(super) enum Clock {
    /// That of the resource store.
    Real = 0,
    /// The same, as far as a `Renewing` step has moved it.
    Following = 1,
    /// The first such step moves the clock on by over a window, to the start of another.
    Renewing = 2,
}

/// Takes the timestamp of this decision, and records if the clock went backwards.
const STAMP: &str = r"
local stamp = tonumber(now())
if arg(5) > 0 then
  local skipped = redis.call('GET', P .. ':skipped')
  if not skipped and arg(5) == 2 then
    skipped = whole(2 * window - stamp % window)
    redis.call('SET', P .. ':skipped', skipped)
  end
  stamp = stamp + tonumber(skipped or '0')
end
if stamp < tonumber(redis.call('GET', P .. ':last') or '0') then redis.call('SET', P .. ':setback', '1') end
redis.call('SET', P .. ':last', whole(stamp))
";

/// Each algorithm defines the Lua functions `load` (the state at a timestamp), `room` (whether that
/// state admits a request) and `store` (updates it after an admission).
///
/// In the fixed window algorithm, `load` is the number of admissions in the timestamp's window. A
/// window counts as full once a later one has started.
const FIXED_WINDOW: &str = r"
local function load(at)
  local kept = redis.call('HMGET', state, 'window', 'n')
  local latest, own = tonumber(kept[1] or '-1'), math.floor(at / window)
  if latest > own then return limit end
  return latest == own and tonumber(kept[2]) or 0
end
local function room(seen) return seen < limit end
local function store(seen, at)
  redis.call('HSET', state, 'window', whole(math.floor(at / window)), 'n', whole(seen + 1))
end
";

/// In the sliding log algorithm, `load` is the number of admissions since one window before the
/// timestamp. `store` is empty because `let_in` already writes the log.
const SLIDING_LOG: &str = r"
local function load(at)
  return redis.call('ZCOUNT', key('log'), '(' .. whole(at - window), '+inf')
end
local function room(seen) return seen < limit end
local function store() end
";

/// In the token bucket algorithm, `load` is the number of tokens multiplied by the window length,
/// which keeps it an integer. A bucket refills to the same level after a write, so only `seq`, the step
/// that wrote it, shows that it has changed.
const TOKEN_BUCKET: &str = r"
local function load(at)
  local kept = redis.call('HMGET', state, 'level', 'since')
  if not kept[1] then return limit * window end
  return math.min(limit * window, tonumber(kept[1]) + (at - tonumber(kept[2])) * limit)
end
local function room(seen) return seen >= window end
local function store(seen, at)
  redis.call('HSET', state, 'level', whole(seen - window), 'since', whole(at), 'seq', seq)
end
";

const CHECK: &str = r"
local seen = load(stamp)
local free = room(seen)
redis.call('SADD', key('present'), ARGV[1])
local others = redis.call('SCARD', key('present')) - 1
if not free then
  turn_away(stamp)
  leave()
end
return answer(free, not free, others, seen, stamp)
";

const CAS: &str = r"
local written = tonumber(redis.call('HMGET', state, 'seq')[1] or '0')
if written > arg(7) or load(arg(6)) ~= arg(5) then return answer(false, false, 0, arg(5), arg(6)) end
";

const PUT: &str = r"
store(arg(5), arg(6))
let_in(arg(6))
leave()
return answer(true, true, 0, arg(5), arg(6))
";

const ATOMIC: &str = r"
local seen = load(stamp)
if not room(seen) then
  turn_away(stamp)
  return answer(false, false, 0, seen, stamp)
end
store(seen, stamp)
let_in(stamp)
return answer(true, false, 0, seen, stamp)
";

const RECORD: &str = r"
let_in(stamp)
return answer(true, false, 0, 0, stamp)
";

const LEAVE: &str = r"
leave()
return answer(true, true, 0, 0, 0)
";

/// Loads the steps into Redis. No keys need to be created, because missing keys mean an unused
/// quota.
pub(super) async fn open(setup: &RegisterSetup, options: &Options) -> Result<(), RegisterError> {
    ledger::load(setup, &steps(options.algorithm).all()).await
}

/// Reads the decisions for each user, omitting users without requests.
pub(super) async fn admissions(
    setup: &RegisterSetup,
    options: &Options,
    users: &[u32],
) -> Result<Vec<Admissions>, RegisterError> {
    let register = Register::connect(setup).await?;
    let prefix = register.prefix();
    let (clock_set_back,): (bool,) =
        register.query(pipe().exists(format!("{prefix}:setback"))).await?;

    let add = |log: &mut Vec<_>, page: Vec<_>| log.extend(page.into_iter().map(to_admitted));
    let mut admissions = Vec::new();
    for users in register.batches(users, 1) {
        let names_of = |kind| ledger::names(kind, users);
        let logs =
            ledger::pages(&register, names_of("log"), Pipeline::zrange_withscores, add).await?;
        let refused = ledger::records(&register, names_of("refused"), |[stamp]| stamp).await?;

        for ((&key, mut admitted), refused) in users.iter().zip(logs).zip(refused) {
            // A late write between two pages shifts the set, so that an entry is read twice.
            admitted.dedup();
            if !admitted.is_empty() || !refused.is_empty() {
                admissions.push(Admissions {
                    name: format!("user {key}"),
                    key,
                    rule: options.rule(),
                    lapse: options.mode == Mode::Lapse,
                    admitted,
                    refused,
                    clock_set_back,
                });
            }
        }
    }
    Ok(admissions)
}

/// Converts a member of a user's `log` and its score.
#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "a stamp is a whole number of microseconds that a double holds exactly"
)]
fn to_admitted((op, stamp): (u64, f64)) -> Admitted {
    Admitted { op: OpId(op), stamp_us: stamp as u64 }
}

/// Deletes all keys that the steps created.
pub(super) async fn clear(setup: &RegisterSetup, keys: &[u32]) -> Result<(), RegisterError> {
    let register = Register::connect(setup).await?;
    ledger::unlink(&register, ["last", "setback", "skipped"].map(str::to_owned)).await?;
    ledger::unlink_kinds(&register, &["log", "state", "refused", "present", "fence"], keys).await
}

#[cfg(test)]
mod tests {
    use strategies::strategy::ServerAddress;
    use test_servers::RedisServer;

    use super::*;
    use crate::register::Answer;

    #[tokio::test]
    async fn cas_rejects_a_stale_decision_from_an_earlier_window() {
        const WINDOW: i64 = 1_000;
        let server = RedisServer::start(&[]);
        let setup =
            RegisterSetup { witness: ServerAddress::new(server.url()), prefix: "late".into() };
        let register = Register::connect(&setup).await.unwrap();
        for algorithm in [Algorithm::Fixed, Algorithm::SlidingLog, Algorithm::TokenBucket] {
            server.ask::<()>(&["FLUSHALL"]);
            let empty = if algorithm == Algorithm::TokenBucket { WINDOW } else { 0 };
            let admits = async |op: u64, stamp: i64| {
                let user = 0;
                let limit = 1;
                let checked_last = i64::MAX;
                let decision = [user, limit, WINDOW, empty, stamp, checked_last];
                let cas = &steps(algorithm).cas;
                register.take(cas, (op, &decision), None, || ()).await.unwrap().applied
            };
            // Both requests saw capacity, one at the end of a window and one at the start of the
            // next.
            assert!(admits(1, 8 * WINDOW + 1).await, "{algorithm:?}");
            assert!(!admits(2, 8 * WINDOW - 1).await, "{algorithm:?}");
            assert!(!admits(3, 8 * WINDOW + 2).await, "{algorithm:?}: one is the limit");
        }
    }

    #[tokio::test]
    async fn cas_rejects_a_decision_from_before_a_write_although_the_bucket_is_full_again() {
        let server = RedisServer::start(&[]);
        let setup =
            RegisterSetup { witness: ServerAddress::new(server.url()), prefix: "full".into() };
        let register = Register::connect(&setup).await.unwrap();
        let steps = steps(Algorithm::TokenBucket);
        // A token returns within a microsecond.
        let [user, limit, window] = [0, 100_000, 1_000];
        let check = async |op: u64| {
            let arguments = [user, limit, window, Clock::Real as i64];
            register.take(&steps.check, (op, &arguments), None, || ()).await.unwrap()
        };
        let swaps = async |op: u64, seen: Answer| {
            let decision = [user, limit, window, seen.value, seen.round, seen.seq.cast_signed()];
            register.take(&steps.cas, (op, &decision), None, || ()).await.unwrap().applied
        };

        let first = check(1).await;
        let second = check(2).await;
        assert!(swaps(1, first).await);
        assert!(!swaps(2, second).await);
        assert!(swaps(2, check(2).await).await);
    }
}
