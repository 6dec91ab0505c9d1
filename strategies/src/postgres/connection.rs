//! Connects to PostgreSQL with a standard connection URL, over TLS if the URL requires it.

use std::pin::Pin;
use std::time::Duration;

use tokio_postgres::config::SslMode;
use tokio_postgres::tls::MakeTlsConnect;
use tokio_postgres::{Client, Config, Error};
use tokio_postgres_rustls::MakeRustlsConnect;

use crate::cryptography;
use crate::net::address::ServerAddress;
use crate::net::stream::{Stream, server_name};
use crate::net::{ceiling, tls};
use crate::postgres::paced_tls::PacedTls;

/// The future that drives a connection. It must be polled for the client to work, and completes
/// when the client is dropped.
pub type Carrier = Pin<Box<dyn Future<Output = Result<(), Error>> + Send>>;

/// Connects to the server at `address`, over TLS if its `sslmode` is `require` or stricter.
///
/// `patience` is the connect timeout.
pub async fn connect(
    address: &ServerAddress,
    patience: Duration,
) -> Result<(Client, Carrier), Error> {
    let mut config = config(address)?;
    let patience =
        config.get_connect_timeout().map_or(patience, |from_url| patience.min(*from_url));
    let name = config.get_application_name().unwrap_or("lockbench").to_owned();
    config.connect_timeout(patience).application_name(name);
    let mut tls = encrypted(address);

    // Prefer lockbench's own stream, because only it limits the reply size and the request rate. If
    // it cannot connect, let the client library try, so that the error has the library's type.
    if !is_dialled_by_client(address)
        && let Some(tls) =
            MakeTlsConnect::<Stream>::make_tls_connect(&mut tls, &server_name(address))
                .into_iter()
                .next()
        && let Ok(Ok(stream)) = tokio::time::timeout(patience, Stream::plain(address, true)).await
    {
        let (client, connection) = Box::pin(config.connect_raw(stream, PacedTls(tls))).await?;
        return Ok((client, Box::pin(connection)));
    }

    let (client, connection) = Box::pin(config.connect(tls)).await?;
    Ok((client, Box::pin(connection)))
}

/// Whether the client library must open the socket itself, because `address` has several hosts or
/// socket options such as `keepalives`.
pub fn is_dialled_by_client(address: &ServerAddress) -> bool {
    address.is_dialled_by_client()
}

/// The client's settings, without the TLS options that it does not support. Fails on an unknown or
/// invalid option.
pub fn config(address: &ServerAddress) -> Result<Config, Error> {
    let bare = address.with_option(ceiling::OPTION, None);
    let mut bare =
        tls::OPTIONS.iter().fold(bare, |bare, (_, option)| bare.with_option(option, None));
    if address.is_encrypted() || address.option("sslmode").is_some_and(|it| it == "allow") {
        bare = bare.with_option("sslmode", None);
    }

    let mut config: Config = bare.reveal().parse()?;
    config.ssl_mode(if address.is_encrypted() && address.socket().is_none() {
        SslMode::Require
    } else {
        SslMode::Disable
    });
    Ok(config)
}

/// The TLS connector for `address`. It trusts no certificate if TLS is off, or if the TLS files
/// have become unreadable.
fn encrypted(address: &ServerAddress) -> MakeRustlsConnect {
    let config = if address.is_encrypted() { tls::config(address).ok() } else { None };
    MakeRustlsConnect::new(config.unwrap_or_else(|| {
        cryptography::client()
            .with_root_certificates(rustls::RootCertStore::empty())
            .with_no_client_auth()
    }))
}
