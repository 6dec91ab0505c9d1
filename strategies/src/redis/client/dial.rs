//! Opens connections of the `redis` crate over lockbench's own streams, which add TLS and limit the
//! request rate and the reply size.

use std::io;
use std::time::Duration;

use redis::aio::{MultiplexedConnection, PubSub};
use redis::{
    AsyncConnectionConfig, Cmd, ErrorKind, IntoConnectionInfo, ProtocolVersion,
    RedisConnectionInfo, RedisError, RedisResult, cmd, parse_redis_value_async,
};
use tokio::io::AsyncWriteExt;

use crate::net::address::ServerAddress;
use crate::net::stream::Stream;

/// The credentials and the database of one server. Fails if `address` is not a Redis URL. Locks use
/// RESP2, and send no `CLIENT SETINFO`, on which some proxies disconnect.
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

/// Connects and authenticates. `limit` is the timeout for both together, and for each later reply.
pub async fn connect(
    address: &ServerAddress,
    limit: Duration,
) -> RedisResult<MultiplexedConnection> {
    within(limit, async { from_stream(log_in(address, true).await?, limit).await }).await
}

/// Like [`connect`], but also sends `PING`, and fails if the server does not reply, [is
/// full](is_full) or is in protected mode. Other error replies, such as `NOAUTH`, are ignored.
pub async fn connect_and_ping(
    address: &ServerAddress,
    limit: Duration,
) -> RedisResult<MultiplexedConnection> {
    within(limit, async {
        let mut stream = log_in(address, true).await?;
        match exchange(&mut stream, &cmd("PING")).await {
            Err(error) if is_full(&error) || error.code().is_none_or(|code| code == "DENIED") => {
                Err(error)
            }
            _ => from_stream(stream, limit).await,
        }
    })
    .await
}

/// Whether the server is at `maxclients`. Redis has no error code for that.
pub fn is_full(error: &RedisError) -> bool {
    error.code() == Some("ERR")
        && error.detail().is_some_and(|it| it.starts_with("max number of clients"))
}

fn within<T>(
    limit: Duration,
    connecting: impl Future<Output = RedisResult<T>>,
) -> impl Future<Output = RedisResult<T>> {
    let connecting = Box::pin(connecting);
    async move { tokio::time::timeout(limit, connecting).await.map_err(io::Error::from)? }
}

/// Connects, authenticates and selects the database. This bypasses the library, which would report
/// every error reply to `AUTH` as a wrong password, and would drop an error that the server sends
/// before the first request.
async fn log_in(address: &ServerAddress, nodelay: bool) -> RedisResult<Stream> {
    let settings = settings(address)?;
    let mut stream = Stream::open(address, nodelay).await?;

    if let Some(password) = settings.password() {
        let reply = exchange(&mut stream, cmd("AUTH").arg(settings.username()).arg(password)).await;
        reply.map_err(|error| match error.code() {
            // Replace a generic `ERR` reply, because its text may repeat the password.
            Some("ERR") if !is_full(&error) => {
                (ErrorKind::AuthenticationFailed, "the server rejected the login").into()
            }
            _ => error,
        })?;
    }

    if settings.db() != 0 {
        exchange(&mut stream, cmd("SELECT").arg(settings.db())).await?;
    }
    Ok(stream)
}

/// Sends `command` directly on `stream`, and fails if the reply is an error.
async fn exchange(stream: &mut Stream, command: &Cmd) -> RedisResult<()> {
    stream.write_all(&command.get_packed_command()).await?;
    stream.flush().await?;
    #[expect(clippy::default_trait_access, reason = "the library does not export the type")]
    let mut decoder = Default::default();
    parse_redis_value_async(&mut decoder, stream).await?.extract_error().map(drop)
}

/// Settings with which the library sends nothing by itself.
fn minimal_settings() -> RedisConnectionInfo {
    RedisConnectionInfo::default().set_protocol(ProtocolVersion::RESP2).set_skip_set_lib_name()
}

pub(super) async fn from_stream(
    stream: Stream,
    limit: Duration,
) -> RedisResult<MultiplexedConnection> {
    let config = AsyncConnectionConfig::new().set_response_timeout(Some(limit));
    let (connection, task) =
        MultiplexedConnection::new_with_config(&minimal_settings(), stream, config).await?;
    #[expect(clippy::disallowed_methods, reason = "it ends with the last clone of the connection")]
    tokio::spawn(task);
    Ok(connection)
}

pub(super) async fn subscriber(address: &ServerAddress, nodelay: bool) -> RedisResult<PubSub> {
    let mut stream = log_in(address, nodelay).await?;
    stream.subscribed = true;
    PubSub::new(&minimal_settings(), stream).await
}
