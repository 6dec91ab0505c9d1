//! Follows who holds each key of one node, and who waits for it.

use std::collections::HashMap;

use crate::capture::command::{Form, Owner};
use crate::capture::families::Families;
use crate::capture::late_holders::Unsettled;
use crate::capture::ledger::{Hold, Ledger, STRANGER};
use crate::capture::request::{Fate, Request};
use crate::capture::steps::{Action, Attempt, Reply, Step};
use crate::capture::waiter::{Meaning, Signals, Waiter};

/// Keys and waiters are forgotten when there are this many. Markers would otherwise fill the memory.
const FOLLOWED_MAX: usize = if cfg!(test) { 2_000 } else { 200_000 };
/// The most holders of one key that are followed beyond their lease.
const LATE_MAX: usize = 64;
/// A client that compares the value deletes the key within this time of reading it.
const CHECK_US: i64 = 5_000;

#[derive(Default)]
struct Key {
    family: u16,
    holder: Option<Hold>,
    /// The holders whose lease has ended, and who may still release.
    late: Vec<Hold>,
    unsettled: Unsettled,
    /// Whether a release has shown its state.
    is_known: bool,
    used_us: i64,
    signals: Signals,
}

pub(super) struct Tracker<'t> {
    keys: HashMap<u64, Key>,
    /// By the digests of the key and the owner.
    waiters: HashMap<(u64, u64), Waiter>,
    ledger: Ledger<'t>,
    families: &'t mut Families,
    first_us: Option<i64>,
    now_us: i64,
    /// Whether no try is a retry.
    pub(super) counts_every_try: bool,
}

impl<'t> Tracker<'t> {
    pub(super) fn new(
        node: u8,
        requests: &'t mut Vec<Request>,
        families: &'t mut Families,
    ) -> Self {
        let ledger = Ledger { node, requests };
        Self {
            keys: HashMap::new(),
            waiters: HashMap::new(),
            ledger,
            families,
            first_us: None,
            now_us: 0,
            counts_every_try: false,
        }
    }

    /// The number of requests that have ended, on all nodes.
    pub(super) const fn requests(&self) -> usize {
        self.ledger.requests.len()
    }

    /// Notes that the capture has reached `time_us`.
    pub(super) fn advance(&mut self, time_us: i64) {
        self.first_us.get_or_insert(time_us);
        self.now_us = time_us;

        if self.keys.len() + self.waiters.len() >= FOLLOWED_MAX {
            let keys = self.keys.values().map(|key| key.used_us);
            let mut used: Vec<_> =
                keys.chain(self.waiters.values().map(|it| it.tried_us)).collect();
            self.forget(*used.select_nth_unstable(FOLLOWED_MAX / 2).1);
        }
    }

    pub(super) fn finish(mut self) {
        self.forget(i64::MAX);
    }

    /// Ends the requests of the keys and waiters that were last seen by `time_us`.
    fn forget(&mut self, time_us: i64) {
        for (who, waiter) in self.waiters.extract_if(|_, waiter| waiter.tried_us <= time_us) {
            self.ledger.deny(who, &waiter);
        }
        for (id, mut key) in self.keys.extract_if(|_, key| key.used_us <= time_us) {
            key.unsettled.settle(&mut self.ledger, id, key.family);
            for hold in key.late.iter().chain(&key.holder) {
                self.ledger.abandon(id, key.family, hold, self.now_us);
            }
        }
    }

