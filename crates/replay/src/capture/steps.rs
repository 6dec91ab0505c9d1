//! Tells from the effects of a call what a client did with each key.
//!
//! A call that writes a key only if it is absent, or a script that reads its first key and then writes it,
//! asks for a lock. A call of the same script that does not write that key was denied. The text of a script
//! is not read: a capture often has only its digest.

use history::arrivals::profile::Client;

use crate::capture::calls::Call;
use crate::capture::command::{Condition, Effect, effects};
use crate::capture::library;
use crate::capture::line::number;
use crate::rows::{FastMap, digest};

/// An owner is among the first of this many arguments.
const ARGUMENTS_MAX: usize = 16;
/// The most keys of a script that are followed.
const KEYS_MAX: usize = 256;
/// The most scripts that are remembered. Some clients write their values into the text.
const SCRIPTS_MAX: usize = 65_536;

/// What one call did with one key.
pub(super) struct Step<'s> {
    pub(super) call: &'s Call<'s>,
    /// The name of the key, still escaped.
    pub(super) name: &'s [u8],
    /// The values of the call, any of which may be an owner.
    pub(super) values: &'s [&'s [u8]],
    pub(super) lease_ms: Option<i64>,
    pub(super) client: Client,
    /// Whether it is the first key of its script, or one that the script takes in the same way.
    pub(super) is_subject: bool,
    pub(super) action: Action<'s>,
}

impl Step<'_> {
    pub(super) const fn time_us(&self) -> i64 {
        self.call.line.time_us
    }

    /// The digest of the database and the name.
    pub(super) fn key(&self) -> u64 {
        digest(self.name) ^ number(self.call.line.database).unwrap_or(0).cast_unsigned()
    }

    pub(super) fn connection(&self) -> u64 {
        digest(self.call.line.connection.unwrap_or_default())
    }

    pub(super) fn names(&self, owner: u64) -> bool {
        self.values.iter().any(|value| digest(value) == owner)
    }
}

