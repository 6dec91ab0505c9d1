//! How sure a failure is, in the words of the history.

use results::history::event::{Outcome, StepOutcome};
use strategies::lock::Certainty;

/// What a failed step is in the history.
pub(crate) const fn outcome(certainty: Certainty) -> StepOutcome {
    match certainty {
        Certainty::NotApplied => StepOutcome::Fail,
        Certainty::Unknown => StepOutcome::Info,
    }
}

/// How an operation ends whose step failed.
pub(crate) const fn ending(certainty: Certainty) -> Outcome {
    match certainty {
        Certainty::NotApplied => Outcome::Error,
        Certainty::Unknown => Outcome::Unknown,
    }
}
