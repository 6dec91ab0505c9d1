//! Asks a SQL server which other databases the account of its address can change.

use anyhow::Result;
use itertools::Itertools as _;
use regex::Regex;
use results::text::escape;
use results::text::message::text;
use strategies::internal::sql::Lexer;
use strategies::net::protocol::MYSQL;
use strategies::sql::dialect::Dialect;
use strategies::sql::session::SqlSession;

use super::databases::GivenDatabases;
use super::reader::{is_any, unquoted};
use crate::application::stores::Stores;

/// The name of the account that the warning proposes.
const ACCOUNT: &str = "lockbench_app";

/// The most databases that the warning names.
const NAMES_MAX: usize = 10;

/// The privileges of MySQL with which data can be changed.
const CHANGING: &str = "ALL ALTER DELETE DROP EXECUTE INSERT UPDATE";

/// Each database of PostgreSQL, and whether the user has rights in it. The catalogue that all
/// databases share says that a role has a privilege on an object, but not which.
const POSTGRES_RIGHTS: &str = "SELECT datname, (pg_has_role(datdba, 'MEMBER') \
    OR has_database_privilege(d.oid, 'CONNECT') AND EXISTS ( \
        SELECT FROM pg_roles r WHERE pg_has_role(r.oid, 'MEMBER') \
        AND (rolname = 'pg_write_all_data' \
        OR r.oid IN (SELECT refobjid FROM pg_shdepend WHERE dbid = d.oid))))::int \
    FROM pg_database d WHERE NOT datistemplate ORDER BY 1";

const POSTGRES_SCHEMAS: &str = "SELECT quote_ident(nspname) FROM pg_namespace \
    WHERE nspname !~ '^pg_' AND nspname <> 'information_schema' ORDER BY 1";

struct Rights {
    /// The databases that the account can change.
    changeable: Vec<String>,
    /// The statements that create an account for the given databases alone.
    statements: Vec<String>,
}

/// The warning that the account can change more than the `given` databases, if it can.
pub(crate) async fn warning(given: &GivenDatabases) -> Result<Option<String>> {
    let Some(dialect) = Dialect::of(&given.address) else { return Ok(None) };
    let session = Stores::open(&given.address).await?;
    let Rights { mut changeable, statements } = if dialect == Dialect::MySql {
        on_mysql(&session, given).await?
    } else {
        on_postgres(&session, given).await?
    };

    changeable.retain(|name| !given.contains(name));
    if changeable.is_empty() {
        return Ok(None);
    }
    let shown = changeable.iter().take(NAMES_MAX).map(|name| format!("`{}`", escape::plain(name)));
    let names = shown.chain((changeable.len() > NAMES_MAX).then(|| "…".to_owned())).join(", ");
    let statements = statements.join("; ") + ";";
    Ok(Some(text!("app-account-too-wide", address = given.address, names, statements)))
}

async fn on_mysql(session: &SqlSession, given: &GivenDatabases) -> Result<Rights> {
    let values = async |query: &str| anyhow::Ok(session.query(query).await?.rows.concat());

    let setting = values("SHOW VARIABLES LIKE 'partial_revokes'").await?;
    let has_wildcards = setting.last().is_none_or(|value| value != "ON");
    // Unlike `information_schema`, this includes the privileges of the active roles.
    let grants = values("SHOW GRANTS").await?;
    let patterns = grants.iter().filter_map(|it| changeable_by(it, has_wildcards)).collect_vec();
    let mut databases = values("SHOW DATABASES").await?;
    databases.retain(|name| name != MYSQL.product);

    let mut granted = vec![given.own()];
    if has_wildcards {
        granted.extend(given.application.other_databases.iter().cloned());
        for name in &mut granted {
            *name =
                name.replace('_', r"\_").replace('%', r"\%").replace('*', "%").replace('?', "_");
        }
    } else {
        granted.extend(databases.iter().filter(|name| given.application.may_write(name)).cloned());
    }

    let host = values("SELECT QUOTE(SUBSTRING_INDEX(USER(), '@', -1))").await?.concat();
    let mut statements = vec![format!("CREATE USER {ACCOUNT}@{host} IDENTIFIED BY 'PASSWORD'")];
    for name in granted.iter().filter(|name| !name.is_empty()) {
        let name = name.replace('`', "``");
        statements.push(format!("GRANT ALL ON `{name}`.* TO {ACCOUNT}@{host}"));
    }

    databases.retain(|name| patterns.iter().any(|pattern| pattern.is_match(name)));
    Ok(Rights { changeable: databases, statements })
}

