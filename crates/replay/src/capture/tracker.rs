//! Follows who holds each key of one node, and so which tries were denied.

use std::collections::VecDeque;

use history::arrivals::profile::ReleaseBy;

use crate::capture::families::Shapes;
use crate::capture::hold::Hold;
use crate::capture::late_holders::Unsettled;
use crate::capture::request::{Fate, Request, between};
use crate::capture::steps::{Action, Extension, Reply, Step};
use crate::rows::{FastMap, digest};

/// Keys are forgotten when there are this many. Markers would otherwise fill the memory.
const FOLLOWED_MAX: usize = if cfg!(test) { 2_000 } else { 100_000 };
/// The most holders of one key that are followed beyond their lease, and the most denied tries.
const OWNERS_MAX: usize = 64;
/// A client that reads a key before it writes or deletes it does both within this time.
const CHECK_US: i64 = 5_000;
/// Room is made for this many tries at a time, because doubling it could take a gigabyte.
const TRIES_STEP: usize = 1 << 18;

#[derive(Default)]
struct Key {
    id: u64,
    shape: u16,
    holder: Option<Hold>,
    /// The holders whose lease has ended, and who may still release.
    late: Vec<Hold>,
    unsettled: Unsettled,
    /// The owner and the index of its last denied tries.
    denied: VecDeque<(u64, usize)>,
    /// Whether a release has shown its state.
    is_known: bool,
    /// When it last became free.
    freed_us: i64,
    /// When a client last read it by itself.
    read_us: i64,
    used_us: i64,
}

pub(super) struct Tracker<'t> {
    keys: FastMap<u64, Box<Key>>,
    node: u8,
    pub(super) tries: &'t mut Vec<Request>,
    shapes: &'t mut Shapes,
    /// The start of the capture.
    pub(super) first_us: i64,
}

impl<'t> Tracker<'t> {
    pub(super) fn new(node: u8, tries: &'t mut Vec<Request>, shapes: &'t mut Shapes) -> Self {
        Self { keys: FastMap::default(), node, tries, shapes, first_us: 0 }
    }

    /// Ends the holds of the keys that were last used by `used_us`, as they are at `now_us`.
    pub(super) fn forget(&mut self, used_us: i64, now_us: i64) {
        for (_, mut key) in self.keys.extract_if(|_, key| key.used_us <= used_us) {
            key.unsettled.settle(self.tries);
            for hold in key.late.iter().chain(&key.holder) {
                hold.abandon(self.tries, now_us);
            }
        }
    }

    pub(super) fn take(&mut self, step: &Step<'_>) {
        let id = step.key();
        let time_us = step.time_us();
        let Some(mut key) = self.keys.remove(&id).or_else(|| self.new_key(id, step)) else {
            return;
        };
        if let Some(hold) = key.holder.take_if(|hold| time_us >= hold.lease_end_us) {
            key.freed_us = hold.lease_end_us;
            key.late.push(hold);
            if hold.is_let_go || key.late.len() > OWNERS_MAX {
                let index = if hold.is_let_go { key.late.len() - 1 } else { 0 };
                key.late.remove(index).abandon(self.tries, time_us);
            }
        }

        let is_explained = self.explain(&mut key, step);
        self.shapes.habits(key.shape).note_call(step, is_explained);
        if key.late.is_empty() {
            key.unsettled.settle(self.tries);
        }
        key.used_us = time_us;
        self.keys.insert(id, key);

        if self.keys.len() >= FOLLOWED_MAX {
            let mut used: Vec<_> = self.keys.values().map(|key| key.used_us).collect();
            self.forget(*used.select_nth_unstable(FOLLOWED_MAX / 2).1, time_us);
        }
    }

    /// The state of a key that is not followed yet; `None` unless `step` shows that it may be a lock.
    fn new_key(&mut self, id: u64, step: &Step<'_>) -> Option<Box<Key>> {
        let is_lock = match step.action {
            Action::Release(reply) => reply != Reply::No && !step.values.is_empty(),
            action => matches!(action, Action::Try(..)),
        };
        is_lock
            .then(|| Box::new(Key { id, shape: self.shapes.of(id, step.name), ..Key::default() }))
    }

