//! Connects to a ZooKeeper ensemble, with authentication and TLS if the address has them.

use std::fmt::Write as _;
use std::sync::Arc;

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use rustls::pki_types::CertificateDer;
use zookeeper_client::{Client, Connector, Error, TlsOptions};

use crate::cryptography;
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
    if let Some(meter) =
        Meter::of(address).map_err(|error| Error::UnexpectedError(error.to_string()))?
    {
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
    cryptography::choose();
    let trusted = tls::pem(address, tls::CA)
        .unwrap_or_else(|| to_pem(&rustls_native_certs::load_native_certs().certs));
    let mut settings = TlsOptions::new().with_pem_ca(&trusted)?;
    if let Some((cert, key)) = tls::pem(address, tls::CERT).zip(tls::pem(address, tls::KEY)) {
        settings = settings.with_pem_identity(&cert, &key)?;
    }
    let mut servers = address.servers().to_owned();
    if let Some(name) = address.option(tls::NAME) {
        let alias = |(host, port): (_, Option<_>)| {
            async_net::alias(&name, host, port.unwrap_or_else(|| address.default_port()))
        };
        servers = format!(
            "{}/{}",
            address.hosts().map(split_host).map(alias).collect::<Vec<_>>().join(","),
            address.path()
        );
    }
    Box::pin(connector.with_tls(settings).secure_connect(&servers)).await
}

/// Encodes certificates as PEM, the only format that the client accepts.
fn to_pem(certificates: &[CertificateDer<'_>]) -> String {
    let mut text = String::new();
    for certificate in certificates {
        let body = BASE64_STANDARD.encode(certificate);
        let _ = writeln!(text, "-----BEGIN CERTIFICATE-----\n{body}\n-----END CERTIFICATE-----"); // Cannot fail.
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn certificates_are_encoded_as_pem() {
        let text =
            to_pem(&[CertificateDer::from_slice(b"one"), CertificateDer::from_slice(b"two")]);
        assert_eq!(text.lines().nth(1), Some("b25l"));
        assert_eq!(text.matches("-----END CERTIFICATE-----\n").count(), 2);
    }

    #[test]
    fn scheme_selects_tls() {
        let speaks = |url| is_encrypted(&ServerAddress::new(url));
        assert!(speaks("zookeepers://h:2281/lab") && !speaks("zookeeper://zookeepers:2181"));
    }
}
