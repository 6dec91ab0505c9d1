//! The request of the neighbour probe, an unrelated client of the lock server.

use strategies::lock::LockError;
use strategies::redis::client::link::RedisLink;
use tokio::runtime::Runtime;

/// Reads `key`, and waits for the reply.
pub fn get(runtime: &Runtime, link: &RedisLink, key: &str) -> Result<(), LockError> {
    runtime.block_on(link.query(redis::cmd("GET").arg(key)))
}