    /// Applies `step` to `key`, and returns whether a lock with one holder explains it.
    fn explain(&mut self, key: &mut Key, step: &Step<'_>) -> bool {
        let is_holder = |owner| match step.action {
            Action::Try(own, ..) => !own.is_empty() && digest(own) == owner,
            _ => step.names(owner),
        };
        let extension = match step.action {
            Action::Extend(extension) => Some(extension),
            Action::Try(_, _, extension) => extension,
            Action::Overwrite => Some(Extension::Renewal),
            _ => None,
        };
        if let Some((hold, extension)) = key.holder.as_mut().zip(extension)
            && (matches!(step.action, Action::Extend(_)) || is_holder(hold.owner))
        {
            if let Some(lease_ms) = step.lease_ms {
                let had_lease = hold.lease_ms.is_some();
                hold.set_lease(lease_ms, step.time_us());
                let habits = self.shapes.habits(key.shape);
                habits.renewals +=
                    u64::from(had_lease && !hold.is_let_go && extension == Extension::Renewal);
                habits.separate_leases += u64::from(!had_lease);
                habits.note_lease(step.lease_ms.filter(|_| !had_lease));
            }
            return true;
        }

        match (step.action, &mut key.holder) {
            (Action::Try(owner, reply, _), _) => return self.try_key(key, step, owner, reply),
            (Action::Blocked(owner), Some(_)) => return self.try_key(key, step, owner, Reply::No),
            (Action::Release(reply), _) => return self.release(key, step, reply),
            (Action::Delete, _) => self.delete(key, step),
            (Action::Check, holder) => {
                key.read_us = step.time_us();
                self.shapes.habits(key.shape).held_reads += u64::from(holder.is_some());
            }
            (Action::Watch, Some(hold)) => hold.watcher = Some(step.connection()),
            (Action::Overwrite | Action::Other, _) => return false,
            (Action::Extend(_) | Action::Watch | Action::Blocked(_), _) => {}
        }
        true
    }

    /// Adds a try for `key`, and returns its index.
    #[expect(clippy::cast_possible_truncation, reason = "it is a digest")]
    fn add(&mut self, key: &Key, step: &Step<'_>, owner: u64, fate: Fate) -> usize {
        if self.tries.len() == self.tries.capacity() {
            self.tries.reserve_exact(TRIES_STEP);
        }
        self.tries.push(Request {
            key: key.id,
            asked_us: step.time_us(),
            owner: owner as u32,
            wait_us: between(key.freed_us, step.time_us()),
            hold_us: 0,
            family: key.shape,
            node: self.node,
            fate,
        });
        self.tries.len() - 1
    }

    fn try_key(&mut self, key: &mut Key, step: &Step<'_>, owner: &[u8], reply: Reply) -> bool {
        self.shapes.habits(key.shape).note_owner(owner);
        self.shapes.habits(key.shape).has_nx |= reply == Reply::Unseen;
        let owner = digest(owner);
        let time_us = step.time_us();
        let index = self.add(key, step, owner, Fate::Denied);
        if reply == Reply::No || reply == Reply::Unseen && key.holder.is_some() {
            self.shapes.habits(key.shape).explain_read();
            key.denied.truncate(OWNERS_MAX);
            key.denied.push_front((owner, index));
            return true;
        }

        // An owner that asks again has ended its earlier hold, unless many share its value.
        let connection = step.connection();
        let habits = self.shapes.habits(key.shape);
        habits.shares_connections |=
            key.late.iter().any(|it| it.connection == connection && it.owner != owner);
        let is_own = |it: &mut Hold| {
            it.owner == owner && (it.connection == connection || !habits.shares_owners)
        };
        for hold in key.late.extract_if(.., is_own) {
            hold.abandon(self.tries, time_us);
        }

        let elapsed_ms = (time_us - self.first_us) / 1_000;
        let is_known = key.is_known || step.lease_ms.is_some_and(|it| it < elapsed_ms);
        let mut hold = Hold::new(index, owner, connection);
        hold.is_doubtful = reply == Reply::Unseen && !is_known;
        habits.note_lease(step.lease_ms);
        habits.looks += u64::from(key.read_us > key.freed_us && time_us - key.read_us <= CHECK_US);
        if let Some(lease_ms) = step.lease_ms {
            hold.set_lease(lease_ms, time_us);
        }
        Self::replace_holder(key, hold, time_us)
    }

