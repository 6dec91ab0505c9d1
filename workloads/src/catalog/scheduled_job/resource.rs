//! The scheduled job resource: its Redis keys, the steps (atomic Lua scripts) that access them, and
//! the code that reads the final state.
//!
//! Keys, all under the trial's prefix: `seq` (sequence number of the last step run), `mark:<job>`
//! (the last completed tick), `begun:<job>` and `ended:<job>` (flat lists of tick, operation id and
//! step number), `present:<job>` (operations in the critical section), `fence:<job>` (the highest
//! fencing token seen).

use std::collections::HashMap;
use std::convert::identity;
use std::sync::LazyLock;

use history::books::{Job, Run};
use history::event::OpId;

use crate::register::{Register, RegisterError, RegisterSetup, Step, ledger};

/// The kinds of Redis keys that the steps create for each lock key.
pub(super) const KINDS: &[&str] = &["mark", "begun", "ended", "present", "fence"];

/// The Lua scripts that access the resource. `ARGV[1]` is the operation id, followed by the job,
/// the tick and step-specific arguments.
#[derive(Debug)]
pub(super) struct Steps {
    /// Takes a job and a tick. Reads the last completed tick without the lock.
    pub(super) precheck: Step,
    /// Takes a job and a tick. Enters the critical section, reads the last completed tick and
    /// begins a run, or leaves if the tick is complete.
    pub(super) read: Step,
    /// Like `read`, as if no tick were complete.
    pub(super) begin: Step,
    /// Takes a job and a tick. Commits the run, marks the tick complete unconditionally and leaves
    /// the critical section.
    pub(super) put: Step,
    /// Also takes the last completed tick that was read. Like `put` if that is unchanged; otherwise
    /// rejects the write and leaves.
    pub(super) cas: Step,
    /// Takes a job and a tick. Begins and ends a run atomically, or is rejected if the tick is
    /// complete.
    pub(super) claim: Step,
    /// Takes a job and a tick. Leaves the critical section.
    pub(super) leave: Step,
}

/// The scripts do not depend on the workload options, so they are built once per process.
pub(super) static STEPS: LazyLock<Steps> = LazyLock::new(|| Steps {
    precheck: Step::new(&[HELPERS, "return answer(true, false, 0, done(), tick)"]),
    read: Step::fenced(HELPERS, &["local seen = done()", READ]),
    begin: Step::fenced(HELPERS, &["local seen = 0", READ]),
    put: Step::fenced(HELPERS, &["finish() leave() return answer(true, true, 0, tick, tick)"]),
    cas: Step::new(&[HELPERS, CAS]),
    claim: Step::new(&[HELPERS, CLAIM]),
    leave: Step::new(&[HELPERS, "leave() return answer(true, true, 0, 0, tick)"]),
});

impl Steps {
    pub(super) fn all(&self) -> [&Step; 7] {
        [&self.precheck, &self.read, &self.begin, &self.put, &self.cas, &self.claim, &self.leave]
    }
}

const HELPERS: &str = r"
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
local others = redis.call('SCARD', present)
if seen >= tick then return answer(true, true, others, seen, tick) end
redis.call('SADD', present, ARGV[1])
note('begun')
return answer(true, false, others, seen, tick)
";

const CAS: &str = r"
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

/// Reads the runs of each of `jobs`.
pub(super) async fn jobs(setup: &RegisterSetup, jobs: &[u32]) -> Result<Vec<Job>, RegisterError> {
    let register = Register::connect(setup).await?;
    let names_of = |name| ledger::names(name, jobs);
    let begun = ledger::records(&register, names_of("begun"), identity).await?;
    let ended = ledger::records(&register, names_of("ended"), identity).await?;

    let jobs = jobs.iter().copied().zip(begun.into_iter().zip(ended));
    let job =
        |(key, (begun, ended))| Job { name: format!("job {key}"), key, runs: runs(begun, ended) };
    Ok(jobs.map(job).collect())
}

/// Pairs the start and end records of each run.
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
