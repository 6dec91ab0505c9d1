//! Routes from clients to servers.

pub(crate) mod address;
mod calibration;
pub mod links;
pub(crate) mod peers;
pub(crate) mod ping;
pub mod redis_connection;
mod through;