    /// Gives `key` to `hold`, and returns whether it was free.
    fn replace_holder(key: &mut Key, hold: Hold, time_us: i64) -> bool {
        let lost = key.holder.replace(hold);
        key.late.extend(lost.map(|lost| Hold { lease_end_us: time_us, ..lost }));
        key.late.drain(..key.late.len().saturating_sub(OWNERS_MAX + 1));
        lost.is_none()
    }

    fn release(&mut self, key: &mut Key, step: &Step<'_>, reply: Reply) -> bool {
        let time_us = step.time_us();
        let is_own = key.holder.is_some_and(|hold| step.names(hold.owner));
        if !is_own && let Some(late) = key.late.iter().position(|it| step.names(it.owner)) {
            key.late.remove(late).release(self.tries, time_us);
            return true;
        }

        let denied = || key.denied.iter().copied().find(|(owner, _)| step.names(*owner));
        let denied = if is_own { None } else { denied() };
        let is_doubtful = key.holder.is_some_and(|hold| hold.is_doubtful);
        if reply == Reply::No || reply == Reply::Unseen && !is_own && !is_doubtful {
            if key.holder.is_none() && !key.is_known && reply == Reply::Unseen {
                self.end_hold(key, step);
            }
            // A stranger's script that finds the key held may be a try of a kind that is not known.
            return is_own || denied.is_some() || key.holder.is_none() || !step.call.is_script();
        }
        if reply == Reply::Unseen && denied.is_some() {
            return true;
        }

        self.shapes.habits(key.shape).note_release(ReleaseBy::AtomicCheck);
        if !is_own && is_doubtful {
            // The key had a holder from before the capture, so the first try stays denied.
            key.denied.extend(key.holder.take().map(|hold| (hold.owner, hold.index)));
        }
        let is_expected = denied.is_none() || !key.is_known;
        if let Some((owner, index)) = denied {
            // An owner that deletes the key has got it with its last try.
            key.denied.retain(|it| it.0 != owner);
            Self::replace_holder(key, Hold::new(index, owner, step.connection()), time_us);
        }
        let is_expected = is_expected && (key.holder.is_some() || !key.is_known);
        self.end_hold(key, step);
        is_expected
    }

    fn delete(&mut self, key: &mut Key, step: &Step<'_>) {
        // Only its connection tells a late holder from the current one, whose key it deletes.
        let connection = step.connection();
        let time_us = step.time_us();
        let is_own = |hold: &Hold| hold.connection == connection;
        let was_checked = key.holder.is_some() && time_us - key.read_us <= CHECK_US;
        let late = match &key.holder {
            Some(holder) if was_checked || is_own(holder) => None,
            Some(_) => key.late.iter().position(is_own),
            None => key.late.iter().position(is_own).or(key.late.len().checked_sub(1)),
        };

        let habits = self.shapes.habits(key.shape);
        if let Some(late) = late {
            let late = key.late.remove(late);
            let is_named = is_own(&late) && !habits.shares_connections;
            let released_us = if is_named { time_us } else { key.unsettled.shift(&late, time_us) };
            late.release(self.tries, released_us);
            key.late.extend(key.holder.take());
        } else if let Some(holder) = key.holder {
            habits.note_release(match holder.watcher {
                Some(watcher) if watcher == connection => ReleaseBy::AtomicCheck,
                _ if was_checked => ReleaseBy::ReadThenDelete,
                _ => ReleaseBy::Delete,
            });
            habits.shares_connections |= !is_own(&holder);
            key.is_known = true;
            if !was_checked && !key.late.is_empty() {
                key.holder = None;
                key.unsettled.add(holder, time_us, self.tries);
            }
            self.end_hold(key, step);
        }
    }

    /// Notes that the key was deleted.
    fn end_hold(&mut self, key: &mut Key, step: &Step<'_>) {
        match key.holder.take() {
            Some(hold) => hold.release(self.tries, step.time_us()),
            None if !key.is_known => drop(self.add(key, step, 0, Fate::Earlier)),
            None => {}
        }
        if step.time_us() - std::mem::take(&mut key.read_us) <= CHECK_US {
            self.shapes.habits(key.shape).explain_read();
        }
        key.is_known = true;
        key.freed_us = step.time_us();
    }
}
