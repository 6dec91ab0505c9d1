//! Tells from commands what a client did with a lock.
//!
//! A script is judged by the commands that it ran, not by its text: a capture often has only its
//! digest, and every release of a library has another.

use std::collections::HashMap;
use std::ops::Range;

use history::arrivals::profile::Client;

use crate::capture::command::{Command, Effect, Form, Owner, is_channel};
use crate::capture::line::{Line, Words, number};
use crate::rows::digest;

/// The most commands of a script that are followed.
const COMMANDS_MAX: usize = 1_024;
/// An owner is among the first of this many arguments.
const ARGUMENTS_MAX: usize = 4;
/// The most scripts that are remembered. Some clients write their values into the text.
const SCRIPTS_MAX: usize = 1_024;
/// A check and the write that depends on it are at most this many commands apart.
const NEARBY: usize = 8;

/// One thing that a client did with a key.
pub(super) struct Step<'s> {
    pub(super) time_us: i64,
    /// The digest of the database and the name.
    pub(super) key: u64,
    /// The name, still escaped.
    pub(super) name: &'s [u8],
    /// The digest of the connection.
    pub(super) connection: u64,
    pub(super) action: Action<'s>,
}

#[derive(Clone, Copy)]
pub(super) enum Action<'s> {
    Try(Attempt),
    /// Sets the lease as part of another action.
    Lease(i64),
    /// Sets the lease, and does nothing else.
    Renew(i64),
    /// Reads the key, as a client does to compare its value before a plain release.
    Check,
    /// Deletes the key, whoever holds it.
    Delete,
    /// Deletes the key if one of these owners holds it.
    Release(&'s [Owner], Reply),
    GiveUp(Owner),
    /// Adds this many subscribers to its channel.
    Subscribe(i32),
}

/// One try to acquire a lock.
#[derive(Clone, Copy)]
pub(super) struct Attempt {
    pub(super) owner: Owner,
    pub(super) client: Client,
    pub(super) lease_ms: Option<i64>,
    pub(super) reply: Reply,
}

/// What the commands of a script show of its reply.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Reply {
    Yes,
    No,
    Unseen,
}

/// The call of a script.
#[derive(Default)]
struct Call {
    script: u64,
    connection: u64,
    arguments: Vec<Owner>,
    names_channel: bool,
}

/// A command that a script ran.
struct Ran {
    time_us: i64,
    key: u64,
    name: Range<usize>,
    effect: Effect,
}

/// The script that is running on a node, and what is known about its scripts.
#[derive(Default)]
pub(super) struct Steps {
    call: Call,
    has_call: bool,
    ran: Vec<Ran>,
    names: Vec<u8>,
    /// For each script that has acquired a lock, the argument with the owner.
    acquiring: HashMap<u64, (usize, Client)>,
    /// Whether a client's command has been seen, so that no script can be cut any more.
    has_begun: bool,
    /// Whether a script follows its commands, as some releases of Redis 6.2 show it.
    is_reversed: bool,
    /// The scripts of read-write locks.
    pub(super) unsupported: u64,
}

type Sink<'f> = dyn FnMut(Step<'_>) + 'f;

impl Steps {
    /// Reads `line`, and passes the steps that it completes to `take`.
    pub(super) fn add(&mut self, line: &Line<'_>, take: &mut Sink<'_>) {
        let Line { time_us, database, .. } = *line;
        let mut words = line.words.clone();
        let command = Command::read(&mut words, time_us / 1_000);
        let key_of = |name| digest(name) ^ number(database).unwrap_or(0).cast_unsigned();

        let Some(connection) = line.connection else {
            self.is_reversed |= self.has_begun && !self.has_call;
            if let Some(Command::OnKey(name, effect)) = command
                && self.ran.len() < COMMANDS_MAX
            {
                let range = self.names.len()..self.names.len() + name.len();
                self.names.extend_from_slice(name);
                self.ran.push(Ran { time_us, key: key_of(name), name: range, effect });
            }
            return;
        };
        self.has_begun = true;

        if self.is_reversed && matches!(command, Some(Command::Script)) {
            self.begin_script(words, connection);
            return self.end_script(take);
        }
        self.end_script(take);
        match command {
            Some(Command::Script) => self.begin_script(words, connection),
            Some(Command::OnKey(name, effect)) => {
                let connection = digest(connection);
                let mut take = |name, action: Action<'_>| {
                    take(Step { time_us, key: key_of(name), name, connection, action });
                };
                sent(effect, &mut |action| take(name, action));
                if effect == Effect::Delete(None) {
                    words.for_each(|further| take(further, Action::Delete));
                }
            }
            None => {}
        }
    }

    fn begin_script(&mut self, mut words: Words<'_>, connection: &[u8]) {
        let Call { script, connection: own, arguments, names_channel } = &mut self.call;
        *script = digest(words.next().unwrap_or_default());
        *own = digest(connection);
        let keys = words.next().and_then(number).and_then(|it| it.try_into().ok()).unwrap_or(0);
        *names_channel = words.by_ref().take(keys).filter(|key| is_channel(key)).count() > 0;
        arguments.clear();
        arguments.extend(words.take(ARGUMENTS_MAX).map(Owner::of));
        self.has_call = true;
    }

    /// Passes the steps of the running script to `take`, if there is one.
    pub(super) fn end_script(&mut self, take: &mut Sink<'_>) {
        if self.ran.iter().any(|it| it.effect == Effect::ReadMode) {
            self.unsupported +=
                u64::from(self.call.arguments.iter().any(|it| it.form != Form::Other));
        } else if self.has_call {
            self.explain_script(take);
        }
        self.has_call = false;
        self.ran.clear();
        self.names.clear();
    }

    fn explain_script(&mut self, take: &mut Sink<'_>) {
        let Self { call, ran, names, acquiring, .. } = self;
        let script = Script { call, ran, learnt: acquiring.get(&call.script).copied() };

        for (index, Ran { time_us, key, name, .. }) in ran.iter().enumerate() {
            script.explain(index, &mut |action| {
                if let Action::Try(Attempt { owner, client, reply: Reply::Yes, .. }) = action
                    && let Some(position) = call.arguments.iter().position(|it| *it == owner)
                    && acquiring.len() < SCRIPTS_MAX
                {
                    acquiring.insert(call.script, (position, client));
                }
                let name = &names[name.clone()];
                take(Step {
                    time_us: *time_us,
                    key: *key,
                    name,
                    connection: call.connection,
                    action,
                });
            });
        }
    }
}

