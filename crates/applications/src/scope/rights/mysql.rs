//! What an account of MySQL or MariaDB can change: by its grants, by those of every role that it can
//! activate, and through objects that have rights of their own.

use anyhow::Result;
use itertools::Itertools as _;
use strategies::sql::session::SqlSession;
use text::message::text;

use super::grant::{Grant, Scope};
use super::inquiry::{Excess, rows, values};
use crate::scope::databases::{ANY, GivenDatabases};

/// The databases that only describe the server.
const DESCRIPTIVE: [&str; 3] = ["information_schema", "performance_schema", "sys"];

/// Whether the server is MariaDB, and whether it is a MySQL with roles.
const PRODUCT: &str = "SELECT 0 /*M! + 1 */, 0 /*!80000 + 1 */";

/// The objects that run as another account and can write. The server hides the definition of a
/// view, and the definer of a trigger, from an account that lacks the privilege.
const OF_OTHER_DEFINERS: [(&str, &str); 3] = [
    (
        "VIEW",
        // A name that is followed by a parenthesis is a stored function.
        "SELECT table_schema, table_name FROM information_schema.views \
        WHERE security_type = 'DEFINER' AND NOT (definer <=> CURRENT_USER()) \
        AND (is_updatable <> 'NO' OR view_definition = '' OR view_definition LIKE '%`(%')",
    ),
    (
        "ROUTINE",
        "SELECT routine_schema, routine_name FROM information_schema.routines \
        WHERE security_type = 'DEFINER' AND NOT (definer <=> CURRENT_USER())",
    ),
    (
        "TRIGGER",
        "SELECT trigger_schema, trigger_name FROM information_schema.triggers \
        WHERE NOT (definer <=> CURRENT_USER())",
    ),
];

/// The tables whose rows are those of other tables.
const FOREIGN_TABLES: &str = "SELECT table_schema, table_name FROM information_schema.tables \
    WHERE UPPER(engine) IN ('CONNECT', 'FEDERATED', 'MRG_MYISAM', 'SPIDER') \
    AND table_schema NOT IN ('information_schema', 'performance_schema', 'sys')";

/// What the account sees with one choice of roles.
struct Rights<'a> {
    given: &'a GivenDatabases,
    /// The database of the address, as the server spells it.
    own: String,
    grants: Vec<Grant>,
    /// The databases on which it has any privilege, except the descriptive ones.
    databases: Vec<String>,
}

pub(super) async fn excesses(session: &SqlSession, given: &GivenDatabases) -> Result<Vec<Excess>> {
    let product = values(session, PRODUCT).await?;
    let is_mariadb = product == ["1", "0"];
    if product == ["0", "1"] {
        session.query("SET ROLE ALL").await?;
    }
    let mut excesses = with_active_roles(session, given, is_mariadb).await?;

    // MariaDB activates one role at a time, together with those that were granted to it.
    if is_mariadb {
        let roles = "SELECT role_name FROM information_schema.applicable_roles \
            WHERE grantee = CURRENT_USER()";
        for role in values(session, roles).await? {
            session.query(&format!("SET ROLE {}", quoted(&role))).await?;
            excesses.extend(with_active_roles(session, given, is_mariadb).await?);
        }
    }
    Ok(excesses)
}

async fn with_active_roles(
    session: &SqlSession,
    given: &GivenDatabases,
    is_mariadb: bool,
) -> Result<Vec<Excess>> {
    let rights = Rights::read(session, given).await?;
    let mut excesses = rights.of_grants();
    // Nothing can be added to a right on the whole server, and its objects may take long to list.
    if excesses.iter().any(|excess| excess.database == ANY) {
        return Ok(excesses);
    }
    excesses.extend(rights.unexplained());
    // MariaDB lists the triggers of every table that the account can change.
    if !is_mariadb {
        excesses.extend(rights.hidden_triggers());
    }

    let is_given = |[database, _]: &[String; 2]| rights.is_given(database) && has_data(database);
    for (kind, query) in OF_OTHER_DEFINERS {
        for [database, name] in rows(session, query).await?.into_iter().filter(is_given) {
            let name = format!("{kind} {}.{}", quoted(&database), quoted(&name));
            excesses.push(Excess::new(ANY, text!("app-account-definer", name)));
        }
    }
    for [database, name] in rows(session, FOREIGN_TABLES).await?.into_iter().filter(is_given) {
        let name = format!("{}.{}", quoted(&database), quoted(&name));
        excesses.push(Excess::new(ANY, text!("app-account-foreign-table", name)));
    }
    Ok(excesses)
}

fn has_data(database: &str) -> bool {
    !DESCRIPTIVE.contains(&&*database.to_lowercase())
}

