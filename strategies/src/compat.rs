//! Re-exports modules under the paths that they had in released versions, so that dependent code
//! still compiles. Nothing in this workspace uses these paths.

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
