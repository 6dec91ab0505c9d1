//! A client's requests to an application, which has its own locks.

use history::event::{EventKind, StepOutcome};
use history::http::request::HttpRequest;
use strategies::application::client::Failure;
use strategies::clock::Moment;

use super::draft::Draft;
use super::{Held, Session};
use crate::op::Op;

impl Session {
    /// Records `request` before it is sent, so that it is known even if this process is killed.
    pub(crate) fn record_request(&self, op: &Op, request: &HttpRequest) {
        let sent = Draft::new(EventKind::Write, StepOutcome::Info).with_arg(request.argument());
        let unlocked = Held { op: op.id, key: op.key, flags: 0 };
        self.record_at(Moment(request.sent), &unlocked, sent);
    }

    /// Records the version in the reply of a cache, or which of several requests is sent.
    pub(crate) fn record_detail(&self, op: &Op, argument: u64) {
        let unlocked = Held { op: op.id, key: op.key, flags: 0 };
        self.record(&unlocked, Draft::new(EventKind::Read, StepOutcome::Info).with_arg(argument));
    }

    /// Counts a successful request for the progress line.
    pub(crate) fn count_successful_request(&self) {
        self.surroundings.recorder.count_success();
    }

    /// Counts a request that failed, or whose reply with this `status` matched no single rule.
    pub(crate) fn record_failed_request(&self, status: Result<u16, &Failure>, shown: &str) {
        let (class, request) = match status {
            Ok(status) => ("unmatched-reply", format!("HTTP {status}")),
            Err(Failure::NotSent(_)) => ("unreachable", "connect".to_owned()),
            Err(Failure::Unanswered(_)) => ("lost", "HTTP".to_owned()),
        };
        self.surroundings.recorder.error(class);
        self.surroundings.recorder.request_failed(&request, &shown);
    }
}
