//! A failed lock operation, and whether it may have had an effect.

/// Whether an operation that failed may have had an effect.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Certainty {
    /// It had no effect.
    NotApplied,
    /// It may have taken effect, so the lock may be held.
    Unknown,
}

/// A failed lock operation. An acquire timeout is not an error.
#[derive(Debug, Clone, thiserror::Error)]
pub enum LockError {
    /// No request was sent.
    #[error("could not reach {server}: {reason}")]
    Unreachable {
        /// Which server, without credentials.
        server: String,
        /// What went wrong.
        reason: String,
    },
    /// A request was sent, but the response timed out or the connection broke.
    #[error("no response from {server}: {reason}")]
    Lost {
        /// Which server, without credentials.
        server: String,
        /// What went wrong.
        reason: String,
    },
    /// The server rejected the request, so it had no effect.
    #[error("{server} refused: {reason}")]
    Refused {
        /// Which server, without credentials.
        server: String,
        /// The server's error message.
        reason: String,
    },
    /// The response is not valid in this lock's protocol.
    #[error("unexpected response from {server}: {answer}")]
    Unexpected {
        /// Which server, without credentials.
        server: String,
        /// The response, truncated.
        answer: String,
    },
    /// Too few of several independent servers responded to decide the outcome.
    #[error("{answered} of {nodes} nodes answered: {reason}")]
    NoQuorum {
        /// The number of nodes that responded.
        answered: usize,
        /// The total number of nodes.
        nodes: usize,
        /// The error of the first node that failed, without credentials.
        reason: String,
        /// Whether the operation may still have reached a quorum.
        certainty: Certainty,
    },
    /// The strategy does not support what was asked.
    #[error("{0}")]
    Unsupported(&'static str),
    /// A driver (a separate process that runs a lock library) crashed, hung or broke its protocol.
    #[error("the driver {0}")]
    Driver(String),
    /// The server found that clients wait for each other, and rejected this request.
    #[error("{server} detected a deadlock: {reason}")]
    Deadlock {
        /// Which server, without credentials.
        server: String,
        /// The server's error message.
        reason: String,
    },
}

impl LockError {
    /// Whether the operation may have had an effect. When in doubt, `Unknown`.
    pub const fn certainty(&self) -> Certainty {
        match self {
            Self::Unreachable { .. }
            | Self::Refused { .. }
            | Self::Deadlock { .. }
            | Self::Unsupported(_) => Certainty::NotApplied,
            Self::Lost { .. } | Self::Driver(_) | Self::Unexpected { .. } => Certainty::Unknown,
            Self::NoQuorum { certainty, .. } => *certainty,
        }
    }

    /// Makes the outcome unknown, for an error that follows a step that was already applied.
    pub(crate) fn after_an_effect(self, server: &str) -> Self {
        match self.certainty() {
            Certainty::Unknown => self,
            Certainty::NotApplied => {
                Self::Lost { server: server.to_owned(), reason: format!("partly applied: {self}") }
            }
        }
    }

    /// A short name for the kind of error, under which errors are counted: `unreachable`, `lost`,
    /// `refused`, `unexpected`, `no-quorum`, `unsupported`, `driver`, `deadlock`.
    pub const fn class(&self) -> &'static str {
        match self {
            Self::Unreachable { .. } => "unreachable",
            Self::Lost { .. } => "lost",
            Self::Refused { .. } => "refused",
            Self::Unexpected { .. } => "unexpected",
            Self::NoQuorum { .. } => "no-quorum",
            Self::Unsupported(_) => "unsupported",
            Self::Driver(_) => "driver",
            Self::Deadlock { .. } => "deadlock",
        }
    }
}
