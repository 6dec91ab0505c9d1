//! What the commands of Redis do to their keys.

use crate::capture::line::{Words, number};

/// No command has a longer name.
const NAME_MAX: usize = 24;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Effect<'l> {
    /// Writes a value, a field or a member, perhaps with a lease in milliseconds.
    Put(&'l [u8], Condition, Option<i64>),
    /// Counts a field up or down.
    Count(&'l [u8], bool),
    Expire(i64),
    /// Deletes it, perhaps only if it has this value, field or member.
    Delete(Option<&'l [u8]>),
    /// Reads it, or this field.
    Read(Option<&'l [u8]>),
    Watch,
    Other,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Condition {
    Always,
    IfAbsent,
}

/// Whether the command `name` runs a script.
pub(super) fn is_script(name: &[u8]) -> bool {
    let begins_with = |start: &[u8]| name.get(..4).is_some_and(|it| it.eq_ignore_ascii_case(start));
    begins_with(b"eval") || begins_with(b"fcal")
}

/// Passes each key of the command in `words` to `take`, with the effect on it. `now_ms` converts a
/// moment of expiry to a lease.
pub(super) fn effects<'l>(
    mut words: Words<'l>,
    now_ms: i64,
    mut take: impl FnMut(&'l [u8], Effect<'l>),
) {
    let mut buffer = [0; NAME_MAX];
    let Some(name) = words.next().and_then(|name| lowered(name, &mut buffer)) else { return };
    match name {
        b"del" | b"unlink" => words.for_each(|key| take(key, Effect::Delete(None))),
        b"mget" | b"exists" => words.for_each(|key| take(key, Effect::Read(None))),
        b"watch" => words.for_each(|key| take(key, Effect::Watch)),
        b"mset" | b"msetnx" => {
            while let Some((key, value)) = words.next().zip(words.next()) {
                take(key, Effect::Put(value, condition(name), None));
            }
        }
        // A channel may have the name of a key.
        _ if name.ends_with(b"publish") || name.ends_with(b"subscribe") => {}
        _ => {
            if let Some(key) = words.next() {
                take(key, effect(name, words, now_ms).unwrap_or(Effect::Other));
            }
        }
    }
}

/// The effect of a command with one key, which precedes `words`.
fn effect<'l>(name: &[u8], mut words: Words<'l>, now_ms: i64) -> Option<Effect<'l>> {
    Some(match name {
        b"set" => set(words, now_ms)?,
        b"setnx" | b"getset" => Effect::Put(words.next()?, condition(name), None),
        b"setex" | b"psetex" => {
            let lease_ms = lease_ms(name, words.next()?, now_ms);
            Effect::Put(words.next()?, Condition::Always, lease_ms)
        }
        // The owner may be a field or a value, and is longer than a count or a label.
        b"hset" | b"hmset" | b"hsetnx" | b"sadd" | b"zadd" => {
            Effect::Put(words.max_by_key(|word| word.len())?, condition(name), None)
        }
        b"hincrby" => Effect::Count(words.next()?, !words.next()?.starts_with(b"-")),
        b"expire" | b"pexpire" | b"expireat" | b"pexpireat" => {
            match lease_ms(name, words.next()?, now_ms) {
                Some(lease_ms @ 1..) => Effect::Expire(lease_ms),
                _ => Effect::Delete(None),
            }
        }
        b"getdel" | b"delifeq" | b"cad" | b"hdel" | b"srem" | b"zrem" => {
            Effect::Delete(words.next())
        }
        b"delex" => Effect::Delete(words.nth(1)),
        b"hexists" | b"hget" | b"sismember" | b"zscore" | b"zrank" => Effect::Read(words.next()),
        b"get" | b"getrange" | b"strlen" | b"ttl" | b"pttl" | b"type" | b"hmget" | b"hgetall"
        | b"hkeys" | b"hvals" | b"hlen" | b"scard" | b"smembers" | b"zcard" | b"zcount"
        | b"zrange" | b"zrangebyscore" => Effect::Read(None),
        _ => return None,
    })
}

fn condition(name: &[u8]) -> Condition {
    if name.ends_with(b"nx") { Condition::IfAbsent } else { Condition::Always }
}

fn set(mut words: Words<'_>, now_ms: i64) -> Option<Effect<'_>> {
    let value = words.next()?;
    let mut condition = Condition::Always;
    let mut lease = None;
    let mut is_if_present = false;

    while let Some(option) = words.next() {
        match lowered(option, &mut [0; NAME_MAX]) {
            Some(b"nx") => condition = Condition::IfAbsent,
            Some(b"xx" | b"ifeq") => is_if_present = true,
            Some(unit @ (b"ex" | b"px" | b"exat" | b"pxat")) => {
                lease = lease_ms(unit, words.next()?, now_ms);
            }
            _ => {}
        }
    }
    if is_if_present {
        lease.map(Effect::Expire)
    } else {
        Some(Effect::Put(value, condition, lease))
    }
}

/// The lease that `amount` gives after a command or an option, whose name tells the `unit`.
fn lease_ms(unit: &[u8], amount: &[u8], now_ms: i64) -> Option<i64> {
    let amount_ms = number(amount)?.saturating_mul(if unit.starts_with(b"p") { 1 } else { 1_000 });
    Some(if unit.ends_with(b"at") { (amount_ms - now_ms).max(0) } else { amount_ms })
}

fn lowered<'b>(word: &[u8], buffer: &'b mut [u8; NAME_MAX]) -> Option<&'b [u8]> {
    let lowered = buffer.get_mut(..word.len())?;
    lowered.copy_from_slice(word);
    lowered.make_ascii_lowercase();
    Some(lowered)
}
