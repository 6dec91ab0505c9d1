//! What the controller and the workloads need of a SQL server.

pub use crate::net::sql::lexer::{Lexer, Token};
use crate::net::sql::settings::{MYSQL, POSTGRES};
pub use crate::net::sql::settings::{Setting, Treatment};
#[cfg(feature = "postgres")]
pub use crate::postgres::limits::TimeLimits;
use crate::sql::dialect::{Dialect, Isolation};
#[cfg(any(feature = "mysql", feature = "postgres"))]
pub use crate::sql::row_lock::SHORTEST_WAIT;
use crate::sql::session::{SqlError, SqlSession};

/// The settings of the servers that speak `dialect`.
pub const fn settings(dialect: Dialect) -> &'static [Setting] {
    match dialect {
        Dialect::MySql => MYSQL,
        Dialect::Postgres => POSTGRES,
    }
}

/// The statements that begin a transaction at the level `isolation`.
pub fn begin(dialect: Dialect, isolation: Isolation) -> String {
    dialect.begin(Some(isolation))
}

/// Inserts `row`, given as `TABLE (COLUMNS) VALUES (…)`, unless it exists.
pub async fn insert_if_absent(session: &SqlSession, row: &str) -> Result<(), SqlError> {
    session.insert_if_absent(row).await
}

/// Locks every row of `table`, and fails with `Cause::Timeout` if one is locked already.
pub fn lock_all_rows(dialect: Dialect, table: &str) -> String {
    match dialect {
        // MySQL 5.7 has no `NOWAIT`.
        Dialect::MySql => {
            format!("SET innodb_lock_wait_timeout = 1; SELECT count(*) FROM {table} FOR UPDATE")
        }
        Dialect::Postgres => {
            format!("SELECT count(*) FROM (SELECT 1 FROM {table} FOR UPDATE NOWAIT) locked")
        }
    }
}
