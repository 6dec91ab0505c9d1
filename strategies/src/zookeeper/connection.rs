//! Connects to a ZooKeeper ensemble, with authentication and TLS if the address has them.

use std::io;
use std::sync::Arc;

use rustls::pki_types::ServerName;
use zookeeper_client::{Client, Connector, Error};

use crate::net::address::split_host;
use crate::net::ceiling::{Meter, Pacer};
use crate::net::protocol::ZOOKEEPER;
use crate::net::tls;
use crate::strategy::ServerAddress;

/// Whether the servers at `address` speak TLS.
pub fn is_encrypted(address: &ServerAddress) -> bool {
    address.is_encrypted()
}

/// Opens a session with the settings in `connector`, and authenticates if `address` has
/// credentials.
///
/// An untrusted certificate appears as a timeout, because the client keeps retrying.
pub async fn connect(address: &ServerAddress, mut connector: Connector) -> Result<Client, Error> {
    if let Some(credentials) = address.credentials() {
        connector = connector.with_auth("digest", credentials.as_bytes());
    }

    let meter = Meter::of(address).map_err(|error| Error::UnexpectedError(error.to_string()))?;
    if let Some(meter) = meter {
        for (host, port) in address.hosts().map(split_host) {
            let meter = Arc::clone(&meter);
            let pacer = move || Box::new(Pacer::new(Arc::clone(&meter), &ZOOKEEPER)) as _;
            async_net::throttle(
                host,
                port.unwrap_or_else(|| address.default_port()),
                Box::new(pacer),
            );
        }
    }

    if !is_encrypted(address) {
        return Box::pin(connector.connect(address.servers())).await;
    }
    let servers = encrypted(address).map_err(|error| Error::UnexpectedError(error.to_string()))?;
    Box::pin(connector.connect(&servers)).await
}

/// The connection string under which the sockets of the client speak TLS to `address`.
fn encrypted(address: &ServerAddress) -> io::Result<String> {
    let config = Arc::new(tls::config(address)?);
    let alias = |(host, port): (&str, Option<u16>)| {
        let name = address.option(tls::NAME).unwrap_or_else(|| host.to_owned());
        let name = ServerName::try_from(name).map_err(io::Error::other)?;
        let port = port.unwrap_or_else(|| address.default_port());
        Ok(async_net::encrypted(host, port, Arc::clone(&config), name))
    };
    let hosts = address.hosts().map(split_host).map(alias).collect::<io::Result<Vec<_>>>()?;
    Ok(format!("{}/{}", hosts.join(","), address.path()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn scheme_selects_tls() {
        let speaks = |url| is_encrypted(&ServerAddress::new(url));
        assert!(speaks("zookeepers://h:2281/lab") && !speaks("zookeeper://zookeepers:2181"));
    }
}
