//! Defines where an operation's *definite hold* ends: the interval in which the client certainly
//! acted as the lock holder.

use history::event::{Nanos, StepOutcome, flags};

use super::OpenOperation;

impl OpenOperation {
    /// The end of the interval in which the client certainly held the lock.
    ///
    /// - A naive client holds until it calls release, or until its last recorded event if it never
    ///   does.
    /// - A client that checks its lease holds no longer than its last successful check or the loss
    ///   signal. Only sequence numbers can show a later write. The reply time cannot, because the
    ///   process may have been paused between sending the write and reading the reply.
    /// - A client that deliberately lets its lease expire holds until the expiry.
    /// - A client that blocks while re-entering its own lock holds only until that nested acquire
    ///   call, because it then waits for its own lease to expire.
    /// - A client whose lock is a transaction that the server aborted holds until it sent the
    ///   rejected statement, because it then only waits and rolls back.
    pub(super) fn definite_end(&self) -> Nanos {
        let operation = &self.operation;
        if operation.acquired != StepOutcome::Ok || operation.acquire_return == 0 {
            return 0;
        }

        let start = operation.acquire_return;
        if self.expires_at != 0 {
            return self.expires_at.min(operation.valid_until).max(start);
        }

        let mut end = if operation.release_call == 0 { self.last } else { operation.release_call };
        if let Some(again) = operation.again
            && !again.entered(operation.valid_until)
        {
            end = end.min(again.called);
        }
        if operation.flags & flags::ABORTED != 0 && operation.told_of_loss != 0 {
            end = end.min(operation.told_of_loss);
        }
        if operation.flags & flags::CHECKING_CALLER == 0 {
            return end.max(start);
        }

        let lost = if operation.told_of_loss == 0 { Nanos::MAX } else { operation.told_of_loss };
        self.last_valid_check.min(lost).min(end).max(start)
    }
}
