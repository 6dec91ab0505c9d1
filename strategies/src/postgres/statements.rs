//! The connection over which row locks and resources send their statements to PostgreSQL.

use std::io;
use std::time::Duration;

use async_trait::async_trait;
use tokio_postgres::error::{Severity, SqlState};
use tokio_postgres::{Client, Error, SimpleQueryMessage};

use crate::net::address::ServerAddress;
use crate::net::diagnosis;
use crate::net::sql::{Cause, Connection, ConnectionError, Reply};
use crate::postgres::connection::{self, Carrier};
use crate::postgres::limits::TimeLimits;

struct Postgres {
    client: Client,
    carrier: Carrier,
    /// The statements that lift the server's time limits for one request.
    preamble: String,
}

pub(crate) async fn connect(
    address: &ServerAddress,
) -> Result<Box<dyn Connection>, ConnectionError> {
    // The caller has its own timeout.
    let connected = connection::connect(address, Duration::from_hours(1)).await;
    let (client, mut carrier) = connected.map_err(|error| convert(&error))?;
    let preamble = carried(&mut carrier, TimeLimits::of(&client)).await?.lift_locally();
    Ok(Box::new(Postgres { client, carrier, preamble }))
}

/// Drives the connection until `request` has its reply.
async fn carried<T>(
    carrier: &mut Carrier,
    request: impl Future<Output = Result<T, Error>>,
) -> Result<T, ConnectionError> {
    tokio::select! {
        biased;
        reply = request => reply.map_err(|error| convert(&error)),
        ended = carrier => {
            let reason = ended.err().map(|error| convert(&error).to_string());
            let reason = reason.unwrap_or_else(|| "connection closed".to_owned());
            Err(io::Error::new(io::ErrorKind::UnexpectedEof, reason).into())
        }
    }
}

#[async_trait]
impl Connection for Postgres {
    async fn query(&mut self, statements: &str) -> Result<Reply, ConnectionError> {
        // `ROLLBACK` and `COMMIT` get no preamble: they wait for no lock, and a failed transaction
        // accepts nothing before them.
        let ends_transaction =
            ["ROLLBACK", "COMMIT"].iter().any(|verb| statements.starts_with(verb));
        let request = [if ends_transaction { "" } else { &self.preamble }, statements].concat();
        let messages = carried(&mut self.carrier, self.client.simple_query(&request)).await?;

        let mut reply = Reply::default();
        for message in messages {
            match message {
                SimpleQueryMessage::Row(row) => {
                    let text =
                        |column| row.try_get(column).ok().flatten().unwrap_or_default().to_owned();
                    reply.rows.push((0..row.len()).map(text).collect());
                }
                SimpleQueryMessage::CommandComplete(rows) => reply.matched = rows,
                _ => {}
            }
        }
        Ok(reply)
    }
}

fn convert(error: &Error) -> ConnectionError {
    let Some(reply) = error.as_db_error() else {
        let cause = diagnosis::io_cause(error);
        let cause = cause.map(|it| diagnosis::explain(it).unwrap_or_else(|| it.to_string()));
        return io::Error::other(cause.unwrap_or_else(|| error.to_string())).into();
    };

    let cause = match *reply.code() {
        _ if matches!(reply.parsed_severity(), Some(Severity::Fatal | Severity::Panic)) => {
            Cause::Closing
        }
        SqlState::LOCK_NOT_AVAILABLE | SqlState::QUERY_CANCELED => Cause::Timeout,
        SqlState::T_R_DEADLOCK_DETECTED => Cause::Deadlock,
        SqlState::T_R_SERIALIZATION_FAILURE => Cause::Conflict,
        SqlState::UNIQUE_VIOLATION | SqlState::DUPLICATE_TABLE | SqlState::DUPLICATE_OBJECT => {
            Cause::Duplicate
        }
        SqlState::UNDEFINED_TABLE => Cause::NoTable,
        _ => Cause::Other,
    };

    let code = reply.code().code().to_owned();
    let message = reply.message().to_owned();
    ConnectionError::Server { cause, code, message }
}
