//! What the locks and the resources in MySQL and PostgreSQL share.
//!
//! Statements are sent as text, one per round trip, as JDBC drivers and `pgbench` do by default.
//! Their only variable parts are numbers and the results of [`names`], so nothing needs escaping.

pub mod connection;
pub mod dialect;
pub mod names;
#[cfg(any(feature = "mysql", feature = "postgres"))]
pub(crate) mod options;
#[cfg(any(feature = "mysql", feature = "postgres"))]
pub(crate) mod row_lock;
pub mod session;

use crate::strategy::BackendKind;

impl dialect::Dialect {
    /// The backend that speaks it.
    pub const fn backend(self) -> BackendKind {
        self.pick(BackendKind::MYSQL, BackendKind::Postgres)
    }
}