/// Passes the action of a command that a client sent by itself to `take`.
fn sent(effect: Effect, take: &mut dyn FnMut(Action<'_>)) {
    match effect {
        Effect::SetIfAbsent(owner, lease_ms) => {
            take(Action::Try(Attempt {
                owner,
                client: Client::SetNx,
                lease_ms,
                reply: Reply::Unseen,
            }));
        }
        Effect::Expire(lease_ms) => take(Action::Renew(lease_ms)),
        Effect::Delete(None) => take(Action::Delete),
        Effect::Delete(Some(owner)) => take(Action::Release(&[owner], Reply::Unseen)),
        Effect::Read => take(Action::Check),
        // A late holder that asks `isHeldByCurrentThread` sends no release.
        Effect::AskOwner(owner) => take(Action::Release(&[owner], Reply::No)),
        Effect::Subscribe => take(Action::Subscribe(1)),
        Effect::Unsubscribe => take(Action::Subscribe(-1)),
        _ => {}
    }
}

/// A script that has ended.
struct Script<'s> {
    call: &'s Call,
    ran: &'s [Ran],
    /// The argument with the owner, if it has acquired a lock before.
    learnt: Option<(usize, Client)>,
}

impl Script<'_> {
    /// Passes the action of its command `index` to `take`, if that has one.
    fn explain(&self, index: usize, take: &mut dyn FnMut(Action<'_>)) {
        let arguments = &self.call.arguments[..];
        let key = self.ran[index].key;
        let of_key = |it: &Ran| (it.key == key).then_some(it.effect);
        let earlier = || self.ran[..index].iter().rev().take(NEARBY).filter_map(of_key);
        let later = || self.ran[index + 1..].iter().take(NEARBY).filter_map(of_key);
        let was_read = || earlier().any(|it| it == Effect::Read);
        let try_with = |owner, client, lease_ms, reply| {
            Action::Try(Attempt { owner, client, lease_ms, reply })
        };

        match self.ran[index].effect {
            Effect::Set(owner, lease_ms)
                if was_read() && owner.form != Form::Other && arguments.contains(&owner) =>
            {
                take(try_with(owner, self.setter(owner), Some(lease_ms), Reply::Yes));
            }
            Effect::CountUp(owner) if !earlier().any(|it| it == Effect::AskOwner(owner)) => {
                take(try_with(owner, self.redisson(), None, Reply::Yes));
            }
            Effect::Expire(lease_ms) if earlier().any(is_write) => take(Action::Lease(lease_ms)),
            Effect::Delete(_) => match earlier().next() {
                Some(Effect::CountDown(owner)) => take(Action::Release(&[owner], Reply::Yes)),
                _ if was_read() && !arguments.is_empty() => {
                    take(Action::Release(arguments, Reply::Yes));
                }
                _ => take(Action::Delete),
            },
            Effect::LeaveQueue(owner) => take(Action::GiveUp(owner)),
            Effect::AskOwner(_) | Effect::Read if later().any(is_write) => {}
            Effect::AskOwner(owner) => {
                let is_try = later().any(|it| it == Effect::ReadTtl)
                    || self.redisson() == Client::RedissonFair && !self.call.names_channel;
                if is_try {
                    take(try_with(owner, self.redisson(), None, Reply::No));
                } else {
                    take(Action::Release(&[owner], Reply::No));
                }
            }
            Effect::Read if later().any(|it| matches!(it, Effect::AskOwner(_))) => {}
            // The script of a lock may read other keys, such as its queue.
            Effect::Read if self.ran[0].key != key && self.learnt.is_some() => {}
            Effect::Read => match self.learnt.and_then(|(at, it)| Some((arguments.get(at)?, it))) {
                Some((owner, client)) if !was_read() => {
                    take(try_with(*owner, client, None, Reply::No));
                }
                Some(_) => {}
                None => take(Action::Release(arguments, Reply::No)),
            },
            effect => sent(effect, take),
        }
    }

    fn redisson(&self) -> Client {
        let is_fair = self.ran.iter().any(|it| it.effect == Effect::ReadQueue);
        if is_fair { Client::RedissonFair } else { Client::Redisson }
    }

    /// The client whose script checks a key and then sets it to `owner`.
    fn setter(&self, owner: Owner) -> Client {
        let is_spring = matches!(self.call.arguments[..], [first, _] if first == owner)
            && owner.form == Form::Uuid
            && self.ran.len() == 2;
        if is_spring { Client::Spring } else { Client::SetNx }
    }
}

const fn is_write(effect: Effect) -> bool {
    matches!(
        effect,
        Effect::SetIfAbsent(..)
            | Effect::Set(..)
            | Effect::Expire(_)
            | Effect::Delete(_)
            | Effect::CountUp(_)
            | Effect::CountDown(_)
    )
}
