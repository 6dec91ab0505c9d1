//! The samples of PostgreSQL: the number of its connections, which needs no privilege.

use anyhow::{Result, anyhow};
use async_trait::async_trait;
use results::internal::trials::Quantity;
use strategies::sql::connection::{self, Connection};
use strategies::strategy::ServerAddress;

use crate::backends::sampler::{Opening, Sample, Sampler};

/// The count of a trial's statements leaves out those that name a `pg_stat_` view.
const CONNECTIONS: &str = "SELECT sum(numbackends) FROM pg_stat_database";

struct Status(Box<dyn Connection>);

pub(super) fn open(address: &ServerAddress) -> Opening<'_> {
    Box::pin(async move { Ok(Box::new(Status(connection::connect(address).await?)) as _) })
}

#[async_trait(?Send)]
impl Sampler for Status {
    async fn sample(&mut self) -> Result<Sample> {
        let reply = self.0.query(CONNECTIONS).await.map_err(|error| anyhow!("{error}"))?;
        let connections = reply.rows.first().and_then(|row| row.last()?.parse().ok());
        Ok(Sample::of([(Quantity::Connections, connections)]))
    }
}
