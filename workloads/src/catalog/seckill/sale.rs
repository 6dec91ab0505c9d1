//! The flash sale resource: its Redis keys, the steps (atomic Lua scripts) that access them, and
//! the code that reads the final state.
//!
//! An item is sold in rounds: when it sells out, the next round opens with full stock. A pool is
//! the stock and orders of one item in one round.
//!
//! Keys, all under the trial's prefix: `seq` (sequence number of the last step run), `round:<item>`
//! (the open round), `stock:<item>:<round>`, `orders:<item>:<round>` (operation ids, each followed
//! by a colon and its order number), `numbers:<item>:<round>` (the set of those order numbers),
//! `pool:<item>:<round>` (hash: `first` and `out`, the times of the first stock check and of
//! selling out in microseconds on the resource store's clock; `turned`, set once a buyer is
//! rejected), `present:<item>` (operations in the critical section), `fence:<item>` (the highest
//! fencing token seen). Here `item` means a lock key: if an item's stock is split over several
//! locks (segments), each segment is treated as an item.

use std::collections::HashMap;
use std::sync::LazyLock;

use history::books::Pool;
use history::event::OpId;
use redis::{Pipeline, Value, pipe};

use super::layout::Layout;
use crate::register::{Register, RegisterError, RegisterSetup, Step, ledger};

/// The Lua scripts that access the resource. `ARGV[1]` is the operation id, followed by the item,
/// the round and step-specific arguments.
#[derive(Debug)]
pub(super) struct Steps {
    /// Takes an item, the number of rounds (0: no limit) and the initial stock. Returns the open
    /// round and its stock. If that is sold out, rejects the buyer and opens the next round.
    pub(super) precheck: Step,
    /// Takes an item, a round and an order. Enters the critical section and reads the stock. Leaves
    /// and returns 0 if the item is sold out or the order already exists.
    pub(super) read: Step,
    /// Takes an item, a round, an order and the stock that was read. Writes that stock minus one
    /// unconditionally and leaves the critical section.
    pub(super) put: Step,
    /// Like `put` if the stock is unchanged; otherwise rejects the write.
    pub(super) cas: Step,
    /// Takes an item, a round and an order. Sells one unit if it is in stock and the order is new;
    /// otherwise rejects the order.
    pub(super) atomic: Step,
    /// Takes an item, a round and an order. Leaves the critical section.
    pub(super) leave: Step,
}

/// The scripts do not depend on the workload options, so they are built once per process.
pub(super) static STEPS: LazyLock<Steps> = LazyLock::new(|| Steps {
    precheck: Step::new(&[PRECHECK]),
    read: Step::fenced(HELPERS, &[READ]),
    put: Step::fenced(HELPERS, &[SELL, PUT]),
    cas: Step::new(&[HELPERS, SELL, CAS, PUT]),
    atomic: Step::new(&[HELPERS, SELL, ATOMIC]),
    leave: Step::new(&[HELPERS, LEAVE]),
});

impl Steps {
    pub(super) fn all(&self) -> [&Step; 6] {
        [&self.precheck, &self.read, &self.put, &self.cas, &self.atomic, &self.leave]
    }
}

const PRECHECK: &str = r"
local item = ARGV[2]
local rounds = arg(3)
local round, new = stored(P .. ':round:' .. item, 1)
if new then redis.call('SET', P .. ':stock:' .. item .. ':1', ARGV[4]) end
local place = item .. ':' .. round
local stock = tonumber(redis.call('GET', P .. ':stock:' .. place))
local pool = P .. ':pool:' .. place
if redis.call('HSETNX', pool, 'first', '0') == 1 then redis.call('HSET', pool, 'first', now()) end
if stock <= 0 then
  redis.call('HSET', pool, 'turned', '1')
  if rounds == 0 or round < rounds then
    redis.call('SET', P .. ':stock:' .. item .. ':' .. redis.call('INCR', P .. ':round:' .. item), ARGV[4])
  end
end
return answer(true, false, 0, stock, round)
";

const HELPERS: &str = r"
local place = ARGV[2] .. ':' .. ARGV[3]
local round = arg(3)
local stock = P .. ':stock:' .. place
local pool = P .. ':pool:' .. place
local present = P .. ':present:' .. ARGV[2]
local function leave() redis.call('SREM', present, ARGV[1]) end
local function ordered()
  return redis.call('SISMEMBER', P .. ':numbers:' .. place, ARGV[4]) == 1
end
";

const READ: &str = r"
local seen = tonumber(redis.call('GET', stock))
redis.call('SADD', present, ARGV[1])
local others = redis.call('SCARD', present) - 1
if seen <= 0 then redis.call('HSET', pool, 'turned', '1') end
if seen > 0 and ordered() then seen = 0 end
if seen <= 0 then leave() end
return answer(true, seen <= 0, others, seen, round)
";