    pub(super) fn take(&mut self, step: &Step<'_>) {
        let Some(mut key) = self.keys.remove(&step.key).or_else(|| self.new_key(step)) else {
            return;
        };
        if let Some(hold) = key.holder.take_if(|hold| step.time_us >= hold.lease_end_us) {
            if key.late.len() == LATE_MAX {
                self.ledger.abandon(step.key, key.family, &key.late.remove(0), step.time_us);
            }
            key.late.push(hold);
        }

        let habits = self.families.habits(key.family);
        match (step.action, &mut key.holder) {
            // Some clients extend a lease by setting their value again.
            (
                Action::Try(Attempt { owner, lease_ms: Some(lease_ms), reply: Reply::Yes, .. }),
                Some(hold),
            ) if hold.owner == owner.id => {
                habits.note_lease(lease_ms, true, true);
                hold.set_lease(lease_ms, step.time_us);
            }
            (Action::Try(attempt), _) => self.try_key(&mut key, step, attempt),
            (Action::Release(owners, reply), _) => self.release(&mut key, step, owners, reply),
            (Action::Delete, _) => self.delete(&mut key, step),
            (Action::Lease(lease_ms) | Action::Renew(lease_ms), Some(hold)) => {
                let is_alone = matches!(step.action, Action::Renew(_));
                habits.note_lease(lease_ms, is_alone, hold.lease_ms.is_some());
                hold.set_lease(lease_ms, step.time_us);
            }
            (Action::Check, Some(hold)) => hold.checked_us = step.time_us,
            (Action::Subscribe(count), _) => key.signals.subscribe(count),
            (Action::GiveUp(owner), _) => {
                if let Some(mut waiter) = self.waiters.remove(&(step.key, owner.id)) {
                    waiter.tried_us = step.time_us;
                    self.ledger.deny((step.key, owner.id), &waiter);
                }
            }
            (Action::Lease(_) | Action::Renew(_) | Action::Check, None) => {}
        }
        if key.late.is_empty() {
            key.unsettled.settle(&mut self.ledger, step.key, key.family);
        }
        key.used_us = step.time_us;
        self.keys.insert(step.key, key);
    }

    /// The state of a key that is not followed yet; `None` unless `step` shows that it is a lock.
    fn new_key(&mut self, step: &Step<'_>) -> Option<Key> {
        let is_lock = match step.action {
            Action::Try(_) => true,
            Action::Release(owners, reply) => {
                reply != Reply::No && owners.iter().any(|owner| owner.form != Form::Other)
            }
            _ => false,
        };
        let family = is_lock.then(|| self.families.of(step.name))??;
        Some(Key { family, ..Key::default() })
    }

    fn try_key(&mut self, key: &mut Key, step: &Step<'_>, attempt: Attempt) {
        let Attempt { owner, reply, .. } = attempt;
        let who = (step.key, owner.id);
        let time_us = step.time_us;

        let is_denied = reply == Reply::No || reply == Reply::Unseen && key.holder.is_some();
        self.families.habits(key.family).denials += u64::from(is_denied);
        if is_denied && self.counts_every_try {
            return self.ledger.deny(who, &Waiter::new(time_us, key.family));
        }

        if let Some(hold) = key.holder.filter(|hold| is_denied && hold.owner == owner.id) {
            if !hold.is_doubtful || owner.form == Form::Other {
                // The value of the holder names no other client, so only its time tells this try apart.
                let unnamed = (step.key, time_us.cast_unsigned());
                return self.ledger.deny(unnamed, &Waiter::new(time_us, key.family));
            }
            // Nobody asks for a lock that they have got, so its holder is from before the capture.
            self.retract(key, step);
            key.holder = Some(Hold { owner: STRANGER, ..hold });
        }

        let habits = self.families.habits(key.family);
        let earlier = self.waiters.remove(&who);
        let Meaning { current: mut waiter, ended } = match earlier {
            Some(waiter) => key.signals.explain(waiter, attempt, time_us, &mut habits.pairs),
            None => Meaning { current: Waiter::new(time_us, key.family), ended: None },
        };
        let last_try = earlier.filter(|_| ended.is_none()).map(|it| it.tried_us);
        let retry = last_try.map(|tried_us| key.signals.retry(tried_us, time_us));
        habits.note_try(attempt, retry);
        if let Some(ended) = ended {
            self.ledger.deny(who, &ended);
        }

        if is_denied {
            waiter.lease_end_us = key.holder.map_or(i64::MAX, |hold| hold.lease_end_us);
            self.waiters.insert(who, waiter);
            return;
        }

        self.acquire(key, step, attempt, &waiter);
    }

    fn acquire(&mut self, key: &mut Key, step: &Step<'_>, attempt: Attempt, waiter: &Waiter) {
        let Attempt { owner, lease_ms, reply, .. } = attempt;
        let time_us = step.time_us;

        // A thread that asks again has ended its earlier hold. Many may share a constant value.
        let is_same = |hold: &mut Hold| {
            hold.owner == owner.id
                && (owner.form != Form::Other || hold.connection == step.connection)
        };
        let is_pooled =
            key.late.iter().any(|it| it.connection == step.connection && it.owner != owner.id);
        self.families.habits(key.family).shares_connections |= is_pooled;
        for hold in key.late.extract_if(.., is_same) {
            self.ledger.abandon(step.key, key.family, &hold, time_us);
        }

        let elapsed_ms = (time_us - self.first_us.unwrap_or(time_us)) / 1_000;
        let is_known = key.is_known || lease_ms.is_some_and(|lease_ms| lease_ms < elapsed_ms);
        let mut hold = Hold::of(waiter, owner, step);
        hold.is_doubtful = reply == Reply::Unseen && !is_known;
        if let Some(lease_ms) = lease_ms {
            self.families.habits(key.family).note_lease(lease_ms, false, false);
            hold.set_lease(lease_ms, time_us);
        }
        if let Some(lost) = key.holder.replace(hold) {
            key.late.push(Hold { lease_end_us: time_us, ..lost });
        }
    }

