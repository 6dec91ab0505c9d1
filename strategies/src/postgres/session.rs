//! A PostgreSQL session: a dedicated connection, whose advisory locks the server releases when it
//! closes.

use std::cell::{Cell, RefCell};
use std::time::Duration;

use tokio::task::JoinSet;
use tokio_postgres::error::SqlState;
use tokio_postgres::{Client, Error, SimpleQueryMessage, Statement};

use crate::lock::LossNotice;
use crate::postgres::connection::connect;
use crate::postgres::limits::TimeLimits;
use crate::strategy::ServerAddress;

/// A session. Dropping it releases its locks as soon as the server notices the disconnect.
pub(crate) struct PostgresSession {
    client: Client,
    statements: tokio::sync::OnceCell<Statements>,
    loss: LossNotice,
    /// The server's own limits, which would cut a wait short.
    server_limits: TimeLimits,
    /// The `lock_timeout` last set on the server.
    limit: Cell<Option<Duration>>,
    /// Session-level locks that the caller holds, once per acquisition.
    held: RefCell<Vec<i64>>,
    /// The number of locks held in the open transaction.
    in_transaction: Cell<u32>,
    _connection_task: JoinSet<()>,
}

pub(crate) struct Statements {
    lock: Statement,
    try_lock: Statement,
    unlock: Statement,
}

impl Drop for PostgresSession {
    fn drop(&mut self) {
        self.loss.give();
    }
}

impl PostgresSession {
    /// Connects, with `patience` as the timeout.
    pub(crate) async fn open(address: &ServerAddress, patience: Duration) -> Result<Self, Error> {
        let (client, connection) = connect(address, patience).await?;

        let loss = LossNotice::default();
        let mut connection_task = JoinSet::new();
        let notice = loss.clone();
        connection_task.spawn_local(async move {
            // However the connection ends, all its locks are lost.
            let _ = connection.await;
            notice.give();
        });

        Ok(Self {
            statements: tokio::sync::OnceCell::new(),
            server_limits: TimeLimits::of(&client).await?,
            client,
            loss,
            limit: Cell::new(None),
            held: RefCell::default(),
            in_transaction: Cell::new(0),
            _connection_task: connection_task,
        })
    }

    /// Prepares the statements for session-level locks on first use. Transaction-level locks avoid
    /// them, because a transaction-mode pooler cannot keep prepared statements.
    pub(crate) async fn prepared(&self) -> Result<&Statements, Error> {
        self.statements
            .get_or_try_init(async || {
                Ok(Statements {
                    lock: self.client.prepare("SELECT pg_advisory_lock($1)").await?,
                    try_lock: self.client.prepare("SELECT pg_try_advisory_lock($1)").await?,
                    unlock: self.client.prepare("SELECT pg_advisory_unlock($1)").await?,
                })
            })
            .await
    }

    /// Counts a request and returns the client to send it with.
    fn counted(&self) -> &Client {
        crate::requests::record();
        &self.client
    }

    /// Fires when the session has ended.
    pub(crate) const fn loss(&self) -> &LossNotice {
        &self.loss
    }

    pub(crate) fn is_open(&self) -> bool {
        self.loss.given().is_none()
    }

    pub(crate) fn holds_locks(&self) -> bool {
        self.in_transaction.get() > 0 || !self.held.borrow().is_empty()
    }

    /// Acquires the session-level lock `key`. Returns `false` after the timeout `patience`.
    pub(crate) async fn take(&self, key: i64, patience: Duration) -> Result<bool, Error> {
        let taken = self.request(key, patience).await;

        // A timeout or cancel can fire just as the server grants the lock. The statement then
        // fails, but a session-level lock stays held, so release it.
        let aborted = taken.as_ref().is_err_and(|error| error.as_db_error().is_some());
        if aborted && !self.held.borrow().contains(&key) {
            self.release(key).await?;
        }

        if matches!(taken, Ok(true)) {
            self.held.borrow_mut().push(key);
        }
        timeout_as_false(taken)
    }

