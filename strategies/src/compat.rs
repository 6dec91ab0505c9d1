//! Keeps the paths of released versions compiling. Nothing in this workspace uses them.

pub use crate::catalog::roster;
#[cfg(feature = "etcd")]
pub use crate::etcd::{connection as etcd_connection, errors as etcd_errors};
pub use crate::mutants::mutant;
#[cfg(feature = "postgres")]
pub use crate::postgres::connection as postgres_connection;
pub use crate::redis::client::{
    link as redis_link, links as redis_links, script as redis_script, slot as redis_slot,
};
pub use crate::zookeeper::connection as zookeeper_connection;
