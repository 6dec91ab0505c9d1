//! A connection that is reopened after a failure, and the state of its transaction.

#[cfg_attr(not(any(feature = "mysql", feature = "postgres")), allow(dead_code))]
pub(crate) mod source;

use std::cell::{Cell, RefCell};
use std::io;
use std::rc::Rc;
use std::time::Duration;

use futures_util::future::LocalBoxFuture;
use tokio::time::{sleep, timeout};

use crate::clock::Moment;
use crate::lock_error::LockError;
use crate::loss_notice::LossNotice;
use crate::net::address::ServerAddress;
use crate::sql::connection::{Cause, Connection, ConnectionError, Reply, connect};
use crate::sql::dialect::{Dialect, Isolation};
use crate::sql::pool::{Pool, Slot};

/// The default timeout for connecting, and for a reply.
pub const RESPONSE_TIMEOUT: Duration = Duration::from_secs(10);

/// The delay after a failed connection attempt, without which a worker would retry at once.
const RECONNECT_DELAY: Duration = Duration::from_millis(100);

/// A failed statement.
#[derive(Debug, thiserror::Error)]
#[error("{error}")]
pub struct SqlError {
    /// The class of the server's error; `Other` if it did not reply.
    pub cause: Cause,
    /// The error, which says whether the statement may have taken effect.
    pub error: LockError,
}

impl From<SqlError> for LockError {
    fn from(error: SqlError) -> Self {
        error.error
    }
}

/// An open connection. Whatever it holds on the server ends with it.
struct Open {
    connection: Box<dyn Connection>,
    loss: LossNotice,
    /// Its place in a pool, while it is borrowed.
    slot: Option<Slot>,
}

impl Drop for Open {
    fn drop(&mut self) {
        self.loss.give();
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Transaction {
    None,
    Reading,
    Writing,
    /// The server ended it, in reply to the statement that was sent at this time.
    Aborted(Moment),
}

/// The session of one sequential client. Cancelling a request closes its connection.
pub struct SqlSession {
    address: ServerAddress,
    dialect: Dialect,
    response_timeout: Duration,
    /// Whether its requests count as those of a lock.
    counted: bool,
    /// Taken out during a request, so that it is dropped with a cancelled one.
    open: Cell<Option<Open>>,
    loss: RefCell<LossNotice>,
    transaction: Cell<Transaction>,
    isolation: Cell<Option<Isolation>>,
    /// Lends it a connection for each statement or transaction.
    pool: Option<Rc<Pool<Open>>>,
    /// Whether it keeps a borrowed connection outside a transaction too.
    keeps_connection: Cell<bool>,
}

impl std::fmt::Debug for SqlSession {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "SqlSession({})", self.address)
    }
}

impl SqlSession {
    /// A session that connects on its first statement.
    pub fn new(address: &ServerAddress, response_timeout: Duration) -> Result<Self, LockError> {
        let not_sql = LockError::Unsupported("the address is not that of a SQL server");
        Ok(Self {
            address: address.clone(),
            dialect: Dialect::of(address).ok_or(not_sql)?,
            response_timeout,
            counted: false,
            open: Cell::new(None),
            loss: RefCell::default(),
            transaction: Cell::new(Transaction::None),
            isolation: Cell::new(None),
            pool: None,
            keeps_connection: Cell::new(false),
        })
    }

    /// A connected session.
    pub async fn open(
        address: &ServerAddress,
        response_timeout: Duration,
    ) -> Result<Self, LockError> {
        let session = Self::new(address, response_timeout)?;
        session.open.set(Some(session.connect().await?));
        Ok(session)
    }

    /// The same session for a lock, whose requests are [counted](crate::requests).
    #[must_use]
    pub fn counted(self) -> Self {
        Self { counted: true, ..self }
    }

    /// The SQL of its server.
    pub const fn dialect(&self) -> Dialect {
        self.dialect
    }

    /// Sets the level of later transactions; `None` for the server's default.
    pub fn set_isolation(&self, isolation: Option<Isolation>) {
        self.isolation.set(isolation);
    }

    /// The notice that fires when the session finds that its latest connection has ended.
    pub fn loss(&self) -> LossNotice {
        self.loss.borrow().clone()
    }

    /// Whether a transaction was begun, and not yet committed or rolled back by this client.
    pub fn in_transaction(&self) -> bool {
        self.transaction.get() != Transaction::None
    }

