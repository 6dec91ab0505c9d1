//! Maps Redis client errors to lock errors, by whether the request may have taken effect.

use redis::{ErrorKind, RedisError};

use crate::lock::LockError;
use crate::net::address::mask;
use crate::net::diagnosis;
use crate::redis::client::dial::is_full;

/// Maximum length of a server message, in characters.
const MAX_MESSAGE_CHARS: usize = 300;

/// When an error occurred.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Phase {
    /// Before any request: resolving, connecting, authenticating.
    Connecting,
    /// After a request may have been sent.
    Requesting,
}

/// The server name for error messages, and the secrets to mask in them.
pub(crate) struct ErrorContext {
    pub(crate) server: String,
    pub(crate) secrets: Vec<String>,
}

impl std::fmt::Debug for ErrorContext {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("ErrorContext").field("server", &self.server).finish_non_exhaustive()
    }
}

impl ErrorContext {
    /// Converts a client error to a lock error.
    pub(crate) fn explain(&self, error: &RedisError, phase: Phase) -> LockError {
        let server = self.server.clone();
        if let Some(words) = server_message(error) {
            let remedy = if is_full(error) { "; raise maxclients, or lower `clients`" } else { "" };
            return LockError::Refused { server, reason: self.clean(&words) + remedy };
        }

        let words = match diagnosis::io_cause(error) {
            Some(io) if phase == Phase::Connecting && diagnosis::is_closed(io) => {
                "the server closed the connection; it may be down or at maxclients".to_owned()
            }
            io => io.and_then(diagnosis::explain).unwrap_or_else(|| self.clean(&error.to_string())),
        };

        if phase == Phase::Connecting {
            return LockError::Unreachable { server, reason: words };
        }
        match error.kind() {
            ErrorKind::Io => LockError::Lost { server, reason: words },
            // The client rejected the request before sending it.
            ErrorKind::Client | ErrorKind::InvalidClientConfig => {
                LockError::Unreachable { server, reason: words }
            }
            _ => LockError::Unexpected { server, answer: words },
        }
    }

    /// The error for a reply that the lock protocol does not expect.
    pub(crate) fn unexpected(&self, answer: &redis::Value) -> LockError {
        LockError::Unexpected {
            server: self.server.clone(),
            answer: self.clean(&format!("{answer:?}")),
        }
    }

    /// `words` without secrets, on one line, shortened.
    fn clean(&self, words: &str) -> String {
        let mut words = words.replace(['\r', '\n'], " ");

        // Do not mask redirects: the Cluster client parses them, and they never echo a secret.
        let redirect = words.starts_with("MOVED ") || words.starts_with("ASK ");
        if !redirect {
            for secret in &self.secrets {
                words = mask(&words, secret, "(hidden)");
            }
        }

        match words.char_indices().nth(MAX_MESSAGE_CHARS) {
            Some((end, _)) => format!("{}...", &words[..end]),
            None => words,
        }
    }
}

/// The text of an error reply, such as `NOAUTH Authentication required.`; `None` for other errors.
fn server_message(error: &RedisError) -> Option<String> {
    let replies = error.clone().into_server_errors()?;
    let (_, reply) = replies.first()?;
    Some(match reply.details() {
        Some(details) => format!("{} {details}", reply.code()),
        None => reply.code().to_owned(),
    })
}

#[cfg(test)]
mod tests {
    use std::io;

    use super::*;
    use crate::lock::Certainty;

    fn context() -> ErrorContext {
        ErrorContext { server: "redis://h:1".into(), secrets: vec!["hunter2".into()] }
    }

    #[test]
    fn a_time_out_after_sending_is_unknown() {
        let error = RedisError::from(io::Error::from(io::ErrorKind::TimedOut));
        assert_eq!(context().explain(&error, Phase::Requesting).certainty(), Certainty::Unknown);
        assert_eq!(context().explain(&error, Phase::Connecting).class(), "unreachable");
    }

    #[test]
    fn rejection_has_the_masked_server_message() {
        let error = redis::make_extension_error("NOAUTH".into(), Some("say hunter2".into()));
        let error = context().explain(&error, Phase::Requesting);
        assert_eq!(error.to_string(), "redis://h:1 refused: NOAUTH say (hidden)");
        assert_eq!(error.certainty(), Certainty::NotApplied);
    }

    #[test]
    fn long_answers_are_shortened() {
        let error = context().unexpected(&redis::Value::SimpleString("ä".repeat(1000)));
        assert!(error.to_string().chars().count() < 400);
    }
}
