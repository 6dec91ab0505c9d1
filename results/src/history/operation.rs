//! An operation put together again from its events.

use crate::history::event::{Nanos, OpId, Outcome, Released, StepOutcome, flags};

/// All times of one operation. Times that did not happen are 0.
///
/// An operation that asks for several locks has waited when the last is granted, holds them while it has them all, and
/// has released them when the last is given back; its key, lease and token are those of its first.
///
/// Transient: the assembler hands out each operation once, when it is complete or the history ends.
/// What the checkers keep is the smaller [`Hold`](crate::history::hold::Hold).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Operation {
    /// Whose.
    pub op: OpId,
    /// Index of the lock key.
    pub key: u32,
    /// Bits of [`flags`].
    pub flags: u16,
    /// When the load wanted it to begin.
    pub intended: Nanos,
    /// When the pacer let it go.
    pub released: Nanos,
    /// When a worker took it.
    pub taken: Nanos,
    /// Acquire called; 0 if the workload turned the operation away before.
    pub acquire_call: Nanos,
    /// Acquire returned; 0 if it never did.
    pub acquire_return: Nanos,
    /// What acquire said; `Info` if it never returned.
    pub acquired: StepOutcome,
    /// When the request that won was sent (granted only).
    pub request_sent: Nanos,
    /// Until when the lease is good; `u64::MAX` for one without end (granted only).
    pub valid_until: Nanos,
    /// Fencing token, 0 if none.
    pub token: u64,
    /// When the client learned that the lease is gone; 0 if it did not.
    pub told_of_loss: Nanos,
    /// Release called.
    pub release_call: Nanos,
    /// Release answered.
    pub release_return: Nanos,
    /// What release reported; `None` if it failed or never returned.
    pub release: Option<Released>,
    /// End of the interval in which the caller certainly held what it was granted; 0 without a grant.
    pub definite_end: Nanos,
    /// Whether its caller found the lease gone, and gave the work up.
    pub gave_up: bool,
    /// Its attempt to take a lock that it held already, if it made one.
    pub again: Option<Again>,
    /// When the operation ended; 0 if its history stops before.
    pub finished: Nanos,
    /// How it ended; `Unknown` if its history stops before.
    pub outcome: Outcome,
}

/// An attempt of a caller to take the lock that it holds once more. Times that did not happen are 0.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Again {
    /// Acquire called.
    pub called: Nanos,
    /// Acquire returned.
    pub returned: Nanos,
    /// Whether it was granted.
    pub granted: bool,
}

impl Again {
    /// Whether the lock let its own holder in, whose lease was good until then.
    pub const fn entered(&self, valid_until: Nanos) -> bool {
        self.granted && self.returned < valid_until
    }
}

impl Operation {
    /// The same operation with `convert` applied to each of its times.
    pub(crate) fn converted(mut self, convert: impl Fn(Nanos) -> Nanos) -> Self {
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
        let again = self.again.iter_mut().flat_map(|it| [&mut it.called, &mut it.returned]);
        times.into_iter().chain(again).for_each(|time| *time = convert(*time));
        self
    }

    /// Whether it was denied a lock that its business did not need.
    pub(crate) const fn did_without(&self) -> bool {
        self.flags & flags::OPTIONAL != 0 && matches!(self.acquired, StepOutcome::Fail)
    }

    /// Whether its release failed although its outcome shows no failure.
    pub(crate) const fn only_release_failed(&self) -> bool {
        self.flags & flags::RELEASE_FAILED != 0
            && matches!(self.outcome, Outcome::Granted | Outcome::Denied | Outcome::Refused)
    }

    /// Whether its caller could do what it came for: who loses the lock under his work was granted it, and did not.
    pub(crate) const fn was_carried_out(&self) -> bool {
        !self.gave_up && self.flags & flags::STALE == 0
    }

    /// Whether the request was answered: it succeeded, or the workload rejected it. If the lock itself is the rate limiter
    /// (`lapse`), a denied acquire is such a rejection.
    pub(crate) const fn was_served(&self, lapse: bool) -> bool {
        let answered = match self.outcome {
            Outcome::Granted => self.was_carried_out(),
            Outcome::Refused => true,
            Outcome::Denied => lapse,
            _ => false,
        };
        answered && !self.only_release_failed()
    }

    /// The time by which rates count it: the return of acquire, or its end if there was none.
    pub(crate) const fn counted_at(&self) -> Nanos {
        if self.acquire_return == 0 { self.finished } else { self.acquire_return }
    }

    /// The same operation, with what it had to do with another lock taken into account.
    pub(crate) fn beside(&self, other: &Self) -> Self {
        if self.acquire_call == 0 {
            return Self { key: self.key, ..other.within(self) };
        }
        if other.acquire_call == 0 {
            return *self;
        }
        let all = |one: Nanos, two: Nanos| if one == 0 || two == 0 { 0 } else { one.max(two) };
        let either = |one: Nanos, two: Nanos| if one == 0 { two } else { one };
        let released = [self.release_call, other.release_call].into_iter().filter(|at| *at != 0);
        let given_back = if self.release_call == 0 || other.release_call == 0 {
            either(self.release_return, other.release_return)
        } else {
            all(self.release_return, other.release_return)
        };
        Self {
            flags: self.flags | other.flags,
            acquire_call: self.acquire_call.min(other.acquire_call),
            acquire_return: all(self.acquire_return, other.acquire_return),
            acquired: worse(self.acquired, other.acquired),
            release_call: released.min().unwrap_or(0),
            release_return: given_back,
            gave_up: self.gave_up || other.gave_up,
            ..*self
        }
    }

    /// What another lock saw, in the frame of the whole.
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

/// All granted, or one denied, or nobody knows.
fn worse(one: StepOutcome, other: StepOutcome) -> StepOutcome {
    match (one, other) {
        (StepOutcome::Ok, StepOutcome::Ok) => StepOutcome::Ok,
        (StepOutcome::Fail, _) | (_, StepOutcome::Fail) => StepOutcome::Fail,
        _ => StepOutcome::Info,
    }
}
