//! The two bank resources for transfers: their Redis keys, the steps (atomic Lua scripts) that
//! access them, and the code that reads the final state.
//!
//! Keys, all under the trial's prefix: `seq` (sequence number of the last step run); for each
//! account at its bank, `0` or `1`: `<bank>:balance:<account>`, `<bank>:moves:<account>` (flat list
//! of operation id, balance read and balance written), `<bank>:present:<account>` (operations in
//! the critical section); `fence:<account>` (the highest fencing token seen).

use std::sync::LazyLock;

use history::books::{Account, Move};
use history::event::OpId;

use crate::register::{Register, RegisterError, RegisterSetup, Step, ledger};

/// The initial balance of every account.
const BALANCE: i64 = 1_000;

/// The Lua scripts that access the resource. `ARGV[1]` is the operation id, followed by the bank,
/// the account and step-specific arguments.
#[derive(Debug)]
pub(super) struct Steps {
    /// Takes a bank and an account. Enters the critical section and reads the balance.
    pub(super) read: Step,
    /// Takes a bank, an account, the balance that was read and a new one. Writes unconditionally
    /// and leaves the critical section.
    pub(super) put: Step,
    /// Like `put` if the balance is unchanged; otherwise rejects the write.
    pub(super) cas: Step,
    /// Takes a bank and an account. Leaves the critical section.
    pub(super) leave: Step,
}

/// The scripts do not depend on the workload options, so they are built once per process.
pub(super) static STEPS: LazyLock<Steps> = LazyLock::new(|| {
    let helpers = &format!("local initial = {BALANCE}{HELPERS}");
    Steps {
        read: Step::fenced(helpers, &[READ]),
        put: Step::fenced(helpers, &[PUT]),
        cas: Step::new(&[helpers, CAS, PUT]),
        leave: Step::new(&[helpers, "leave() return answer(true, true, 0, 0, 0)"]),
    }
});

impl Steps {
    pub(super) fn all(&self) -> [&Step; 4] {
        [&self.read, &self.put, &self.cas, &self.leave]
    }
}

const HELPERS: &str = r"
local bank = P .. ':' .. ARGV[2]
local balance = bank .. ':balance:' .. ARGV[3]
local present = bank .. ':present:' .. ARGV[3]
local function leave() redis.call('SREM', present, ARGV[1]) end
";

const READ: &str = r"
local seen = stored(balance, initial)
redis.call('SADD', present, ARGV[1])
return answer(true, false, redis.call('SCARD', present) - 1, seen, 0)
";

const CAS: &str = r"
local current = stored(balance, initial)
if current ~= arg(4) then return answer(false, false, 0, current, 0) end
";

const PUT: &str = r"
redis.call('SET', balance, ARGV[5])
redis.call('RPUSH', bank .. ':moves:' .. ARGV[3], ARGV[1], ARGV[4], ARGV[5])
leave()
return answer(true, true, 0, arg(5), 0)
";

/// The key `<bank>:<kind>:<account>` of each of `accounts`.
fn keys(kind: &'static str, accounts: &[u32]) -> impl Iterator<Item = String> {
    accounts.iter().map(move |account| format!("{}:{kind}:{account}", account % 2))
}

/// Reads the final balance and the writes of each of `accounts`.
pub(super) async fn accounts(
    setup: &RegisterSetup,
    accounts: &[u32],
) -> Result<Vec<Account>, RegisterError> {
    let register = Register::connect(setup).await?;
    let balances = ledger::numbers(&register, keys("balance", accounts)).await?;
    let moves = ledger::records(&register, keys("moves", accounts), to_move).await?;

    let account = |(key, (balance, moves)): (u32, (Option<i64>, Vec<Move>))| Account {
        name: format!("account {key}"),
        key,
        initial: BALANCE,
        balance: balance.unwrap_or(BALANCE),
        moves,
    };
    Ok(accounts.iter().copied().zip(balances.into_iter().zip(moves)).map(account).collect())
}

fn to_move([op, seen, left]: [u64; 3]) -> Move {
    let signed = |amount| i64::try_from(amount).unwrap_or(i64::MAX);
    Move { op: OpId(op), seen: signed(seen), left: signed(left) }
}

/// Deletes all keys of the resource.
pub(super) async fn clear(setup: &RegisterSetup, accounts: &[u32]) -> Result<(), RegisterError> {
    let register = Register::connect(setup).await?;
    let bank_keys =
        ["balance", "moves", "present"].into_iter().flat_map(|kind| keys(kind, accounts));
    ledger::unlink(&register, bank_keys).await?;
    ledger::unlink_kinds(&register, &["fence"], accounts).await
}
