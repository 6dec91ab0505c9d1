//! A client's transactions on a resource in SQL. Its accesses have no sequence numbers
//! (`docs/decisions/0019-sql-resource.md`), and a write is recorded when its commit returns.

use std::rc::Rc;

use history::event::{EventKind, Outcome, StepOutcome, flags};
use history::request_errors::REJECTED_TRANSACTION;
use strategies::lock::{Certainty, LockError};
use strategies::probe::Point;
use strategies::sql::connection::Cause;
use strategies::sql::dialect::Dialect;
use strategies::sql::session::{RESPONSE_TIMEOUT, SqlError, SqlSession};

use super::database::Database;
use super::draft::Draft;
use super::{Held, Session};
use crate::caller::Caller;
use crate::register::certainty::{op_outcome, outcome};
use crate::register::{RegisterError, RegisterSetup};

impl Session {
    /// Connects to a resource in SQL. A lock that is a transaction on the same kind of server
    /// shares its connection, because a run has one server of each kind.
    pub async fn connect_database(&mut self, setup: &RegisterSetup) -> Result<(), RegisterError> {
        let dialect = Dialect::of(&setup.witness);
        let lock_session =
            self.client.transaction().filter(|sql| Some(sql.dialect()) == dialect).cloned();
        let is_lock = lock_session.is_some();
        let session = if let Some(session) = lock_session {
            session
        } else {
            let opened = SqlSession::open(&setup.witness, RESPONSE_TIMEOUT).await;
            Rc::new(opened.map_err(RegisterError)?)
        };
        self.database = Some(Database { session, prefix: setup.prefix.as_str().into(), is_lock });
        Ok(())
    }

    pub(crate) fn database(&self) -> Database {
        self.database.clone().expect("a workload with a database has connected to it")
    }

    /// Lets the lock `key` create its row, before a snapshot is taken.
    pub(crate) async fn prepare_lock(&mut self, key: u32) {
        let name = self.name(key);
        // The acquire tries again, and reports the error.
        let _ = self.client.prepare(&name).await;
    }

    /// Counts a failed statement. Before the commit it has had no effect, whatever the error.
    pub(crate) fn statement_failed(&self, error: SqlError) -> Outcome {
        let rejected = matches!(error.cause, Cause::Conflict | Cause::Deadlock);
        let error = RegisterError::from(error);
        self.surroundings.recorder.request_failed("resource", error.of_client());
        let class = if rejected { REJECTED_TRANSACTION } else { error.class() };
        self.surroundings.recorder.error(class);
        Outcome::Error
    }

    pub(crate) fn record_read(&self, held: &Held, value: i64) {
        self.record(held, Draft::ok(EventKind::Read).with_arg(value.max(0).unsigned_abs()));
    }

    /// Records a read or a write that the resource-side protection rejected.
    pub(crate) fn record_rejection(&self, held: &Held, kind: EventKind) {
        let stale = if self.fence(held).is_some() { flags::STALE } else { 0 };
        self.record(held, Draft::new(kind, StepOutcome::Fail).with_flags(stale));
    }

    /// The fault injection point before the first write of a transaction.
    pub(crate) async fn before_write(&self) {
        self.surroundings.probe.point(Point::BeforeWrite).await;
    }

    /// Commits the transaction that wrote under `held`, and records the write with `detail`.
    /// Without a reply the outcome is unknown.
    pub(crate) async fn commit_transaction(&mut self, held: &Held, detail: u64) -> Outcome {
        let Database { session, is_lock, .. } = self.database();
        let mut lease = None;
        if is_lock {
            // The commit frees the lock, so the hold must end before it is sent.
            self.surroundings.probe.point(Point::BeforeRelease).await;
            lease = self.begin_release(held);
        } else if self.makes(Caller::ReleaseBeforeCommit) {
            self.release_early(held).await;
        }

        let committed = session.commit().await;
        let failure = committed.as_ref().err().map(|failed| failed.error.clone());
        let certainty = failure.as_ref().map(LockError::certainty);
        let write = Draft::new(EventKind::Write, certainty.map_or(StepOutcome::Ok, outcome));
        self.record(held, write.with_arg(detail));

        if let Some(lease) = lease {
            let released = self.client.release(lease).await;
            // If the commit got no reply, it is also unknown whether the lock was released.
            let unanswered = failure.filter(|error| error.certainty() == Certainty::Unknown);
            self.end_release(held, unanswered.map_or(released, Err));
        }

        if let Err(error) = committed {
            self.statement_failed(error);
        }
        certainty.map_or(Outcome::Granted, op_outcome)
    }
}
