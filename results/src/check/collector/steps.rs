//! The steps of an operation that have a latency.

use history::event::{Nanos, Outcome, StepOutcome, flags};
use history::operation::Operation;
use history::trial::TrialFacts;

use crate::analysis::open_operation::spent::Spent;
use crate::metrics::latency::{LatencyKind, Tag};

/// A step that began, and that ended or was cancelled.
#[derive(Clone, Copy)]
pub(super) struct Step {
    pub(super) tag: Tag,
    pub(super) from: Nanos,
    pub(super) to: Nanos,
}

impl Step {
    /// The timestamps of one thread are monotonic.
    pub(super) const fn length(self) -> Nanos {
        self.to.saturating_sub(self.from)
    }
}

/// Calls `visit` with each step of `operation`.
#[inline]
pub(super) fn each(
    operation: &Operation,
    spent: Spent,
    facts: &TrialFacts,
    mut visit: impl FnMut(Step),
) {
    let Operation { outcome, acquire_call, acquire_return, release_call, .. } = *operation;
    let cancelled = outcome == Outcome::Cancelled;
    let mut step = |kind, completed: bool, from: Nanos, to: Nanos| {
        // The steps that a cancelled operation completed count as ordinary samples.
        let tag = match (cancelled, completed) {
            (true, true) => Tag::new(kind, Outcome::Granted),
            (true, false) => Tag::unfinished(kind),
            (false, _) => Tag::new(kind, outcome),
        };
        if from != 0 && to != 0 {
            visit(Step { tag, from, to });
        }
    };

    if facts.open_load {
        // An out-of-range worker number marks an operation that never reached a worker.
        let taken = operation.op.worker() < facts.workers;
        step(LatencyKind::PacerLag, true, operation.intended, operation.released);
        step(LatencyKind::Queue, taken, operation.released, operation.taken);
    }

    let answered = operation.acquired != StepOutcome::Info;
    if answered || cancelled || matches!(outcome, Outcome::Error | Outcome::Unknown) {
        step(LatencyKind::Wait, answered, acquire_call, acquire_return);
    }

    if operation.acquired == StepOutcome::Ok {
        let release_failed = operation.flags & flags::RELEASE_FAILED != 0;
        step(LatencyKind::Hold, release_failed, acquire_return, release_call);
        step(LatencyKind::Release, !release_failed, release_call, operation.release_return);
    }

    let went_on = operation.flags & flags::WROTE_AFTER_RELEASE != 0 || spent.outside_work > 0;
    let is_over_at_release = operation.release_return != 0 && !went_on;
    let end = if is_over_at_release { operation.release_return } else { operation.finished };
    step(LatencyKind::Response, false, operation.intended, end);
}
