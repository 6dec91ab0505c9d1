//! The database that an application uses, and its account on a managed server.

use anyhow::Result;
use strategies::internal::application::{Database, Syntax, fill};
use strategies::net::address::encode;
use strategies::sql::dialect::Dialect;
use strategies::sql::session::SqlSession;
use strategies::strategy::ServerAddress;

use crate::application::process::launch::{Launch, MANAGED_PASSWORD};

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
}

impl Account {
    /// The account of the application of `launch`, whose schema is for this `database`.
    pub(super) fn new(launch: &Launch, dialect: Dialect, database: Option<String>) -> Self {
        let Database { name, user, password } =
            launch.application.database.clone().unwrap_or_default();
        let variable = format!("{}.password", dialect.backend().backend_name());
        let chosen = if launch.application.variables().any(|name| name == variable) {
            MANAGED_PASSWORD
        } else {
            ""
        };
        let login = Login {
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

    /// Creates it, if the server of `session` is managed.
    pub(super) async fn create(&self, session: &SqlSession) -> Result<()> {
        let Some(Login { user, password }) = &self.login else { return Ok(()) };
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
            for host in ["localhost", "127.0.0.1"] {
                run("CREATE USER IF NOT EXISTS '{{user}}'@'{{host}}'; ALTER USER '{{user}}'@'{{host}}' IDENTIFIED BY '{{password}}'; GRANT ALL ON *.* TO '{{user}}'@'{{host}}' WITH GRANT OPTION", host).await?;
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
