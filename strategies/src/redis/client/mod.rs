//! The Redis client, with routing for Sentinel and Cluster.

pub(crate) mod cluster;
pub(crate) mod connection;
pub mod dial;
mod encoding;
pub(crate) mod errors;
pub mod link;
pub mod links;
pub(crate) mod login;
pub(crate) mod master_poller;
pub(crate) mod messages;
pub(crate) mod replies;
pub(crate) mod route;
pub mod script;
pub(crate) mod server_link;
pub mod slot;
pub(crate) mod socket;
