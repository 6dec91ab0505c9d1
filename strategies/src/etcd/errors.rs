//! Maps etcd client errors to lock errors, by whether the request may have taken effect.

use std::io;

use etcd_client::Error;

use crate::lock::LockError;
use crate::net::diagnosis;

/// The gRPC codes for a rejected request: invalid argument, not found, permission denied, resource
/// exhausted, failed precondition, out of range, unimplemented, unauthenticated.
const REFUSALS: [i32; 8] = [3, 5, 7, 8, 9, 11, 12, 16];

/// Whether the server refused because it no longer knows the lease of a session.
pub(crate) fn is_lease_gone(error: &LockError) -> bool {
    matches!(error, LockError::Refused { reason, .. } if reason.contains("requested lease not found"))
}

/// Whether the request was never sent, because the target member refused the connection.
pub(crate) fn never_sent(error: &Error) -> bool {
    io_cause(error).is_some_and(|error| error.kind() == io::ErrorKind::ConnectionRefused)
}

/// The I/O error behind `error`, if the transport failed.
pub fn io_cause(error: &Error) -> Option<&io::Error> {
    match error {
        Error::GRpcStatus(status) => diagnosis::io_cause(status),
        Error::TransportError(error) => diagnosis::io_cause(error),
        Error::IoError(error) => Some(error),
        _ => None,
    }
}

/// Converts an error that occurred after a request may have been sent.
pub(crate) fn explain(server: &str, error: &Error) -> LockError {
    let server = server.to_owned();
    let reason = words(error);
    match error {
        error if never_sent(error) => LockError::Unreachable { server, reason },
        Error::GRpcStatus(status) if REFUSALS.contains(&(status.code() as i32)) => {
            LockError::Refused { server, reason }
        }
        Error::InvalidArgs(_) | Error::InvalidUri(_) | Error::InvalidMetadataValue(_) => {
            LockError::Refused { server, reason }
        }
        Error::Utf8Error(_) => LockError::Unexpected { server, answer: reason },
        _ => LockError::Lost { server, reason },
    }
}

/// The message of an error, as reported by its source.
pub fn words(error: &Error) -> String {
    if let Some(tls) = io_cause(error).and_then(diagnosis::explain) {
        return tls;
    }
    match error {
        Error::GRpcStatus(status) => status.message().to_owned(),
        error => error.to_string(),
    }
}

/// Whether the server's `message` rejects credentials or a token. This includes "permission
/// denied", which etcd 3.4 returns for a watch whose token has expired.
pub fn is_auth_failure(message: &str) -> bool {
    [
        "invalid auth token",
        "revision of auth store is old",
        "permission denied",
        "user name is empty",
        "authentication failed",
    ]
    .iter()
    .any(|it| message.contains(it))
}
