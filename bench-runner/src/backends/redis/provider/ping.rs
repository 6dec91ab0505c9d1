//! The ping of Redis: `PING`.

use std::time::Duration;

use anyhow::anyhow;
use async_trait::async_trait;
use redis::aio::MultiplexedConnection;
use strategies::strategy::ServerAddress;

use crate::network::ping::{Connecting, Ping, PingCost};
use crate::network::redis_connection::{self, ask};

pub(super) fn connect(address: &ServerAddress) -> Connecting<'_> {
    Box::pin(async move {
        let connected = redis_connection::connect(address).await;
        let mut connection = connected.map_err(|error| anyhow!("{error}"))?;
        connection.set_response_timeout(Duration::MAX);
        Ok(Box::new(connection) as _)
    })
}

#[async_trait]
impl Ping for MultiplexedConnection {
    async fn ping(&mut self) -> bool {
        // An error with a code is a reply from the server.
        ask::<redis::Value>(self, &["PING"]).await.err().is_none_or(|error| error.code().is_some())
    }

    fn cost(&self) -> PingCost {
        PingCost { commands: 1, bytes: 21 }
    }
}
