//! The cause and the remedy of a TLS failure, which client libraries hide or report in their own ways.

use std::io;
use std::time::Duration;

use rustls::{AlertDescription, CertificateError, Error};
use tokio::io::AsyncReadExt;
use tokio::time::timeout;

use crate::net::address::ServerAddress;
use crate::net::stream::Stream;

const WAIT: Duration = Duration::from_secs(1);
const NO_TLS: &str = "the server did not complete a TLS handshake; if this port does not use TLS, remove TLS from the address";

/// Tries a handshake with the first server of `address`, after a connection failed. `None` if TLS is not the cause.
pub async fn probe(address: &ServerAddress) -> Option<String> {
    let stream = timeout(WAIT, Stream::plain(address, true)).await.ok()?.ok()?;
    let handshake = timeout(WAIT, Box::pin(stream.encrypt(address))).await;
    if !address.is_encrypted() {
        let speaks = handshake.ok()?.err().is_none_or(|it| {
            matches!(tls_error(&it), Some(Error::InvalidCertificate(_) | Error::AlertReceived(_)))
        });
        return speaks.then(|| {
            format!("the server expects TLS; use {}s:// or add a `tls` block", address.scheme())
        });
    }
    match handshake {
        // In TLS 1.3, a server rejects the client's certificate after the handshake.
        Ok(Ok(mut stream)) => explain(&timeout(WAIT, stream.read_u8()).await.ok()?.err()?),
        Ok(Err(error)) => explain(&error).or_else(|| Some(NO_TLS.to_owned())),
        Err(_) => Some(NO_TLS.to_owned()),
    }
}

fn tls_error(error: &io::Error) -> Option<&Error> {
    error.get_ref()?.downcast_ref()
}

/// `None` if `error` is not from TLS.
pub fn explain(error: &io::Error) -> Option<String> {
    use AlertDescription::{
        BadCertificate, CertificateExpired, CertificateRequired, CertificateUnknown, DecryptError,
        HandshakeFailure, UnknownCA,
    };
    use CertificateError::{BadSignature, NotValidForNameContext, UnknownIssuer};
    Some(match tls_error(error)? {
        Error::InvalidCertificate(UnknownIssuer | BadSignature) => "the server's certificate is not trusted; name its CA in tls: { ca: FILE } or in SSL_CERT_FILE".to_owned(),
        Error::InvalidCertificate(why @ NotValidForNameContext { .. }) => format!("{why}; set tls: {{ server-name: NAME }}"),
        Error::InvalidCertificate(why) => format!("the server's certificate is invalid ({why}); it must be a current X.509 v3 certificate that is not itself a CA"),
        Error::AlertReceived(alert @ (BadCertificate | CertificateExpired | CertificateRequired | CertificateUnknown | DecryptError | UnknownCA)) => format!("the server requires a client certificate that it trusts ({alert:?}); set tls: {{ cert: FILE, key: FILE }}"),
        Error::AlertReceived(HandshakeFailure) => "the server rejected the TLS handshake; it needs a client certificate (tls: { cert: FILE, key: FILE }), or offers no modern cipher".to_owned(),
        Error::InvalidMessage(_) => NO_TLS.to_owned(),
        other => format!("TLS failed: {other}; the server must offer TLS 1.2 or 1.3"),
    })
}
