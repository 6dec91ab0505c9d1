//! Infers from a rival's commands and replies how far it gets while the holder is held back.

use std::collections::HashSet;
use std::time::Duration;

use applications::commands::{Shape, Verb};
use applications::wire::Sent;
use history::event::Outcome as Reply;
use strategies::clock::Moment;
use text::audit::Code;

use crate::application::holder::Holder;
use crate::application::races::cases::Disturbance;
use crate::application::races::observation::Occurrence;

/// When a request writes.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Write {
    BeforeReply,
    /// As it does for an order in a queue.
    AfterReply,
}

/// What the rival has done so far.
#[derive(Default)]
pub(super) struct Rival {
    /// When it reached the write that the lock should protect, if it has.
    pub(super) write: Option<Write>,
    /// Its last reply, once it sends no further request.
    pub(super) reply: Option<Reply>,
    /// Whether it was blocked at any time before its write.
    pub(super) was_blocked: bool,
    /// Whether it has sent no new kind of command for a while. Retrying an acquire is no progress.
    is_blocked: bool,
    /// The kinds of command that it has sent.
    shapes: HashSet<Shape>,
    /// When it last sent a new kind of command.
    last_progress: Option<Moment>,
    /// The number of its commands for the holder's locks.
    lock_commands: usize,
}

impl Rival {
    /// Adds the rival's latest `commands`.
    pub(super) fn observe(
        &mut self,
        commands: impl Iterator<Item = Sent>,
        holder: &Holder,
        blocked_after: Duration,
    ) {
        let now = Moment::now();
        for command in commands {
            if holder.locks.iter().any(|lock| lock.key == command.key) {
                self.lock_commands += 1;
            }
            if self.shapes.insert(command.shape) {
                self.last_progress = Some(now);
            }
        }

        self.is_blocked = self.has_contended()
            && now.since(*self.last_progress.get_or_insert(now)) > blocked_after;
        if self.is_blocked && !self.has_written() {
            self.was_blocked = true;
        }
    }

    pub(super) const fn has_written(&self) -> bool {
        self.write.is_some()
    }

    /// Whether the rival has got as far as a lock or the data, unlike one that failed early.
    pub(super) fn has_contended(&self) -> bool {
        let may_contend = |shape: &Shape| {
            shape.is_change() || shape.is_data() || (!shape.is_sql() && !shape.is_understood())
        };
        self.shapes.iter().any(may_contend)
            || matches!(self.reply, Some(Reply::Granted | Reply::Refused | Reply::Denied))
    }

    /// How the rival has reacted to the holder.
    pub(super) const fn reaction(&self) -> Code {
        match self.reply {
            _ if self.has_written() => Code::RivalWrote,
            None => Code::RivalWaited,
            Some(Reply::Granted) => Code::RivalAnswered,
            Some(_) => Code::RivalRejected,
        }
    }

    /// Whether the situation of `disturbance` has occurred in the time that has `elapsed`. Returns
    /// `None` while it is too early to say.
    pub(super) fn occurrence(
        &self,
        disturbance: Disturbance,
        holder: &Holder,
        elapsed: Duration,
        is_time_up: bool,
    ) -> Option<Occurrence> {
        let is_running = !self.has_finished() && !self.is_blocked;
        if is_running && !is_time_up {
            return None;
        }

        if !self.has_contended() {
            return Some(Occurrence::Missed(Code::NoRival));
        }
        if disturbance == Disturbance::SlowHolder {
            return self.acquire_timeout_occurrence(holder, elapsed, is_time_up);
        }
        if disturbance.revokes_lock() && !self.has_passed_lock() {
            return is_time_up.then_some(Occurrence::Missed(Code::LeaseMayBeLonger));
        }
        Some(Occurrence::Occurred(self.reaction().into()))
    }

    /// Whether the rival's wait for the holder's lock has timed out.
    fn acquire_timeout_occurrence(
        &self,
        holder: &Holder,
        elapsed: Duration,
        is_time_up: bool,
    ) -> Option<Occurrence> {
        // A lock that is not recognised shows in a wait, or in a rejection.
        let was_stopped =
            self.was_blocked || matches!(self.reply, Some(Reply::Denied | Reply::Unknown));
        let wants_lock = self.lock_commands > 0 || (holder.locks.is_empty() && was_stopped);
        if !wants_lock {
            let is_certain = self.reply.is_some() || self.has_written() || is_time_up;
            return is_certain.then(|| Occurrence::Impossible(Code::LockNotWanted.into()));
        }

        if self.has_finished() || self.has_written() {
            return Some(Occurrence::Occurred(Code::AcquireEnded.with([elapsed.as_millis()])));
        }
        is_time_up.then(|| Occurrence::Impossible(Code::NeverTimesOut.with([elapsed.as_secs()])))
    }

    /// Whether the rival has ended. A success needs its write too. The end of a queued order cannot
    /// be seen, so it runs until it makes no more progress; its write would otherwise race with
    /// the holder's, and chance would decide the result.
    fn has_finished(&self) -> bool {
        let has_stored = self.write == Some(Write::BeforeReply);
        self.reply.is_some_and(|reply| reply != Reply::Granted || has_stored)
    }

    /// Whether nothing but the data, or a lock on its rows, has stopped the rival.
    fn has_passed_lock(&self) -> bool {
        self.has_written()
            || matches!(self.reply, Some(Reply::Granted | Reply::Refused))
            || self.shapes.iter().any(|shape| shape.verb == Verb::Guard)
    }
}
