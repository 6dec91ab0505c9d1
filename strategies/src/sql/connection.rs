//! Opens a connection to a SQL server with the client for its product.

use std::io;

use crate::net::address::ServerAddress;
pub use crate::net::sql::{Cause, Connection, ConnectionError, Reply};
use crate::sql::dialect::Dialect;

/// Connects to the server at `address`, without a timeout.
#[allow(clippy::unused_async, reason = "a build may have no SQL client")]
pub async fn connect(address: &ServerAddress) -> Result<Box<dyn Connection>, ConnectionError> {
    match Dialect::of(address) {
        #[cfg(feature = "mysql")]
        Some(Dialect::MySql) => Box::pin(crate::mysql::connect(address)).await,
        #[cfg(feature = "postgres")]
        Some(Dialect::Postgres) => Box::pin(crate::postgres::statements::connect(address)).await,
        _ => Err(io::Error::other("this build has no SQL client for the address").into()),
    }
}
