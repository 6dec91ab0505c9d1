//! The event that says which user an attempt belongs to.

use crate::event::{Event, EventKind, StepOutcome};

/// The index of the `point` event that carries a [`UserMark`]. No injection point has it.
const USER_POINT: u64 = 255;

/// Names the user of an attempt that is a retry, or that one is to follow.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct UserMark {
    /// The number of the user's arrival, which is unique in the trial.
    pub user: u64,
    /// Whether the user is going to try again.
    pub will_retry: bool,
}

impl UserMark {
    /// The event that records this mark, just before the event `finish` of its attempt.
    pub const fn before(self, finish: &Event) -> Event {
        let outcome = if self.will_retry { StepOutcome::Info } else { StepOutcome::Ok };
        Event { kind: EventKind::Point, outcome, arg: USER_POINT, seq: self.user, ..*finish }
    }

    /// The mark that `event` records, if it is one.
    #[inline]
    pub fn of(event: &Event) -> Option<Self> {
        let is_mark = event.kind == EventKind::Point && event.arg == USER_POINT;
        is_mark.then_some(Self { user: event.seq, will_retry: event.outcome == StepOutcome::Info })
    }
}
