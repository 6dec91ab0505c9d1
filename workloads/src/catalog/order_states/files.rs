//! The order resource: its keys, its steps and its final state.
//!
//! Keys, all under the trial's prefix: `seq` (number of the last step), `open:<file>` (number of the open order),
//! `states:<file>` (hash: the state of each order), `log:<file>` (flat list with the order, old state, new state and operation
//! id of each transition), `present:<file>` (operations in the critical section), `fence:<file>` (the highest token).

use std::sync::LazyLock;

use results::history::books::{OrderFile, Transition};
use results::history::event::OpId;

use super::action::STATES;
use crate::register::ledger;
use crate::register::{Register, RegisterError, RegisterSetup, Step};

/// The steps on the resource. `ARGV[1]` is the operation, followed by the file, the order and step-specific arguments.
#[derive(Debug)]
pub(super) struct Steps {
    /// Takes a file. Returns the number and state of its open order, first opening the next order if the current one is final.
    pub(super) look: Step,
    /// Takes a file, an order and two states. Enters the critical section and reads the state; leaves if it matches neither.
    pub(super) read: Step,
    /// Takes a file, an order, the state that was read and a new state. Writes unconditionally and leaves the critical section.
    pub(super) put: Step,
    /// Like `put` if the state is unchanged; otherwise rejects the write.
    pub(super) exchange: Step,
    /// Takes a file, an order, two expected states and a new state. Writes if either one matches; otherwise rejects the write.
    pub(super) step: Step,
    /// Takes a file and an order. Leaves the critical section.
    pub(super) leave: Step,
}

/// The steps, whose scripts depend on no option.
pub(super) static STEPS: LazyLock<Steps> = LazyLock::new(|| Steps {
    look: Step::new(&[PLACE, LOOK]),
    read: Step::fenced(PLACE, &[READ]),
    put: Step::fenced(PLACE, &["return move(ARGV[4], ARGV[5])"]),
    exchange: Step::new(&[PLACE, EXCHANGE]),
    step: Step::new(&[PLACE, STEP]),
    leave: Step::new(&[PLACE, "leave() return answer(true, true, 0, 0, arg(3))"]),
});

impl Steps {
    fn all(&self) -> [&Step; 6] {
        [&self.look, &self.read, &self.put, &self.exchange, &self.step, &self.leave]
    }
}

const PLACE: &str = r"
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

/// States 3 and above are final. Order 0 is a placeholder.
const LOOK: &str = r"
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

const EXCHANGE: &str = r"
local current = state()
if current ~= arg(4) then return answer(false, false, 0, current, arg(3)) end
return move(ARGV[4], ARGV[5])
";

const STEP: &str = r"
local current = state()
if current ~= arg(4) and current ~= arg(5) then return answer(false, false, 0, current, arg(3)) end
return move(string.format('%d', current), ARGV[6])
";

/// Opens the resource. Each key is initialized by its first step.
pub(super) async fn open(setup: &RegisterSetup) -> Result<(), RegisterError> {
    ledger::open(setup, &STEPS.all()).await
}

/// Reads all files.
pub(super) async fn books(
    setup: &RegisterSetup,
    files: &[u32],
) -> Result<Vec<OrderFile>, RegisterError> {
    let register = Register::connect(setup).await?;
    let logs = ledger::names("log", files);
    let logs = ledger::records::<4>(&register, logs).await?;
    let of = |(key, log): (u32, Vec<[u64; 4]>)| OrderFile {
        name: format!("file {key}"),
        key,
        states: STATES.map(str::to_owned).to_vec(),
        transitions: log.into_iter().map(transition).collect(),
    };
    Ok(files.iter().copied().zip(logs).map(of).collect())
}

fn transition([order, from, to, op]: [u64; 4]) -> Transition {
    Transition { order, from, to, op: OpId(op) }
}

/// Deletes all keys that [`open`] and the steps created.
pub(super) async fn clear(setup: &RegisterSetup, keys: &[u32]) -> Result<(), RegisterError> {
    let kinds = ["open", "states", "log", "present", "fence"];
    ledger::clear(&Register::connect(setup).await?, &kinds, keys).await
}
