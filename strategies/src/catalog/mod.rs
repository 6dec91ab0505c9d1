//! The catalogue of strategies, in the order used by listings and documents. To add one, create a
//! file here and add its `mod` line and its entry below.
//!
//! Each file has an `ENTRY` with the strategy's name, guarantees, documentation page and `build`
//! function. An entry starts from the `BASE` of its family, such as the polling or the Redisson
//! locks, and its file adds only the commands or options that set it apart. Planning looks an entry
//! up with [`find`], and builds a `Strategy` from the scenario's options.

mod app;
mod control_flock;
mod control_in_process;
mod control_none;
mod control_witness;
#[cfg(feature = "etcd")]
mod etcd_mutex;
mod external;
mod go_redsync;
mod java_curator;
mod java_redisson;
mod java_spring;
mod local_mutex;
#[cfg(feature = "mysql")]
mod mysql_get_lock;
#[cfg(feature = "mysql")]
mod mysql_lease_table;
#[cfg(feature = "mysql")]
mod mysql_row_lock;
mod no_lock;
mod node_redis_semaphore;
mod node_redlock;
#[cfg(feature = "postgres")]
mod postgres_advisory_lock;
#[cfg(feature = "postgres")]
mod postgres_row_lock;
mod python_redis;
mod redis_lua;
mod redis_lua_fenced;
mod redis_lua_wait;
mod redis_owner_check;
mod redis_pubsub_lock;
mod redis_set_nx;
mod redis_setnx_expire;
mod redisson_fair_lock;
mod redisson_fenced_lock;
mod redisson_lock;
mod redisson_multi_lock;
mod redisson_permit_semaphore;
mod redisson_read_write_lock;
mod redisson_red_lock;
mod redisson_semaphore;
mod redisson_spin_lock;
mod redlock;
mod redlock_plain_del;
mod redlock_sketch;
mod redlock_wall_clock;
pub mod roster;
mod zookeeper_herd;
mod zookeeper_mutex;
mod zookeeper_read_write_lock;
mod zookeeper_semaphore;

use crate::strategy::Entry;

/// The strategies that run in a driver: a separate process that hosts a real client library.
pub static DRIVERS: &[&Entry] = &[
    &java_redisson::ENTRY,
    &java_curator::ENTRY,
    &java_spring::ENTRY,
    &go_redsync::ENTRY,
    &python_redis::ENTRY,
    &node_redlock::ENTRY,
    &node_redis_semaphore::ENTRY,
    &external::ENTRY,
];

/// The strategies that run in this process.
pub static STRATEGIES: &[&Entry] = &[
    &redis_setnx_expire::ENTRY,
    &redis_set_nx::ENTRY,
    &redis_owner_check::ENTRY,
    &redis_lua::ENTRY,
    &redis_lua_fenced::ENTRY,
    &redis_lua_wait::ENTRY,
    &redis_pubsub_lock::ENTRY,
    &redlock::ENTRY,
    &redlock_sketch::ENTRY,
    &redlock_plain_del::ENTRY,
    &redlock_wall_clock::ENTRY,
    &redisson_lock::ENTRY,
    &redisson_spin_lock::ENTRY,
    &redisson_fair_lock::ENTRY,
    &redisson_fenced_lock::ENTRY,
    &redisson_read_write_lock::ENTRY,
    &redisson_semaphore::ENTRY,
    &redisson_permit_semaphore::ENTRY,
    &redisson_multi_lock::ENTRY,
    &redisson_red_lock::ENTRY,
    &zookeeper_mutex::ENTRY,
    &zookeeper_herd::ENTRY,
    &zookeeper_read_write_lock::ENTRY,
    &zookeeper_semaphore::ENTRY,
    #[cfg(feature = "etcd")]
    &etcd_mutex::ENTRY,
    #[cfg(feature = "postgres")]
    &postgres_advisory_lock::ENTRY,
    #[cfg(feature = "postgres")]
    &postgres_row_lock::ENTRY,
    #[cfg(feature = "mysql")]
    &mysql_get_lock::ENTRY,
    #[cfg(feature = "mysql")]
    &mysql_row_lock::ENTRY,
    #[cfg(feature = "mysql")]
    &mysql_lease_table::ENTRY,
    &local_mutex::ENTRY,
    &no_lock::ENTRY,
    &control_none::ENTRY,
    &control_in_process::ENTRY,
    &control_flock::ENTRY,
    &control_witness::ENTRY,
];

/// The Cargo feature without which the strategy `name` is left out of the build, if there is one.
pub fn feature_of(name: &str) -> Option<&'static str> {
    match name {
        "etcd-mutex" => Some("etcd"),
        "postgres-advisory-lock" | "postgres-row-lock" => Some("postgres"),
        "mysql-get-lock" | "mysql-row-lock" | "mysql-lease-table" => Some("mysql"),
        _ => None,
    }
}

/// Every strategy that a scenario may name.
pub fn all() -> impl Iterator<Item = &'static Entry> {
    STRATEGIES.iter().chain(DRIVERS).copied().chain([&app::ENTRY])
}

/// Looks up a strategy by name.
pub fn find(name: &str) -> Option<&'static Entry> {
    all().find(|entry| entry.name == name)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::strategy::Role;

    /// An entry that omits `claims` inherits none, which would turn off its checks.
    #[test]
    fn every_lock_claims_mutual_exclusion() {
        for entry in all().filter(|it| it.name != app::ENTRY.name) {
            let excludes = matches!(entry.role, Role::Lock | Role::Control { guilty: false });
            assert_eq!(entry.claims.mutual_exclusion, excludes, "{}", entry.name);
        }
    }
}
