//! The ping of PostgreSQL: an empty query.

use async_trait::async_trait;
use strategies::postgres::connection::{self, Carrier};
use strategies::strategy::ServerAddress;
use tokio_postgres::Client;

use crate::network::ping::{Connecting, Ping, PingCost};
use crate::network::redis_connection::PATIENCE;

pub(super) fn connect(address: &ServerAddress) -> Connecting<'_> {
    Box::pin(async move { Ok(Box::new(connection::connect(address, PATIENCE).await?) as _) })
}

#[async_trait]
impl Ping for (Client, Carrier) {
    async fn ping(&mut self) -> bool {
        let (client, carrier) = self;
        tokio::select! {
            reply = client.simple_query("") => reply.is_ok(),
            _ = carrier => false,
        }
    }

    fn cost(&self) -> PingCost {
        // An empty query is not counted as a statement.
        PingCost { commands: 0, bytes: 0 }
    }
}
