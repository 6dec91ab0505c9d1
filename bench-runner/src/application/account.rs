//! The database that an application uses, and its account on a managed server.

use std::collections::BTreeSet;
use std::path::Path;

use anyhow::{Result, anyhow};
use results::text::message::text;
use strategies::internal::application::{Application, Database, Syntax, fill};
use strategies::net::address::encode;
use strategies::sql::dialect::Dialect;
use strategies::sql::session::SqlSession;
use strategies::strategy::ServerAddress;

use crate::application::process::launch::{Launch, MANAGED_PASSWORD, has_logged};

const CREATE_USER: &str = "CREATE USER IF NOT EXISTS '{{user}}'@'{{host}}'; \
    ALTER USER '{{user}}'@'{{host}}' IDENTIFIED BY '{{password}}'; \
    GRANT ALL ON *.* TO '{{user}}'@'{{host}}' WITH GRANT OPTION";

/// Only MariaDB, from 10.4, has alternative logins. MySQL has a second password, which cannot be empty.
const ACCEPT_NO_PASSWORD: &str = "ALTER USER '{{user}}'@'{{host}}' \
    IDENTIFIED VIA mysql_native_password USING PASSWORD('{{password}}') OR mysql_native_password USING ''";

/// What differs from the address of a server. It has a secret.
#[derive(Clone, Default)]
pub(crate) struct Account {
    pub(super) database: Option<String>,
    login: Option<Login>,
}

#[derive(Clone)]
struct Login {
    user: String,
    password: String,
    /// Whether a client may also log in without it, because lockbench has chosen it for `root`.
    is_optional: bool,
}

fn asks_for_password(application: &Application, dialect: Dialect) -> bool {
    let variable = format!("{}.password", dialect.backend().backend_name());
    application.variables().any(|name| name == variable)
}

/// Whether `root` on a managed MySQL has a password only because a variable of `application` asks for one.
fn has_chosen_root_password(application: &Application) -> bool {
    let Database { user, password, .. } = application.database.clone().unwrap_or_default();
    asks_for_password(application, Dialect::MySql)
        && password.is_none()
        && user.is_none_or(|name| name == "root")
}

/// Adds the remedy to the `error` of a start, if a managed MySQL has rejected a client for lack of that password.
/// The message of the server is in the error or in the `logs`.
pub(crate) fn with_password_remedy(
    error: anyhow::Error,
    application: &Application,
    logs: &Path,
) -> anyhow::Error {
    const REJECTED: &str = "(using password: NO)";
    let described = format!("{error:#}");
    if !has_chosen_root_password(application)
        || !described.contains(REJECTED) && !has_logged(logs, REJECTED)
    {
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
        let chosen =
            if asks_for_password(&launch.application, dialect) { MANAGED_PASSWORD } else { "" };
        let login = Login {
            is_optional: dialect == Dialect::MySql && has_chosen_root_password(&launch.application),
            user: user.unwrap_or_else(|| {
                if dialect == Dialect::MySql { "root" } else { "lockbench" }.to_owned()
            }),
            password: password
                .as_deref()
                .map_or(chosen, |written| launch.expand(written))
                .to_owned(),
        };
        Self {
            database: name.or(database),
            login: launch.managed.contains(&dialect.backend()).then_some(login),
        }
    }

    /// `address` with this database.
    pub(super) fn in_database(&self, address: &ServerAddress) -> ServerAddress {
        let Some(name) = &self.database else { return address.clone() };
        address.at(
            address.scheme(),
            &format!("{}/{}", address.hosts().collect::<Vec<_>>().join(","), encode(name)),
        )
    }

    /// `address` with this database and login.
    pub(crate) fn apply(&self, address: &ServerAddress) -> ServerAddress {
        let address = self.in_database(address);
        self.login
            .as_ref()
            .map(|login| address.with_login(&login.user, &login.password))
            .unwrap_or(address)
    }

    /// Creates it, if the server of `session` is managed. The schema creates its `own_users` by itself.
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
            let any_host = (!own_users.contains(user)).then_some("%");
            for host in ["localhost", "127.0.0.1"].into_iter().chain(any_host) {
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
        } else if run("SELECT 1 FROM pg_database WHERE datname = '{{name}}'", name)
            .await?
            .rows
            .is_empty()
        {
            run("CREATE DATABASE \"{{name}}\"", name).await?;
        }
        Ok(())
    }
}

/// Creates the PostgreSQL role with this `identifier`, unless it exists or is reserved. A managed server accepts any password.
pub(super) async fn create_role(session: &SqlSession, identifier: &str) -> Result<()> {
    let statement = "DO $$ BEGIN EXECUTE 'CREATE ROLE {{role}} SUPERUSER LOGIN'; EXCEPTION WHEN duplicate_object OR reserved_name OR syntax_error THEN END $$";
    session.query(&fill(statement, Syntax::Sql, |_| identifier.into())).await?;
    Ok(())
}
