//! The watchdog's batch renewal scripts and their arguments.

use std::rc::Rc;

use super::names;
use crate::redis::client::script::Script;

/// Renews each lock that its owner still holds, and returns 1 (renewed) or 0 (lost) for each. A key
/// that is no longer a hash counts as lost, and does not abort the batch.
const RENEW: &str = "local renewed = {} \
     for i, key in ipairs(KEYS) do \
     if redis.pcall('HEXISTS', key, ARGV[i + 1]) == 1 then \
     redis.call('PEXPIRE', key, ARGV[1]) renewed[i] = 1 else renewed[i] = 0 end end \
     return renewed";

/// Renews each lock that one of the given readers still holds, and their hold keys (one key per
/// read acquisition). Returns 1 or 0 for each lock. `KEYS` pairs each lock with the prefix of its
/// hold keys. `ARGV` has the TTL, then the number of readers and their names for each lock.
const RENEW_READERS: &str = "local renewed, place = {}, 2 \
     for i = 1, #KEYS, 2 do \
     local last, ours = place + tonumber(ARGV[place]), 0 \
     for reader = place + 1, last do \
     local holds = redis.pcall('HGET', KEYS[i], ARGV[reader]) \
     if type(holds) == 'string' then ours = 1 \
     for hold = tonumber(holds), 1, -1 do \
     redis.call('PEXPIRE', KEYS[i + 1] .. ':' .. ARGV[reader] .. ':rwlock_timeout:' .. hold, ARGV[1]) \
     end end end \
     if ours == 1 then redis.call('PEXPIRE', KEYS[i], ARGV[1]) end \
     table.insert(renewed, ours) \
     place = last + 1 end \
     return renewed";

/// Whose holds a watchdog renews.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Renewal {
    /// Exclusive holders.
    Owners,
    /// Shared holders.
    Readers,
}

/// A lock to renew, and its holders.
#[derive(Clone)]
pub(crate) struct Due {
    pub(crate) key: Rc<str>,
    /// The exclusive owner, or all readers.
    pub(crate) owners: Vec<Rc<str>>,
}

impl Renewal {
    /// The renewal script.
    pub(crate) fn script(self) -> Script {
        Script::new(match self {
            Self::Owners => RENEW,
            Self::Readers => RENEW_READERS,
        })
    }

    /// The keys of the script for a batch.
    pub(crate) fn keys(self, batch: &[Due]) -> Vec<String> {
        let names = batch.iter().flat_map(|due| match self {
            Self::Owners => vec![due.key.to_string()],
            Self::Readers => vec![due.key.to_string(), names::slot(&due.key)],
        });
        names.collect()
    }

    /// The script's arguments for a batch, without the leading TTL.
    pub(crate) fn arguments(self, batch: &[Due]) -> Vec<String> {
        let named = |owner: &Rc<str>| owner.to_string();
        let arguments = batch.iter().flat_map(|due| match self {
            Self::Owners => due.owners.iter().map(named).collect::<Vec<_>>(),
            Self::Readers => {
                let count = due.owners.len().to_string();
                std::iter::once(count).chain(due.owners.iter().map(named)).collect()
            }
        });
        arguments.collect()
    }
}