/// Matches the databases in which a line of `SHOW GRANTS` allows a change; `None` if it allows none.
fn changeable_by(grant: &str, has_wildcards: bool) -> Option<Regex> {
    let tokens = Lexer::MySql.tokens(grant.strip_prefix("GRANT ")?.as_bytes());
    let tokens = tokens.filter(|token| token.is_code).map(|token| token.text).collect_vec();
    let (privileges, target) = tokens.split_at(tokens.iter().position(|it| is_any(it, "ON"))?);
    if !privileges.iter().any(|privilege| is_any(privilege, CHANGING)) {
        return None;
    }

    let pattern = match target.windows(3).find(|window| window[1] == b".")? {
        [b"*", ..] => ".*".to_owned(),
        [database, _, b"*"] if has_wildcards => like_as_regex(&unquoted(database)),
        object => regex::escape(&unquoted(object[0])),
    };
    Regex::new(&format!("^{pattern}$")).ok()
}

fn like_as_regex(like: &str) -> String {
    let mut pattern = String::new();
    let mut signs = like.chars();
    while let Some(sign) = signs.next() {
        match sign {
            '%' => pattern.push_str(".*"),
            '_' => pattern.push('.'),
            '\\' => pattern.push_str(&regex::escape(&signs.next().unwrap_or(sign).to_string())),
            _ => pattern.push_str(&regex::escape(&sign.to_string())),
        }
    }
    pattern
}

async fn on_postgres(session: &SqlSession, given: &GivenDatabases) -> Result<Rights> {
    let mut changeable = Vec::new();
    let mut statements = vec![format!("CREATE ROLE {ACCOUNT} LOGIN PASSWORD 'PASSWORD'")];
    for row in session.query(POSTGRES_RIGHTS).await?.rows {
        let [name, has_rights] = &row[..] else { continue };
        if has_rights == "1" {
            changeable.push(name.clone());
        }
        if given.contains(name) {
            let name = name.replace('"', "\"\"");
            statements.push(format!("GRANT ALL ON DATABASE \"{name}\" TO {ACCOUNT}"));
        }
    }

    let schemas = session.query(POSTGRES_SCHEMAS).await?.rows.concat().join(", ");
    if !schemas.is_empty() {
        for objects in ["SCHEMA", "ALL TABLES IN SCHEMA", "ALL SEQUENCES IN SCHEMA"] {
            statements.push(format!("GRANT ALL ON {objects} {schemas} TO {ACCOUNT}"));
        }
    }
    Ok(Rights { changeable, statements })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_grant_counts_for_the_databases_that_it_lets_change() {
        for (grant, expected) in [
            ("ALL PRIVILEGES ON *.*", "a_b axb c"),
            ("SELECT, SHOW VIEW ON *.*", ""),
            ("SELECT, DELETE ON `a_b`.*", "a_b axb"),
            (r"INSERT ON `a\_%`.*", "a_b"),
            ("UPDATE (`on`) ON `a_b`.`t`", "a_b"),
            ("EXECUTE ON PROCEDURE `c`.`p`", "c"),
            ("`a role`", ""),
        ] {
            let pattern = changeable_by(&format!("GRANT {grant} TO `me`@`%`"), true);
            let matches = |name: &&str| pattern.as_ref().is_some_and(|it| it.is_match(name));
            assert_eq!(["a_b", "axb", "c"].into_iter().filter(matches).join(" "), expected);
        }
    }
}