const SELL: &str = r"
local function sold(rest)
  redis.call('RPUSH', P .. ':orders:' .. place, ARGV[1] .. ':' .. ARGV[4])
  redis.call('SADD', P .. ':numbers:' .. place, ARGV[4])
  if rest <= 0 then redis.call('HSETNX', pool, 'out', now()) end
end
";

const CAS: &str = r"
local current = tonumber(redis.call('GET', stock))
if current ~= arg(5) then return answer(false, false, 0, current, round) end
";

const PUT: &str = r"
local rest = arg(5) - 1
redis.call('SET', stock, string.format('%d', rest))
sold(rest)
leave()
return answer(true, true, 0, rest, round)
";

const ATOMIC: &str = r"
if tonumber(redis.call('GET', stock)) <= 0 then
  redis.call('HSET', pool, 'turned', '1')
  return answer(false, false, 0, 0, round)
end
if ordered() then return answer(false, false, 0, 0, round) end
local rest = redis.call('DECR', stock)
sold(rest)
return answer(true, false, 0, rest, round)
";

const LEAVE: &str = r"
leave()
return answer(true, true, 0, 0, round)
";

/// The replies for one pool: its stock and its `pool` hash.
type Replies = (Option<i64>, HashMap<String, String>);

/// The operation and the order number of each sold unit.
type Sales = (Vec<OpId>, Vec<u64>);

/// Reads the pool of every round that was opened for `items`.
pub(super) async fn pools(
    setup: &RegisterSetup,
    layout: &Layout,
    items: &[u32],
) -> Result<Vec<Pool>, RegisterError> {
    let register = Register::connect(setup).await?;
    let mut pools = Vec::new();
    for item_rounds in register.batches(&item_rounds(&register, items).await?, 2) {
        let mut pipe = pipe();
        for (item, round) in item_rounds {
            pipe.get(format!("{}:stock:{item}:{round}", register.prefix()));
            pipe.hgetall(format!("{}:pool:{item}:{round}", register.prefix()));
        }
        let answers = register.query::<Vec<Value>>(&pipe).await?;

        let lists = item_rounds.iter().map(|(item, round)| format!("orders:{item}:{round}"));
        let add = |sales: &mut Sales, page: Vec<String>| {
            sales.extend(page.iter().filter_map(|order| parse_order(order)));
        };
        let sales = ledger::pages(&register, lists, Pipeline::lrange, add).await?;

        for ((item_round, stock_and_pool), sales) in
            item_rounds.iter().zip(answers.chunks(2)).zip(sales)
        {
            let replies = register.read(&Value::Array(stock_and_pool.to_vec()))?;
            pools.push(pool(*item_round, replies, sales, layout));
        }
    }
    Ok(pools)
}

/// The `(item, round)` pair of every round that was opened for `items`.
async fn item_rounds(register: &Register, items: &[u32]) -> Result<Vec<(u32, u32)>, RegisterError> {
    let rounds = ledger::numbers(register, ledger::names("round", items)).await?;
    let rounds_of_item = |(&item, rounds): (&u32, Option<i64>)| {
        let last_round = rounds.and_then(|round| round.try_into().ok()).unwrap_or(0);
        (1..=last_round).map(move |round| (item, round))
    };
    Ok(items.iter().zip(rounds).flat_map(rounds_of_item).collect())
}

fn pool(
    (item, round): (u32, u32),
    (stock, notes): Replies,
    (takings, orders): Sales,
    layout: &Layout,
) -> Pool {
    let micros = |note: &str| notes.get(note).and_then(|text| text.parse::<u64>().ok());
    Pool {
        name: layout.name(item, round),
        key: item,
        initial: i64::from(layout.stock(item)),
        remaining: stock.unwrap_or(0),
        exhausted: notes.contains_key("turned"),
        takings,
        orders,
        acknowledged: Vec::new(),
        sold_out_after: micros("first")
            .zip(micros("out"))
            .map(|(first, out)| out.saturating_sub(first) * 1000),
    }
}

/// Parses the operation id and the order number of a sold unit.
fn parse_order(text: &str) -> Option<(OpId, u64)> {
    let (op, order) = text.split_once(':')?;
    Some((OpId(op.parse().ok()?), order.parse().ok()?))
}

/// Deletes all keys of the resource.
pub(super) async fn clear(setup: &RegisterSetup, keys: &[u32]) -> Result<(), RegisterError> {
    let register = Register::connect(setup).await?;
    let kinds = |(item, round)| {
        ["stock", "orders", "numbers", "pool"].map(|kind| format!("{kind}:{item}:{round}"))
    };
    ledger::unlink(&register, item_rounds(&register, keys).await?.into_iter().flat_map(kinds))
        .await?;
    // Delete the rounds last, because the key names above are derived from them.
    ledger::unlink_kinds(&register, &["present", "fence", "round"], keys).await
}
