//! The part of an event that the session's methods choose.

use history::event::{EventKind, StepOutcome};

/// An event without its time, operation and key, which `Session::record_at` adds. [`EventKind`]
/// says what `arg` and `seq` mean for each kind. Both are 0 unless they are set.
#[derive(Clone, Copy)]
pub(super) struct Draft {
    pub(super) kind: EventKind,
    pub(super) outcome: StepOutcome,
    /// The flags of this event alone, in addition to those of its session and its hold.
    pub(super) flags: u16,
    pub(super) arg: u64,
    pub(super) seq: u64,
}

impl Draft {
    pub(super) const fn new(kind: EventKind, outcome: StepOutcome) -> Self {
        Self { kind, outcome, flags: 0, arg: 0, seq: 0 }
    }

    pub(super) const fn ok(kind: EventKind) -> Self {
        Self::new(kind, StepOutcome::Ok)
    }

    pub(super) const fn with_flags(self, flags: u16) -> Self {
        Self { flags, ..self }
    }

    pub(super) const fn with_arg(self, arg: u64) -> Self {
        Self { arg, ..self }
    }

    pub(super) const fn with_seq(self, seq: u64) -> Self {
        Self { seq, ..self }
    }
}
