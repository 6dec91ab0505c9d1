//! The ping of etcd: a request for the status of the connected member.

use async_trait::async_trait;
use etcd_client::Client;
use strategies::etcd::connection;
use strategies::strategy::ServerAddress;

use crate::network::ping::{Connecting, Ping, PingCost};
use crate::network::redis_connection::PATIENCE;

pub(super) fn connect(address: &ServerAddress) -> Connecting<'_> {
    Box::pin(async move { Ok(Box::new(connection::connect(address, PATIENCE).await?) as _) })
}

#[async_trait]
impl Ping for Client {
    async fn ping(&mut self) -> bool {
        // An error that comes from the server counts as a reply.
        self.status().await.err().is_none_or(|error| error.to_string().contains("etcdserver:"))
    }

    fn cost(&self) -> PingCost {
        // The size of a status varies by a few bytes with the numbers in it.
        PingCost { commands: 1, bytes: 64 }
    }
}
