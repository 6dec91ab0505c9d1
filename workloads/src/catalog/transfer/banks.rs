//! The two registers of transfers: their keys, their steps, and what is left of them afterwards.
//!
//! Keys, all under the prefix of the trial: `seq` (number of the last step); of each account at its bank, `0` or `1`:
//! `<bank>:balance:<account>`, `<bank>:moves:<account>` (list of the id of an operation, what it read and what it wrote,
//! in turns), `<bank>:present:<account>` (who is in the section); `fence:<account>` (the highest token of its lock).

use std::sync::LazyLock;

use results::history::books::{Account, Move};
use results::history::event::OpId;

use crate::register::ledger;
use crate::register::{Register, RegisterError, RegisterSetup, Step};

/// What callers do at the registers. Arguments: `ARGV[1]` the operation, then bank, account and more.
#[derive(Debug)]
pub(super) struct Steps {
    /// Bank, account: enters the section and reads the balance.
    pub(super) read: Step,
    /// Bank, account, balance that was read, balance: writes the balance, whatever it is now; leaves.
    pub(super) put: Step,
    /// Bank, account, balance that was read, balance: as `put` if the balance is still that, else refuses.
    pub(super) exchange: Step,
    /// Bank, account: leaves the section.
    pub(super) leave: Step,
}

/// The steps, whose scripts depend on no option.
pub(super) static STEPS: LazyLock<Steps> = LazyLock::new(|| Steps {
    read: Step::fenced(PLACE, &[READ]),
    put: Step::fenced(PLACE, &[PUT]),
    exchange: Step::new(&[PLACE, EXCHANGE, PUT]),
    leave: Step::new(&[PLACE, "leave() return answer(true, true, 0, 0, 0)"]),
});

impl Steps {
    fn all(&self) -> [&Step; 4] {
        [&self.read, &self.put, &self.exchange, &self.leave]
    }
}

const PLACE: &str = r"
local bank = P .. ':' .. ARGV[2]
local balance = bank .. ':balance:' .. ARGV[3]
local present = bank .. ':present:' .. ARGV[3]
local function leave() redis.call('SREM', present, ARGV[1]) end
";

const READ: &str = r"
local seen = redis.call('GET', balance)
if not seen then return redis.error_reply('NOACCOUNT account ' .. ARGV[3] .. ' was not laid out') end
redis.call('SADD', present, ARGV[1])
return answer(true, false, redis.call('SCARD', present) - 1, tonumber(seen), 0)
";

const EXCHANGE: &str = r"
local current = tonumber(redis.call('GET', balance))
if current ~= arg(4) then return answer(false, false, 0, current, 0) end
";

const PUT: &str = r"
redis.call('SET', balance, ARGV[5])
redis.call('RPUSH', bank .. ':moves:' .. ARGV[3], ARGV[1], ARGV[4], ARGV[5])
leave()
return answer(true, true, 0, arg(5), 0)
";

/// The keys `kind` of all accounts.
fn keys(kind: &'static str, accounts: u32) -> impl Iterator<Item = String> {
    (0..accounts).map(move |account| format!("{}:{kind}:{account}", account % 2))
}

/// Gives each account its first balance.
pub(super) async fn open(
    setup: &RegisterSetup,
    accounts: u32,
    balance: i64,
) -> Result<(), RegisterError> {
    let register = Register::connect(setup).await?;
    ledger::load(&register, &STEPS.all()).await?;
    ledger::set(&register, keys("balance", accounts).map(|key| (key, balance))).await
}

/// Reads all accounts.
pub(super) async fn accounts(
    setup: &RegisterSetup,
    accounts: u32,
    initial: i64,
) -> Result<Vec<Account>, RegisterError> {
    let register = Register::connect(setup).await?;
    let balances = ledger::numbers(&register, keys("balance", accounts)).await?;
    let moves = ledger::records::<3>(&register, keys("moves", accounts)).await?;
    let of = |(key, (balance, moves)): (u32, (Option<i64>, Vec<[u64; 3]>))| Account {
        name: format!("account {key}"),
        key,
        initial,
        balance: balance.unwrap_or(0),
        moves: moves.into_iter().map(step).collect(),
    };
    Ok((0..accounts).zip(balances.into_iter().zip(moves)).map(of).collect())
}

fn step([op, seen, left]: [u64; 3]) -> Move {
    let signed = |amount| i64::try_from(amount).unwrap_or(i64::MAX);
    Move { op: OpId(op), seen: signed(seen), left: signed(left) }
}

/// Deletes everything that [`open`] and the steps made.
pub(super) async fn clear(setup: &RegisterSetup, accounts: u32) -> Result<(), RegisterError> {
    let register = Register::connect(setup).await?;
    let all = ["balance", "moves", "present"].into_iter().flat_map(|kind| keys(kind, accounts));
    let fences = (0..accounts).map(|account| format!("fence:{account}"));
    ledger::unlink(&register, all.chain(fences).chain(["seq".to_owned()])).await
}
