//! The commands that locks use, without their values.

use crate::capture::line::{Words, number};
use crate::rows::digest;

const UUID_LENGTH: usize = 36;
/// The lengths of a value that can be unique, and is not yet a document.
const TOKEN_LENGTHS: std::ops::RangeInclusive<usize> = 16..=128;
/// The longest name of a command that is followed.
const NAME_MAX: usize = 12;

/// The channel and the queue of a Redisson lock have its name after these.
const CHANNEL: &[u8] = b"redisson_lock__channel:";
const QUEUE: &[u8] = b"redisson_lock_queue:";

/// The value that names the holder of a lock.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Owner {
    pub(super) id: u64,
    /// The client of Redisson or the registry of Spring, if its form has one.
    pub(super) process: u64,
    pub(super) form: Form,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Form {
    /// `UUID:THREAD`, as Redisson writes it.
    Thread,
    Uuid,
    Token,
    /// A value such as `1`, which many clients may use.
    Other,
}

impl Owner {
    pub(super) fn of(word: &[u8]) -> Self {
        let is_uuid = |it: &[u8]| [8, 13, 18, 23].iter().all(|at| it[*at] == b'-');
        let id = digest(word);
        let (form, process) = match word.split_at_checked(UUID_LENGTH) {
            Some((uuid, [])) if is_uuid(uuid) => (Form::Uuid, id),
            Some((uuid, [b':', thread @ ..])) if is_uuid(uuid) && number(thread).is_some() => {
                (Form::Thread, digest(uuid))
            }
            _ if TOKEN_LENGTHS.contains(&word.len()) => (Form::Token, 0),
            _ => (Form::Other, 0),
        };
        Self { id, process, form }
    }
}

/// What a command does to its key.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Effect {
    SetIfAbsent(Owner, Option<i64>),
    /// Sets a value with a lease, in milliseconds.
    Set(Owner, i64),
    Expire(i64),
    /// Deletes it, perhaps only if it has this value.
    Delete(Option<Owner>),
    Read,
    ReadTtl,
    /// Asks whether this thread holds a Redisson lock.
    AskOwner(Owner),
    /// Counts a hold of this thread.
    CountUp(Owner),
    CountDown(Owner),
    /// Reads the queue of a fair lock.
    ReadQueue,
    LeaveQueue(Owner),
    /// Reads whether a read-write lock is held for reading.
    ReadMode,
    Subscribe,
    Unsubscribe,
}

/// What a line does.
pub(super) enum Command<'l> {
    /// Runs a script, whose text or name is the next word.
    Script,
    /// Has an effect on the key in this word.
    OnKey(&'l [u8], Effect),
}

impl<'l> Command<'l> {
    /// Reads the command at the start of `words`; `None` if no lock uses it. `now_ms` converts a
    /// moment of expiry to a lease.
    pub(super) fn read(words: &mut Words<'l>, now_ms: i64) -> Option<Self> {
        let mut buffer = [0; NAME_MAX];
        let name = lowered(words.next()?, &mut buffer)?;
        if matches!(name, b"eval" | b"evalsha" | b"fcall") {
            return Some(Self::Script);
        }

        let key = words.next()?;
        let thread = |word| Some(Owner::of(word)).filter(|it| it.form == Form::Thread);
        let effect = match name {
            b"set" => set(words, now_ms)?,
            b"setnx" => Effect::SetIfAbsent(Owner::of(words.next()?), None),
            b"setex" | b"psetex" => {
                let unit_ms = if name == b"setex" { 1_000 } else { 1 };
                let lease_ms = number(words.next()?)?.saturating_mul(unit_ms);
                Effect::Set(Owner::of(words.next()?), lease_ms)
            }
            b"expire" => Effect::Expire(lease_ms(b"ex", words.next()?, now_ms)?),
            b"pexpire" => Effect::Expire(lease_ms(b"px", words.next()?, now_ms)?),
            b"expireat" => Effect::Expire(lease_ms(b"exat", words.next()?, now_ms)?),
            b"pexpireat" => Effect::Expire(lease_ms(b"pxat", words.next()?, now_ms)?),
            b"del" | b"unlink" | b"getdel" => Effect::Delete(None),
            b"delex" => Effect::Delete(words.nth(1).map(Owner::of)),
            b"delifeq" | b"cad" => Effect::Delete(Some(Owner::of(words.next()?))),
            b"get" | b"exists" => Effect::Read,
            b"pttl" => Effect::ReadTtl,
            b"hexists" => Effect::AskOwner(thread(words.next()?)?),
            b"hincrby" | b"hset" => match (thread(words.next()?)?, words.next()?) {
                (owner, b"1") => Effect::CountUp(owner),
                (owner, b"-1") => Effect::CountDown(owner),
                _ => return None,
            },
            b"hget" if words.next()? == b"mode" => Effect::ReadMode,
            _ => return Self::of_waiter(name, key, words),
        };
        Some(Self::OnKey(key, effect))
    }

    /// A command on the channel or the queue of a Redisson lock, as one on that lock.
    fn of_waiter(name: &[u8], key: &'l [u8], words: &mut Words<'l>) -> Option<Self> {
        let (prefix, effect) = match name {
            b"subscribe" | b"ssubscribe" => (CHANNEL, Effect::Subscribe),
            b"unsubscribe" | b"sunsubscribe" => (CHANNEL, Effect::Unsubscribe),
            b"lindex" => (QUEUE, Effect::ReadQueue),
            b"lrem" => (QUEUE, Effect::LeaveQueue(Owner::of(words.nth(1)?))),
            _ => return None,
        };

        // A name without a hash tag becomes one.
        let lock = match key.strip_prefix(prefix)? {
            [b'{', lock @ .., b'}'] | lock => lock,
        };
        Some(Self::OnKey(lock, effect))
    }
}

/// Whether `key` is the channel of a Redisson lock, which only the script of a release names.
pub(super) fn is_channel(key: &[u8]) -> bool {
    key.starts_with(CHANNEL)
}

fn set(words: &mut Words<'_>, now_ms: i64) -> Option<Effect> {
    let value = words.next()?;
    let mut is_if_absent = false;
    let mut is_if_present = false;
    let mut lease = None;

    while let Some(option) = words.next() {
        match lowered(option, &mut [0; NAME_MAX]) {
            Some(b"nx") => is_if_absent = true,
            Some(b"xx" | b"ifeq") => is_if_present = true,
            Some(unit @ (b"ex" | b"px" | b"exat" | b"pxat")) => {
                lease = lease_ms(unit, words.next()?, now_ms);
            }
            _ => {}
        }
    }

    Some(match lease {
        _ if is_if_absent => Effect::SetIfAbsent(Owner::of(value), lease),
        Some(lease_ms) if is_if_present => Effect::Expire(lease_ms),
        _ => Effect::Set(Owner::of(value), lease?),
    })
}

/// The lease that `amount` gives after an option of `SET`, which is its `unit`.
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
