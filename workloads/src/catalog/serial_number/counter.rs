//! The serial number resource: its Redis keys, the steps (atomic Lua scripts) that access them, and
//! the code that reads the final state.
//!
//! Keys, all under the trial's prefix: `seq` (sequence number of the last step run),
//! `last:<series>` (the last number), `drawn:<series>` and `issued:<series>` (flat lists of number
//! and operation id), `present:<series>` (operations in the critical section), `fence:<series>`
//! (the highest fencing token seen).

use std::sync::LazyLock;

use history::books::{Numbered, Series};
use history::event::OpId;

use crate::register::{Register, RegisterError, RegisterSetup, Step, ledger};

/// The kinds of Redis keys that the steps create for each lock key.
pub(super) const KINDS: &[&str] = &["last", "drawn", "issued", "present", "fence"];

/// The Lua scripts that access the resource. `ARGV[1]` is the operation id, followed by the series
/// and step-specific arguments.
#[derive(Debug)]
pub(super) struct Steps {
    /// Takes a series. Enters the critical section and reads the last number.
    pub(super) read: Step,
    /// Takes a series and the number that was read. Writes that number plus one unconditionally.
    pub(super) put: Step,
    /// Takes a series and an allocated number. Uses the number and leaves the critical section.
    pub(super) issue: Step,
    /// Takes a series and the number that was read. If that is unchanged, allocates and uses the
    /// next number and leaves the critical section; otherwise rejects the write.
    pub(super) cas: Step,
    /// Takes a series. Allocates and uses the next number atomically.
    pub(super) atomic: Step,
    /// Takes a series. Leaves the critical section.
    pub(super) leave: Step,
}

/// The scripts do not depend on the workload options, so they are built once per process.
pub(super) static STEPS: LazyLock<Steps> = LazyLock::new(|| Steps {
    read: Step::fenced(HELPERS, &[READ]),
    put: Step::fenced(HELPERS, &["draw(arg(3) + 1) return answer(true, false, 0, arg(3) + 1, 0)"]),
    issue: Step::fenced(
        HELPERS,
        &["issue(arg(3)) leave() return answer(true, true, 0, arg(3), 0)"],
    ),
    cas: Step::new(&[HELPERS, CAS]),
    atomic: Step::new(&[HELPERS, ATOMIC]),
    leave: Step::new(&[HELPERS, "leave() return answer(true, true, 0, 0, 0)"]),
});

impl Steps {
    pub(super) fn all(&self) -> [&Step; 6] {
        [&self.read, &self.put, &self.issue, &self.cas, &self.atomic, &self.leave]
    }
}

const HELPERS: &str = r"
local last = P .. ':last:' .. ARGV[2]
local present = P .. ':present:' .. ARGV[2]
local function note(book, number)
  redis.call('RPUSH', P .. ':' .. book .. ':' .. ARGV[2], string.format('%d', number), ARGV[1])
end
local function draw(number)
  redis.call('SET', last, string.format('%d', number))
  note('drawn', number)
end
local function issue(number) note('issued', number) end
local function leave() redis.call('SREM', present, ARGV[1]) end
";

const READ: &str = r"
local seen = stored(last, 0)
redis.call('SADD', present, ARGV[1])
return answer(true, false, redis.call('SCARD', present) - 1, seen, 0)
";

const CAS: &str = r"
local current = stored(last, 0)
if current ~= arg(3) then return answer(false, false, 0, current, 0) end
draw(current + 1)
issue(current + 1)
leave()
return answer(true, true, 0, current + 1, 0)
";

const ATOMIC: &str = r"
local number = stored(last, 0) + 1
draw(number)
issue(number)
return answer(true, false, 0, number, 0)
";

/// Reads the allocated and the used numbers of each of `series`.
pub(super) async fn serials(
    setup: &RegisterSetup,
    series: &[u32],
) -> Result<Vec<Series>, RegisterError> {
    let register = Register::connect(setup).await?;
    let names_of = |name| ledger::names(name, series);
    let drawn = ledger::records(&register, names_of("drawn"), numbered).await?;
    let issued = ledger::records(&register, names_of("issued"), numbered).await?;

    let serials = series.iter().copied().zip(drawn.into_iter().zip(issued));
    let to_series =
        |(key, (drawn, issued))| Series { name: format!("series {key}"), key, drawn, issued };
    Ok(serials.map(to_series).collect())
}

const fn numbered([number, op]: [u64; 2]) -> Numbered {
    Numbered { number, op: OpId(op) }
}
