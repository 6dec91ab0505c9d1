//! The traffic counts of a link (one proxy), which prove that a fault had an effect.

use serde::{Deserialize, Serialize};

/// The totals of a link since it was opened.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct Counts {
    /// Whether it currently accepts connections. Refused connections cannot be counted.
    pub listening: bool,
    /// Connections of clients.
    pub connections: Connections,
    /// Bytes from clients to the server.
    pub to_server: Traffic,
    /// Bytes from the server to clients.
    pub to_client: Traffic,
}

impl Counts {
    /// The increase since `before`.
    #[must_use]
    pub const fn since(self, before: Self) -> Self {
        Self {
            listening: self.listening,
            connections: self.connections.since(before.connections),
            to_server: self.to_server.since(before.to_server),
            to_client: self.to_client.since(before.to_client),
        }
    }
}

impl Connections {
    const fn since(self, before: Self) -> Self {
        Self {
            accepted: self.accepted.saturating_sub(before.accepted),
            reset: self.reset.saturating_sub(before.reset),
            unreachable: self.unreachable.saturating_sub(before.unreachable),
            ended: self.ended.saturating_sub(before.ended),
        }
    }
}

impl Traffic {
    const fn since(self, before: Self) -> Self {
        Self {
            received: self.received.saturating_sub(before.received),
            forwarded: self.forwarded.saturating_sub(before.forwarded),
            held: self.held.saturating_sub(before.held),
            dropped: self.dropped.saturating_sub(before.dropped),
        }
    }
}

/// Connections of clients since the start of a link.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct Connections {
    /// All accepted connections.
    pub accepted: u64,
    /// Those reset because of [`Door::Reset`](crate::condition::Door::Reset) or dropped
    /// bytes.
    pub reset: u64,
    /// Those for which the server could not be reached.
    pub unreachable: u64,
    /// Those that have ended, for any reason.
    pub ended: u64,
}

/// Bytes of one direction since the start of a link.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct Traffic {
    /// Received by the proxy.
    pub received: u64,
    /// Forwarded to the other end.
    pub forwarded: u64,
    /// Received while the direction was blocked. Forwarded later if the link healed in time.
    pub held: u64,
    /// Dropped by a fault.
    pub dropped: u64,
}
