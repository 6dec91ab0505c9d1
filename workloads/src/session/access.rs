//! A client's accesses to the protected resource. Those under the lock are recorded as events, and
//! carry the lock's fencing token if fencing is on.

use history::event::{EventKind, OpId, Outcome, StepOutcome, flags};
use strategies::probe::Point;

use super::draft::Draft;
use super::{Held, Session};
use crate::op::Op;
use crate::register::certainty::{op_outcome, outcome};
use crate::register::guard::Guard;
use crate::register::{Answer, Fence, RegisterError, Step};

impl Session {
    /// Runs a step on the resource outside the lock, without a token. An error is the outcome with
    /// which the operation must end.
    pub async fn look(&self, op: &Op, step: &Step, args: &[i64]) -> Result<Answer, Outcome> {
        match self.run_step(op.id, step, args, None).await {
            Ok(answer) => Ok(answer),
            Err(error) => {
                self.surroundings.recorder.error(error.class());
                Err(op_outcome(error.certainty()))
            }
        }
    }

    /// Enters the critical section and reads, in one step.
    ///
    /// # Errors
    ///
    /// The outcome with which the operation must end after releasing the lock. If the resource
    /// rejects a stale token, that is [`Outcome::Granted`], because the lock was acquired.
    pub async fn read(&self, held: &Held, step: &Step, args: &[i64]) -> Result<Answer, Outcome> {
        let answer = match self.run_step(held.op, step, args, self.fence(held)).await {
            Ok(answer) if answer.stale => {
                return Err(self.record_stale(held, EventKind::Enter, answer));
            }
            Ok(answer) => answer,
            Err(error) => {
                self.record(held, Draft::new(EventKind::Enter, outcome(error.certainty())));
                return Err(self.resource_failed(held, EventKind::Read, &error));
            }
        };

        self.record(held, Draft::ok(EventKind::Enter).with_arg(answer.others).with_seq(answer.seq));
        let read = Draft::ok(EventKind::Read).with_arg(answer.value.unsigned_abs());
        self.record(held, read.with_seq(answer.seq));
        self.record_exit(held, answer);
        Ok(answer)
    }

    /// Reads again and leaves the critical section, in one step. The answer is `applied` if the
    /// value is unchanged since the first read.
    ///
    /// An error is the outcome with which the operation must end after releasing the lock.
    pub async fn read_again(
        &self,
        held: &Held,
        step: &Step,
        args: &[i64],
    ) -> Result<Answer, Outcome> {
        let answer = match self.run_step(held.op, step, args, None).await {
            Ok(answer) => answer,
            Err(error) => return Err(self.resource_failed(held, EventKind::Read, &error)),
        };

        let same = if answer.applied { StepOutcome::Ok } else { StepOutcome::Fail };
        let read = Draft::new(EventKind::Read, same).with_arg(answer.value.unsigned_abs());
        self.record(held, read.with_seq(answer.seq));
        self.record_exit(held, answer);
        Ok(answer)
    }

    /// Runs a step that writes and, usually, leaves the critical section. After a compare-and-set
    /// conflict, the answer is not `applied`. Fails like [`Session::read`].
    pub async fn write(&self, held: &Held, step: &Step, args: &[i64]) -> Result<Answer, Outcome> {
        self.surroundings.probe.point(Point::BeforeWrite).await;
        let answer = match self.run_step(held.op, step, args, self.fence(held)).await {
            Ok(answer) if answer.stale => {
                return Err(self.record_stale(held, EventKind::Write, answer));
            }
            Ok(answer) => answer,
            Err(error) => return Err(self.resource_failed(held, EventKind::Write, &error)),
        };

        let applied = if answer.applied { StepOutcome::Ok } else { StepOutcome::Fail };
        let write = Draft::new(EventKind::Write, applied).with_arg(answer.round.unsigned_abs());
        self.record(held, write.with_seq(answer.seq));
        self.record_exit(held, answer);
        Ok(answer)
    }

    /// Leaves the critical section without writing. This touches no protected data, so it carries
    /// no token.
    pub async fn leave(&self, held: &Held, step: &Step, args: &[i64]) {
        match self.run_step(held.op, step, args, None).await {
            Ok(answer) => self.record_exit(held, answer),
            Err(error) => {
                self.resource_failed(held, EventKind::Exit, &error);
            }
        }
    }

    /// The fencing token for an access under `held`, if fencing is on. A lease without a token
    /// counts as older than all others.
    pub(crate) fn fence(&self, held: &Held) -> Option<Fence> {
        if self.guard() != Guard::Fence {
            return None;
        }

        let token = if let Some(lock) = self.held_locks.iter().find(|lock| lock.key == held.key) {
            lock.lease.token
        } else {
            // A client that releases before it commits still writes with its token.
            let released = self.released_early.iter().find(|release| release.key == held.key);
            released.and_then(|release| release.token)
        };
        Some(Fence { key: held.key, token: token.unwrap_or(0) })
    }

    async fn run_step(
        &self,
        op: OpId,
        step: &Step,
        args: &[i64],
        fence: Option<Fence>,
    ) -> Result<Answer, RegisterError> {
        let register =
            self.surroundings.register.as_ref().expect("a workload with steps has a register");
        register
            .take(step, (op.0, args), fence, || self.surroundings.recorder.script_reloaded())
            .await
            .inspect_err(|error| self.surroundings.recorder.request_failed("resource", error))
    }

    /// Records that the resource rejected a stale token. Nothing was read or written, and the
    /// client has left the critical section.
    fn record_stale(&self, held: &Held, kind: EventKind, answer: Answer) -> Outcome {
        let rejected = Draft::new(kind, StepOutcome::Fail).with_flags(flags::STALE);
        self.record(held, rejected.with_seq(answer.seq));
        self.record_exit(held, answer);
        Outcome::Granted
    }

    fn record_exit(&self, held: &Held, answer: Answer) {
        if answer.left {
            self.record(held, Draft::ok(EventKind::Exit).with_seq(answer.seq));
        }
    }

    /// Counts and records an access that failed, and returns the outcome of its operation.
    fn resource_failed(&self, held: &Held, kind: EventKind, error: &RegisterError) -> Outcome {
        self.surroundings.recorder.error(error.class());
        self.record(held, Draft::new(kind, outcome(error.certainty())));
        op_outcome(error.certainty())
    }
}
