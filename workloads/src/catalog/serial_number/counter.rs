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
local seen = redis.call('GET', last)
if not seen then return redis.error_reply('NOSERIES the series ' .. ARGV[2] .. ' was not laid out') end
redis.call('SADD', present, ARGV[1])
return answer(true, false, redis.call('SCARD', present) - 1, tonumber(seen), 0)
";

const EXCHANGE: &str = r"
local current = tonumber(redis.call('GET', last))
if current ~= arg(3) then return answer(false, false, 0, current, 0) end
draw(current + 1)
issue(current + 1)
leave()
return answer(true, true, 0, current + 1, 0)
";

const TAKE: &str = r"
local number = tonumber(redis.call('GET', last)) + 1
draw(number)
issue(number)
return answer(true, false, 0, number, 0)
";

/// Lays out every series, with no number drawn.
pub(super) async fn open(setup: &RegisterSetup, series: u32) -> Result<(), RegisterError> {
    let register = Register::connect(setup).await?;
    ledger::load(&register, &STEPS.all()).await?;
    ledger::set(&register, (0..series).map(|place| (format!("last:{place}"), 0))).await
}

/// Reads all series.
pub(super) async fn serials(
    setup: &RegisterSetup,
    series: u32,
) -> Result<Vec<Series>, RegisterError> {
    let register = Register::connect(setup).await?;
    let book = |name: &'static str| (0..series).map(move |place| format!("{name}:{place}"));
    let drawn = ledger::records::<2>(&register, book("drawn")).await?;
    let issued = ledger::records::<2>(&register, book("issued")).await?;
    let serials = (0..series).zip(drawn.into_iter().zip(issued));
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
pub(super) async fn clear(setup: &RegisterSetup, series: u32) -> Result<(), RegisterError> {
    let register = Register::connect(setup).await?;
    let kinds = |place| {
        ["last", "drawn", "issued", "present", "fence"].map(|kind| format!("{kind}:{place}"))
    };
    let keys = (0..series).flat_map(kinds).chain(["seq".to_owned()]);
    ledger::unlink(&register, keys).await
}
