//! lockbench's lock tables in a SQL server: what is held in them, their removal, and the
//! permissions that they need.

use std::collections::BTreeSet;

use anyhow::Result;
use itertools::Itertools as _;
use results::history::aftermath::Leftover;
use results::text::message::text;
use strategies::sql::connection::{Cause, Reply};
use strategies::sql::names::{self, LEASES, kind_of_table};
use strategies::sql::session::{RESPONSE_TIMEOUT, SqlError, SqlSession};
use strategies::strategy::{BackendKind, ServerAddress};

use crate::backends::lock_objects::LockObjects;
use crate::backends::refusal::Refusal;
use crate::plan::Plan;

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

    /// The number of their rows.
    pub(super) async fn count(&self) -> Result<u64> {
        let mut rows = 0;
        for table in &self.names {
            let reply = self.ask(&format!("SELECT count(*) FROM {table}")).await?;
            rows += reply.and_then(|it| it.first()?.parse().ok()).unwrap_or(0);
        }
        Ok(rows)
    }

    /// Drops them, and returns the number of their rows.
    pub(super) async fn drop(&self) -> Result<u64> {
        let rows = self.count().await?;
        if !self.names.is_empty() {
            let all = self.names.iter().join(", ");
            self.session.query(&format!("DROP TABLE IF EXISTS {all}")).await?;
        }
        Ok(rows)
    }

    /// The leases that have not expired, and a table in which a row is still locked.
    pub(super) async fn held(&self) -> Result<Vec<Leftover>> {
        let (mut held, now) = (Vec::new(), self.session.dialect().now());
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
            let locking = format!("SELECT 1 FROM {table} FOR UPDATE NOWAIT");
            match self.ask(&format!("SELECT count(*) FROM ({locking}) locked")).await {
                Err(error) if error.cause == Cause::Timeout => {
                    held.push(Leftover { name: format!("a row of {table}"), expires_in_ms: None });
                }
                reply => drop(reply?),
            }
        }
        Ok(held)
    }
}

/// Checks that the user at `address` may do all that `plan` does to tables on the backend `kind`.
pub(super) async fn check_permissions(
    address: &ServerAddress,
    plan: &Plan,
    kind: BackendKind,
) -> Result<(), Refusal> {
    if !plan.resolved().any(|it| it.has_tables_on(kind)) {
        return Ok(());
    }
    let session = SqlSession::new(address, RESPONSE_TIMEOUT).map_err(|it| it.to_string())?;
    let table = names::table(&uuid::Uuid::new_v4().to_string(), "preflight");
    // Try to drop it first, so that a user who may only create tables leaves none. One request
    // does the rest, so that an interrupt leaves none either.
    let removal = format!("DROP TABLE IF EXISTS {table}");
    let statements = format!(
        "{removal}; {}; INSERT INTO {table} VALUES (1); UPDATE {table} SET n = 2 WHERE n = 1; {removal}",
        session.dialect().create_table(&table, "n INT PRIMARY KEY")
    );
    let Err(error) = session.query(&statements).await else { return Ok(()) };
    let _ = session.query(&removal).await;
    Err(text!("server-needs-tables", error).into())
}
