//! What a role of PostgreSQL can change, itself or as any role that it can become. Each database has
//! its own catalogue, so each is asked in turn.

use anyhow::Result;
use itertools::Itertools as _;
use strategies::sql::session::SqlSession;
use text::message::text;

use super::inquiry::{Excess, rows, values};
use crate::account::with_database;
use crate::scope::databases::{ANY, GivenDatabases};
use crate::stores::Stores;

/// Defines `mine`, the roles that the account has or can set, and `spaces`, the schemas with data.
const WITH: &str = "WITH mine AS (SELECT * FROM pg_roles WHERE pg_has_role(session_user, oid, 'MEMBER')), \
    spaces AS (SELECT oid, nspname FROM pg_namespace \
        WHERE nspname !~ '^pg_' AND nspname <> 'information_schema')";

/// The rights over the whole server. With `CREATEROLE`, a role can join others.
const POWERS: &str = "SELECT 'SUPERUSER' FROM mine WHERE rolsuper \
    UNION ALL SELECT 'CREATEROLE' FROM mine WHERE rolcreaterole \
    UNION ALL SELECT 'CREATEDB' FROM mine WHERE rolcreatedb \
    UNION ALL SELECT rolname::text FROM mine \
        WHERE rolname IN ('pg_execute_server_program', 'pg_write_server_files')";

/// Each database, whether the account owns it, and whether it may connect.
const DATABASES: &str = "SELECT datname, (datdba IN (SELECT oid FROM mine))::int, \
    (datallowconn AND has_database_privilege(session_user, oid, 'CONNECT'))::int \
    FROM pg_database ORDER BY 1";

/// Whether the role `m` can change the rows of the relation `c`.
const WRITES: &str = "(has_table_privilege(m.oid, c.oid, 'DELETE, TRUNCATE, TRIGGER') \
    OR has_any_column_privilege(m.oid, c.oid, 'INSERT, UPDATE'))";

/// The rights to change the current database, other than its rows. Before version 15, everybody may
/// create tables in `public`. That does not count, because it changes none that exist.
const OTHER_RIGHTS: &str = "SELECT 'OWNER OF ' || pg_describe_object(classid, objid, 0) \
        FROM pg_shdepend WHERE deptype = 'o' AND refobjid IN (SELECT oid FROM mine) \
        AND dbid = (SELECT oid FROM pg_database WHERE datname = current_database()) \
    UNION SELECT 'CREATE ON DATABASE' FROM mine m \
        WHERE has_database_privilege(m.oid, current_database(), 'CREATE') \
    UNION SELECT format('CREATE ON SCHEMA %I', nspname) FROM spaces s, mine m \
        WHERE has_schema_privilege(m.oid, s.oid, 'CREATE') \
        AND NOT has_schema_privilege('public', s.oid, 'CREATE') \
    UNION SELECT format('EXECUTE ON %I.%I (SECURITY DEFINER)', nspname, proname) \
        FROM pg_proc p JOIN spaces s ON s.oid = pronamespace, mine m \
        WHERE prosecdef AND provolatile = 'v' \
        AND prorettype NOT IN ('trigger'::regtype, 'event_trigger'::regtype) \
        AND has_schema_privilege(m.oid, s.oid, 'USAGE') \
        AND has_function_privilege(m.oid, p.oid, 'EXECUTE')";

/// The tables and views that belong to no extension. Only their owner can alter or drop them.
const RELATIONS: &str = "SELECT c.oid::regclass FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace \
    WHERE relkind IN ('r', 'p', 'v', 'm') AND nspname !~ '^pg_' AND nspname <> 'information_schema' \
    AND c.oid NOT IN (SELECT objid FROM pg_depend WHERE deptype = 'e')";

/// Selects the relations of these `kinds` whose rows the account can change.
fn writable(kinds: &str) -> String {
    format!(
        "{WITH} SELECT DISTINCT format('%I.%I', nspname, relname) \
        FROM pg_class c JOIN spaces s ON s.oid = relnamespace, mine m \
        WHERE relkind IN ({kinds}) AND {WRITES} ORDER BY 1"
    )
}

