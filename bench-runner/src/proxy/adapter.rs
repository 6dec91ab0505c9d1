//! What a proxy must do, beyond forwarding, so that no connection bypasses it.

use std::path::PathBuf;

use serde::{Deserialize, Serialize};

/// The protocol-specific settings of a proxy. The default is a plain proxy on a free port.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Adapter {
    pub(crate) listen: Listen,
    pub(crate) rewrite: Option<Rewrite>,
    /// Whether to retry a refused upstream connection. The client's own retry cannot work, because the proxy has accepted.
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

/// Replaces advertised ports. Managed servers and their proxies have five-digit ports, so no length changes.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Rewrite {
    /// In Redis replies, the first port of each pair becomes the second.
    Redirects(Vec<(u16, u16)>),
    /// In a ZooKeeper election greeting, the port at which the sender wants to be called back.
    Greeting(u16, u16),
}

impl Adapter {
    pub(crate) fn on_port(port: u16) -> Self {
        Self { listen: Listen::Port(port), ..Self::default() }
    }
}
