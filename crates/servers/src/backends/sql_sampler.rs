//! The samples of an SQL server: the number of its connections, and of those that wait for a row.

use anyhow::{Result, anyhow};
use async_trait::async_trait;
use history::instruments::samples::{Detail, Quantity};
use strategies::sql::connection::{self, Connection};
use strategies::strategy::ServerAddress;

use crate::backends::sampler::{Opening, Sample, Sampler};
use crate::network::ping::PingCost;

struct Connections {
    connection: Box<dyn Connection>,
    query: &'static str,
    cost: PingCost,
}

/// Opens a sampler whose `query` returns the connections in its last column, and adds `cost` to the
/// counters of the server. A number in the column before has the sessions that wait for a row lock.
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
        let mut numbers = reply.rows.iter().take(1).flatten().rev().map(|it| it.parse().ok());
        let sample = Sample::of([(Quantity::Connections, numbers.next().flatten())]);
        let waiters = numbers.next().flatten().map(|count| (Detail::RowLockWaiters, count));
        Ok(Sample { cost: self.cost, details: Vec::from_iter(waiters), ..sample })
    }
}
