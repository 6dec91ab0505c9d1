//! The register of scheduled jobs: its keys, its steps, and what is left of it afterwards.
//!
//! Keys, all under the prefix of the trial: `seq` (number of the last step), `mark:<job>` (the last tick that is done),
//! `begun:<job>` and `ended:<job>` (lists of a tick, the id of its operation and the number of the step, in turns),
//! `present:<job>` (who is in the section), `fence:<job>` (the highest token).

use std::collections::HashMap;
use std::sync::LazyLock;

use results::history::books::{Job, Run};
use results::history::event::OpId;

use crate::register::ledger;
use crate::register::{Register, RegisterError, RegisterSetup, Step};

/// What callers do at the register. Arguments: `ARGV[1]` the operation, then job, tick and more.
#[derive(Debug)]
pub(super) struct Steps {
    /// Job, tick: the mark, without the lock.
    pub(super) look: Step,
    /// Job, tick: enters the section, reads the mark and begins a run; leaves again if the tick is done.
    pub(super) read: Step,
    /// Job, tick: the run takes effect, and the tick is marked done, whatever the mark is now; leaves.
    pub(super) put: Step,
    /// Job, tick, mark that was read: as `put` if the mark is still that, else refuses; leaves.
    pub(super) exchange: Step,
    /// Job, tick: begins and ends a run if the tick is not done, else refuses.
    pub(super) claim: Step,
    /// Job, tick: leaves the section.
    pub(super) leave: Step,
}

/// The steps, whose scripts depend on no option.
pub(super) static STEPS: LazyLock<Steps> = LazyLock::new(|| Steps {
    look: Step::new(&[PLACE, "return answer(true, false, 0, done(), tick)"]),
    read: Step::fenced(PLACE, &[READ]),
    put: Step::fenced(PLACE, &["finish() leave() return answer(true, true, 0, tick, tick)"]),
    exchange: Step::new(&[PLACE, EXCHANGE]),
    claim: Step::new(&[PLACE, CLAIM]),
    leave: Step::new(&[PLACE, "leave() return answer(true, true, 0, 0, tick)"]),
});

impl Steps {
    fn all(&self) -> [&Step; 6] {
        [&self.look, &self.read, &self.put, &self.exchange, &self.claim, &self.leave]
    }
}

const PLACE: &str = r"
local tick = arg(3)
local mark = P .. ':mark:' .. ARGV[2]
local present = P .. ':present:' .. ARGV[2]
local function done() return (stored(mark, 0)) end
local function note(book)
  redis.call('RPUSH', P .. ':' .. book .. ':' .. ARGV[2], ARGV[3], ARGV[1], seq)
end
local function finish()
  redis.call('SET', mark, ARGV[3])
  note('ended')
end
local function leave() redis.call('SREM', present, ARGV[1]) end
";

const READ: &str = r"
local seen = done()
local others = redis.call('SCARD', present)
if seen >= tick then return answer(true, true, others, seen, tick) end
redis.call('SADD', present, ARGV[1])
note('begun')
return answer(true, false, others, seen, tick)
";

const EXCHANGE: &str = r"
leave()
local current = done()
if current ~= arg(4) then return answer(false, true, 0, current, tick) end
finish()
return answer(true, true, 0, tick, tick)
";

const CLAIM: &str = r"
local current = done()
if current >= tick then return answer(false, false, 0, current, tick) end
note('begun')
finish()
return answer(true, false, 0, tick, tick)
";

/// Opens the resource. Each key is initialized by its first step.
pub(super) async fn open(setup: &RegisterSetup) -> Result<(), RegisterError> {
    ledger::open(setup, &STEPS.all()).await
}

/// Reads all jobs.
pub(super) async fn jobs(setup: &RegisterSetup, jobs: &[u32]) -> Result<Vec<Job>, RegisterError> {
    let register = Register::connect(setup).await?;
    let book = |name| ledger::names(name, jobs);
    let begun = ledger::records::<3>(&register, book("begun")).await?;
    let ended = ledger::records::<3>(&register, book("ended")).await?;
    let jobs = jobs.iter().copied().zip(begun.into_iter().zip(ended));
    let of =
        |(key, (begun, ended))| Job { name: format!("job {key}"), key, runs: runs(begun, ended) };
    Ok(jobs.map(of).collect())
}

/// Puts the begin and the end of each run together.
fn runs(begun: Vec<[u64; 3]>, ended: Vec<[u64; 3]>) -> Vec<Run> {
    let ends: HashMap<u64, u64> = ended.into_iter().map(|[_, op, seq]| (op, seq)).collect();
    let run = |[tick, op, seq]: [u64; 3]| Run {
        tick,
        op: OpId(op),
        begun: seq,
        ended: ends.get(&op).copied(),
    };
    begun.into_iter().map(run).collect()
}

/// Deletes everything that [`open`] and the steps made.
pub(super) async fn clear(setup: &RegisterSetup, keys: &[u32]) -> Result<(), RegisterError> {
    let kinds = ["mark", "begun", "ended", "present", "fence"];
    ledger::clear(&Register::connect(setup).await?, &kinds, keys).await
}
