//! Maps the certainty of a failed request (not applied, or unknown) to the outcomes that a history
//! records.

use history::event::{Outcome, StepOutcome};
use strategies::lock::Certainty;

/// The recorded outcome of a failed step.
pub(crate) const fn outcome(certainty: Certainty) -> StepOutcome {
    match certainty {
        Certainty::NotApplied => StepOutcome::Fail,
        Certainty::Unknown => StepOutcome::Info,
    }
}

/// The outcome of an operation whose step failed.
pub(crate) const fn op_outcome(certainty: Certainty) -> Outcome {
    match certainty {
        Certainty::NotApplied => Outcome::Error,
        Certainty::Unknown => Outcome::Unknown,
    }
}
