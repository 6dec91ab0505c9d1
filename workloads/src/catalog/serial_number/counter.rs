//! The register of serial numbers: its keys, its steps, and what is left of it afterwards.
//!
//! Keys, all under the prefix of the trial: `seq` (number of the last step), `last:<series>` (the last number),
//! `drawn:<series>` and `issued:<series>` (lists of a number and the id of its operation, in turns),
//! `present:<series>` (who is in the section), `fence:<series>` (the highest token).

use std::sync::LazyLock;

use results::history::books::{Numbered, Series};
use results::history::event::OpId;

use crate::register::ledger;
use crate::register::{Register, RegisterError, RegisterSetup, Step};

/// What callers do at the register. Arguments: `ARGV[1]` the operation, then series and more.
#[derive(Debug)]
pub(super) struct Steps {
    /// Series: enters the section and reads the last number.
    pub(super) read: Step,
    /// Series, number that was read: writes one more, whatever the last number is now.
    pub(super) put: Step,
    /// Series, number: uses the number that was drawn; leaves.
    pub(super) issue: Step,
    /// Series, number that was read: draws and uses one more and leaves if the last number is still that, else refuses.
    pub(super) exchange: Step,
    /// Series: draws and uses the next number.
    pub(super) take: Step,
    /// Series: leaves the section.
    pub(super) leave: Step,
}

/// The steps, whose scripts depend on no option.
pub(super) static STEPS: LazyLock<Steps> = LazyLock::new(|| Steps {
    read: Step::fenced(PLACE, &[READ]),
    put: Step::fenced(PLACE, &["draw(arg(3) + 1) return answer(true, false, 0, arg(3) + 1, 0)"]),
    issue: Step::fenced(PLACE, &["issue(arg(3)) leave() return answer(true, true, 0, arg(3), 0)"]),
    exchange: Step::new(&[PLACE, EXCHANGE]),
    take: Step::new(&[PLACE, TAKE]),
    leave: Step::new(&[PLACE, "leave() return answer(true, true, 0, 0, 0)"]),
});

impl Steps {
    fn all(&self) -> [&Step; 6] {
        [&self.read, &self.put, &self.issue, &self.exchange, &self.take, &self.leave]
    }
}

const PLACE: &str = r"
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

const EXCHANGE: &str = r"
local current = stored(last, 0)
if current ~= arg(3) then return answer(false, false, 0, current, 0) end
draw(current + 1)
issue(current + 1)
leave()
return answer(true, true, 0, current + 1, 0)
";

const TAKE: &str = r"
local number = stored(last, 0) + 1
draw(number)
issue(number)
return answer(true, false, 0, number, 0)
";

/// Opens the resource. Each key is initialized by its first step.
pub(super) async fn open(setup: &RegisterSetup) -> Result<(), RegisterError> {
    ledger::open(setup, &STEPS.all()).await
}

/// Reads all series.
pub(super) async fn serials(
    setup: &RegisterSetup,
    series: &[u32],
) -> Result<Vec<Series>, RegisterError> {
    let register = Register::connect(setup).await?;
    let book = |name| ledger::names(name, series);
    let drawn = ledger::records::<2>(&register, book("drawn")).await?;
    let issued = ledger::records::<2>(&register, book("issued")).await?;
    let serials = series.iter().copied().zip(drawn.into_iter().zip(issued));
    let of = |(key, (drawn, issued))| Series {
        name: format!("series {key}"),
        key,
        drawn: numbered(drawn),
        issued: numbered(issued),
    };
    Ok(serials.map(of).collect())
}

fn numbered(records: Vec<[u64; 2]>) -> Vec<Numbered> {
    records.into_iter().map(|[number, op]| Numbered { number, op: OpId(op) }).collect()
}

/// Deletes everything that [`open`] and the steps made.
pub(super) async fn clear(setup: &RegisterSetup, keys: &[u32]) -> Result<(), RegisterError> {
    let kinds = ["last", "drawn", "issued", "present", "fence"];
    ledger::clear(&Register::connect(setup).await?, &kinds, keys).await
}
