//! The controller's connections to Redis servers, used for everything except load.

use std::fmt;
use std::time::Duration;

use redis::aio::MultiplexedConnection;
use redis::{Cmd, FromRedisValue, RedisError, RedisResult};
use strategies::redis::client::dial;
use strategies::strategy::ServerAddress;

/// The timeout for connecting, and for each reply.
pub const PATIENCE: Duration = Duration::from_secs(5);

/// Why connecting failed.
#[derive(Debug)]
pub enum ConnectError {
    /// The server or the network returned an error.
    Refused(RedisError),
    /// There was no response within [`PATIENCE`].
    Silent,
}

impl fmt::Display for ConnectError {
    /// Omits the server's message, which may echo what was sent to it.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Refused(error) => write!(f, "cannot connect: {:?}", error.kind()),
            Self::Silent => f.write_str("no answer"),
        }
    }
}

/// Connects and authenticates, with a timeout of [`PATIENCE`].
pub async fn connect(address: &ServerAddress) -> Result<MultiplexedConnection, ConnectError> {
    dial::connect(address, PATIENCE).await.map_err(|error| {
        if error.is_timeout() { ConnectError::Silent } else { ConnectError::Refused(error) }
    })
}

/// Like [`connect`], for a caller that measures or limits the time of each reply itself.
pub(crate) async fn connect_without_timeout(
    address: &ServerAddress,
) -> anyhow::Result<MultiplexedConnection> {
    let mut connection = connect(address).await.map_err(|error| anyhow::anyhow!("{error}"))?;
    connection.set_response_timeout(Duration::MAX);
    Ok(connection)
}

/// Sends one command.
pub async fn ask<T: FromRedisValue>(
    connection: &mut MultiplexedConnection,
    command: &[&str],
) -> RedisResult<T> {
    let mut words = Cmd::new();
    for word in command {
        words.arg(*word);
    }
    words.query_async(connection).await
}

/// Sends one command over a new connection.
pub async fn ask_once<T: FromRedisValue>(
    address: &ServerAddress,
    command: &[&str],
) -> anyhow::Result<T> {
    let mut connection = connect(address).await.map_err(|error| anyhow::anyhow!("{error}"))?;
    Ok(ask(&mut connection, command).await?)
}