fn quoted(name: &str) -> String {
    format!("`{}`", name.replace('`', "``"))
}

impl<'a> Rights<'a> {
    async fn read(session: &SqlSession, given: &'a GivenDatabases) -> Result<Self> {
        let own = values(session, "SELECT DATABASE()").await?.concat();
        // Unlike `information_schema`, this includes the active roles and `PUBLIC`.
        let lines = values(session, "SHOW GRANTS").await?;
        let grants = lines.iter().filter_map(|line| Grant::parse(line)).collect();
        let mut databases = values(session, "SHOW DATABASES").await?;
        databases.retain(|name| has_data(name));
        Ok(Self { given, own, grants, databases })
    }

    fn is_given(&self, name: &str) -> bool {
        name == self.own || self.given.contains(name)
    }

    /// The entries of `other-databases` that are missing for what `grant` can change.
    fn missing_for(&self, grant: &Grant) -> Vec<String> {
        if grant.changing().next().is_none() {
            return Vec::new();
        }
        let existing = self.databases.iter().filter(|name| grant.covers(name)).cloned();
        let names = [grant.entry()].into_iter().chain(existing);
        names.filter(|name| has_data(name) && !self.is_given(name)).collect()
    }

    fn of_grants(&self) -> Vec<Excess> {
        let mut excesses = Vec::new();
        for grant in &self.grants {
            // A list of all privileges fills several lines.
            let more = grant.changing().nth(3).map(|_| "…");
            let privileges = grant.changing().take(3).chain(more).join(", ");
            let public = if grant.is_public { " TO PUBLIC" } else { "" };
            let right = format!("{privileges} ON {}{public}", grant.target);
            let reason = text!("app-account-right", right);
            excesses
                .extend(self.missing_for(grant).iter().map(|it| Excess::new(it, reason.clone())));
        }
        excesses
    }

    /// The databases that the account sees without a grant of its own. The grants of the anonymous
    /// user hold for everybody, and `SHOW GRANTS` omits them.
    fn unexplained(&self) -> impl Iterator<Item = Excess> {
        let grants = self.grants.iter().filter(|grant| grant.privileges != ["USAGE"]);
        self.databases
            .iter()
            .filter(move |name| !self.is_given(name) && !grants.clone().any(|it| it.covers(name)))
            .map(|name| Excess::new(name, text!("app-account-unlisted", name)))
    }

    /// The given databases in which the account can fire a trigger that it cannot see.
    fn hidden_triggers(&self) -> impl Iterator<Item = Excess> {
        let hides = |name: &&String| {
            let mut grants = self.grants.iter().filter(|grant| grant.covers(name));
            let shows = |grant: &Grant| {
                !matches!(grant.scope, Scope::Object(_))
                    && grant.changing().any(|it| matches!(it, "ALL PRIVILEGES" | "TRIGGER"))
            };
            self.is_given(name)
                && grants.clone().any(|grant| grant.changing().next().is_some())
                && !grants.any(shows)
        };
        let hiding = self.databases.iter().filter(hides);
        hiding.map(|name| Excess::new(ANY, text!("app-account-hidden-triggers", name)))
    }
}

/// The statements that create an `account` for the `given` databases alone.
pub(super) async fn confined_account(
    session: &SqlSession,
    given: &GivenDatabases,
    account: &str,
) -> Result<Vec<String>> {
    let rights = Rights::read(session, given).await?;
    let mut granted = vec![given.own()];
    let setting = values(session, "SHOW VARIABLES LIKE 'partial_revokes'").await?;
    // With that setting, a grant has no wildcards.
    if setting.last().is_some_and(|value| value == "ON") {
        granted.extend(rights.databases.iter().filter(|name| given.contains(name)).cloned());
    } else {
        granted.extend(given.others().cloned());
        for name in &mut granted {
            *name =
                name.replace('_', r"\_").replace('%', r"\%").replace('*', "%").replace('?', "_");
        }
    }

    let host = values(session, "SELECT QUOTE(SUBSTRING_INDEX(USER(), '@', -1))").await?.concat();
    let mut statements = vec![format!("CREATE USER {account}@{host} IDENTIFIED BY 'PASSWORD'")];
    for name in granted.iter().unique() {
        statements.push(format!("GRANT ALL ON {}.* TO {account}@{host}", quoted(name)));
    }

    // The new account would have these too. MariaDB's installation grants `test` in this way.
    let public =
        rights.grants.iter().filter(|it| it.is_public && !rights.missing_for(it).is_empty());
    statements.extend(public.map(|grant| format!("REVOKE ALL ON {} FROM PUBLIC", grant.target)));
    Ok(statements)
}
