//! The failures of lockbench's own administrative requests to etcd, with their causes and remedies.

use etcd_client::Error;
use strategies::etcd::errors::{io_cause, is_auth_failure, words};
use strategies::strategy::ServerAddress;
use text::message::text;

use crate::backends::refusal::{Expected, Refusal};

/// Status codes of gRPC.
const DEADLINE_EXCEEDED: i32 = 4;
const PERMISSION_DENIED: i32 = 7;
const UNAUTHENTICATED: i32 = 16;

#[derive(Debug, thiserror::Error)]
pub(super) enum RequestError {
    #[error("no answer within 5 s")]
    Timeout,
    #[error("{}", words(.0))]
    Failed(Box<Error>),
}

pub(super) fn expected(address: &ServerAddress) -> Expected {
    Expected { product: "etcd", limit: "open files", encrypted: address.is_encrypted() }
}

fn client_error(error: &anyhow::Error) -> Option<&Error> {
    match error.downcast_ref()? {
        RequestError::Failed(error) => Some(error),
        RequestError::Timeout => None,
    }
}

/// Whether a member rejected the request for missing or wrong credentials, or for missing
/// permissions.
pub(super) fn is_denied(error: &anyhow::Error) -> bool {
    matches!(client_error(error), Some(Error::GRpcStatus(status))
        if [PERMISSION_DENIED, UNAUTHENTICATED].contains(&(status.code() as i32))
            || is_auth_failure(status.message()))
}

/// Why a member that accepts connections did not report its status.
pub(super) fn diagnose_status_error(expected: Expected, error: &anyhow::Error) -> Refusal {
    let Some(error) = client_error(error) else { return expected.silent() };
    match (io_cause(error), error) {
        (Some(io), _) => expected.io(io),
        // A status with a source comes from the transport, not from a server.
        (_, Error::GRpcStatus(status)) if std::error::Error::source(status).is_none() => {
            text!("etcd-other-reply", reply = status.message()).into()
        }
        _ => expected.closed(),
    }
}

/// Explains why a write to the cluster failed.
pub(super) fn diagnose_write_error(error: &anyhow::Error) -> Refusal {
    let timed_out = "a write timed out; check that the cluster has a quorum";
    let (code, message) = match client_error(error) {
        None => return timed_out.into(),
        Some(Error::GRpcStatus(status)) => (status.code() as i32, status.message()),
        Some(_) => (0, ""),
    };

    // Several errors share a code. etcd's own client tells them apart by these fixed messages.
    match (code, message.trim_start_matches("etcdserver: ")) {
        (DEADLINE_EXCEEDED, _) => timed_out.into(),
        (PERMISSION_DENIED, _) => text!("etcd-write-denied").into(),
        (_, "user name is empty") => text!("etcd-authentication-required").into(),
        (_, "authentication failed, invalid user ID or password") => {
            Refusal::login(text!("server-wrong-password"))
        }
        (_, "authentication is not enabled") => text!("etcd-authentication-disabled").into(),
        (_, "mvcc: database space exceeded") => text!("etcd-database-full").into(),
        (_, "rpc not supported for learner") => text!("etcd-learner").into(),
        _ => text!("etcd-write-failed", why = format!("{error:#}")).into(),
    }
}
