//! How a ZooKeeper ensemble is reached: every server that its address names, as a user and over TLS if it says so.

use std::fmt::Write as _;
use std::sync::Arc;

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use rustls::pki_types::CertificateDer;
use zookeeper_client::{Client, Connector, Error, TlsOptions};

use crate::cryptography;
use crate::net::address::split_host;
use crate::net::ceiling::{Meter, Pacer};
use crate::net::tls;
use crate::strategy::ServerAddress;

/// What the address of an ensemble begins with that speaks TLS.
const ENCRYPTED: &str = "zookeepers";

/// Whether the servers at `address` speak TLS.
pub fn is_encrypted(address: &ServerAddress) -> bool {
    address.scheme() == ENCRYPTED
}

/// Opens a session with the ensemble at `address`, as its user if it names one.
///
/// `connector`: what is asked of the session.
///
/// # Errors
///
/// What the client or a server said. A certificate that is not trusted is none: the client goes on trying, and gets no
/// session in time.
pub async fn connect(address: &ServerAddress, mut connector: Connector) -> Result<Client, Error> {
    if let Some(credentials) = address.credentials() {
        connector = connector.with_auth("digest", credentials.as_bytes());
    }
    if let Some(meter) =
        Meter::of(address).map_err(|error| Error::UnexpectedError(error.to_string()))?
    {
        for (host, port) in address.hosts().map(split_host) {
            let (meter, ensemble) = (Arc::clone(&meter), address.clone());
            let pacer = move || Box::new(Pacer::new(Arc::clone(&meter), &ensemble)) as _;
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
        .unwrap_or_else(|| in_text(&rustls_native_certs::load_native_certs().certs));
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

/// Certificates in the one form that the client takes.
fn in_text(certificates: &[CertificateDer<'_>]) -> String {
    let mut text = String::new();
    for certificate in certificates {
        let body = BASE64_STANDARD.encode(certificate);
        let _ = writeln!(text, "-----BEGIN CERTIFICATE-----\n{body}\n-----END CERTIFICATE-----"); // A string takes everything.
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn certificates_become_what_the_client_reads() {
        let text =
            in_text(&[CertificateDer::from_slice(b"one"), CertificateDer::from_slice(b"two")]);
        assert_eq!(text.lines().nth(1), Some("b25l"));
        assert_eq!(text.matches("-----END CERTIFICATE-----\n").count(), 2);
    }

    #[test]
    fn the_address_says_whether_it_speaks_tls() {
        let speaks = |url| is_encrypted(&ServerAddress::new(url));
        assert!(speaks("zookeepers://h:2281/lab") && !speaks("zookeeper://zookeepers:2181"));
    }
}
