//! The SQL that differs between MySQL and PostgreSQL.

use std::time::Duration;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::net::address::ServerAddress;
use crate::net::protocol::{MYSQL, POSTGRES};
use crate::net::sql::settings::{self, Setting};

/// The SQL of one product.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Dialect {
    /// MySQL and MariaDB.
    MySql,
    /// PostgreSQL.
    Postgres,
}

/// The isolation level of a transaction.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Isolation {
    /// Each statement sees what was committed before it. The default of PostgreSQL.
    ReadCommitted,
    /// All reads see the snapshot of the first one. The default of MySQL.
    RepeatableRead,
    /// The server rejects transactions that conflict.
    Serializable,
}

impl Dialect {
    /// The dialect of the server at `address`; `None` if that is not a SQL server.
    pub fn of(address: &ServerAddress) -> Option<Self> {
        [(&MYSQL, Self::MySql), (&POSTGRES, Self::Postgres)]
            .into_iter()
            .find(|(protocol, _)| address.protocol() == Ok(*protocol))
            .map(|(_, dialect)| dialect)
    }

    pub(super) const fn pick<T: Copy>(self, mysql: T, postgres: T) -> T {
        match self {
            Self::MySql => mysql,
            Self::Postgres => postgres,
        }
    }

    /// Begins a transaction at the level `isolation`, or else at the server's default.
    pub fn begin(self, isolation: Option<Isolation>) -> String {
        let level = match isolation {
            None => return "BEGIN".to_owned(),
            Some(Isolation::ReadCommitted) => "READ COMMITTED",
            Some(Isolation::RepeatableRead) => "REPEATABLE READ",
            Some(Isolation::Serializable) => "SERIALIZABLE",
        };
        match self {
            Self::MySql => format!("SET TRANSACTION ISOLATION LEVEL {level}; BEGIN"),
            Self::Postgres => format!("BEGIN ISOLATION LEVEL {level}"),
        }
    }

    /// Creates a transactional `table` with `columns`, unless it exists.
    pub fn create_table(self, table: &str, columns: &str) -> String {
        format!("CREATE TABLE IF NOT EXISTS {table} ({columns}){}", self.pick(" ENGINE=InnoDB", ""))
    }

    /// Inserts `row`, written as `table (columns) VALUES (values)`, unless its key exists.
    pub fn insert_if_absent(self, row: &str) -> String {
        match self {
            Self::MySql => format!("INSERT IGNORE INTO {row}"),
            Self::Postgres => format!("INSERT INTO {row} ON CONFLICT DO NOTHING"),
        }
    }

    /// `SELECT selection`, which fails with `Cause::Timeout` if it runs for longer than `limit`.
    /// PostgreSQL must be in a transaction.
    pub fn select_within(self, limit: Duration, selection: &str) -> String {
        // Zero would turn the limit off.
        let ms = limit.as_millis().clamp(1, i32::MAX.unsigned_abs().into());
        match self {
            // `innodb_lock_wait_timeout` counts whole seconds. MariaDB executes the first comment,
            // and MySQL the second.
            Self::MySql => format!(
                "/*M! SET STATEMENT max_statement_time = {}.{:03} FOR */ \
                 SELECT /*+ MAX_EXECUTION_TIME({ms}) */ {selection}",
                ms / 1000,
                ms % 1000
            ),
            // `lock_timeout` starts again whenever the row changes hands. Versions before 13 apply
            // only that one within a request.
            Self::Postgres => format!(
                "SET LOCAL statement_timeout = {ms}; SET LOCAL lock_timeout = {ms}; \
                 SELECT {selection}; \
                 SET LOCAL statement_timeout TO DEFAULT; SET LOCAL lock_timeout TO DEFAULT"
            ),
        }
    }

    /// The type of a column that compares names byte for byte.
    pub const fn name_type(self) -> &'static str {
        self.pick("VARBINARY(64)", "VARCHAR(64)")
    }

    /// The type of a column that numbers rows as they are inserted.
    pub const fn serial_type(self) -> &'static str {
        self.pick("BIGINT AUTO_INCREMENT", "BIGSERIAL")
    }

    /// An expression for the server's time, in microseconds since 1970.
    pub const fn now(self) -> &'static str {
        self.pick(
            "TIMESTAMPDIFF(MICROSECOND, '1970-01-01', UTC_TIMESTAMP(6))",
            "(extract(epoch FROM statement_timestamp()) * 1000000)::bigint",
        )
    }

    /// The settings of the servers that speak it.
    pub const fn settings(self) -> &'static [Setting] {
        match self {
            Self::MySql => settings::MYSQL,
            Self::Postgres => settings::POSTGRES,
        }
    }

    /// Locks every row of `table`, and fails with `Cause::Timeout` if one is locked already.
    pub fn lock_all_rows(self, table: &str) -> String {
        match self {
            // MySQL 5.7 has no `NOWAIT`.
            Self::MySql => {
                format!("SET innodb_lock_wait_timeout = 1; SELECT count(*) FROM {table} FOR UPDATE")
            }
            Self::Postgres => {
                format!("SELECT count(*) FROM (SELECT 1 FROM {table} FOR UPDATE NOWAIT) locked")
            }
        }
    }
}
