//! Maps ZooKeeper client errors to lock errors, by whether the request may have taken effect.

use zookeeper_client::Error;

use crate::lock::LockError;
use crate::net::address::ServerAddress;
use crate::net::diagnosis;

/// Whether the connection broke during a request, so that its outcome is unknown and a retry may
/// help.
pub(crate) const fn is_connection_loss(error: &Error) -> bool {
    // `Custom` wraps the cause of a broken connection: an operating system error or a server
    // timeout.
    matches!(error, Error::ConnectionLoss | Error::Custom(_))
}

/// Whether the session has ended, which deletes its ephemeral nodes.
pub(crate) const fn is_session_over(error: &Error) -> bool {
    matches!(error, Error::SessionExpired | Error::SessionMoved | Error::ClientClosed)
}

/// Converts an error that occurred after a request may have been sent.
pub(crate) fn explain(server: &str, error: &Error) -> LockError {
    let server = server.to_owned();
    let words = error.to_string();
    match error {
        Error::BadArguments(_)
        | Error::NoAuth
        | Error::AuthFailed
        | Error::InvalidAcl
        | Error::NoChildrenForEphemerals
        | Error::QuotaExceeded
        | Error::NotReadOnly
        | Error::Throttled
        | Error::Unimplemented => LockError::Refused { server, reason: words },
        Error::NoNode => LockError::Refused {
            server,
            reason: "the chroot of the connect string does not exist: create it first".to_owned(),
        },
        Error::UnmarshalError { .. } | Error::UnexpectedErrorCode(_) => {
            LockError::Unexpected { server, answer: words }
        }
        _ => LockError::Lost { server, reason: words },
    }
}

/// Finds out why a client could not open its first session. ZooKeeper clients retry silently and
/// report only a timeout, so this tests each server directly.
///
/// This can take seconds, so do not call it when reconnecting under load.
pub(crate) async fn diagnose(address: &ServerAddress, error: LockError) -> LockError {
    if matches!(error, LockError::Refused { .. }) {
        return error;
    }
    for host in address.hosts() {
        let node = address.at(address.scheme(), host);
        let cause = if diagnosis::closes_at_once(&node).await {
            Some(format!(
                "other sessions connected, but {host} closes new connections; raise its maxClientCnxns (60 per client host by default), or lower `clients.instances`"
            ))
        } else if address.is_encrypted() {
            diagnosis::probe(&node).await
        } else {
            None
        };
        if let Some(reason) = cause {
            return LockError::Unreachable { server: address.to_string(), reason };
        }
    }
    error
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::lock::Certainty;

    #[test]
    fn only_a_rejection_has_a_known_outcome() {
        let certainty = |error| explain("zookeeper://h:1", &error).certainty();
        assert_eq!(certainty(Error::NoAuth), Certainty::NotApplied);
        assert_eq!(certainty(Error::QuotaExceeded), Certainty::NotApplied);
        for error in [Error::ConnectionLoss, Error::Timeout, Error::SessionExpired] {
            assert_eq!(certainty(error), Certainty::Unknown);
        }
    }

    #[test]
    fn an_error_names_the_servers_and_the_reason() {
        let error = explain("zookeeper://h:1,i:2/lab", &Error::SessionExpired);
        assert_eq!(error.to_string(), "no response from zookeeper://h:1,i:2/lab: session expired");
    }
}
