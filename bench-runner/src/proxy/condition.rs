//! What a link does to the bytes and connections that come along.

use std::time::Duration;

use serde::{Deserialize, Serialize};

/// What a link does now. The default passes everything on at once.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", default)]
pub struct Condition {
    /// From clients to the server.
    pub to_server: Way,
    /// From the server to clients.
    pub to_client: Way,
    /// What becomes of connections as such.
    pub door: Door,
}

/// What happens in one direction.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", default)]
pub struct Way {
    /// How much later bytes arrive than without us.
    pub delay: Duration,
    /// How much more or less than `delay` it may be, each time anew; order is kept.
    pub jitter: Duration,
    /// What happens to bytes.
    pub flow: Flow,
}

/// What happens to bytes in one direction.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Flow {
    /// They are passed on.
    #[default]
    Pass,
    /// Nothing comes through and nothing is lost: what arrives waits until the link heals, as what TCP sends again does.
    /// The end of a connection waits too, and a new one is not led to the server.
    BlackHole,
    /// They are thrown away, and the connection breaks at that moment.
    ///
    /// With a word, only those of commands that contain it (in whatever case), and in the direction of clients only replies
    /// to such commands: the server has carried the command out, and the client never learns it. A command
    /// is taken to arrive in one piece and to be alone on its connection, as those of locks are.
    Drop(Option<String>),
    /// Messages that the server sends to those who listen for them are thrown away, and the connection breaks at that
    /// moment; all else is passed on. Of meaning in the direction of clients.
    DropMessages,
}

/// What becomes of connections.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Door {
    /// New ones are taken.
    #[default]
    Open,
    /// Those that are open stay; new ones are refused as by a host where nobody listens.
    Refuse,
    /// Those that are open are reset, and so is each new one.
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
    /// A link that takes `rtt` for a round trip, give or take `jitter`: half of each in each direction.
    pub fn of_round_trip(rtt: Duration, jitter: Duration) -> Self {
        let way = Way { delay: rtt / 2, jitter: jitter / 2, flow: Flow::Pass };
        Self { to_server: way.clone(), to_client: way, door: Door::Open }
    }

    /// The same link with both directions blocked.
    pub(crate) fn silenced(mut self) -> Self {
        self.to_server.flow = Flow::BlackHole;
        self.to_client.flow = Flow::BlackHole;
        self
    }

    /// What happens in `direction`.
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