    async fn request(&self, key: i64, patience: Duration) -> Result<bool, Error> {
        if patience.is_zero() {
            let row = self.counted().query_one(&self.prepared().await?.try_lock, &[&key]).await?;
            return Ok(row.get(0));
        }

        // Set the timeout only when it changes.
        if self.limit.get() != Some(patience) {
            let lift = self.server_limits.lift_for_session();
            let limit = lock_timeout(patience);
            self.counted().batch_execute(&format!("{lift}SET {limit}")).await?;
            self.limit.set(Some(patience));
        }

        self.counted().query_one(&self.prepared().await?.lock, &[&key]).await.map(|_| true)
    }

    /// Releases `key` and returns whether it was held. A failure ends the session, which is the
    /// only other way to release it.
    pub(crate) async fn release(&self, key: i64) -> Result<bool, Error> {
        let index = self.held.borrow().iter().rposition(|held| *held == key);
        if let Some(index) = index {
            self.held.borrow_mut().remove(index);
        }

        let reply = self.counted().query_one(&self.prepared().await?.unlock, &[&key]).await;
        Ok(reply.inspect_err(|_| self.loss.give())?.get(0))
    }

    /// Acquires the transaction-level lock `key`, and begins a transaction if none is open.
    pub(crate) async fn take_in_transaction(
        &self,
        key: i64,
        patience: Duration,
    ) -> Result<bool, Error> {
        let (begin, undo) = match self.in_transaction.get() {
            0 => ("BEGIN", "ROLLBACK"),
            // Locks already held must survive a failed acquire.
            _ => ("SAVEPOINT one_more", "ROLLBACK TO SAVEPOINT one_more"),
        };

        let taken = if patience.is_zero() {
            let statements = format!("{begin}; SELECT pg_try_advisory_xact_lock({key})");
            self.counted()
                .simple_query(&statements)
                .await
                .map(|answer| answer.iter().any(is_true_row))
        } else {
            // Versions before 13 restart the timer of a request only after `BEGIN`, so lift first.
            let lift = self.server_limits.lift_locally();
            let limit = lock_timeout(patience);
            let statements =
                format!("{lift}{begin}; SET LOCAL {limit}; SELECT pg_advisory_xact_lock({key})");
            timeout_as_false(self.counted().batch_execute(&statements).await.map(|()| true))
        };

        if taken.as_ref().is_ok_and(|taken| *taken) {
            self.in_transaction.set(self.in_transaction.get() + 1);
        } else {
            self.counted().batch_execute(undo).await.inspect_err(|_| self.loss.give())?;
        }
        taken
    }

    /// Releases one transaction-level hold. The last one commits, which releases all the locks.
    pub(crate) async fn end_transaction(&self) -> Result<(), Error> {
        self.in_transaction.set(self.in_transaction.get().saturating_sub(1));
        if self.in_transaction.get() > 0 {
            return Ok(());
        }
        self.counted().batch_execute("COMMIT").await
    }
}

/// The `lock_timeout` assignment for a `SET` statement.
fn lock_timeout(patience: Duration) -> String {
    // Use at least 1 ms, because zero would disable the timeout.
    let milliseconds = patience.as_millis().clamp(1, i32::MAX.unsigned_abs().into());
    format!("lock_timeout = {milliseconds}")
}

/// Maps a lock timeout to `Ok(false)`.
fn timeout_as_false(answer: Result<bool, Error>) -> Result<bool, Error> {
    match answer {
        Err(error) if error.code() == Some(&SqlState::LOCK_NOT_AVAILABLE) => Ok(false),
        answer => answer,
    }
}

fn is_true_row(message: &SimpleQueryMessage) -> bool {
    matches!(message, SimpleQueryMessage::Row(row) if row.get(0) == Some("t"))
}
