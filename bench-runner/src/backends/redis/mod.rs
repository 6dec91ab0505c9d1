//! Redis: standalone, quorum, replicated and Cluster.

mod admin;
pub mod channels;
pub mod cluster;
mod external;
pub mod managed;
pub mod memory;
pub mod permissions;
pub mod preflight;
pub(crate) mod preflight_names;
pub(crate) mod provider;
pub mod quorum;
pub mod replica;
pub mod replicated;
pub mod replicated_setup;
pub mod sentinel;
pub mod server;
pub mod slot_migration;
pub(crate) mod startup;
pub(crate) mod statistics;