    /// Makes the supposed holder of `key` a waiter, because its try was denied after all.
    fn retract(&mut self, key: &mut Key, step: &Step<'_>) {
        if let Some(hold) = key.holder.take().filter(|hold| hold.owner != STRANGER) {
            let mut waiter = Waiter::new(hold.asked_us, key.family);
            waiter.tried_us = hold.acquired_us;
            self.waiters.insert((step.key, hold.owner), waiter);
        }
    }

    fn release(&mut self, key: &mut Key, step: &Step<'_>, owners: &[Owner], reply: Reply) {
        let is_named = |hold: &Hold| owners.iter().any(|owner| owner.id == hold.owner);
        let is_own = key.holder.as_ref().is_some_and(is_named);
        let is_doubtful = key.holder.is_some_and(|hold| hold.is_doubtful);

        if let Some(late) = key.late.iter().position(is_named).filter(|_| !is_own) {
            self.ledger.release(step.key, key.family, &key.late.remove(late), step.time_us);
            return;
        }
        if reply == Reply::No || reply == Reply::Unseen && !is_own && !is_doubtful {
            return;
        }

        self.families.habits(key.family).checked_releases += 1;
        if !is_own && is_doubtful {
            self.retract(key, step);
        }

        // A supposed waiter that deletes the key has got it with its last try.
        let waiting = |owner: &Owner| Some((*owner, self.waiters.remove(&(step.key, owner.id))?));
        if !is_own
            && reply == Reply::Yes
            && let Some((owner, waiter)) = owners.iter().find_map(waiting)
        {
            key.late.extend(key.holder.replace(Hold::of(&waiter, owner, step)));
        }
        self.end_hold(key, step, owners.iter().map(|owner| owner.id).next());
    }

    fn delete(&mut self, key: &mut Key, step: &Step<'_>) {
        // Only its connection tells a late holder from the current one, whose key it deletes.
        let is_own = |hold: &Hold| hold.connection == step.connection;
        let was_checked = key.holder.is_some_and(|it| step.time_us - it.checked_us <= CHECK_US);
        let late = match &key.holder {
            Some(holder) if was_checked || is_own(holder) => None,
            Some(_) => key.late.iter().position(is_own),
            None => key.late.iter().position(is_own).or(key.late.len().checked_sub(1)),
        };

        let habits = self.families.habits(key.family);
        if let Some(late) = late {
            let late = key.late.remove(late);
            let is_named = is_own(&late) && !habits.shares_connections;
            let released_us =
                if is_named { step.time_us } else { key.unsettled.shift(&late, step.time_us) };
            self.ledger.release(step.key, key.family, &late, released_us);
            key.late.extend(key.holder.take());
        } else if let Some(holder) = key.holder {
            habits.note_plain_release(was_checked);
            habits.shares_connections |= !is_own(&holder);
            if !was_checked && !key.late.is_empty() {
                key.holder = None;
                if let Some((oldest, released_us)) = key.unsettled.add(holder, step.time_us) {
                    self.ledger.release(step.key, key.family, &oldest, released_us);
                }
            }
            self.end_hold(key, step, None);
        }
    }

    /// Notes that the key was deleted, by `owner` if that is known.
    fn end_hold(&mut self, key: &mut Key, step: &Step<'_>, owner: Option<u64>) {
        match (key.holder.take(), owner) {
            (Some(hold), _) => self.ledger.release(step.key, key.family, &hold, step.time_us),
            (None, Some(owner)) if !key.is_known => {
                self.ledger.add((step.key, owner), key.family, [step.time_us; 3], Fate::Earlier);
            }
            (None, _) => {}
        }
        key.is_known = true;
        key.signals.release(step.time_us);
    }
}
