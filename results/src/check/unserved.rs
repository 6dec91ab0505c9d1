//! Withholds `valid` from a trial whose measurement window served no request. Its opportunities for
//! a violation came from the warm-up, or from holders that did no work.

use history::event::{Nanos, Outcome};
use history::injection::Injection;
use history::operation::Operation;
use history::trial::TrialFacts;
use history::verdict::{Finding, Verdict};
use text::message::{Message, message};

use crate::analysis::window::Window;
use crate::check::check_errors::Unread;
use crate::check::trial_result::TrialMetrics;

/// Counts how the operations that were scheduled in the window ended.
pub(super) struct WindowTally<'a> {
    window: Window<'a>,
    lapse: bool,
    /// When the first fault took effect. From then on, serving nothing is a legitimate result.
    first_fault: Option<Nanos>,
    served: u64,
    failed: u64,
    failed_before_fault: bool,
    /// The operations of the warm-up or the window that completed their work after that fault.
    worked_after_fault: u64,
    /// Whether a holder abandoned its work or was fenced out.
    abandoned: bool,
}

impl<'a> WindowTally<'a> {
    /// `lapse` means that the lock itself is the rate limiter.
    pub(super) fn new(facts: &TrialFacts, window: Window<'a>, lapse: bool) -> Self {
        Self {
            window,
            lapse,
            first_fault: facts.injections.iter().filter_map(Injection::effective_at).min(),
            served: 0,
            failed: 0,
            failed_before_fault: false,
            worked_after_fault: 0,
            abandoned: false,
        }
    }

    pub(super) fn count(&mut self, operation: &Operation) {
        if self.first_fault.is_some_and(|fault| operation.release_call > fault)
            && operation.outcome == Outcome::Granted
            && operation.completed_work()
        {
            self.worked_after_fault += 1;
        }
        if !self.window.holds(operation.intended) {
            return;
        }

        if operation.was_served(self.lapse) {
            self.served += 1;
        }
        let failed = operation.failed();
        if failed {
            self.failed += 1;
        }

        // An operation that a fault cut off has no end.
        let before_fault = operation.finished != 0 && Some(operation.finished) < self.first_fault;
        self.failed_before_fault |= failed && before_fault;
        self.abandoned |= operation.outcome == Outcome::Granted && !operation.completed_work();
    }

    /// If nothing was served, makes that the reason of the `findings` that are `valid` or merely
    /// lack opportunities. Violations stand.
    pub(super) fn apply(&self, metrics: &TrialMetrics, findings: &mut [Finding]) {
        if !self.served_nothing(metrics) {
            return;
        }

        let reason = message!("unknown-nothing-served", why = self.cause(metrics));
        for finding in findings.iter_mut().filter(|finding| !finding.untried) {
            let vacuous = |known: &Message| {
                let unexplained = metrics.locks != Some(0) && Unread::of(known).is_none();
                finding.lacks_contention() || finding.exposures == 0 && unexplained
            };
            if finding.verdict == Verdict::Unknown && finding.reason.as_ref().is_some_and(vacuous) {
                finding.reason = Some(reason.clone());
            }
            finding.cast_doubt(&reason);
        }
    }

    fn served_nothing(&self, metrics: &TrialMetrics) -> bool {
        if self.first_fault.is_some() {
            // A fault is dated once it is confirmed, so its first errors can precede it.
            return self.served == 0 && self.worked_after_fault == 0 && self.failed_before_fault;
        }

        // An overloaded lock may spend the window on operations of the warm-up, which is a result.
        // If the window's own operations all fail, such stragglers do not save it.
        let in_window = metrics.service.and_then(|service| service.served);
        in_window == Some(0) || self.served == 0 && self.failed > 0
    }

    fn cause(&self, metrics: &TrialMetrics) -> Message {
        if self.failed > 0 {
            metrics.request_errors.explain(message!("unserved-failed", count = self.failed))
        } else if self.abandoned {
            message!("unserved-abandoned")
        } else if metrics.outcomes.denied > 0 {
            message!("acquires-denied", count = metrics.outcomes.denied)
        } else {
            message!("unserved-unfinished")
        }
    }
}
