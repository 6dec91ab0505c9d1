//! Checks the connection limits that PostgreSQL applies to the user of a run.

use plan::Plan;
use strategies::strategy::BackendKind;
use text::message::{Message, message};
use tokio_postgres::Row;

use crate::backends::connection_limit::{Demand, Limit};
use crate::backends::refusal::Refusal;

/// Returns one row for each limit that applies: its name, its value, and the open connections that
/// count towards it.
pub(super) const QUERY: &str = "WITH me AS (SELECT * FROM pg_roles WHERE rolname = session_user),
    sessions AS (SELECT * FROM pg_stat_activity WHERE datid IS NOT NULL AND usesysid IS NOT NULL)
    SELECT 'max_connections'::text, current_setting('max_connections')::bigint
        - CASE WHEN rolsuper THEN 0 ELSE current_setting('superuser_reserved_connections')::bigint END,
        (SELECT count(*) FROM sessions) FROM me
    UNION ALL SELECT 'the CONNECTION LIMIT of the user', rolconnlimit,
        (SELECT count(*) FROM sessions WHERE usesysid = me.oid) FROM me WHERE NOT rolsuper
    UNION ALL SELECT 'the CONNECTION LIMIT of the database', datconnlimit,
        (SELECT count(*) FROM sessions WHERE datid = d.oid) FROM pg_database d, me
        WHERE d.datname = current_database() AND NOT rolsuper";

/// Compares `plan` with the rows of [`QUERY`], and returns the warnings.
pub(super) fn check(limits: &[Row], plan: &Plan) -> Result<Vec<Message>, Refusal> {
    let most =
        Demand::on(plan, BackendKind::Postgres, |it| it.connections_to(BackendKind::Postgres));
    // A pooler may share the connections of transaction-level locks, but not those of session-level
    // ones. So only session-level locks are certain to need one connection per worker.
    let least = Demand::on(plan, BackendKind::Postgres, |cell| {
        if cell.strategy.options()["level"] == "session" { cell.clients.total().into() } else { 0 }
    });

    let mut warnings = Vec::new();
    for row in limits {
        // -1 means no limit.
        let number = |column: usize| u64::try_from(row.try_get::<_, i64>(column).ok()?).ok();
        if let (Ok(setting), Some(value), Some(used)) = (row.try_get(0), number(1), number(2)) {
            let warning = Limit { setting, value, used }.admits(least, most)?;
            warnings.extend(warning.map(|what| message!("labelled", name = "postgres", what)));
        }
    }
    Ok(warnings)
}
