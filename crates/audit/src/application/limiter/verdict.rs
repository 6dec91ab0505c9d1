//! Turns what the users of a rate limiter got into the result of a check.

use history::event::Outcome as Reply;
use history::verdict::ViolationKind;
use results::audit::impact::Consequence;
use results::http::limiter::excess::Excess;
use results::http::limiter::shortfall::{LOCK_OUT, Shortfall};
use text::audit::Code;

use crate::application::check_result::{CheckResult, Events, Evidence, Failure, Proof};
use crate::application::limiter::measurement::{Measurement, RepeatedCase};
use crate::application::limiter::users::WINDOW_MAX;

/// Judges recorded requests, without the application.
pub(super) struct Judge<'a> {
    pub(super) measured: &'a Measurement,
}

impl<'a> Judge<'a> {
    pub(super) const fn new(measured: &'a Measurement) -> Self {
        Self { measured }
    }

    /// The result of a `repeated` case. It passes only with the `evidence` of its `situation`, and
    /// only if the user was both admitted and limited.
    pub(super) fn repeated_case(
        &self,
        situation: Code,
        evidence: Evidence,
        repeated: &RepeatedCase,
    ) -> CheckResult {
        let RepeatedCase { events, excess, proved_after } = repeated;

        if let Some(excess) = excess {
            let Some(repetitions) = *proved_after else {
                let messages = vec![situation.into(), Code::EdgeNotExcluded.into()];
                return events.fail(Failure::Inconclusive, messages);
            };
            let repeats = (repetitions > 1).then(|| Code::SeenRepeatedly.with([repetitions]));
            return self.over_admission(situation, events, excess).with_messages(repeats);
        }

        let admitted = events.count(Reply::Granted);
        let limited = events.count(Reply::Refused);
        if limited == 0 {
            return CheckResult::inconclusive(Code::NeverLimited);
        }
        if admitted == 0 {
            return CheckResult::inconclusive(Code::QuotaNotWhole);
        }

        let messages = [situation.into(), Code::AdmittedAndLimited.with([admitted, limited])];
        let proof = events.prove(messages, [evidence, Evidence::Reply(Reply::Refused)]);
        CheckResult::pass_or(proof, Code::StepNotReached)
    }

    /// The defect of admitting too many requests.
    pub(super) fn over_admission(
        &self,
        situation: Code,
        events: &Events,
        excess: &Excess,
    ) -> CheckResult {
        let description = excess.describe(&self.measured.effective_quota());
        let violation = Code::Violated.with([ViolationKind::OverAdmission.name(), &description]);
        events.fail(Failure::Defect(Consequence::Unsafe), vec![situation.into(), violation])
    }

    /// The defect of limiting a user who has quota left.
    pub(super) fn lock_out(
        &self,
        situation: Code,
        events: &Events,
        shortfall: &Shortfall,
    ) -> CheckResult {
        let description = shortfall.describe(&self.measured.effective_quota());
        let violation = Code::Violated.with([LOCK_OUT, &description]);
        events.fail(Failure::Defect(Consequence::Blocked), vec![situation.into(), violation])
    }
}

/// The proof that a user was limited in this `situation`, and admitted again.
pub(super) fn prove_readmission(events: &Events, situation: Code) -> Option<Proof> {
    events.prove(
        [situation.into(), Code::AdmittedAgain.into()],
        [Evidence::Reply(Reply::Refused), Evidence::Reply(Reply::Granted)],
    )
}

/// The result of a check that would have to wait for a window that is too long.
pub(super) fn window_too_long() -> CheckResult {
    CheckResult::not_applicable(Code::WindowTooLong.with([WINDOW_MAX.as_secs()]))
}
