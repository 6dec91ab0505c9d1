//! The ping of MySQL: a statement that does nothing.

use async_trait::async_trait;
use strategies::sql::connection::{self, Connection};
use strategies::strategy::ServerAddress;

use crate::network::ping::{Connecting, Ping, PingCost};

pub(super) fn connect(address: &ServerAddress) -> Connecting<'_> {
    Box::pin(async move { Ok(Box::new(connection::connect(address).await?) as _) })
}

#[async_trait]
impl Ping for Box<dyn Connection> {
    async fn ping(&mut self) -> bool {
        self.query("DO 0").await.is_ok()
    }

    fn cost(&self) -> PingCost {
        PingCost { commands: 1, bytes: 20 }
    }
}
