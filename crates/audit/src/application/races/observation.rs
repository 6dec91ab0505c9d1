//! What was seen while a request was disturbed, before the stored data is checked.

use text::audit::{Code, Message};

/// Whether the situation that a case is meant to test occurred.
pub(super) enum Occurrence {
    /// It occurred. The message says how the application reacted.
    Occurred(Message),
    /// It did not occur this time. The code names the reason and the remedy.
    Missed(Code),
    /// It cannot occur with this application, for this reason.
    Impossible(Message),
}

pub(super) struct Observation {
    pub(super) occurrence: Occurrence,
    /// What would explain a violation, if the data shows one.
    pub(super) cause: Option<Message>,
    /// Whether a lease may have ended, although the case needs it to last.
    pub(super) may_have_overrun: bool,
    /// Whether further cases with the same rival request would show the same, often after a long
    /// wait.
    pub(super) settles_rival: bool,
}

impl Observation {
    pub(super) fn occurred(reaction: impl Into<Message>) -> Self {
        Self::new(Occurrence::Occurred(reaction.into()))
    }

    /// The request never sent the command that was to be disturbed.
    pub(super) const fn step_not_reached() -> Self {
        Self::new(Occurrence::Missed(Code::StepNotReached))
    }

    /// The situation cannot occur in any case with this rival request.
    pub(super) fn impossible_for_rival(reason: impl Into<Message>) -> Self {
        Self { settles_rival: true, ..Self::new(Occurrence::Impossible(reason.into())) }
    }

    const fn new(occurrence: Occurrence) -> Self {
        Self { occurrence, cause: None, may_have_overrun: false, settles_rival: false }
    }
}
