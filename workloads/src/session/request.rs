//! A client's requests to an application, which has its own locks.

use results::history::event::{EventKind, StepOutcome};
use results::internal::http::HttpRequest;
use strategies::clock::Moment;
use strategies::internal::application::Failure;

use super::{Held, Session};
use crate::op::Op;

impl Session {
    /// Records `purchase` before it is sent, so that it is known even if this process is killed.
    pub(crate) fn record_request(&self, op: &Op, purchase: &HttpRequest) {
        let step = (EventKind::Write, StepOutcome::Info, 0);
        let unlocked = Held { op: op.id, key: op.key, flags: 0 };
        self.record_at(Moment(purchase.sent), &unlocked, step, (purchase.argument(), 0));
    }

    /// Records the version in the reply of a cache, or which of several requests is sent.
    pub(crate) fn record_detail(&self, op: &Op, argument: u64) {
        let unlocked = Held { op: op.id, key: op.key, flags: 0 };
        self.record_at(
            Moment::now(),
            &unlocked,
            (EventKind::Read, StepOutcome::Info, 0),
            (argument, 0),
        );
    }

    /// Counts a successful request for the progress line.
    pub(crate) fn count_successful_request(&self) {
        self.around.recorder.count_success();
    }

    /// Counts a request that failed, or whose reply with this `status` matched no single rule.
    pub(crate) fn record_failed_request(&self, status: Result<u16, &Failure>, shown: &str) {
        let (class, request) = match status {
            Ok(status) => ("unmatched-reply", format!("HTTP {status}")),
            Err(Failure::NotSent(_)) => ("unreachable", "connect".to_owned()),
            Err(Failure::Unanswered(_)) => ("lost", "HTTP".to_owned()),
        };
        self.around.recorder.error(class);
        self.around.recorder.request_failed(&request, &shown);
    }
}
