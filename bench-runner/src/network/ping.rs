//! A ping for each backend protocol: the cheapest request that a server can answer without
//! contacting its peers.

use std::time::Duration;

use anyhow::{Context as _, Result, anyhow};
use redis::aio::MultiplexedConnection;
use strategies::strategy::ServerAddress;
use tokio::time::timeout;
use zookeeper_client::Error as ZooKeeperError;

use crate::network::redis_connection::{PATIENCE, ask, connect};

/// A connection to one server.
pub(crate) enum Pinger {
    Redis(MultiplexedConnection),
    ZooKeeper(zookeeper_client::Client),
    #[cfg(feature = "etcd")]
    Etcd(Box<etcd_client::Client>),
    #[cfg(feature = "postgres")]
    Postgres(tokio_postgres::Client, strategies::postgres::connection::Carrier),
}

impl std::fmt::Debug for Pinger {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Pinger")
    }
}

impl Pinger {
    /// Connects, and waits for a first reply.
    pub(crate) async fn open(address: &ServerAddress) -> Result<Self> {
        let opening = async {
            let mut pinger = Self::connect(address).await?;
            pinger.ping().await.then_some(pinger).context("connection lost")
        };
        timeout(PATIENCE, Box::pin(opening)).await.context("no answer")?
    }

    async fn connect(address: &ServerAddress) -> Result<Self> {
        Ok(match address.scheme() {
            "zookeeper" => {
                let connector = zookeeper_client::Client::connector()
                    .with_session_timeout(Duration::from_mins(1));
                Self::ZooKeeper(
                    strategies::zookeeper::connection::connect(address, connector).await?,
                )
            }
            #[cfg(feature = "etcd")]
            "etcd" => Self::Etcd(Box::new(
                strategies::etcd::connection::connect(address, PATIENCE).await?,
            )),
            #[cfg(feature = "postgres")]
            "postgres" | "postgresql" => {
                let (client, carrier) =
                    strategies::postgres::connection::connect(address, PATIENCE).await?;
                Self::Postgres(client, carrier)
            }
            _ => {
                let mut connection = connect(address).await.map_err(|error| anyhow!("{error}"))?;
                connection.set_response_timeout(Duration::MAX);
                Self::Redis(connection)
            }
        })
    }

    /// Sends a ping and waits for the reply, without a timeout. Returns `false` if the connection
    /// breaks. A permission error counts as a reply.
    pub(crate) async fn ping(&mut self) -> bool {
        match self {
            Self::Redis(connection) => ask::<redis::Value>(connection, &["PING"])
                .await
                .err()
                .is_none_or(|error| error.code().is_some()),
            Self::ZooKeeper(client) => {
                matches!(client.check_stat("/").await, Ok(_) | Err(ZooKeeperError::NoAuth))
            }
            #[cfg(feature = "etcd")]
            Self::Etcd(client) => client
                .status()
                .await
                .err()
                .is_none_or(|error| error.to_string().contains("etcdserver:")),
            #[cfg(feature = "postgres")]
            Self::Postgres(client, carrier) => tokio::select! {
                reply = client.simple_query("") => reply.is_ok(),
                _ = carrier => false,
            },
        }
    }
}
