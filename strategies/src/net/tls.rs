//! TLS settings. For every backend, they are query parameters (options) of the server's URL. The
//! names are those of libpq, except for `sslservername`, which is lockbench's own.

use std::io;
use std::sync::Arc;

use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::{verify_server_cert_signed_by_trust_anchor, verify_server_name};
use rustls::crypto::{WebPkiSupportedAlgorithms, verify_tls12_signature, verify_tls13_signature};
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName, UnixTime};
use rustls::server::ParsedCertificate;
use rustls::{ClientConfig, DigitallySignedStruct, Error, RootCertStore, SignatureScheme};

use crate::cryptography;
use crate::net::address::ServerAddress;

pub(crate) const CA: &str = "sslrootcert";
pub(crate) const CERT: &str = "sslcert";
pub(crate) const KEY: &str = "sslkey";
pub(crate) const NAME: &str = "sslservername";

/// A PEM file of this size or more counts as unreadable.
const PEM_BYTES_MAX: u64 = 16 << 20;

/// The keys of a scenario's `tls` block, each with the URL option that carries its value.
pub const OPTIONS: [(&str, &str); 4] =
    [("ca", CA), ("cert", CERT), ("key", KEY), ("server-name", NAME)];

/// The URL options whose values are file paths.
pub const FILES: [&str; 3] = [CA, CERT, KEY];

/// The text of the file that the URL option `option` names, or `None` if the option is absent or
/// set to `system`. An unreadable file yields an empty string, so that it supplies no certificate
/// or key.
pub fn pem(address: &ServerAddress, option: &str) -> Option<String> {
    let path = address.option(option).filter(|it| it != "system")?;
    let readable =
        std::fs::metadata(&path).is_ok_and(|it| it.is_file() && it.len() < PEM_BYTES_MAX);
    Some(if readable { std::fs::read_to_string(path).unwrap_or_default() } else { String::new() })
}

/// The client configuration for `address`. An error names the invalid setting.
pub fn config(address: &ServerAddress) -> io::Result<ClientConfig> {
    let verifier = verifier(address)?;
    let builder =
        cryptography::client().dangerous().with_custom_certificate_verifier(Arc::new(verifier));

    match (pem(address, CERT), pem(address, KEY)) {
        (None, None) => Ok(builder.with_no_client_auth()),
        (Some(cert), Some(key)) => {
            let key = PrivateKeyDer::from_pem_slice(key.as_bytes())
                .map_err(|_| invalid_file("key", "an unencrypted private key"))?;
            builder.with_client_auth_cert(certificates("cert", &cert)?, key).map_err(|error| {
                io::Error::other(format!(
                    "the TLS `cert` and `key` are not a matching X.509 v3 pair ({error})"
                ))
            })
        }
        _ => Err(io::Error::other("a client certificate needs both `cert` and `key`")),
    }
}

/// The verifier of the server's certificate, which trusts the CA of `address` or else the system's.
fn verifier(address: &ServerAddress) -> io::Result<Verifier> {
    let mut roots = RootCertStore::empty();
    roots.add_parsable_certificates(match pem(address, CA) {
        Some(text) => certificates("ca", &text)?,
        None => rustls_native_certs::load_native_certs().certs,
    });

    let name = address
        .option(NAME)
        .map(ServerName::try_from)
        .transpose()
        .map_err(|_| io::Error::other("the TLS `server-name` is not a host name"))?;

    Ok(Verifier {
        roots: (!address.is_insecure()).then_some(roots),
        name,
        any_name: address.option("sslmode").is_some_and(|it| it == "verify-ca"),
        algorithms: cryptography::provider().signature_verification_algorithms,
    })
}

/// The certificates in `text`, the file of the setting `key`. Fails unless there is at least one.
fn certificates(key: &str, text: &str) -> io::Result<Vec<CertificateDer<'static>>> {
    CertificateDer::pem_slice_iter(text.as_bytes())
        .collect::<Result<Vec<_>, _>>()
        .ok()
        .filter(|certificates| !certificates.is_empty())
        .ok_or_else(|| invalid_file(key, "a certificate"))
}

fn invalid_file(key: &str, what: &str) -> io::Error {
    io::Error::other(format!("the TLS `{key}` is not a readable PEM file with {what}"))
}

/// The standard verification, with the exceptions that an address asks for.
#[derive(Debug)]
struct Verifier {
    /// The trusted CA certificates. `None` if the URL ends in `#insecure`, which turns off
    /// certificate verification.
    roots: Option<RootCertStore>,
    /// The name that the certificate must have, if it differs from the host.
    name: Option<ServerName<'static>>,
    /// Whether the name is not checked, as with `sslmode=verify-ca`.
    any_name: bool,
    algorithms: WebPkiSupportedAlgorithms,
}

impl ServerCertVerifier for Verifier {
    fn verify_server_cert(
        &self,
        certificate: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        host: &ServerName<'_>,
        _: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        if let Some(roots) = &self.roots {
            let certificate = ParsedCertificate::try_from(certificate)?;
            verify_server_cert_signed_by_trust_anchor(
                &certificate,
                roots,
                intermediates,
                now,
                self.algorithms.all,
            )?;
            if !self.any_name {
                verify_server_name(&certificate, self.name.as_ref().unwrap_or(host))?;
            }
        }
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        if self.roots.is_none() {
            return Ok(HandshakeSignatureValid::assertion());
        }
        verify_tls12_signature(message, certificate, signature, &self.algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        if self.roots.is_none() {
            return Ok(HandshakeSignatureValid::assertion());
        }
        verify_tls13_signature(message, certificate, signature, &self.algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.algorithms.supported_schemes()
    }
}
