//! The event that says that a waiter was waiting for a reply, and not asleep.

use crate::event::{Event, EventKind, Nanos, OpId, StepOutcome};

/// The index of the `point` event that carries a [`LateReply`]. No injection point has it.
const LATE_REPLY_POINT: u64 = 254;

/// A request of an acquire that was answered late, and without the lock.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct LateReply {
    /// Index of the lock key.
    pub key: u32,
    /// When the reply arrived.
    pub at: Nanos,
    /// How long it took.
    pub length: Nanos,
}

impl LateReply {
    /// A faster reply is not recorded, because the margin of a wake-up allows for it.
    pub const LENGTH_MIN: Nanos = 50_000_000;

    /// The event that records it for `op`.
    pub const fn event(self, op: OpId) -> Event {
        Event {
            at: self.at,
            op,
            key: self.key,
            kind: EventKind::Point,
            outcome: StepOutcome::Fail,
            flags: 0,
            arg: LATE_REPLY_POINT,
            seq: self.length,
        }
    }

    /// The reply that `event` records, if it is one.
    #[inline]
    pub fn of(event: &Event) -> Option<Self> {
        let is_reply = event.kind == EventKind::Point && event.arg == LATE_REPLY_POINT;
        is_reply.then_some(Self { key: event.key, at: event.at, length: event.seq })
    }

    /// For how much of `from..to` it was awaited.
    pub fn within(self, from: Nanos, to: Nanos) -> Nanos {
        let sent = self.at.saturating_sub(self.length);
        self.at.min(to).saturating_sub(sent.max(from))
    }
}