    /// If the server has ended the transaction and freed its locks, when the statement that caused
    /// this was sent.
    pub fn aborted_at(&self) -> Option<Moment> {
        if let Transaction::Aborted(sent) = self.transaction.get() { Some(sent) } else { None }
    }

    /// Whether the server of the open connection understands `FOR UPDATE NOWAIT`.
    #[cfg(any(feature = "mysql", feature = "postgres"))]
    pub(crate) fn has_nowait(&self) -> bool {
        let open = self.open.take();
        let has_nowait = open.as_ref().is_none_or(|open| open.connection.has_nowait());
        self.open.set(open);
        has_nowait
    }

    /// Sends `statements` in one request.
    pub async fn query(&self, statements: &str) -> Result<Reply, SqlError> {
        self.wait_for(statements, Duration::ZERO).await
    }

    /// Like `query`, for a statement that changes data.
    pub async fn write(&self, statement: &str) -> Result<Reply, SqlError> {
        if self.transaction.get() == Transaction::Reading {
            self.transaction.set(Transaction::Writing);
        }
        self.query(statement).await
    }

    /// Like `query`, for statements that may wait for a lock for up to `wait`.
    pub async fn wait_for(&self, statements: &str, wait: Duration) -> Result<Reply, SqlError> {
        let reply = self.send(statements, wait).await;
        self.return_if_idle();
        reply
    }

    async fn send(&self, statements: &str, wait: Duration) -> Result<Reply, SqlError> {
        let mut open = self.take_connection().await?;
        if self.counted {
            crate::requests::record();
        }
        let sent = Moment::now();
        let reply = within(wait + self.response_timeout, open.connection.query(statements)).await;

        match reply {
            Ok(reply) => {
                self.open.set(Some(open));
                Ok(reply)
            }
            Err(ConnectionError::Server { cause, code, message }) if cause != Cause::Closing => {
                let aborts = open.connection.aborts_after(&code);
                self.open.set(Some(open));
                if aborts && self.in_transaction() && self.aborted_at().is_none() {
                    self.transaction.set(Transaction::Aborted(sent));
                }
                Err(self.rejected(cause, message))
            }
            // The connection is not put back, so it closes and its loss notice fires.
            Err(error) => {
                let server = self.address.to_string();
                let reason = error.to_string();
                Err(SqlError { cause: Cause::Other, error: LockError::Lost { server, reason } })
            }
        }
    }

    /// Like `wait_for`, but in PostgreSQL an error undoes only `statements` and not the whole
    /// transaction.
    pub async fn attempt(&self, statements: &str, wait: Duration) -> Result<Reply, SqlError> {
        if self.dialect != Dialect::Postgres {
            return self.wait_for(statements, wait).await;
        }

        let before = self.transaction.get();
        let reply = self.wait_for(&format!("SAVEPOINT attempt; {statements}"), wait).await;
        if self.aborted_at().is_some() {
            self.query("ROLLBACK TO SAVEPOINT attempt").await?;
            self.transaction.set(before);
        }
        reply
    }

    /// Begins a transaction, unless one is open.
    pub async fn begin(&self) -> Result<(), SqlError> {
        if !self.in_transaction() {
            let begun = self.send(&self.dialect.begin(self.isolation.get()), Duration::ZERO).await;
            begun.inspect_err(|_| self.return_if_idle())?;
            self.transaction.set(Transaction::Reading);
        }
        Ok(())
    }

    /// Commits the transaction. It has ended afterwards, also after an error.
    pub async fn commit(&self) -> Result<(), SqlError> {
        let committed = self.query("COMMIT").await;
        if committed.is_err() {
            self.roll_back().await;
        }
        self.transaction.set(Transaction::None);
        self.return_if_idle();
        committed.map(drop)
    }

    /// Ends the transaction without effect, if one is open.
    pub async fn roll_back(&self) {
        if self.in_transaction() && self.query("ROLLBACK").await.is_err() {
            self.close();
        }
        self.transaction.set(Transaction::None);
        self.return_if_idle();
    }

    /// Like `roll_back`, but closes the connection instead of waiting for a reply.
    pub fn abandon(&self) {
        if self.in_transaction() {
            self.close();
        }
    }

    /// Closes the connection, which ends its transaction and its locks.
    pub fn close(&self) {
        self.open.set(None);
        self.transaction.set(Transaction::None);
    }

