//! The samples of an SQL server: the number of its connections.

use anyhow::{Result, anyhow};
use async_trait::async_trait;
use results::internal::trials::Quantity;
use strategies::sql::connection::{self, Connection};
use strategies::strategy::ServerAddress;

use crate::backends::sampler::{Opening, Sample, Sampler};
use crate::network::ping::PingCost;

struct Connections {
    connection: Box<dyn Connection>,
    query: &'static str,
    cost: PingCost,
}

/// Opens a sampler whose `query` returns the number in its last column, and adds `cost` to the
/// counters of the server.
pub(super) fn open<'a>(
    address: &'a ServerAddress,
    query: &'static str,
    cost: PingCost,
) -> Opening<'a> {
    Box::pin(async move {
        let connection = connection::connect(address).await?;
        Ok(Box::new(Connections { connection, query, cost }) as _)
    })
}

#[async_trait(?Send)]
impl Sampler for Connections {
    async fn sample(&mut self) -> Result<Sample> {
        let reply = self.connection.query(self.query).await.map_err(|error| anyhow!("{error}"))?;
        let connections = reply.rows.first().and_then(|row| row.last()?.parse().ok());
        Ok(Sample { cost: self.cost, ..Sample::of([(Quantity::Connections, connections)]) })
    }
}
