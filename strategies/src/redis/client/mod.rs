//! The Redis client, with routing for Sentinel and Cluster.
//!
//! `Links` has the connections of one instance, and lends each worker a `RedisLink`. That sends a
//! command to a `ServerLink`, or to a `RedisCluster`, which picks one by the slot of the key. A
//! `ServerLink` asks its `Route` for the current master, connects, and reconnects after a failure.
//! Over plain TCP it uses a `RedisSocket`, which has no background task; TLS and Unix sockets use
//! the connection of the `redis` crate. Pub/sub has separate connections, which `Messages` opens.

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
