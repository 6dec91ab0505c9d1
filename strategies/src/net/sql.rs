//! What a connection to a SQL server offers, whatever its product.

pub mod lexer;
pub mod settings;

use std::io;
use std::str::FromStr;

use async_trait::async_trait;

use crate::net::diagnosis;

/// A connection without timeouts. Dropping it closes it, and it must be dropped if a request is
/// cancelled or fails with [`ConnectionError::Io`].
#[async_trait]
pub trait Connection: Send {
    /// Sends `statements` in one request.
    async fn query(&mut self, statements: &str) -> Result<Reply, ConnectionError>;

    /// Whether the server rolls back the whole transaction when a statement fails with `code`.
    fn aborts_after(&self, _code: &str) -> bool {
        true
    }

    /// Whether the server understands `FOR UPDATE NOWAIT`.
    fn has_nowait(&self) -> bool {
        true
    }
}

/// The reply to one request.
#[derive(Debug, Default)]
pub struct Reply {
    /// The rows of all its statements. A NULL is an empty string.
    pub rows: Vec<Vec<String>>,
    /// The number of rows that its last statement matched.
    pub matched: u64,
}

impl Reply {
    /// The first `N` columns of each row, if they are all values of `T`.
    pub fn values<T: FromStr, const N: usize>(&self) -> Option<Vec<[T; N]>> {
        let parse = |row: &Vec<String>| {
            let values: Option<Vec<T>> = row.iter().take(N).map(|it| it.parse().ok()).collect();
            values?.try_into().ok()
        };
        self.rows.iter().map(parse).collect()
    }

    /// The first column of the first row.
    pub fn first(&self) -> Option<&str> {
        Some(self.rows.first()?.first()?)
    }
}

/// The errors of a server that callers handle differently.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Cause {
    /// The statement reached its time limit, or would have had to wait for a lock.
    Timeout,
    /// The transaction was chosen to end a deadlock.
    Deadlock,
    /// The transaction read data that another one has changed since.
    Conflict,
    /// A row or a table exists already.
    Duplicate,
    /// A table does not exist.
    NoTable,
    /// The server is closing the connection, so the statement may or may not have taken effect.
    Closing,
    /// Any other error.
    Other,
}

/// A failure to connect, or a failed request.
#[derive(Debug, thiserror::Error)]
pub enum ConnectionError {
    /// The server replied with an error.
    #[error("{message}")]
    Server {
        /// The class of the error.
        cause: Cause,
        /// The error number of MySQL, or the SQLSTATE of PostgreSQL.
        code: String,
        /// The server's text.
        message: String,
    },
    /// The connection failed, or the peer broke the protocol.
    #[error("{}", diagnosis::explain(.0).unwrap_or_else(|| .0.to_string()))]
    Io(#[from] io::Error),
}
