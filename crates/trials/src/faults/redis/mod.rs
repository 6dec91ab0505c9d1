//! Faults of Redis data, replication and slots.

pub(crate) mod evict;
pub(crate) mod failover;
pub(crate) mod flush_all;
pub(crate) mod flush_scripts;
pub(crate) mod migrate_slot;
pub(crate) mod out_of_memory;
pub(crate) mod partition_servers;
pub mod replication_links;
pub(crate) mod split_brain;
