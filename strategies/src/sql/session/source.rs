//! Gives the workers of a lock their sessions, with connections of their own or from a pool.

use std::rc::Rc;
use std::time::Duration;

use super::{Open, SqlError, SqlSession};
use crate::lock_error::LockError;
use crate::net::address::ServerAddress;
use crate::probe::Probe;
use crate::sql::pool::{Pool, SqlConnections};

/// The sessions of one instance.
pub(crate) struct SessionSource {
    address: ServerAddress,
    response_timeout: Duration,
    pool: Option<Rc<Pool<Open>>>,
}

impl SessionSource {
    /// Opens the pool of an instance with this number of `workers`, if it has one.
    pub(crate) async fn open(
        address: &ServerAddress,
        response_timeout: Duration,
        connections: SqlConnections,
        workers: u32,
        probe: &Rc<dyn Probe>,
    ) -> Result<Self, LockError> {
        let connect = || async { Ok(SqlSession::new(address, response_timeout)?.connect().await?) };
        let pool = Pool::open(connections, workers, probe, connect).await?;
        Ok(Self { address: address.clone(), response_timeout, pool })
    }

    /// The session of one worker.
    pub(crate) async fn session(&self) -> Result<SqlSession, LockError> {
        let session = match self.pool {
            Some(_) => SqlSession::new(&self.address, self.response_timeout)?,
            None => SqlSession::open(&self.address, self.response_timeout).await?,
        };
        Ok(SqlSession { pool: self.pool.clone(), ..session.counted() })
    }
}

impl SqlSession {
    /// Waits for a connection, and keeps it until [`Self::return_connection`].
    pub(crate) async fn keep_connection(&self) -> Result<(), SqlError> {
        self.open.set(Some(self.take_connection().await?));
        self.keeps_connection.set(true);
        Ok(())
    }

    /// Lets the pool lend its connection to another worker.
    pub(crate) fn return_connection(&self) {
        self.keeps_connection.set(false);
        self.return_if_idle();
    }
}
