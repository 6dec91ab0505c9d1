//! One session with PostgreSQL: a connection of its own, and the locks that the server frees when it ends.

use std::cell::{Cell, RefCell};
use std::time::Duration;

use tokio::task::JoinSet;
use tokio_postgres::error::SqlState;
use tokio_postgres::{Client, Error, SimpleQueryMessage, Statement};

use crate::lock::LossNotice;
use crate::postgres::connection::connect;
use crate::strategy::ServerAddress;

/// A session. Dropping it frees what is held in it, as soon as the server notices.
pub(crate) struct PostgresSession {
    client: Client,
    statements: tokio::sync::OnceCell<Statements>,
    loss: LossNotice,
    /// How long the server lets us wait for a lock, as it was told last.
    limit: Cell<Option<Duration>>,
    /// Session-level locks that the caller holds, once per acquisition.
    held: RefCell<Vec<i64>>,
    /// Locks held in the transaction that is open.
    in_transaction: Cell<u32>,
    _carrier: JoinSet<()>,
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
    /// Connects.
    pub(crate) async fn open(address: &ServerAddress, patience: Duration) -> Result<Self, Error> {
        let (client, connection) = connect(address, patience).await?;
        let (loss, mut carrier) = (LossNotice::default(), JoinSet::new());
        let notice = loss.clone();
        carrier.spawn_local(async move {
            // However it ends, everything that was held over it is gone.
            let _ = connection.await;
            notice.give();
        });
        Ok(Self {
            statements: tokio::sync::OnceCell::new(),
            client,
            loss,
            limit: Cell::new(None),
            held: RefCell::default(),
            in_transaction: Cell::new(0),
            _carrier: carrier,
        })
    }

    /// The statements of session-level locks, which a transaction-mode pooler cannot keep.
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

    /// The client, for one more request.
    fn counted(&self) -> &Client {
        crate::requests::record();
        &self.client
    }

    /// Given when it has ended.
    pub(crate) const fn loss(&self) -> &LossNotice {
        &self.loss
    }

    /// Takes lock `key` until it is given back; `false` if it was not free for `patience`.
    pub(crate) async fn take(&self, key: i64, patience: Duration) -> Result<bool, Error> {
        let taken = self.request(key, patience).await;
        // A timeout or cancel can fire just as the server grants the lock. The statement then fails, but a session-level
        // lock survives that.
        let aborted = taken.as_ref().is_err_and(|error| error.as_db_error().is_some());
        if aborted && !self.held.borrow().contains(&key) {
            self.give_back(key).await?;
        }
        if matches!(taken, Ok(true)) {
            self.held.borrow_mut().push(key);
        }
        in_time(taken)
    }

    async fn request(&self, key: i64, patience: Duration) -> Result<bool, Error> {
        if patience.is_zero() {
            return Ok(self
                .counted()
                .query_one(&self.prepared().await?.try_lock, &[&key])
                .await?
                .get(0));
        }
        // The server is told when that changes.
        if self.limit.get() != Some(patience) {
            self.counted().batch_execute(&format!("SET {}", lock_timeout(patience))).await?;
            self.limit.set(Some(patience));
        }
        self.counted().query_one(&self.prepared().await?.lock, &[&key]).await.map(|_| true)
    }

    /// Gives lock `key` back; whether it was held. A failure ends the session, which is the only other way to free it.
    pub(crate) async fn give_back(&self, key: i64) -> Result<bool, Error> {
        let index = self.held.borrow().iter().rposition(|held| *held == key);
        if let Some(index) = index {
            self.held.borrow_mut().remove(index);
        }
        let reply = self.counted().query_one(&self.prepared().await?.unlock, &[&key]).await;
        Ok(reply.inspect_err(|_| self.loss.give())?.get(0))
    }

    /// Takes lock `key` until the transaction ends, which this begins if none is open.
    pub(crate) async fn take_in_transaction(
        &self,
        key: i64,
        patience: Duration,
    ) -> Result<bool, Error> {
        let (begin, undo) = match self.in_transaction.get() {
            0 => ("BEGIN", "ROLLBACK"),
            // What is held already must outlive a lock that is not had.
            _ => ("SAVEPOINT one_more", "ROLLBACK TO SAVEPOINT one_more"),
        };
        let taken = if patience.is_zero() {
            let sent = format!("{begin}; SELECT pg_try_advisory_xact_lock({key})");
            self.counted().simple_query(&sent).await.map(|answer| answer.iter().any(says_yes))
        } else {
            let limit = lock_timeout(patience);
            let sent = format!("{begin}; SET LOCAL {limit}; SELECT pg_advisory_xact_lock({key})");
            in_time(self.counted().batch_execute(&sent).await.map(|()| true))
        };
        if taken.as_ref().is_ok_and(|taken| *taken) {
            self.in_transaction.set(self.in_transaction.get() + 1);
        } else {
            self.counted().batch_execute(undo).await.inspect_err(|_| self.loss.give())?;
        }
        taken
    }

    /// Ends the transaction, and with it all of its locks, when the last of them is given back.
    pub(crate) async fn end_transaction(&self) -> Result<(), Error> {
        self.in_transaction.set(self.in_transaction.get().saturating_sub(1));
        if self.in_transaction.get() > 0 {
            return Ok(());
        }
        self.counted().batch_execute("COMMIT").await
    }
}

/// How long the server lets somebody wait, as it wants to be told.
fn lock_timeout(patience: Duration) -> String {
    // Nothing would mean for ever.
    let milliseconds = patience.as_millis().clamp(1, i32::MAX.unsigned_abs().into());
    format!("lock_timeout = {milliseconds}")
}

/// A lock that was not had in time is no error.
fn in_time(answer: Result<bool, Error>) -> Result<bool, Error> {
    match answer {
        Err(error) if error.code() == Some(&SqlState::LOCK_NOT_AVAILABLE) => Ok(false),
        answer => answer,
    }
}

fn says_yes(message: &SimpleQueryMessage) -> bool {
    matches!(message, SimpleQueryMessage::Row(row) if row.get(0) == Some("t"))
}
