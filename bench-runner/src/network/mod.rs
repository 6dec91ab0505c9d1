//! Routes from clients to servers.

mod calibration;
pub mod links;
pub(crate) mod peers;
pub(crate) mod ping;
pub mod redis_connection;
mod through;
