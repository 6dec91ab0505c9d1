//! An operation, reconstructed from its events.

use crate::event::{Nanos, OpId, Outcome, Released, StepOutcome, flags};

/// The timestamps and results of one operation. The time of a step that did not happen is 0.
///
/// An operation with several locks waits until the last is acquired, holds while it has all of
/// them, and has released when the last release returns. Its key, lease and token are those of its
/// first lock.
///
/// Operations are not stored: the code that assembles them from events yields each one once, when
/// it is complete or the history ends. The checkers keep the smaller
/// [`Hold`](crate::hold::Hold).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Operation {
    /// The operation's id.
    pub op: OpId,
    /// Index of the lock key.
    pub key: u32,
    /// Bits of [`flags`].
    pub flags: u16,
    /// The scheduled start.
    pub intended: Nanos,
    /// When the load generator dispatched it. Unrelated to the release of the lock.
    pub released: Nanos,
    /// When a worker took it.
    pub taken: Nanos,
    /// When acquire was called; 0 if the workload rejected the operation first.
    pub acquire_call: Nanos,
    /// When acquire returned; 0 if it never did.
    pub acquire_return: Nanos,
    /// The outcome of acquire; `Info` if it never returned.
    pub acquired: StepOutcome,
    /// When the successful request was sent. Set only if the lock was acquired.
    pub request_sent: Nanos,
    /// The end of the lease; `u64::MAX` if it has none. Set only if the lock was acquired.
    pub valid_until: Nanos,
    /// Fencing token, 0 if none.
    pub token: u64,
    /// When the client was notified that it had lost the lease; 0 if it was not.
    pub told_of_loss: Nanos,
    /// When release was called.
    pub release_call: Nanos,
    /// When release returned.
    pub release_return: Nanos,
    /// What release reported; `None` if it failed or never returned.
    pub release: Option<Released>,
    /// The end of the interval in which the client certainly held the lock; 0 if the lock was not
    /// acquired.
    pub definite_end: Nanos,
    /// Whether the client found its lease lost and abandoned the work.
    pub gave_up: bool,
    /// Its attempt to re-enter the lock, if it made one.
    pub again: Option<Again>,
    /// When the operation ended; 0 if the history stops before that.
    pub finished: Nanos,
    /// How it ended; `Unknown` if the history stops before its end.
    pub outcome: Outcome,
}

/// An attempt to re-enter a lock that the client already holds. The time of a step that did not
/// happen is 0.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Again {
    /// When acquire was called.
    pub called: Nanos,
    /// When acquire returned.
    pub returned: Nanos,
    /// Whether it was granted.
    pub granted: bool,
}

impl Again {
    /// Whether the re-entry succeeded before the outer lease expired at `valid_until`.
    pub const fn entered(&self, valid_until: Nanos) -> bool {
        self.granted && self.returned < valid_until
    }
}

impl Operation {
    /// The same operation with `convert` applied to each of its times.
    #[must_use]
    pub fn converted(mut self, convert: impl Fn(Nanos) -> Nanos) -> Self {
        let times = [
            &mut self.intended,
            &mut self.released,
            &mut self.taken,
            &mut self.acquire_call,
            &mut self.acquire_return,
            &mut self.request_sent,
            &mut self.valid_until,
            &mut self.told_of_loss,
            &mut self.release_call,
            &mut self.release_return,
            &mut self.definite_end,
            &mut self.finished,
        ];
        let again =
            self.again.iter_mut().flat_map(|again| [&mut again.called, &mut again.returned]);
        times.into_iter().chain(again).for_each(|time| *time = convert(*time));
        self
    }

    /// Whether it was denied an optional lock, and so continued without it.
    pub const fn continued_without_lock(&self) -> bool {
        self.flags & flags::OPTIONAL != 0 && matches!(self.acquired, StepOutcome::Fail)
    }

    /// Whether it continued without its lock, and did not wait for a fresh value either.
    pub const fn took_stale_value(&self) -> bool {
        self.continued_without_lock() && self.flags & flags::READER == 0
    }

