//! How a PostgreSQL server is reached: by the URL that its own tools take, and over TLS if it asks for that.

use std::pin::Pin;
use std::time::Duration;

use tokio_postgres::config::SslMode;
use tokio_postgres::{Client, Config, Error, NoTls};
use tokio_postgres_rustls::MakeRustlsConnect;

use crate::cryptography;
use crate::strategy::ServerAddress;

/// What carries a connection: it must be polled for the client to work, and ends with it.
pub type Carrier = Pin<Box<dyn Future<Output = Result<(), Error>> + Send>>;

/// Connects to the server at `address`; over TLS with `?sslmode=require`, checking its certificate against those that this
/// host trusts.
///
/// `patience`: how long connecting may take.
///
/// # Errors
///
/// What the client or the server said; an address that makes no sense is one.
pub async fn connect(
    address: &ServerAddress,
    patience: Duration,
) -> Result<(Client, Carrier), Error> {
    let mut config: Config = address.reveal().parse()?;
    config.connect_timeout(patience).application_name("lockbench");
    if config.get_ssl_mode() != SslMode::Require {
        config.ssl_mode(SslMode::Disable);
        let (client, connection) = config.connect(NoTls).await?;
        return Ok((client, Box::pin(connection)));
    }
    let (client, connection) = config.connect(encrypted()).await?;
    Ok((client, Box::pin(connection)))
}

fn encrypted() -> MakeRustlsConnect {
    cryptography::choose();
    let mut trusted = rustls::RootCertStore::empty();
    trusted.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
    let config = rustls::ClientConfig::builder().with_root_certificates(trusted);
    MakeRustlsConnect::new(config.with_no_client_auth())
}