    /// Ends the transaction of a lock. It commits unless it has changes, which only their author
    /// may commit.
    pub async fn finish(&self) -> Result<(), SqlError> {
        if self.transaction.get() == Transaction::Reading {
            return self.commit().await;
        }
        self.roll_back().await;
        Ok(())
    }

    /// Inserts `row`, which other clients may be doing at the same time.
    pub async fn insert_if_absent(&self, row: &str) -> Result<(), SqlError> {
        match self.query(&self.dialect().insert_if_absent(row)).await {
            // Above READ COMMITTED, PostgreSQL reports a concurrent insert as a conflict.
            Err(error) if error.cause != Cause::Conflict => Err(error),
            _ => Ok(()),
        }
    }

    /// Creates `table` with `columns`, which other clients may be doing at the same time.
    pub async fn create_table(&self, table: &str, columns: &str) -> Result<(), SqlError> {
        match self.query(&self.dialect.create_table(table, columns)).await {
            Err(error) if error.cause != Cause::Duplicate => Err(error),
            _ => Ok(()),
        }
    }

    /// The error for a `reply` that the caller cannot interpret.
    pub fn unexpected(&self, reply: &Reply) -> SqlError {
        let answer = format!("{:?}", reply.rows.first()).chars().take(100).collect();
        let error = LockError::Unexpected { server: self.address.to_string(), answer };
        SqlError { cause: Cause::Other, error }
    }

    /// Takes out its connection, for which it may have to wait or to connect.
    async fn take_connection(&self) -> Result<Open, SqlError> {
        if let Some(open) = self.open.take() {
            return Ok(open);
        }
        // On a new connection, the statement would commit on its own.
        if self.in_transaction() {
            return Err(self.unreachable("the connection of the transaction has ended"));
        }
        let Some(pool) = &self.pool else { return self.connect().await };

        let borrowed = pool.borrow(self.response_timeout).await;
        let (slot, idle) = borrowed.map_err(|error| self.unreachable(&error.to_string()))?;
        let mut open = match idle {
            Some(open) => open,
            None => self.connect().await?,
        };
        open.slot = Some(slot);
        self.loss.replace(open.loss.clone());
        Ok(open)
    }

    /// Returns a borrowed connection that it no longer needs.
    fn return_if_idle(&self) {
        if let Some(pool) = &self.pool
            && !self.in_transaction()
            && !self.keeps_connection.get()
            && let Some(mut open) = self.open.take()
        {
            let slot = open.slot.take();
            pool.give_back(open, slot);
        }
    }

    async fn connect(&self) -> Result<Open, SqlError> {
        match within(self.response_timeout, connect_boxed(&self.address)).await {
            Ok(connection) => {
                // Each connection gets a new notice, because that of the previous one has fired.
                self.loss.take();
                Ok(Open { connection, loss: self.loss(), slot: None })
            }
            Err(error) => {
                sleep(RECONNECT_DELAY).await;
                Err(self.unreachable(&error.to_string()))
            }
        }
    }

    /// The error for a statement that the server rejected.
    fn rejected(&self, cause: Cause, reason: String) -> SqlError {
        let server = self.address.to_string();
        let error = match cause {
            Cause::Deadlock => LockError::Deadlock { server, reason },
            _ => LockError::Refused { server, reason },
        };
        SqlError { cause, error }
    }

    fn unreachable(&self, reason: &str) -> SqlError {
        let server = self.address.to_string();
        let reason = reason.to_owned();
        SqlError { cause: Cause::Other, error: LockError::Unreachable { server, reason } }
    }
}

async fn within<T>(
    limit: Duration,
    request: impl Future<Output = Result<T, ConnectionError>>,
) -> Result<T, ConnectionError> {
    timeout(limit, request).await.unwrap_or_else(|_| {
        let reason = format!("timed out after {} ms", limit.as_millis());
        Err(io::Error::new(io::ErrorKind::TimedOut, reason).into())
    })
}

/// An `async fn` is compiled again in each crate that awaits it, and this one has the logins of both
/// client libraries.
#[inline(never)]
fn connect_boxed(
    address: &ServerAddress,
) -> LocalBoxFuture<'_, Result<Box<dyn Connection>, ConnectionError>> {
    Box::pin(connect(address))
}
