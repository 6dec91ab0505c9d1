//! The register of a cache: its keys, its steps, and what is left of it afterwards.
//!
//! Keys, all under the prefix of the trial: `seq` (number of the last step), and per cached value `value` (hash: `epoch`,
//! and `until` in microseconds of the witness's clock), `missed` (hash: misses by epoch), `began` (a line per rebuild:
//! operation, epoch, step), `ended` (hash: a line per operation: step, whether it was written, whether it overwrote a newer
//! value), `present` (who is in the section), `fence` (the highest token).

use std::collections::HashMap;
use std::sync::LazyLock;

use redis::{Value, pipe};
use results::history::books::{CacheEntry, Rebuild};
use results::history::event::OpId;

use crate::register::{Register, RegisterError, RegisterSetup, Step, ledger};

/// What readers do at the register. Arguments: `ARGV[1]` the operation, then key, epoch and more.
#[derive(Debug)]
pub(super) struct Steps {
    /// Key: its epoch, applied if it is fresh; a miss is noted.
    pub(super) look: Step,
    /// Key, epoch that was missed: enters the section; a rebuild begins, unless a newer value is there, and then leaves.
    pub(super) read: Step,
    /// Key, epoch, how long it is fresh: writes the next version, whatever is there now; leaves.
    pub(super) put: Step,
    /// The same, if the epoch is still that; otherwise refuses and leaves.
    pub(super) exchange: Step,
    /// Key, epoch: gives the rebuild up and leaves.
    pub(super) leave: Step,
}

/// The steps, whose scripts depend on no option.
pub(super) static STEPS: LazyLock<Steps> = LazyLock::new(|| Steps {
    look: Step::new(&[PLACE, LOOK]),
    read: Step::fenced(PLACE, &[READ]),
    put: Step::fenced(PLACE, &[PUT]),
    exchange: Step::new(&[PLACE, EXCHANGE, PUT]),
    leave: Step::new(&[PLACE, LEAVE]),
});

impl Steps {
    fn all(&self) -> [&Step; 5] {
        [&self.look, &self.read, &self.put, &self.exchange, &self.leave]
    }
}

const PLACE: &str = r"
local function key(kind) return P .. ':' .. kind .. ':' .. ARGV[2] end
local epoch = tonumber(redis.call('HGET', key('value'), 'epoch') or '0')
local function leave(written, overwrote)
  redis.call('HSET', key('ended'), ARGV[1], seq .. ' ' .. (written or 0) .. ' ' .. (overwrote or 0))
  redis.call('SREM', key('present'), ARGV[1])
end
";

const LOOK: &str = r"
local fresh = tonumber(redis.call('HGET', key('value'), 'until') or '0') > tonumber(now())
if not fresh then redis.call('HINCRBY', key('missed'), epoch, 1) end
return answer(fresh, false, 0, epoch, epoch)
";

const READ: &str = r"
redis.call('SADD', key('present'), ARGV[1])
local others = redis.call('SCARD', key('present')) - 1
local newer = epoch > arg(3)
if newer then
  redis.call('SREM', key('present'), ARGV[1])
else
  redis.call('RPUSH', key('began'), ARGV[1] .. ' ' .. ARGV[3] .. ' ' .. seq)
end
return answer(not newer, newer, others, epoch, epoch)
";

const EXCHANGE: &str = r"
if epoch ~= arg(3) then
  leave()
  return answer(false, true, 0, epoch, epoch)
end
";

const PUT: &str = r"
local version = arg(3) + 1
local fresh_until = string.format('%.0f', tonumber(now()) + arg(4))
redis.call('HSET', key('value'), 'epoch', string.format('%d', version), 'until', fresh_until)
leave(1, epoch > arg(3) and 1 or 0)
return answer(true, true, 0, version, version)
";

const LEAVE: &str = r"
leave()
return answer(true, true, 0, epoch, epoch)
";

/// Makes the witness know the steps; an empty cache has no keys.
pub(super) async fn open(setup: &RegisterSetup) -> Result<(), RegisterError> {
    let register = Register::connect(setup).await?;
    for step in STEPS.all() {
        register.load(step).await?;
    }
    Ok(())
}

/// One value as it is asked for: rebuilds that began, how they ended, misses by epoch.
type Found = (Vec<String>, HashMap<u64, String>, HashMap<u64, u64>);

/// Reads who rebuilt what; values that nobody asked for are left out.
pub(super) async fn entries(
    setup: &RegisterSetup,
    keys: &[u32],
) -> Result<Vec<CacheEntry>, RegisterError> {
    let register = Register::connect(setup).await?;
    let prefix = register.prefix();
    let mut entries = Vec::new();
    for keys in register.batches(keys, 3) {
        let mut pipe = pipe();
        for key in keys {
            pipe.lrange(format!("{prefix}:began:{key}"), 0, -1);
            pipe.hgetall(format!("{prefix}:ended:{key}"));
            pipe.hgetall(format!("{prefix}:missed:{key}"));
        }
        // Three answers per value, in the order asked.
        let answers = register.query::<Vec<Value>>(&pipe).await?;
        for (key, three) in keys.iter().zip(answers.chunks(3)) {
            let found: Found = register.read(&Value::Array(three.to_vec()))?;
            if !found.0.is_empty() {
                entries.push(entry(*key, &found));
            }
        }
    }
    Ok(entries)
}

fn entry(key: u32, (began, ended, missed): &Found) -> CacheEntry {
    let rebuild = |line: &String| {
        let [op, epoch, began] = numbers(line);
        let end = ended.get(&op).map(|line| numbers(line));
        Rebuild {
            op: OpId(op),
            epoch,
            began,
            ended: end.map(|[step, ..]| step),
            written: end.is_some_and(|[_, written, _]| written == 1),
            overwrote: end.is_some_and(|[.., overwrote]| overwrote == 1),
            missed: missed.get(&epoch).copied().unwrap_or(0),
        }
    };
    CacheEntry { name: format!("entry {key}"), key, rebuilds: began.iter().map(rebuild).collect() }
}

/// The three numbers of a line that a step wrote.
fn numbers(line: &str) -> [u64; 3] {
    let mut numbers = line.split(' ').map(|number| number.parse().unwrap_or(0));
    std::array::from_fn(|_| numbers.next().unwrap_or(0))
}

/// Deletes everything that the steps made.
pub(super) async fn clear(setup: &RegisterSetup, keys: &[u32]) -> Result<(), RegisterError> {
    let kinds = ["value", "missed", "began", "ended", "present", "fence"];
    ledger::clear(&Register::connect(setup).await?, &kinds, keys).await
}
