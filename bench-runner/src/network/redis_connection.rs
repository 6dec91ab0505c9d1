//! One connection of the controller to a Redis server, for everything but load.

use std::fmt;
use std::time::Duration;

use redis::aio::MultiplexedConnection;
use redis::{Cmd, FromRedisValue, RedisError, RedisResult};
use strategies::redis::client::dial;
use strategies::strategy::ServerAddress;

/// The longest time to wait for a connection, and for each answer on it.
pub const PATIENCE: Duration = Duration::from_secs(5);

/// Why there is no connection.
#[derive(Debug)]
pub enum ConnectError {
    /// The server, or the way to it, said so.
    Refused(RedisError),
    /// Nothing came back in [`PATIENCE`].
    Silent,
}

impl fmt::Display for ConnectError {
    /// Without the words of the server, which may hold what was sent to it.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Refused(error) => write!(f, "cannot connect: {:?}", error.kind()),
            Self::Silent => f.write_str("no answer"),
        }
    }
}

/// Connects, signs in, and gives up after [`PATIENCE`].
pub async fn connect(address: &ServerAddress) -> Result<MultiplexedConnection, ConnectError> {
    dial::connect(address, PATIENCE).await.map_err(|error| {
        if error.is_timeout() { ConnectError::Silent } else { ConnectError::Refused(error) }
    })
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
pub(crate) async fn ask_once<T: FromRedisValue>(
    address: &ServerAddress,
    command: &[&str],
) -> anyhow::Result<T> {
    let mut connection = connect(address).await.map_err(|error| anyhow::anyhow!("{error}"))?;
    Ok(ask(&mut connection, command).await?)
}