pub(super) async fn excesses(session: &SqlSession, given: &GivenDatabases) -> Result<Vec<Excess>> {
    let mut powers = values(session, &format!("{WITH} {POWERS}")).await?;
    // A scenario with other databases may have to create them, and that harms none that exist.
    powers.retain(|right| right != "CREATEDB" || given.others().next().is_none());
    if powers.iter().any(|right| right == "SUPERUSER") {
        powers = vec!["SUPERUSER".to_owned()];
    }
    if !powers.is_empty() {
        let excess = |right| Excess::new(ANY, text!("app-account-right", right));
        return Ok(powers.iter().map(excess).collect());
    }

    let mut excesses = Vec::new();
    for [name, owns, may_connect] in rows(session, &format!("{WITH} {DATABASES}")).await? {
        if owns == "1" && !given.contains(&name) {
            excesses.push(Excess::new(&name, text!("app-account-owner", name)));
        } else if may_connect == "1" {
            match in_database(given, &name).await {
                Ok(found) => excesses.extend(found),
                // The server does not let this account in. Cloud services do so for their own
                // databases. Every translation of that error has the name of the file.
                Err(error) if error.to_string().contains("pg_hba.conf") => {}
                Err(error) => {
                    excesses.push(Excess::new(&name, text!("app-account-unasked", name, error)));
                }
            }
        }
    }
    Ok(excesses)
}

/// What the account can change beyond the `given` databases, if it connects to the database `name`.
async fn in_database(given: &GivenDatabases, name: &str) -> Result<Vec<Excess>> {
    let session = Stores::open(&with_database(&given.address, name)).await?;
    if given.contains(name) {
        let foreign = values(&session, &writable("'f'")).await?;
        let excess = |name| Excess::new(ANY, text!("app-account-foreign-table", name));
        return Ok(foreign.iter().map(excess).collect());
    }

    let tables = values(&session, &writable("'r', 'p', 'v', 'f', 'S'")).await?;
    let rights = values(&session, &format!("{WITH} {OTHER_RIGHTS} ORDER BY 1")).await?;
    let reasons = tables.iter().map(|table| text!("app-account-table", table, name));
    let reasons =
        reasons.chain(rights.iter().map(|right| text!("app-account-right-in", name, right)));
    Ok(reasons.map(|reason| Excess::new(name, reason)).collect())
}

/// The statements that create an `account` for the `given` databases alone.
pub(super) async fn confined_account(
    session: &SqlSession,
    given: &GivenDatabases,
    account: &str,
) -> Result<Vec<String>> {
    let creates = if given.others().next().is_some() { " CREATEDB" } else { "" };
    let mut statements = vec![format!("CREATE ROLE {account} LOGIN{creates} PASSWORD 'PASSWORD'")];
    let databases = "SELECT datname, quote_ident(datname) FROM pg_database ORDER BY 1";
    for [name, quoted] in rows(session, databases).await? {
        if given.contains(&name) {
            statements.push(format!("GRANT ALL ON DATABASE {quoted} TO {account}"));
        }
    }

    let schemas = format!("{WITH} SELECT quote_ident(nspname) FROM spaces ORDER BY 1");
    let schemas = values(session, &schemas).await?.iter().join(", ");
    if !schemas.is_empty() {
        for objects in ["SCHEMA", "ALL TABLES IN SCHEMA", "ALL SEQUENCES IN SCHEMA"] {
            statements.push(format!("GRANT ALL ON {objects} {schemas} TO {account}"));
        }
    }

    // A schema alters and drops tables. Their present owners keep them as members of the new role.
    if !given.application.schema().is_empty() && !values(session, RELATIONS).await?.is_empty() {
        statements.push(format!("GRANT {account} TO CURRENT_USER"));
        statements.push(format!(
            "DO $$ DECLARE t regclass; BEGIN FOR t IN {RELATIONS} \
            LOOP EXECUTE format('GRANT {account} TO %s', \
            (SELECT relowner::regrole FROM pg_class WHERE oid = t)); \
            EXECUTE format('ALTER TABLE %s OWNER TO {account}', t); END LOOP; END $$"
        ));
    }
    Ok(statements)
}
