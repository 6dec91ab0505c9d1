//! Finds periods in which no client holds a key, yet no client can acquire it.

use history::event::{Nanos, OpId, Released, flags};
use history::hold::Hold;
use history::trial::Handoff;
use text::message::message;

use super::lockout::{Lockout, SLACK, was_blocked};
use crate::analysis::checker::History;
use crate::analysis::tally::reported;
use crate::analysis::wait::Wait;

/// The periods of all keys in which acquires failed after every known hold had been released or had
/// expired.
pub(crate) fn find(history: &History, handoff: Handoff) -> Vec<Lockout<'_>> {
    let mut found = Vec::new();
    for waits in history.waits().chunk_by(|one, next| one.key == next.key) {
        let key = KeyHistory { history, handoff, holds: history.holds_of(waits[0].key), waits };

        // Search the gap before each hold.
        let mut free_from = 0;
        for (index, hold) in key.holds.iter().enumerate() {
            if handoff.rejects_only_if_held && hold.start.saturating_sub(free_from) > SLACK {
                found.extend(key.rejections(index, free_from));
            }
            free_from = free_from.max(key.freed(hold));
        }

        // After the last hold, a suspected lockout is reported too, unless there is a proved one.
        let proved = if handoff.rejects_only_if_held {
            key.rejections(key.holds.len(), free_from)
        } else {
            None
        };
        found.extend(proved.or_else(|| key.stall(free_from)));
    }
    found
}

/// The holds and waits of one key. It has at least one wait.
struct KeyHistory<'a> {
    history: &'a History,
    handoff: Handoff,
    holds: &'a [Hold],
    waits: &'a [Wait],
}

impl<'a> KeyHistory<'a> {
    /// The time by which the server has certainly removed `hold`, through release or expiry.
    fn freed(&self, hold: &Hold) -> Nanos {
        if reported(hold, Released::Removed) && !hold.has(flags::STILL_HELD) {
            return hold.last_seen();
        }
        let stopped = if hold.release_call().is_some() { 0 } else { self.death(hold.op) };
        stopped.max(hold.last_seen()).saturating_add(self.handoff.expiry_ns)
    }

    /// When the process of an unfinished operation was killed; `Nanos::MAX` if unknown.
    fn death(&self, op: OpId) -> Nanos {
        let faults = self.history.injections.iter();
        let kills = faults.filter(|fault| {
            fault.workers.is_some() && fault.ended.is_none() && fault.concerns(op.worker())
        });
        kills.filter_map(|fault| fault.begun).max().unwrap_or(Nanos::MAX)
    }

    /// The time by which any lock state left by faults and failed acquires before `until` has
    /// expired.
    fn settled(&self, until: Nanos) -> Nanos {
        let failed =
            self.waits.iter().filter(|wait| wait.from < until && !was_blocked(self.history, wait));
        let failed = failed.map(|wait| if wait.unanswered { self.death(wait.op) } else { wait.to });
        let faults = self
            .history
            .injections
            .iter()
            .filter(|fault| fault.planned < until && fault.missed.is_none());
        let faults = faults.map(|fault| fault.ended.or(fault.begun).unwrap_or(Nanos::MAX));
        failed.chain(faults).max().map_or(0, |last| last.saturating_add(self.handoff.expiry_ns))
    }

    /// The period from the first to the last acquire that was called and rejected within
    /// `from..until`. `None` unless there are at least two such acquires and the period is longer
    /// than `SLACK` plus the clock error between hosts.
    fn rejected(&self, from: Nanos, until: Nanos) -> Option<(Nanos, Nanos)> {
        let later = self.waits[self.waits.partition_point(|wait| wait.from < from)..].iter();
        let mut rejected = later
            .take_while(|wait| wait.from < until)
            .filter(|wait| !wait.perhaps && wait.to < until);
        let first = rejected.next()?;
        let to = rejected.map(|wait| wait.to).max()?;
        (self.history.running_time(first.from, to) > SLACK + self.history.clocks.widest)
            .then_some((first.from, to))
    }

    /// Finds a lockout before the hold at `index`: repeated rejections after `free_from`, when the
    /// key should have been free.
    fn rejections(&self, index: usize, free_from: Nanos) -> Option<Lockout<'a>> {
        let later = &self.holds[index..];
        // This cheap test rules out nearly every gap before the scans below.
        self.rejected(free_from, later.first().map_or(Nanos::MAX, |next| next.start))?;

        let until = later.iter().map(Hold::request_sent).min().unwrap_or(Nanos::MAX);
        let margin = self.history.clocks.widest;
        let free_from = free_from.max(self.settled(until.saturating_add(margin)));

        let (from, to) =
            self.rejected(free_from.saturating_add(margin), until.saturating_sub(margin))?;
        Some(self.lockout(index, from, to, true))
    }

    /// Finds a suspected lockout after the last hold: clients kept waiting for longer than an
    /// abandoned hold takes to expire. This does not prove that a hold remained on the server.
    fn stall(&self, free_from: Nanos) -> Option<Lockout<'a>> {
        let free_from = free_from.max(self.settled(Nanos::MAX));
        let waits = self.waits.iter().filter(|wait| wait.to > free_from);
        let from = waits.clone().next()?.from.max(free_from);
        let to = waits.map(|wait| wait.to).max()?;
        let stalled = self.history.running_time(from, to) > self.handoff.expiry_ns;
        stalled.then(|| self.lockout(self.holds.len(), from, to, false))
    }

    fn lockout(&self, index: usize, from: Nanos, to: Nanos, proved: bool) -> Lockout<'a> {
        let cause = message!("lockout-idle");
        Lockout {
            key: self.waits[0].key,
            from,
            to,
            after: self.holds[..index].last(),
            owner: None,
            proved,
            cause,
        }
    }
}
