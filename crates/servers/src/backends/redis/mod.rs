//! Redis: standalone, quorum, replicated and Cluster.
//!
//! The `provider` opens every topology from single servers. `startup` opens one: it starts the
//! process if the server is `managed`, and runs the `preflight`, which tries the commands that
//! `permissions` derives from the plan. The result is a `RedisServer`, which is itself the
//! `Backend` of a standalone server and of the resource store.
//!
//! A `RedisQuorum` combines independent servers. A `RedisReplicated` is a managed master with its
//! replicas and any sentinels, and a `RedisCluster` has one such group for each shard;
//! `replicated_setup` starts both. An external Sentinel deployment or Cluster is an
//! `ExternalTopology`, which looks up its masters before each use.

mod admin;
pub(crate) mod channels;
pub mod cluster;
pub mod external;
pub mod managed;
pub mod memory;
pub(crate) mod permissions;
pub(crate) mod preflight;
pub(crate) mod preflight_names;
pub mod provider;
pub(crate) mod quorum;
pub(crate) mod replica;
pub mod replicated;
pub(crate) mod replicated_setup;
pub(crate) mod sentinel;
pub mod server;
pub mod slot_migration;
pub(crate) mod startup;
pub mod statistics;
