//! The order resource: its Redis keys, the steps (atomic Lua scripts) that access them, and the
//! code that reads the final state.
//!
//! An order file is the sequence of orders under one lock key. It has one open order at a time; the
//! next one opens when that is received or cancelled.
//!
//! Keys, all under the trial's prefix: `seq` (sequence number of the last step run), `open:<file>`
//! (number of the file's open order), `states:<file>` (hash: the state of each order), `log:<file>`
//! (flat list with the order, old state, new state and operation id of each transition),
//! `present:<file>` (operations in the critical section), `fence:<file>` (the highest fencing token
//! seen).

use std::sync::LazyLock;

use history::books::{OrderFile, Transition};
use history::event::OpId;

use super::action::STATES;
use crate::register::{Register, RegisterError, RegisterSetup, Step, ledger};

/// The kinds of Redis keys that the steps create for each lock key.
pub(super) const KINDS: &[&str] = &["open", "states", "log", "present", "fence"];

/// The Lua scripts that access the resource. `ARGV[1]` is the operation id, followed by the order
/// file (the lock key), the order and step-specific arguments.
#[derive(Debug)]
pub(super) struct Steps {
    /// Takes an order file. Returns the number and state of its open order, first opening the next
    /// order if the current one is final.
    pub(super) precheck: Step,
    /// Takes an order file, an order and two states. Enters the critical section and reads the
    /// state; leaves if it matches neither.
    pub(super) read: Step,
    /// Takes an order file, an order, the state that was read and a new state. Writes
    /// unconditionally and leaves the critical section.
    pub(super) put: Step,
    /// Like `put` if the state is unchanged; otherwise rejects the write.
    pub(super) cas: Step,
    /// Takes an order file, an order, two expected states and a new state. Writes if either one
    /// matches; otherwise rejects the write.
    pub(super) atomic: Step,
    /// Takes an order file and an order. Leaves the critical section.
    pub(super) leave: Step,
}

/// The scripts do not depend on the workload options, so they are built once per process.
pub(super) static STEPS: LazyLock<Steps> = LazyLock::new(|| Steps {
    precheck: Step::new(&[HELPERS, PRECHECK]),
    read: Step::fenced(HELPERS, &[READ]),
    put: Step::fenced(HELPERS, &["return move(ARGV[4], ARGV[5])"]),
    cas: Step::new(&[HELPERS, CAS]),
    atomic: Step::new(&[HELPERS, ATOMIC]),
    leave: Step::new(&[HELPERS, "leave() return answer(true, true, 0, 0, arg(3))"]),
});

impl Steps {
    pub(super) fn all(&self) -> [&Step; 6] {
        [&self.precheck, &self.read, &self.put, &self.cas, &self.atomic, &self.leave]
    }
}

const HELPERS: &str = r"
local states = P .. ':states:' .. ARGV[2]
local present = P .. ':present:' .. ARGV[2]
local function state() return tonumber(redis.call('HGET', states, ARGV[3])) end
local function leave() redis.call('SREM', present, ARGV[1]) end
local function move(from, to)
  redis.call('HSET', states, ARGV[3], to)
  redis.call('RPUSH', P .. ':log:' .. ARGV[2], ARGV[3], from, to, ARGV[1])
  leave()
  return answer(true, true, 0, tonumber(to), arg(3))
end
";

/// States 3 (received) and 4 (cancelled) are final. Order 0 does not exist and is treated as final,
/// so the first call opens order 1.
const PRECHECK: &str = r"
local open = P .. ':open:' .. ARGV[2]
local order = stored(open, 0)
local current = tonumber(redis.call('HGET', states, order) or '3')
if current >= 3 then
  order = redis.call('INCR', open)
  current = 0
  redis.call('HSET', states, order, '0')
end
return answer(true, false, 0, current, tonumber(order))
";

const READ: &str = r"
local seen = state()
local others = redis.call('SCARD', present)
local allowed = seen == arg(4) or seen == arg(5)
if allowed then
  redis.call('SADD', present, ARGV[1])
  others = redis.call('SCARD', present) - 1
else
  leave()
end
return answer(true, not allowed, others, seen, arg(3))
";

const CAS: &str = r"
local current = state()
if current ~= arg(4) then return answer(false, false, 0, current, arg(3)) end
return move(ARGV[4], ARGV[5])
";

const ATOMIC: &str = r"
local current = state()
if current ~= arg(4) and current ~= arg(5) then return answer(false, false, 0, current, arg(3)) end
return move(string.format('%d', current), ARGV[6])
";

/// Reads the transition log of each order file in `files`.
pub(super) async fn order_files(
    setup: &RegisterSetup,
    files: &[u32],
) -> Result<Vec<OrderFile>, RegisterError> {
    let register = Register::connect(setup).await?;
    let logs = ledger::names("log", files);
    let logs = ledger::records(&register, logs, transition).await?;
    let order_file = |(key, transitions)| OrderFile {
        name: format!("file {key}"),
        key,
        states: STATES.map(str::to_owned).to_vec(),
        transitions,
    };
    Ok(files.iter().copied().zip(logs).map(order_file).collect())
}

fn transition([order, from, to, op]: [u64; 4]) -> Transition {
    Transition { order, from, to, op: OpId(op) }
}
