//! The cache resource: its Redis keys, the steps (atomic Lua scripts) that access them, and the
//! code that reads the final state.
//!
//! An epoch is the version number of a cached value.
//!
//! Keys, all under the trial's prefix: `seq` (sequence number of the last step run), and per cached
//! value `value` (hash: `epoch`, and `until`, the expiry time in microseconds on the resource
//! store's clock), `missed` (hash: misses by epoch), `began` (a line per rebuild: operation, epoch,
//! sequence number), `ended` (hash: a line per operation: sequence number, whether it wrote a
//! value, whether it overwrote a newer one), `present` (operations in the critical section),
//! `fence` (the highest fencing token seen). The hash `staged` counts the reads by staged expiry.

use std::collections::HashMap;
use std::sync::LazyLock;

use history::books::{CacheEntry, Rebuild};
use history::event::OpId;
use redis::{Pipeline, Value, pipe};

use crate::register::{Register, RegisterError, RegisterSetup, Step, ledger};

/// The kinds of Redis keys that the steps create for each lock key.
const KINDS: &[&str] = &["value", "missed", "began", "ended", "present", "fence"];

/// The Lua scripts that access the resource. `ARGV[1]` is the operation id, followed by the key,
/// the epoch and step-specific arguments.
#[derive(Debug)]
pub(super) struct Steps {
    /// Takes a key. Returns its epoch, with `applied` set if the value is fresh. Records a miss
    /// otherwise. In a staged trial, it also takes the TTL of an initial value, and the number of an
    /// expiry that the first such read brings about.
    pub(super) precheck: Step,
    /// Takes a key and the epoch that was found at the cache miss. Sets `applied` if a newer value exists.
    pub(super) reread: Step,
    /// Takes a key and the epoch that was found at the cache miss. Enters the critical section and
    /// begins a rebuild, or leaves if a newer value exists.
    pub(super) read: Step,
    /// Takes a key, an epoch and a TTL. Writes the next version unconditionally and leaves the
    /// critical section.
    pub(super) put: Step,
    /// Like `put` if the epoch is unchanged; otherwise rejects the write and leaves.
    pub(super) cas: Step,
    /// Takes a key and an epoch. Abandons the rebuild and leaves the critical section.
    pub(super) leave: Step,
}

/// The scripts do not depend on the workload options, so they are built once per process.
pub(super) static STEPS: LazyLock<Steps> = LazyLock::new(|| Steps {
    precheck: Step::new(&[HELPERS, PRECHECK]),
    reread: Step::new(&[HELPERS, REREAD]),
    read: Step::fenced(HELPERS, &[READ]),
    put: Step::fenced(HELPERS, &[PUT]),
    cas: Step::new(&[HELPERS, CAS, PUT]),
    leave: Step::new(&[HELPERS, LEAVE]),
});

impl Steps {
    pub(super) fn all(&self) -> [&Step; 6] {
        [&self.precheck, &self.reread, &self.read, &self.put, &self.cas, &self.leave]
    }
}

const HELPERS: &str = r"
local function key(kind) return P .. ':' .. kind .. ':' .. ARGV[2] end
local epoch = tonumber(redis.call('HGET', key('value'), 'epoch') or '0')
local function leave(written, overwrote)
  redis.call('HSET', key('ended'), ARGV[1], seq .. ' ' .. (written or 0) .. ' ' .. (overwrote or 0))
  redis.call('SREM', key('present'), ARGV[1])
end
";

const PRECHECK: &str = r"
if ARGV[3] then
  if epoch == 0 then
    epoch = 1
    redis.call('HSET', key('value'), 'epoch', '1', 'until', string.format('%.0f', tonumber(now()) + arg(3)))
  end
  if arg(4) > 0 and redis.call('HINCRBY', P .. ':staged', ARGV[4], 1) == 1 then
    redis.call('HSET', key('value'), 'until', '0')
  end
end
local fresh = tonumber(redis.call('HGET', key('value'), 'until') or '0') > tonumber(now())
if not fresh then redis.call('HINCRBY', key('missed'), epoch, 1) end
return answer(fresh, false, 0, epoch, epoch)
";

const REREAD: &str = r"
return answer(epoch > arg(3), false, 0, epoch, epoch)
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

const CAS: &str = r"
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

/// Deletes all keys that the steps created.
pub(super) async fn clear(setup: &RegisterSetup, keys: &[u32]) -> Result<(), RegisterError> {
    let register = Register::connect(setup).await?;
    ledger::unlink(&register, ["staged".to_owned()]).await?;
    ledger::unlink_kinds(&register, KINDS, keys).await
}

/// The replies for one value: the results of its rebuilds, and its misses by epoch.
type Replies = (HashMap<u64, String>, HashMap<u64, u64>);

/// Reads the rebuilds of each value, omitting values for which no rebuild began.
pub(super) async fn entries(
    setup: &RegisterSetup,
    keys: &[u32],
) -> Result<Vec<CacheEntry>, RegisterError> {
    let register = Register::connect(setup).await?;
    let prefix = register.prefix();

    let add =
        |log: &mut Vec<_>, page: Vec<String>| log.extend(page.iter().map(|line| numbers(line)));
    let logs =
        ledger::pages(&register, ledger::names("began", keys), Pipeline::lrange, add).await?;
    let rebuilt: Vec<_> = keys.iter().zip(logs).filter(|(_, log)| !log.is_empty()).collect();

    // Each hash has at most as many entries as the log. The hashes of a short log are read whole,
    // in batches that shrink as the logs grow. Those of a long log are read field by field.
    let is_short = |log: &[[u64; 3]]| log.len() <= ledger::PAGE;
    let longest = rebuilt.iter().filter(|(_, log)| is_short(log)).map(|(_, log)| log.len()).max();
    let pages = longest.unwrap_or(0).div_ceil(ledger::FIRST_PAGE).max(1);

    let mut entries = Vec::new();
    for batch in register.batches(&rebuilt, 2 * pages) {
        let names = |key| ["ended", "missed"].map(|kind| format!("{prefix}:{kind}:{key}"));
        let mut pipe = pipe();
        for name in batch.iter().filter(|(_, log)| is_short(log)).flat_map(|(key, _)| names(**key))
        {
            pipe.hgetall(name);
        }
        let answers =
            if pipe.is_empty() { Vec::new() } else { register.query::<Vec<Value>>(&pipe).await? };

        let mut answers = answers.chunks(2);
        for (key, began) in batch {
            let replies = if is_short(began)
                && let Some(both_hashes) = answers.next()
            {
                register.read(&Value::Array(both_hashes.to_vec()))?
            } else {
                let [ended, missed] = names(**key);
                let ops = began.iter().map(|&[op, _, _]| op);
                let epochs = began.iter().map(|&[_, epoch, _]| epoch);
                (
                    ledger::fields(&register, &ended, ops).await?,
                    ledger::fields(&register, &missed, epochs).await?,
                )
            };
            entries.push(entry(**key, began, &replies));
        }
    }
    Ok(entries)
}

/// Joins the start of each rebuild of the value `key` with its end and the misses of its epoch.
fn entry(key: u32, began: &[[u64; 3]], (ended, missed): &Replies) -> CacheEntry {
    let rebuild = |&[op, epoch, began]: &[u64; 3]| {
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