#[derive(Clone, Copy)]
pub(super) enum Action<'s> {
    /// Asks for the lock for this owner. A holder that does so may go on as it says.
    Try(&'s [u8], Reply, Option<Extension>),
    /// Asks for several locks or none, for this owner, and finds one of them held.
    Blocked(&'s [u8]),
    /// Writes the key without a look at it.
    Overwrite,
    Extend(Extension),
    /// Deletes the key if the call names its owner.
    Release(Reply),
    /// Deletes the key, whoever holds it.
    Delete,
    /// Reads the key, as a client does to compare its value before a plain release.
    Check,
    Watch,
    Other,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Extension {
    Renewal,
    /// The holder enters the lock again, or leaves such an entry.
    Reentry,
}

/// What the commands of a script show of its reply.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Reply {
    Yes,
    No,
    Unseen,
}

/// The effects of one call on one key.
#[derive(Default)]
struct Usage<'l> {
    name: &'l [u8],
    was_read: bool,
    /// The last effect that wrote or deleted it, or else the last of any kind.
    effect: Option<Effect<'l>>,
    /// The longest value that was written, and whether it followed a look at the key.
    written: Option<(&'l [u8], bool)>,
    lease_ms: Option<i64>,
    has_expire: bool,
    has_count: bool,
}

impl<'l> Usage<'l> {
    fn add(&mut self, mut effect: Effect<'l>) {
        if let Effect::Count(field, is_up) = effect {
            self.has_count = true;
            effect = if is_up { Effect::Put(field, Condition::Always, None) } else { effect };
        }
        match effect {
            Effect::Put(value, condition, lease_ms) => {
                let (first, was_read) = self.written.unwrap_or((value, self.was_read));
                self.was_read |= condition == Condition::IfAbsent;
                let longest = std::cmp::max_by_key(value, first, |it| it.len());
                self.written = Some((longest, was_read || condition == Condition::IfAbsent));
                self.lease_ms = lease_ms.or(self.lease_ms);
            }
            Effect::Expire(lease_ms) => (self.lease_ms, self.has_expire) = (Some(lease_ms), true),
            Effect::Delete(_) => {}
            Effect::Count(..) | Effect::Read(_) | Effect::Watch | Effect::Other => {
                self.was_read = true;
            }
        }

        let is_write = |it| matches!(it, Effect::Put(..) | Effect::Delete(_));
        if is_write(effect) || !self.effect.is_some_and(is_write) {
            self.effect = Some(effect);
        }
    }

    /// The value of a write that depended on the state of the key.
    fn created(&self) -> Option<&'l [u8]> {
        let is_kept = matches!(self.effect, Some(Effect::Put(..)));
        self.written.filter(|(_, was_read)| *was_read && is_kept).map(|(value, _)| value)
    }

    /// Its action. `owner` is that of a script that has acquired the key, or may have.
    fn action(&self, owner: Option<&'l [u8]>, is_script: bool) -> Action<'l> {
        let extension = if self.has_count { Extension::Reentry } else { Extension::Renewal };
        match (self.effect, owner) {
            (Some(Effect::Put(value, Condition::IfAbsent, _)), _) => {
                Action::Try(value, Reply::Unseen, self.has_expire.then_some(extension))
            }
            (Some(Effect::Put(..)), Some(owner)) if self.created().is_some() => {
                let may_extend = self.has_count || self.lease_ms.is_some();
                Action::Try(owner, Reply::Yes, may_extend.then_some(extension))
            }
            (Some(Effect::Put(..)), _) => Action::Overwrite,
            (Some(Effect::Delete(_)), _) if self.was_read => Action::Release(Reply::Yes),
            (Some(Effect::Delete(Some(_))), _) => Action::Release(Reply::Unseen),
            (Some(Effect::Delete(None)), _) => Action::Delete,
            _ if self.has_expire || self.has_count && is_script => Action::Extend(extension),
            (_, Some(owner)) => Action::Try(owner, Reply::No, None),
            // A late holder that finds its key gone deletes nothing.
            (Some(Effect::Read(field)), _) if is_script || field.is_some() => {
                Action::Release(Reply::No)
            }
            (Some(Effect::Read(_)), _) => Action::Check,
            (Some(Effect::Watch), _) => Action::Watch,
            _ => Action::Other,
        }
    }
}

/// What is known about the scripts of a capture.
#[derive(Default)]
pub(super) struct Steps {
    /// For each script that has acquired a lock, the argument with the owner, and whether it ever took several.
    acquiring: FastMap<u64, (usize, bool)>,
    /// The scripts of read-write locks.
    pub(super) unsupported: u64,
}

impl Steps {
    /// Passes the steps of `call` to `take`.
    pub(super) fn add(&mut self, call: &Call<'_>, take: &mut impl FnMut(&Step<'_>)) {
        if call.is_script() {
            return self.add_script(call, take);
        }
        effects(call.line.words.clone(), call.line.time_us / 1_000, |name, effect| {
            let mut usage = Usage { name, ..Usage::default() };
            usage.add(effect);
            let value = match effect {
                Effect::Put(value, ..) => Some(value),
                Effect::Delete(value) | Effect::Read(value) => value,
                _ => None,
            };
            take(&Step {
                call,
                name,
                values: value.as_slice(),
                lease_ms: usage.lease_ms,
                client: Client::SetNx,
                is_subject: true,
                action: usage.action(None, false),
            });
        });
    }

    fn add_script(&mut self, call: &Call<'_>, take: &mut impl FnMut(&Step<'_>)) {
        let mut words = call.line.words.clone();
        let script = digest(words.nth(1).unwrap_or_default());
        let count = words.next().and_then(number).and_then(|it| it.try_into().ok()).unwrap_or(0);
        let keys: Vec<_> = words.by_ref().take(count).collect();
        let values: Vec<_> = words.take(ARGUMENTS_MAX).collect();

        let usages = usages(call);
        if library::is_read_write_lock(call) {
            return self.unsupported += 1;
        }
        let first = usages.iter().find(|it| Some(&it.name) == keys.first());
        let Some(subject) = first.or(usages.first().filter(|it| !keys.contains(&it.name))) else {
            return;
        };

        let created = subject.created();
        let is_taken = |usage: &Usage<'_>| created.is_some() && usage.created() == created;
        if let Some(created) = created
            && self.acquiring.len() < SCRIPTS_MAX
        {
            // The script may put the value together from several arguments.
            let is_part = |at: &usize| memchr::memmem::find(created, values[*at]).is_some();
            let longest = (0..values.len()).filter(is_part).max_by_key(|at| values[*at].len());
            let (owner, takes_several) = self.acquiring.entry(script).or_default();
            *owner = longest.unwrap_or(usize::MAX);
            *takes_several |= usages.iter().filter(|it| is_taken(it)).count() > 1;
        }
        let known = self.acquiring.get(&script);
        let owner = known.map(|(at, _)| values.get(*at).copied().unwrap_or_default());
        let is_blocked = created.is_none() && usages.len() > 1 && known.is_some_and(|it| it.1);

        let client = library::client(call, &keys, &values);
        for usage in &usages {
            // The other keys of a script keep its books, unless it takes them in the same way.
            let is_subject = usage.name == subject.name || is_blocked || is_taken(usage);
            let action = match usage.action(owner.filter(|_| is_subject), true) {
                Action::Try(owner, Reply::No, _) if is_blocked => Action::Blocked(owner),
                Action::Release(Reply::No) if !is_subject => Action::Check,
                action => action,
            };
            let Usage { name, lease_ms, .. } = *usage;
            take(&Step { call, name, values: &values, lease_ms, client, is_subject, action });
        }
    }
}

/// What the script in `call` did with each key.
fn usages<'c>(call: &Call<'c>) -> Vec<Usage<'c>> {
    let mut usages: Vec<Usage<'_>> = Vec::new();
    for words in call.commands() {
        effects(words, call.line.time_us / 1_000, |name, effect| {
            let index = usages.iter().position(|it| it.name == name).unwrap_or(usages.len());
            if index == usages.len() && index < KEYS_MAX {
                usages.push(Usage { name, ..Usage::default() });
            }
            if let Some(usage) = usages.get_mut(index) {
                usage.add(effect);
            }
        });
    }
    usages
}
