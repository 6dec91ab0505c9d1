//! The ping with which links are calibrated, network faults are observed and servers are timed
//! under load. Each backend supplies its own.

use anyhow::{Context as _, Result};
use async_trait::async_trait;
use futures_util::future::BoxFuture;
use strategies::strategy::ServerAddress;
use tokio::time::timeout;

use crate::network::redis_connection::PATIENCE;

/// A connection that sends the cheapest request that a server can answer without contacting its
/// peers.
#[async_trait]
pub trait Ping: Send {
    /// Sends a ping and waits for the reply, without a timeout. Returns `false` if the connection
    /// breaks. A permission error counts as a reply.
    async fn ping(&mut self) -> bool;

    /// What one ping adds to the counters of the server.
    fn cost(&self) -> PingCost;
}

/// What one ping adds to the counters of a server.
#[derive(Debug, Clone, Copy, Default)]
pub struct PingCost {
    /// The commands, each of which is also a request.
    pub commands: u64,
    /// The bytes of the request and the reply.
    pub bytes: u64,
}

pub(crate) type Connecting<'a> = BoxFuture<'a, Result<Box<dyn Ping>>>;

/// Opens a connection for pings to one server.
pub(crate) type Connect = fn(&ServerAddress) -> Connecting<'_>;

/// A connection to one server that has answered a ping.
pub struct Pinger(Box<dyn Ping>);

impl std::fmt::Debug for Pinger {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Pinger")
    }
}

impl Pinger {
    /// Connects, and waits for a first reply.
    pub async fn open(connect: Connect, address: &ServerAddress) -> Result<Self> {
        let opening = async {
            let mut pinger = Self(connect(address).await?);
            pinger.ping().await.then_some(pinger).context("connection lost")
        };
        timeout(PATIENCE, opening).await.context("no answer")?
    }

    /// See [`Ping::ping`].
    pub async fn ping(&mut self) -> bool {
        self.0.ping().await
    }

    /// See [`Ping::cost`].
    pub fn cost(&self) -> PingCost {
        self.0.cost()
    }
}
