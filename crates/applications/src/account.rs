//! The database that an application uses, and its account on a managed server.

use std::collections::BTreeSet;
use std::path::Path;

use anyhow::{Result, anyhow};
use strategies::application::Application;
use strategies::application::setup::Database;
use strategies::application::template::{Syntax, fill};
use strategies::net::address::encode;
use strategies::sql::dialect::Dialect;
use strategies::sql::session::SqlSession;
use strategies::strategy::ServerAddress;
use text::message::text;

use crate::process::launch::{Launch, MANAGED_PASSWORD, has_logged};

const CREATE_USER: &str = "CREATE USER IF NOT EXISTS '{{user}}'@'{{host}}'; \
    ALTER USER '{{user}}'@'{{host}}' IDENTIFIED BY '{{password}}'; \
    GRANT ALL ON *.* TO '{{user}}'@'{{host}}' WITH GRANT OPTION";

/// Lets a user log in with or without the password. Only MariaDB, from 10.4, has alternative
/// logins. MySQL allows a second password, but not an empty one.
const ACCEPT_NO_PASSWORD: &str = "ALTER USER '{{user}}'@'{{host}}' \
    IDENTIFIED VIA mysql_native_password USING PASSWORD('{{password}}') OR mysql_native_password USING ''";

/// The database and the login that replace those in the address of a server. It contains a secret.
#[derive(Clone, Default)]
pub struct Account {
    pub(super) database: Option<String>,
    /// `None` on an external server, whose address has the login.
    login: Option<Login>,
}

#[derive(Clone)]
struct Login {
    user: String,
    password: String,
    /// Whether a client may also log in without the password, because lockbench chose it for
    /// `root`.
    is_optional: bool,
}

/// `address` with the database `name`.
pub(super) fn with_database(address: &ServerAddress, name: &str) -> ServerAddress {
    let hosts = address.hosts().collect::<Vec<_>>().join(",");
    address.at(address.scheme(), &format!("{hosts}/{}", encode(name)))
}

fn asks_for_password(application: &Application, dialect: Dialect) -> bool {
    let variable = format!("{}.password", dialect.backend().name());
    application.variables().any(|name| name == variable)
}

/// Whether `root` on a managed MySQL has a password only because a variable of `application` asks
/// for one.
fn has_chosen_root_password(application: &Application) -> bool {
    let Database { user, password, .. } = application.database.clone().unwrap_or_default();
    asks_for_password(application, Dialect::MySql)
        && password.is_none()
        && user.is_none_or(|name| name == "root")
}

/// Adds a remedy to the `error` of a start, if a managed MySQL rejected a client that lacked the
/// password which lockbench chose for `root`. The server's message is in the error or in the
/// `logs`.
pub fn with_password_remedy(
    error: anyhow::Error,
    application: &Application,
    logs: &Path,
) -> anyhow::Error {
    const REJECTED: &str = "(using password: NO)";
    if !has_chosen_root_password(application) {
        return error;
    }
    let described = format!("{error:#}");
    if !described.contains(REJECTED) && !has_logged(logs, REJECTED) {
        return error;
    }

    let line = r#"database: { password: "" }"#;
    anyhow!(
        "{described}\n{}",
        text!("app-root-needs-password", variable = "{{mysql.password}}", line)
    )
}

impl Account {
    /// The account of the application of `launch`, whose schema is for this `database`.
    pub(super) fn new(launch: &Launch, dialect: Dialect, database: Option<String>) -> Self {
        let Database { name, user, password } =
            launch.application.database.clone().unwrap_or_default();
        let is_mysql = dialect == Dialect::MySql;

        let default_user = if is_mysql { "root" } else { "lockbench" };
        let password = match &password {
            Some(written) => launch.expand(written),
            None if asks_for_password(&launch.application, dialect) => MANAGED_PASSWORD,
            None => "",
        };
        let login = Login {
            user: user.unwrap_or_else(|| default_user.to_owned()),
            password: password.to_owned(),
            is_optional: is_mysql && has_chosen_root_password(&launch.application),
        };

        Self {
            database: name.or(database),
            login: launch.managed.contains(&dialect.backend()).then_some(login),
        }
    }

    /// `address` with this database.
    pub(super) fn in_database(&self, address: &ServerAddress) -> ServerAddress {
        self.database.as_ref().map_or_else(|| address.clone(), |name| with_database(address, name))
    }

    /// `address` with this database and login.
    pub(crate) fn apply(&self, address: &ServerAddress) -> ServerAddress {
        let address = self.in_database(address);
        match &self.login {
            Some(login) => address.with_login(&login.user, &login.password),
            None => address,
        }
    }

    /// Creates the user and the database, if the server of `session` is managed. `own_users` are
    /// the users that the schema creates itself.
    pub(super) async fn create(
        &self,
        session: &SqlSession,
        own_users: &BTreeSet<String>,
    ) -> Result<()> {
        let Some(Login { user, password, is_optional }) = &self.login else { return Ok(()) };
        let is_mysql = session.dialect() == Dialect::MySql;

        let run = async |statement: &str, name: &str| {
            let syntax = if is_mysql { Syntax::SqlWithEscapes } else { Syntax::Sql };
            let value = |variable: &str| match variable {
                "user" => user.into(),
                "password" => password.into(),
                _ => name.into(),
            };
            session.query(&fill(statement, syntax, value)).await
        };

        if is_mysql {
            // The user of a container has the host `%`, which its migrations may name.
            let mut hosts = vec!["localhost", "127.0.0.1"];
            if !own_users.contains(user) {
                hosts.push("%");
            }
            for host in hosts {
                run(CREATE_USER, host).await?;
                if *is_optional {
                    // If the server cannot, `with_password_remedy` explains the failed login.
                    let _ = run(ACCEPT_NO_PASSWORD, host).await;
                }
            }
        } else {
            create_role(session, &format!("\"{user}\"")).await?;
        }

        let Some(name) = &self.database else { return Ok(()) };
        if is_mysql {
            run("CREATE DATABASE IF NOT EXISTS `{{name}}`", name).await?;
        } else {
            // PostgreSQL has no `CREATE DATABASE IF NOT EXISTS`.
            let existing =
                run("SELECT 1 FROM pg_database WHERE datname = '{{name}}'", name).await?;
            if existing.rows.is_empty() {
                run("CREATE DATABASE \"{{name}}\"", name).await?;
            }
        }
        Ok(())
    }
}

/// Creates the PostgreSQL role with this `identifier`, unless it exists or is reserved. A managed
/// server accepts any password.
pub(super) async fn create_role(session: &SqlSession, identifier: &str) -> Result<()> {
    let statement = "DO $$ BEGIN EXECUTE 'CREATE ROLE {{role}} SUPERUSER LOGIN'; EXCEPTION WHEN duplicate_object OR reserved_name OR syntax_error THEN END $$";
    session.query(&fill(statement, Syntax::Sql, |_| identifier.into())).await?;
    Ok(())
}
