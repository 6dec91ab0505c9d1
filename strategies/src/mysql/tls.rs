//! Passes the TLS settings of an address to `mysql_async`, which takes no rustls configuration.

use std::sync::LazyLock;

use mysql_async::{ClientIdentity, SslOpts};
use rustls::RootCertStore;

use crate::cryptography;
use crate::net::address::ServerAddress;
use crate::net::stream::server_name;
use crate::net::tls::{CA, CERT, KEY, pem};

/// The system's CA certificates, without those that rustls rejects.
static SYSTEM_ROOTS: LazyLock<Vec<Vec<u8>>> = LazyLock::new(|| {
    let certificates = rustls_native_certs::load_native_certs().certs.into_iter();
    certificates
        .filter(|certificate| RootCertStore::empty().add(certificate.clone()).is_ok())
        .map(|certificate| certificate.to_vec())
        .collect()
});

pub(super) fn options(address: &ServerAddress) -> SslOpts {
    cryptography::choose();
    let file = |option| pem(address, option).map(String::into_bytes);
    let roots = file(CA).map_or_else(|| SYSTEM_ROOTS.clone(), |it| vec![it]);
    let identity = file(CERT).zip(file(KEY));

    SslOpts::default()
        // The client needs some root even if it verifies nothing.
        .with_disable_built_in_roots(!address.is_insecure())
        .with_danger_accept_invalid_certs(address.is_insecure())
        .with_root_certs(roots.into_iter().map(Into::into).collect())
        .with_danger_tls_hostname_override(Some(server_name(address)))
        .with_client_identity(
            identity.map(|(cert, key)| ClientIdentity::new(cert.into(), key.into())),
        )
}
