//! Real servers for the tests of all crates. They are private, listen on loopback and stop when
//! dropped.
//!
//! Any failure panics the calling test. If a program is missing, the message says what to install.
#![allow(clippy::missing_panics_doc, reason = "everything here panics: that is how a test fails")]
#![allow(clippy::unwrap_used, reason = "only tests use it")]

mod clustered_redis;
mod cpu;
mod daemon;
mod etcd_cluster;
mod expected_file;
mod folder;
mod jvm;
mod mysql_server;
mod postgres_server;
mod process;
mod redis_server;
mod replicated_redis;
mod shared;
mod wait;
mod zookeeper_ensemble;
mod zookeeper_server;

pub use clustered_redis::ClusteredRedis;
pub use cpu::cpu_us;
pub use daemon::Daemon;
pub use etcd_cluster::EtcdCluster;
pub use expected_file::assert_file_is_current;
pub use jvm::reserve_jvm_slot;
pub use mysql_server::{MySqlServer, mysql_database};
pub use postgres_server::PostgresServer;
pub use redis_server::{RedisServer, ask, try_ask};
pub use replicated_redis::ReplicatedRedis;
pub use shared::unique_name;
pub use wait::{PATIENCE, eventually, time_limit, within};
pub use zookeeper_ensemble::ZooKeeperEnsemble;
pub use zookeeper_server::ZooKeeperServer;

/// A free loopback port that no other test gets.
pub fn free_port() -> u16 {
    server_setup::port::free_port().unwrap()
}
