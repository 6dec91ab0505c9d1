//! Connections of the Redis client library, over lockbench's streams.

use std::io;
use std::time::Duration;

use redis::aio::{MultiplexedConnection, PubSub};
use redis::{
    AsyncConnectionConfig, IntoConnectionInfo, ProtocolVersion, RedisConnectionInfo, RedisResult,
};

use crate::net::address::ServerAddress;
use crate::net::stream::Stream;

/// The credentials and the database of one server. Locks use RESP2, and send no `CLIENT SETINFO`, on which some proxies disconnect.
///
/// # Errors
///
/// If `address` is not a Redis URL.
pub fn settings(address: &ServerAddress) -> RedisResult<RedisConnectionInfo> {
    let mut settings =
        address.with_login("", "").reveal().into_connection_info()?.redis_settings().clone();
    let (user, password) = address.login();
    if let Some(user) = user {
        settings = settings.set_username(user);
    }
    if let Some(password) = password {
        settings = settings.set_password(password);
    }
    Ok(settings.set_protocol(ProtocolVersion::RESP2).set_skip_set_lib_name())
}

/// Connects and authenticates. `limit` applies to that, and to each reply.
///
/// # Errors
///
/// Those of the network, of TLS and of the server.
pub async fn connect(
    address: &ServerAddress,
    limit: Duration,
) -> RedisResult<MultiplexedConnection> {
    let settings = settings(address)?;
    let connecting =
        Box::pin(async { over(Stream::open(address, true).await?, &settings, limit).await });
    tokio::time::timeout(limit, connecting).await.map_err(io::Error::from)?
}

pub(super) async fn over(
    stream: Stream,
    settings: &RedisConnectionInfo,
    limit: Duration,
) -> RedisResult<MultiplexedConnection> {
    let config = AsyncConnectionConfig::new().set_response_timeout(Some(limit));
    let (connection, task) =
        MultiplexedConnection::new_with_config(settings, stream, config).await?;
    #[expect(clippy::disallowed_methods, reason = "it ends with the last clone of the connection")]
    tokio::spawn(task);
    Ok(connection)
}

pub(super) async fn subscriber(address: &ServerAddress, nodelay: bool) -> RedisResult<PubSub> {
    let mut stream = Stream::open(address, nodelay).await?;
    stream.subscribed = true;
    PubSub::new(&settings(address)?, stream).await
}
