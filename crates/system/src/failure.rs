//! The error of a failed command, with its exit code.

use std::{fmt, io};

use text::message::Message;

use crate::exit::Exit;

/// An error and the exit code that it causes.
#[derive(Debug)]
pub struct Failure {
    /// The exit code.
    pub exit: Exit,
    /// The error to show to the user. It contains no secrets.
    pub error: anyhow::Error,
}

impl Failure {
    /// Its message as a warning. That is one line, but an error may quote a driver's log on indented lines.
    pub fn in_one_line(&self) -> Message {
        self.to_string().lines().map(str::trim).collect::<Vec<_>>().join(" ").into()
    }

    /// A usage error: the request is invalid, and nothing was sent to any server.
    pub fn usage(error: impl Into<anyhow::Error>) -> Self {
        Self { exit: Exit::Usage, error: error.into() }
    }

    /// An environment error: the servers or the machine prevent measuring.
    pub fn environment(error: impl Into<anyhow::Error>) -> Self {
        Self { exit: Exit::Environment, error: error.into() }
    }

    /// Whether any cause of the error is a full disk, an exceeded quota or the file size limit.
    pub fn is_disk_full(&self) -> bool {
        is_disk_full(&self.error)
    }
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:#}", self.error)
    }
}

impl From<anyhow::Error> for Failure {
    /// A full disk makes the run partial. Any other unclassified error is an environment error.
    fn from(error: anyhow::Error) -> Self {
        let exit = if is_disk_full(&error) { Exit::Partial } else { Exit::Environment };
        Self { exit, error }
    }
}

impl From<io::Error> for Failure {
    fn from(error: io::Error) -> Self {
        anyhow::Error::from(error).into()
    }
}

fn is_disk_full(error: &anyhow::Error) -> bool {
    error.chain().filter_map(|cause| cause.downcast_ref::<io::Error>()).any(|cause| {
        use io::ErrorKind::{FileTooLarge, QuotaExceeded, StorageFull};
        matches!(cause.kind(), StorageFull | QuotaExceeded | FileTooLarge)
    })
}

/// An invalid argument. The message suggests a fix.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct Misuse(pub String);

#[cfg(test)]
mod tests {
    use anyhow::Context;

    use super::*;

    #[test]
    fn wrapped_disk_full_error_is_a_partial_run() {
        let full: Result<(), _> = Err(io::Error::from(io::ErrorKind::StorageFull));
        let failure = Failure::from(full.context("could not write run.json").unwrap_err());
        assert_eq!(failure.exit, Exit::Partial);
        assert!(failure.is_disk_full());
    }

    #[test]
    fn unclassified_error_is_an_environment_error() {
        let failure = Failure::from(anyhow::anyhow!("the moon is down"));
        assert_eq!(failure.exit, Exit::Environment);
        assert_eq!(failure.to_string(), "the moon is down");
    }
}
