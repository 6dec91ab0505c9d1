//! The samples of MySQL: the number of its connections, which needs no privilege.

use anyhow::{Result, anyhow};
use async_trait::async_trait;
use results::internal::trials::Quantity;
use strategies::sql::connection::{self, Connection};
use strategies::strategy::ServerAddress;

use crate::backends::sampler::{Opening, Sample, Sampler};
use crate::network::ping::PingCost;

const CONNECTIONS: &str = "SHOW GLOBAL STATUS LIKE 'Threads_connected'";

/// The size of the reply varies by some bytes with the product and its version.
const COST: PingCost = PingCost { commands: 1, bytes: 278 };

struct Status(Box<dyn Connection>);

pub(super) fn open(address: &ServerAddress) -> Opening<'_> {
    Box::pin(async move { Ok(Box::new(Status(connection::connect(address).await?)) as _) })
}

#[async_trait(?Send)]
impl Sampler for Status {
    async fn sample(&mut self) -> Result<Sample> {
        let reply = self.0.query(CONNECTIONS).await.map_err(|error| anyhow!("{error}"))?;
        let connections = reply.rows.first().and_then(|row| row.last()?.parse().ok());
        Ok(Sample { cost: COST, ..Sample::of([(Quantity::Connections, connections)]) })
    }
}
