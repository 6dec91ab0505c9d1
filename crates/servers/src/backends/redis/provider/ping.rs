//! The ping of Redis: `PING`.

use async_trait::async_trait;
use redis::aio::MultiplexedConnection;
use strategies::strategy::ServerAddress;

use crate::network::ping::{Connecting, Ping, PingCost};
use crate::network::redis_connection::{ask, connect_without_timeout};

pub(super) fn connect(address: &ServerAddress) -> Connecting<'_> {
    Box::pin(async move { Ok(Box::new(connect_without_timeout(address).await?) as _) })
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
