//! A period in which clients were locked out of a key.

use std::collections::BTreeSet;

use history::event::{Event, Nanos, OpId, flags};
use history::hold::Hold;
use text::message::{Message, message};

use crate::analysis::checker::History;
use crate::analysis::tally::{Millis, called, granted, released};
use crate::analysis::wait::{Wait, of_key};

/// Delays up to this long are attributed to a busy machine, and do not count as a lockout.
pub(crate) const SLACK: Nanos = 250_000_000;

/// A period in which a key was not available.
pub(crate) struct Lockout<'a> {
    pub(crate) key: u32,
    pub(crate) from: Nanos,
    pub(crate) to: Nanos,
    /// The hold after which the key should have been free.
    pub(crate) after: Option<&'a Hold>,
    /// The only worker that could still acquire the key in this period, if there was one.
    pub(crate) owner: Option<u32>,
    /// Whether the only possible explanation is a hold that remained on the server.
    pub(crate) proved: bool,
    /// What was observed.
    pub(crate) cause: Message,
}

impl Lockout<'_> {
    /// The unsuccessful acquires of other workers in this period.
    pub(crate) fn victims<'h>(&self, history: &'h History) -> impl Iterator<Item = &'h Wait> {
        let waits = of_key(history.waits(), self.key).iter();
        waits.filter(|wait| {
            wait.from < self.to && wait.to > self.from && Some(wait.op.worker()) != self.owner
        })
    }

    /// Describes the lockout, and returns the events that show it.
    pub(crate) fn describe(&self, history: &History) -> (Message, Vec<Event>) {
        let holds = history.holds_of(self.key).iter();
        let delayed = holds.filter(|hold| hold.wait_start() < self.to && hold.start > self.to);
        let ops = self.victims(history).map(|wait| wait.op).chain(delayed.map(|hold| hold.op));
        let workers: BTreeSet<u32> = ops.map(OpId::worker).collect();
        let what = message!(
            "lockout",
            count_key = self.key,
            count = workers.len(),
            time = Millis(self.to.saturating_sub(self.from)),
            why = self.cause
        );

        let mut evidence = self.after.map_or_default(released);
        evidence.extend(self.after.map(granted));
        evidence
            .extend(self.victims(history).next().map(|wait| called(wait.op, wait.key, wait.from)));
        (what, evidence)
    }
}

/// Whether `wait` was rejected or outlasted the trial, as opposed to ending with an error.
pub(crate) fn was_blocked(history: &History, wait: &Wait) -> bool {
    wait.flags & flags::ACQUIRE_FAILED == 0 && (!wait.perhaps || history.was_cancelled(wait))
}