    /// Whether its release failed although its outcome shows no failure.
    pub const fn only_release_failed(&self) -> bool {
        self.flags & flags::RELEASE_FAILED != 0
            && matches!(self.outcome, Outcome::Granted | Outcome::Denied | Outcome::Refused)
    }

    /// Whether the client completed its work. A client that acquired the lock but abandoned the
    /// work, or was fenced out, did not.
    pub const fn completed_work(&self) -> bool {
        !self.gave_up && self.flags & flags::STALE == 0
    }

    /// Whether the request was answered: it succeeded, or the workload rejected it. If the lock
    /// itself is the rate limiter (`lapse`), a denied acquire is such a rejection.
    pub const fn was_served(&self, lapse: bool) -> bool {
        let answered = match self.outcome {
            Outcome::Granted => self.completed_work(),
            Outcome::Refused => true,
            Outcome::Denied => lapse,
            _ => false,
        };
        answered && !self.only_release_failed()
    }

    /// Whether it was served within `slo` of its scheduled start.
    pub const fn met_slo(&self, slo: Nanos, lapse: bool) -> bool {
        self.was_served(lapse) && self.finished.saturating_sub(self.intended) <= slo
    }

    /// Whether it did not get its lock in time, or an application rejected it as busy.
    pub const fn timed_out(&self, lapse: bool) -> bool {
        matches!(self.outcome, Outcome::Denied) && !lapse
    }

    /// Whether it, or only its release, ended with an error or without a reply.
    pub const fn failed(&self) -> bool {
        matches!(self.outcome, Outcome::Error | Outcome::Unknown) || self.only_release_failed()
    }

    /// When it ended or, if the history stops before that, the time of its last step.
    #[inline]
    pub fn last_seen(&self) -> Nanos {
        let Self { taken, acquire_call, acquire_return, release_call, release_return, .. } = *self;
        [taken, acquire_call, acquire_return, release_call, release_return]
            .into_iter()
            .fold(self.finished, Nanos::max)
    }

    /// The time at which it counts towards rates: when acquire returned, or else when the operation
    /// finished.
    pub const fn counted_at(&self) -> Nanos {
        if self.acquire_return == 0 { self.finished } else { self.acquire_return }
    }

    /// Merges in `other`, the same operation's use of another lock.
    #[must_use]
    pub fn merge(&self, other: &Self) -> Self {
        if self.acquire_call == 0 {
            return Self { key: self.key, ..other.within(self) };
        }
        if other.acquire_call == 0 {
            return *self;
        }

        // A step of the whole operation is done once it is done for both locks.
        let both_done =
            |one: Nanos, two: Nanos| if one == 0 || two == 0 { 0 } else { one.max(two) };
        let either = |one: Nanos, two: Nanos| if one == 0 { two } else { one };
        let release_calls =
            [self.release_call, other.release_call].into_iter().filter(|at| *at != 0);
        let release_return = if self.release_call == 0 || other.release_call == 0 {
            either(self.release_return, other.release_return)
        } else {
            both_done(self.release_return, other.release_return)
        };

        Self {
            flags: self.flags | other.flags,
            acquire_call: self.acquire_call.min(other.acquire_call),
            acquire_return: both_done(self.acquire_return, other.acquire_return),
            acquired: combine_outcomes(self.acquired, other.acquired),
            release_call: release_calls.min().unwrap_or(0),
            release_return,
            gave_up: self.gave_up || other.gave_up,
            ..*self
        }
    }

    /// This lock's times, combined with the start, end and outcome of the `whole` operation.
    fn within(&self, whole: &Self) -> Self {
        Self {
            intended: whole.intended,
            released: whole.released,
            taken: whole.taken,
            finished: whole.finished,
            outcome: whole.outcome,
            ..*self
        }
    }
}

/// Combines two acquire outcomes: `Ok` if both succeeded, `Fail` if either was denied, and unknown
/// otherwise.
fn combine_outcomes(one: StepOutcome, other: StepOutcome) -> StepOutcome {
    match (one, other) {
        (StepOutcome::Ok, StepOutcome::Ok) => StepOutcome::Ok,
        (StepOutcome::Fail, _) | (_, StepOutcome::Fail) => StepOutcome::Fail,
        _ => StepOutcome::Info,
    }
}
