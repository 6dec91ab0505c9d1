//! How a tap reads the traffic of a server. The bytes cannot tell: a MySQL packet starts with its
//! length, which may be any marker of RESP.

use serde::{Deserialize, Serialize};
use strategies::net::address::ServerAddress;
use strategies::net::protocol::REDIS;
use strategies::sql::dialect::Dialect;

/// The protocol that a tap decodes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Decoding {
    /// The commands and replies of Redis.
    Resp,
    /// The statements of MySQL, and its replies without rows.
    MySql,
    /// The same for PostgreSQL.
    Postgres,
    /// None: only sizes are recorded.
    Sizes,
}

impl Decoding {
    /// The decoding for the server at `address`.
    pub fn of(address: &ServerAddress) -> Self {
        let is_redis = address.protocol().is_ok_and(|protocol| protocol.product == REDIS.product);
        match Dialect::of(address) {
            Some(Dialect::MySql) => Self::MySql,
            Some(Dialect::Postgres) => Self::Postgres,
            _ if is_redis => Self::Resp,
            _ => Self::Sizes,
        }
    }
}
