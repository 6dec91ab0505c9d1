//! Finds out why a connection failed and suggests a fix. Client libraries hide the cause, or each
//! report it differently.

use std::error::Error as StdError;
use std::io;
use std::iter::successors;
use std::sync::Arc;
use std::time::Duration;

use rustls::{AlertDescription, CertificateError, Error, OtherError};
use tokio::io::AsyncReadExt;
use tokio::time::timeout;

use crate::net::address::ServerAddress;
use crate::net::stream::Stream;

const WAIT: Duration = Duration::from_secs(1);
/// The timeout for a server that should answer but may be slow, such as a cold JVM on a busy
/// machine.
const LONG_WAIT: Duration = Duration::from_secs(5);
const NO_TLS: &str = "the server did not complete a TLS handshake; \
    if this port does not use TLS, remove TLS from the address";

/// Diagnoses a failed connection by trying a TLS handshake with the first server of `address`.
/// Returns an explanation only if TLS is certainly the cause.
pub async fn probe(address: &ServerAddress) -> Option<String> {
    let wait = if address.is_encrypted() { LONG_WAIT } else { WAIT };
    let stream = timeout(wait, Stream::plain(address, true)).await.ok()?.ok()?;
    let handshake = timeout(wait, Box::pin(stream.encrypt(address))).await.ok()?;

    if !address.is_encrypted() {
        // A rejected certificate or an alert also shows that the server speaks TLS.
        let speaks = handshake.err().is_none_or(|error| {
            matches!(
                tls_error(&error),
                Some(Error::InvalidCertificate(_) | Error::AlertReceived(_))
            )
        });
        let scheme = address.protocol().ok()?.tls_scheme();
        let scheme = scheme.map_or_default(|it| format!("use {it}:// or "));
        return speaks.then(|| format!("the server expects TLS; {scheme}add a `tls` block"));
    }

    match handshake {
        // In TLS 1.3, a server rejects the client's certificate after the handshake.
        Ok(mut stream) => explain(&timeout(WAIT, stream.read_u8()).await.ok()?.err()?),
        Err(error) => explain(&error),
    }
}

/// Whether the first server of `address` accepts a connection, and closes it before anything was
/// sent.
pub async fn closes_at_once(address: &ServerAddress) -> bool {
    let first_byte = async {
        // If the reset arrives before this task runs again, connecting reports it.
        Stream::plain(address, true).await?.read_u8().await
    };
    matches!(timeout(2 * WAIT, first_byte).await, Ok(Err(error)) if is_closed(&error))
}

/// Whether the peer closed an established connection.
pub fn is_closed(error: &io::Error) -> bool {
    use io::ErrorKind::{BrokenPipe, ConnectionAborted, ConnectionReset, UnexpectedEof};
    matches!(error.kind(), BrokenPipe | ConnectionAborted | ConnectionReset | UnexpectedEof)
}

/// The I/O error behind the error of a client library.
pub fn io_cause<'a>(error: &'a (dyn StdError + 'static)) -> Option<&'a io::Error> {
    successors(Some(error), |it| (*it).source()).find_map(|it| {
        // The Redis client wraps the source of an error in an `Arc`.
        let shared = it.downcast_ref::<Arc<dyn StdError + Send + Sync>>();
        shared.map_or_else(|| it.downcast_ref(), |it| it.downcast_ref())
    })
}

fn tls_error(error: &io::Error) -> Option<&Error> {
    error.get_ref()?.downcast_ref()
}

/// What is wrong with the certificate of a server. Each flaw has its own remedy.
enum Flaw<'a> {
    Untrusted,
    WrongName,
    /// The usual cause is a self-signed certificate from a plain `openssl req -x509`.
    Unsuitable(&'a OtherError),
    Invalid,
}

impl<'a> Flaw<'a> {
    fn of(error: &'a CertificateError) -> Self {
        match error {
            CertificateError::UnknownIssuer | CertificateError::BadSignature => Self::Untrusted,
            CertificateError::NotValidForNameContext { .. } => Self::WrongName,
            CertificateError::Other(why) => Self::Unsuitable(why),
            _ => Self::Invalid,
        }
    }
}

/// Explains a TLS error and how to fix it. Returns `None` for any other error.
pub fn explain(error: &io::Error) -> Option<String> {
    use AlertDescription::{
        BadCertificate, CertificateExpired, CertificateRequired, CertificateUnknown, DecryptError,
        HandshakeFailure, UnknownCA,
    };

    Some(match tls_error(error)? {
        Error::InvalidCertificate(why) => match Flaw::of(why) {
            Flaw::Untrusted => "the server's certificate is \
                not trusted; name its CA in tls: { ca: FILE } or in SSL_CERT_FILE"
                .to_owned(),
            Flaw::WrongName => format!("{why}; set tls: {{ server-name: NAME }}"),
            Flaw::Unsuitable(why) => format!(
                "the server's certificate is not trusted ({why}); \
                 it must be an X.509 v3 certificate that is not itself a CA, and its issuer must \
                 be in tls: {{ ca: FILE }}"
            ),
            Flaw::Invalid => {
                format!("the server's certificate is invalid ({why}); renew or replace it")
            }
        },
        Error::AlertReceived(
            alert @ (BadCertificate | CertificateExpired | CertificateRequired | CertificateUnknown
            | DecryptError | UnknownCA),
        ) => format!(
            "the server requires a client certificate that it trusts ({alert:?}); \
             set tls: {{ cert: FILE, key: FILE }}"
        ),
        Error::AlertReceived(HandshakeFailure) => "the server rejected the TLS handshake; \
            it needs a client certificate (tls: { cert: FILE, key: FILE }), or offers no modern \
            cipher"
            .to_owned(),
        Error::InvalidMessage(_) => NO_TLS.to_owned(),
        other => format!("TLS failed: {other}; the server must offer TLS 1.2 or 1.3"),
    })
}

/// Adds a remedy to a TLS `error` of an application, whose only TLS setting is `ca`.
pub(crate) fn with_application_remedy(error: io::Error) -> io::Error {
    let remedy = match tls_error(&error) {
        Some(Error::InvalidCertificate(why)) => match Flaw::of(why) {
            Flaw::Untrusted => "name its CA in app: { ca: FILE }",
            Flaw::WrongName => {
                "the host in `urls` must be in its subjectAltName; change one of them"
            }
            Flaw::Unsuitable(_) => {
                "it must be an X.509 v3 certificate that is not itself a CA, as from \
                 `openssl req -x509 -addext basicConstraints=CA:FALSE -addext subjectAltName=IP:ADDRESS` \
                 (or DNS:HOST); name that file in app: { ca: FILE }"
            }
            Flaw::Invalid => "renew or replace it",
        },
        Some(Error::InvalidMessage(_)) => "if this port does not use TLS, write http://",
        _ => return error,
    };
    io::Error::other(format!("{error}; {remedy}"))
}

#[cfg(test)]
mod tests {
    use std::net::TcpListener;

    use futures_util::FutureExt as _;

    use super::*;

    #[tokio::test]
    async fn a_reset_counts_as_closed_even_while_connecting_but_a_refusal_does_not() {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = ServerAddress::new(format!("zookeeper://{}", listener.local_addr().unwrap()));
        let mut probing = Box::pin(closes_at_once(&address));
        assert_eq!((&mut probing).now_or_never(), None);
        // This resets the connection in its backlog.
        drop(listener);
        assert!(probing.await);
        assert!(!closes_at_once(&address).await);
    }
}
