//! Loads the files of a schema, and runs its commands.

use std::collections::{BTreeMap, BTreeSet};

use agents::drivers::process::DriverExit;
use anyhow::{Result, anyhow, bail};
use regex::Regex;
use server_setup::port::free_port;
use strategies::net::sql::lexer::Lexer;
use strategies::sql::dialect::Dialect;
use strategies::sql::session::SqlSession;
use strategies::strategy::BackendKind;
use text::message::text;

use crate::account::Account;
use crate::process::launch::Launch;
use crate::process::routes::Routes;
use crate::schema::client;
use crate::schema::dump::Dump;
use crate::schema::script::Script;
use crate::stores::Stores;

/// Loads `dumps` on one connection, and returns the backend that they have reached.
pub(super) async fn load(
    launch: &Launch,
    stores: &Stores,
    dumps: &[Dump],
    accounts: &BTreeMap<BackendKind, Account>,
) -> Result<BackendKind> {
    let (backend, account) =
        accounts.first_key_value().ok_or_else(|| anyhow!("there is no SQL server"))?;
    let managed = launch.managed.contains(backend).then_some(account);
    match send(launch, stores, dumps, managed).await {
        Ok(()) => Ok(*backend),
        Err(error) if managed.is_some() => Err(with_missing_database(error)),
        Err(error) => Err(error),
    }
}

/// Adds the remedy to an `error` about a database that a file names and does not create.
fn with_missing_database(error: anyhow::Error) -> anyhow::Error {
    let unknown = Regex::new(r"Unknown database '([\w-]+)'").expect("the pattern is a constant");
    let why = error.to_string();
    match unknown.captures(&why) {
        Some(groups) => {
            let line = format!("database: {{ name: {} }}", &groups[1]);
            anyhow!(text!("app-schema-needs-database", why, line))
        }
        None => error,
    }
}

/// Sends `dumps` to the database of the `managed` account if there is one, or else to that of the
/// address.
async fn send(
    launch: &Launch,
    stores: &Stores,
    dumps: &[Dump],
    managed: Option<&Account>,
) -> Result<()> {
    let address = managed.unwrap_or(&Account::default()).in_database(stores.address(None)?);
    let session = Stores::open(&address).await?;
    let is_mysql = session.dialect() == Dialect::MySql;
    let script = adapted_script(&session, dumps, managed).await?;

    // A file can make psql run programs, which only a scenario with a command is allowed to.
    let suits_client = if is_mysql {
        !dumps.iter().any(Dump::has_bare_routine)
    } else {
        launch.application.commands().next().is_some()
    };
    // psql can also connect anew, so it is confined like a command. MySQL's client is told not to.
    let boundary = launch.boundary.as_deref().filter(|_| !is_mysql);
    let backend = session.dialect().backend();
    let is_screened = boundary.is_some_and(|boundary| boundary.confinement(backend).is_some());
    let screened = if is_screened { vec![(backend, address.clone())] } else { Vec::new() };
    let routes = Routes::open(0, launch, screened)?;
    let address = routes.address(backend.name()).unwrap_or(address);

    let client = if suits_client { client::find(&address) } else { None };
    let Some(client) = client else {
        let sent = async { anyhow::Ok(session.query(str::from_utf8(&script.sql)?).await?) }.await;
        return sent.map(drop).map_err(|error| {
            anyhow!(text!(
                "app-schema-without-client",
                path = script.paths(),
                error = stores.shown(&error)
            ))
        });
    };

    // Turn log syncs off while loading: a dump with one INSERT for each row would wait for as many.
    let set_syncs = async |level: u8| {
        if is_mysql && managed.is_some() {
            session.query(&format!("SET GLOBAL innodb_flush_log_at_trx_commit = {level}")).await?;
        }
        anyhow::Ok(())
    };
    set_syncs(0).await?;
    if let Some(boundary) = boundary {
        boundary.permit(&[address]);
    }
    client::load(client, boundary, &script, &launch.mask).await.and(set_syncs(1).await)
}

/// Joins `dumps` into one script, adapted to the server of `session`.
async fn adapted_script<'a>(
    session: &SqlSession,
    dumps: &'a [Dump],
    managed: Option<&Account>,
) -> Result<Script<'a>> {
    let is_mysql = session.dialect() == Dialect::MySql;
    let mut collations = BTreeSet::new();
    if is_mysql {
        let known =
            session.query("SELECT collation_name FROM information_schema.collations").await?;
        collations.extend(known.rows.concat());
    }

    let lexer = if is_mysql { Lexer::MySql } else { Lexer::Postgres };
    let created = managed.and_then(|account| account.database.as_deref());
    let mut script = Script::default();
    for dump in dumps {
        script.push(lexer, &dump.path, dump.adapted(session.dialect(), &collations, created));
    }
    Ok(script)
}

/// Runs `command` to its end, and returns the backends whose proxies it has connected to.
pub(super) async fn run(
    launch: &Launch,
    stores: Stores,
    command: &[String],
) -> Result<Vec<BackendKind>> {
    let routes = Routes::open(0, launch, stores.addresses)?;
    let process = routes.spawn(launch, command, free_port()?, "schema")?;

    let name = &command[0];
    let path = process.log.display();
    let problem = match launch.wait_for_exit(&process).await {
        Some(DriverExit::Code(0)) => {
            // It may have ignored a denial, and must not count as done then.
            launch.ensure_no_denial()?;
            let silent: Vec<_> = routes.silent_backends().collect();
            return Ok(routes.backends().filter(|backend| !silent.contains(backend)).collect());
        }
        Some(what) => text!("app-schema-command-failed", name, what, path),
        None => text!("app-schema-command-late", name, path),
    };
    bail!(problem + &process.logged_errors().await)
}
