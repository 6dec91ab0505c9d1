//! How a check ends early.

use results::audit::Outcome;
use results::audit::message::{Code, Message};

/// The result of a step. A check whose steps all succeed has passed.
pub(crate) type Checked<T = ()> = Result<T, Stop>;

/// Why a check ended before its last step, and with which result.
#[derive(Debug)]
pub(crate) struct Stop {
    pub(crate) outcome: Outcome,
    pub(crate) message: Message,
    /// Whether a stall of the machine could explain it, so that the check must be repeated.
    pub(crate) timed: bool,
    /// The property that it concerns, if not the one that was being tested.
    pub(crate) property: Option<&'static str>,
}

impl Stop {
    /// A result that no delay can have caused.
    pub(crate) fn certain(outcome: Outcome, message: impl Into<Message>) -> Self {
        Self { outcome, message: message.into(), timed: false, property: None }
    }

    /// A defect that no delay can have caused.
    pub(crate) fn defect(message: impl Into<Message>) -> Self {
        Self::certain(Outcome::Defect, message)
    }

    /// A defect that counts only if it is seen twice.
    pub(crate) fn suspect(message: impl Into<Message>) -> Self {
        Self { timed: true, ..Self::defect(message) }
    }

    /// A step went wrong before the property was tested. The check is repeated with longer times.
    pub(crate) fn undecided(message: impl Into<Message>) -> Self {
        Self { timed: true, ..Self::certain(Outcome::Inconclusive, message) }
    }
}

impl From<anyhow::Error> for Stop {
    fn from(error: anyhow::Error) -> Self {
        Self::undecided(Code::CheckFailed.with([format!("{error:#}")]))
    }
}
