//! Routes from clients to servers.

pub mod links;
pub mod redis_connection;
