//! lockbench's lock tables in a SQL server: what is held in them, their removal, and the
//! permissions that they need.

use std::collections::BTreeSet;
use std::io;
use std::time::Duration;

use anyhow::Result;
use history::aftermath::Leftover;
use itertools::Itertools as _;
use plan::Plan;
use strategies::sql::connection::{Cause, ConnectionError, Reply, connect};
use strategies::sql::dialect::Dialect;
use strategies::sql::names::{self, LEASES, kind_of_table};
use strategies::sql::session::{RESPONSE_TIMEOUT, SqlError, SqlSession};
use strategies::strategy::ServerAddress;
use text::message::text;
use tokio::time::timeout;

use crate::backends::lock_objects::LockObjects;
use crate::backends::refusal::Refusal;
use crate::backends::service;
use crate::backends::sql_settings::SqlSettings;

/// The most leftovers that are listed for one table.
const LEFTOVERS_MAX: usize = 1000;

/// The lock tables among some `LockObjects`. They are reached over a connection of their own, which
/// opens only if there is a table.
pub(super) struct Tables {
    session: SqlSession,
    names: BTreeSet<String>,
}

impl Tables {
    pub(super) fn of(address: &ServerAddress, objects: LockObjects<'_>) -> Result<Self> {
        let names = objects.batches().flatten().filter(|it| kind_of_table(it).is_some()).collect();
        Ok(Self { session: SqlSession::new(address, RESPONSE_TIMEOUT)?, names })
    }

    /// The reply to `statement`; `None` if its table does not exist.
    async fn ask(&self, statement: &str) -> Result<Option<Reply>, SqlError> {
        match self.session.query(statement).await {
            Err(error) if error.cause == Cause::NoTable => Ok(None),
            reply => reply.map(Some),
        }
    }

    /// The locks that are still held after `patience`: those in the tables, and the session locks
    /// that `named` lists.
    pub(super) async fn leftovers(
        &self,
        patience: Duration,
        mut named: impl AsyncFnMut() -> Result<Vec<String>>,
    ) -> Result<Vec<Leftover>> {
        service::wait_for_sessions(patience, async || {
            let named =
                named().await?.into_iter().map(|name| Leftover { name, expires_in_ms: None });
            Ok(named.chain(self.held().await?).collect())
        })
        .await
    }

    /// The number of rows in the tables.
    pub(super) async fn count(&self) -> Result<u64> {
        let mut rows = 0;
        for table in &self.names {
            let reply = self.ask(&format!("SELECT count(*) FROM {table}")).await?;
            rows += reply.and_then(|it| it.first()?.parse().ok()).unwrap_or(0);
        }
        Ok(rows)
    }

    /// Drops the tables, and returns the number of their rows.
    pub(super) async fn drop(&self) -> Result<u64> {
        let rows = self.count().await?;
        if !self.names.is_empty() {
            let tables = self.names.iter().join(", ");
            self.session.query(&format!("DROP TABLE IF EXISTS {tables}")).await?;
        }
        Ok(rows)
    }

    /// The leases that have not expired, and a table in which a row is still locked.
    async fn held(&self) -> Result<Vec<Leftover>> {
        let mut held = Vec::new();
        let now = self.session.dialect().now();
        for table in &self.names {
            if kind_of_table(table) == Some(LEASES) {
                let statement = format!(
                    "SELECT name, expires - {now} FROM {table} WHERE expires > {now} \
                     LIMIT {LEFTOVERS_MAX}"
                );
                let rows = self.ask(&statement).await?.and_then(|it| it.values::<String, 2>());
                held.extend(rows.into_iter().flatten().map(|[name, micros]| Leftover {
                    name,
                    expires_in_ms: micros.parse().ok().map(|it: u64| it / 1000),
                }));
                continue;
            }

            // Locking all rows times out if another session still holds one.
            match self.ask(&self.session.dialect().lock_all_rows(table)).await {
                Err(error) if error.cause == Cause::Timeout => {
                    held.push(Leftover { name: format!("a row of {table}"), expires_in_ms: None });
                }
                reply => drop(reply?),
            }
        }
        Ok(held)
    }
}

/// Checks that the server at `address` lets its user do all that `plan` does to tables.
pub(super) async fn check_writes(
    address: &ServerAddress,
    dialect: Dialect,
    plan: &Plan,
    settings: &SqlSettings,
) -> Result<(), Refusal> {
    let cells = plan.resolved().filter(|cell| cell.has_tables_on(dialect.backend())).collect_vec();
    if cells.is_empty() {
        return Ok(());
    }

    let table = names::table(&uuid::Uuid::new_v4().to_string(), "preflight");
    let removal = format!("DROP TABLE IF EXISTS {table}");
    let update = format!("UPDATE {table} SET m = m + 1 WHERE n = 1");

    // Try to drop it first, so that a user who may only create tables leaves none. One request
    // does the rest, so that an interrupt leaves none either.
    let mut statements = vec![
        removal.clone(),
        dialect.create_table(&table, "n INT PRIMARY KEY, m INT"),
        format!("INSERT INTO {table} VALUES (1, 1)"),
        update.clone(),
    ];

    // Whether MySQL can log a write depends on its isolation level.
    if dialect == Dialect::MySql {
        let stores = cells.iter().filter(|cell| cell.store() == dialect.backend());
        let levels = stores.map(|cell| cell.workload.options()["isolation"].take());
        let begins =
            levels.flat_map(serde_json::from_value).map(|level| dialect.begin(Some(level)));
        statements.extend(begins.unique().map(|begin| format!("{begin}; {update}; COMMIT")));
    }
    statements.push(removal.clone());

    let Err(error) = send(address, &statements.join("; ")).await else { return Ok(()) };
    if matches!(error, ConnectionError::Server { .. }) {
        let _ = send(address, &removal).await;
    }
    Err(settings.blame(&error).unwrap_or_else(|| text!("server-needs-tables", error)).into())
}

/// Sends `statements` over a new connection.
async fn send(address: &ServerAddress, statements: &str) -> Result<Reply, ConnectionError> {
    let sending = async { connect(address).await?.query(statements).await };
    timeout(RESPONSE_TIMEOUT, sending).await.unwrap_or_else(|_| {
        let reason = text!("server-no-answer-within", count = RESPONSE_TIMEOUT.as_secs());
        Err(io::Error::new(io::ErrorKind::TimedOut, reason).into())
    })
}
