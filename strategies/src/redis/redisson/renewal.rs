//! The script by which a watchdog renews many locks, and what it is told of each.

use std::rc::Rc;

use super::names;
use crate::redis::client::script::Script;

/// Renews each lock that still has its owner: a list of 1 (renewed) and 0 (not ours any more). What is no hash any more is
/// not ours either, and no reason to leave out those after it.
const RENEW: &str = "local renewed = {} \
     for i, key in ipairs(KEYS) do \
     if redis.pcall('HEXISTS', key, ARGV[i + 1]) == 1 then \
     redis.call('PEXPIRE', key, ARGV[1]) renewed[i] = 1 else renewed[i] = 0 end end \
     return renewed";

/// Renews each lock that one of these readers still holds, and each of their holds: a list of 1 and 0 as before. After
/// the name of a lock comes what the names of its holds begin with; before its readers comes how many they are.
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
    /// Those of owners, each of whom has his lock alone.
    Owners,
    /// Those of readers, who share theirs.
    Readers,
}

/// A lock that is to be renewed, and who holds it.
#[derive(Clone)]
pub(crate) struct Due {
    pub(crate) key: Rc<str>,
    /// One, or all who share it.
    pub(crate) owners: Vec<Rc<str>>,
}

impl Renewal {
    /// The script.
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

    /// Its arguments, less the new time to live.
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
