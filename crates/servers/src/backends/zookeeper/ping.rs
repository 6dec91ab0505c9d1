//! The ping of ZooKeeper: a read of the root node, which the connected server answers itself.

use std::time::Duration;

use async_trait::async_trait;
use strategies::strategy::ServerAddress;
use strategies::zookeeper::connection;
use zookeeper_client::{Client, Error};

use crate::network::ping::{Connecting, Ping, PingCost};

pub(super) fn connect(address: &ServerAddress) -> Connecting<'_> {
    let connector = Client::connector().with_session_timeout(Duration::from_mins(1));
    Box::pin(async move { Ok(Box::new(connection::connect(address, connector).await?) as _) })
}

#[async_trait]
impl Ping for Client {
    async fn ping(&mut self) -> bool {
        matches!(self.check_stat("/").await, Ok(_) | Err(Error::NoAuth))
    }

    fn cost(&self) -> PingCost {
        // The counters of ZooKeeper have no bytes.
        PingCost { commands: 1, bytes: 0 }
    }
}
