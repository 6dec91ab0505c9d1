//! How a check ends early.

use results::audit::Outcome;
use results::audit::property_id::PropertyId;
use strategies::clock::Moment;
use text::audit::{Code, Message};

/// The result of a step. A check whose steps all succeed has passed.
pub(crate) type Checked<T = ()> = Result<T, Stop>;

/// Why a check ended before its last step, and with which result.
#[derive(Debug)]
pub(crate) struct Stop {
    pub(crate) outcome: Outcome,
    /// The harm of a defect or an inherent limit.
    pub(crate) harm: Option<Harm>,
    pub(crate) message: Message,
    /// Whether a stall of the machine could explain it, so that the check must be repeated.
    pub(crate) timed: bool,
    /// The property that it concerns, if not the one that was being tested.
    pub(crate) property: Option<PropertyId>,
    /// Set for an overlap with a holder that may have been told of its loss.
    pub(crate) lapse: Option<Lapse>,
}

/// A renewed lease or a session that has ended before its release.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Lapse {
    /// When its acquire returned.
    pub(crate) held_since: Moment,
    /// When that of the next holder did.
    pub(crate) taken_over: Moment,
}

/// What a check has seen go wrong.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Harm {
    /// Two holders, or a token out of order.
    Unsafe,
    /// A wait that no lease ends.
    Blocked,
    /// A key stays taken without a holder. That blocks others, unless its lease will still free it.
    StaysTaken,
    /// A call failed or did not return. That blocks others if the check is about going on without
    /// some servers, or after a change of them.
    FailedCall,
    /// A wrong result, or a late timeout.
    Contract,
}

impl Stop {
    fn certain(outcome: Outcome, harm: Option<Harm>, message: impl Into<Message>) -> Self {
        Self { outcome, harm, message: message.into(), timed: false, property: None, lapse: None }
    }

    /// A defect that no delay can have caused.
    pub(crate) fn defect(harm: Harm, message: impl Into<Message>) -> Self {
        Self::certain(Outcome::Defect, Some(harm), message)
    }

    /// A defect that counts only if it is seen twice.
    pub(crate) fn suspect(harm: Harm, message: impl Into<Message>) -> Self {
        Self { timed: true, ..Self::defect(harm, message) }
    }

    /// A limit that every lock of this class has.
    pub(crate) fn inherent(harm: Harm, message: impl Into<Message>) -> Self {
        Self::certain(Outcome::Inherent, Some(harm), message)
    }

    /// The property cannot be tested, and longer times would not help.
    pub(crate) fn inconclusive(message: impl Into<Message>) -> Self {
        Self::certain(Outcome::Inconclusive, None, message)
    }

    /// A step went wrong before the property was tested. The check is repeated with longer times.
    pub(crate) fn undecided(message: impl Into<Message>) -> Self {
        Self { timed: true, ..Self::inconclusive(message) }
    }

    pub(crate) fn not_applicable(message: impl Into<Message>) -> Self {
        Self::certain(Outcome::NotApplicable, None, message)
    }

    /// A pass, with a `note` on what it does not cover.
    pub(crate) fn pass_with(note: Message) -> Self {
        Self::certain(Outcome::Pass, None, note)
    }
}

impl From<anyhow::Error> for Stop {
    fn from(error: anyhow::Error) -> Self {
        Self::undecided(Code::CheckFailed.with([format!("{error:#}")]))
    }
}
