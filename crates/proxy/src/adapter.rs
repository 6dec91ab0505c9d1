//! Protocol-specific proxy settings, which keep clients and servers from bypassing the proxy.

use std::path::PathBuf;

use serde::{Deserialize, Serialize};

/// The protocol-specific settings of a proxy. The default is a plain proxy on a free port.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Adapter {
    pub(crate) listen: Listen,
    pub(crate) rewrite: Option<Rewrite>,
    /// Whether to retry a refused upstream connection. The client cannot do so itself: the proxy
    /// has already accepted its connection, so it never sees the refusal.
    pub(crate) retry: bool,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Listen {
    #[default]
    AnyPort,
    Port(u16),
    Unix {
        directory: PathBuf,
        name: String,
    },
}

/// A rule that replaces the ports that servers announce with those of their proxies. Managed
/// servers and proxies all have five-digit ports, so message lengths do not change.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Rewrite {
    /// In Redis replies, replaces the first port of each pair (the real one) with the second (the
    /// proxy's).
    Redirects(Vec<(u16, u16)>),
    /// In the first message of a ZooKeeper election connection, replaces the sender's callback port
    /// (the first) with the proxy's (the second).
    Greeting(u16, u16),
}

impl Adapter {
    /// A plain proxy on `port`.
    pub fn on_port(port: u16) -> Self {
        Self { listen: Listen::Port(port), ..Self::default() }
    }

    /// A plain proxy on the Unix socket `name` in `directory`.
    pub fn on_socket(directory: PathBuf, name: String) -> Self {
        Self { listen: Listen::Unix { directory, name }, ..Self::default() }
    }

    /// Makes it apply `rule`.
    #[must_use]
    pub fn rewriting(self, rule: Rewrite) -> Self {
        Self { rewrite: Some(rule), ..self }
    }

    /// Makes it retry a refused upstream connection.
    #[must_use]
    pub fn retrying(self) -> Self {
        Self { retry: true, ..self }
    }
}
