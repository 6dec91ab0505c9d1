//! How a link (one proxy) treats traffic and connections.

use std::time::Duration;

use serde::{Deserialize, Serialize};

/// The current behaviour of a link. The default forwards everything without delay.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", default)]
pub struct Condition {
    /// From clients to the server.
    pub to_server: Way,
    /// From the server to clients.
    pub to_client: Way,
    /// Whether connections are accepted, refused or reset.
    pub door: Door,
}

/// The behaviour of a link in one direction.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", default)]
pub struct Way {
    /// The added latency.
    pub delay: Duration,
    /// The maximum random deviation from `delay`, drawn for each read. Order is preserved.
    pub jitter: Duration,
    /// Whether bytes are forwarded, held or dropped.
    pub flow: Flow,
}

/// What happens to bytes in one direction.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Flow {
    /// They are forwarded.
    #[default]
    Pass,
    /// They are held until the link heals, as with TCP retransmission, so none are lost. The close
    /// of a connection is delayed too, and new connections do not reach the server until then.
    BlackHole,
    /// They are dropped, and the connection is reset.
    ///
    /// If a word is given, only commands that contain it (ignoring case) are affected. Towards the
    /// server, the command is dropped. Towards clients, its reply is dropped: the server has
    /// executed the command, but the client never finds out. This assumes that a command arrives in
    /// one read and is not pipelined, as is true of lock commands.
    Drop(Option<String>),
    /// Pub/Sub messages are dropped, and their connection is reset. Everything else is forwarded.
    /// Only meaningful towards clients.
    DropMessages,
}

/// How a link treats connections.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Door {
    /// New connections are accepted.
    #[default]
    Open,
    /// Existing connections stay open. New ones are refused, as on a closed port.
    Refuse,
    /// Existing and new connections are reset.
    Reset,
}

/// One of the two directions of a link.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Direction {
    /// From clients to the server.
    ToServer,
    /// From the server to clients.
    ToClient,
}

impl Condition {
    /// A link that adds `rtt` ± `jitter` to a round trip, half in each direction.
    pub fn of_round_trip(rtt: Duration, jitter: Duration) -> Self {
        let way = Way { delay: rtt / 2, jitter: jitter / 2, flow: Flow::Pass };
        Self { to_server: way.clone(), to_client: way, door: Door::Open }
    }

    /// The same link with both directions blocked.
    #[must_use]
    pub fn silenced(mut self) -> Self {
        self.to_server.flow = Flow::BlackHole;
        self.to_client.flow = Flow::BlackHole;
        self
    }

    /// The behaviour in `direction`.
    pub const fn way(&self, direction: Direction) -> &Way {
        match direction {
            Direction::ToServer => &self.to_server,
            Direction::ToClient => &self.to_client,
        }
    }

    /// Whether bytes of `direction` are held back.
    pub fn holds(&self, direction: Direction) -> bool {
        self.way(direction).flow == Flow::BlackHole
    }
}
