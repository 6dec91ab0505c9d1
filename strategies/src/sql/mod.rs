//! What the locks and the resources in MySQL and PostgreSQL share.
//!
//! Statements are sent as text, one per round trip, as JDBC drivers and `pgbench` do by default.
//! Their only variable parts are numbers and the results of [`names`], so nothing needs escaping.
//!
//! A `SqlSession` owns one `Connection` to either product, or borrows one from a `Pool`. It reopens
//! it after a failure, and tracks the state of its transaction. `Dialect` writes the statements that
//! differ between the two products. A row
//! lock holds its rows in the transaction of its session, and lends that session to a SQL resource
//! through `LockClient::transaction`, so that the resource's writes are made in the transaction
//! that holds the lock (`docs/decisions/0019-sql-resource.md`).

pub mod connection;
pub mod dialect;
pub mod names;
#[cfg(any(feature = "mysql", feature = "postgres"))]
pub(crate) mod options;
#[cfg_attr(not(any(feature = "mysql", feature = "postgres")), allow(dead_code))]
pub(crate) mod pool;
#[cfg(any(feature = "mysql", feature = "postgres"))]
pub mod row_lock;
pub mod session;

use crate::strategy::BackendKind;

impl dialect::Dialect {
    /// The backend that speaks it.
    pub const fn backend(self) -> BackendKind {
        self.pick(BackendKind::MySql, BackendKind::Postgres)
    }
}
