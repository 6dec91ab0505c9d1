//! Prepares the servers of an application: its database and account, and the entries of `schema`.

mod client;
mod dump;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use anyhow::{Result, anyhow, bail};
use itertools::Itertools as _;
use results::text::message::text;
use server_setup::port::free_port;
use strategies::clock::Moment;
use strategies::internal::application::{Application, SchemaStep, redis_words};
use strategies::sql::dialect::Dialect;
use strategies::strategy::BackendKind;
use tokio::time::sleep;
use workloads::internal::Statement;

use crate::application::account::{Account, create_role};
use crate::application::migrations;
use crate::application::process::launch::Launch;
use crate::application::process::routes::Routes;
use crate::application::schema::dump::Dump;
use crate::application::stores::Stores;
use crate::drivers::process::DriverExit;

/// The files of each path in `schema`.
type Dumps<'a> = BTreeMap<&'a str, Vec<Dump>>;

/// Returns the account on each SQL server of `stores`. Files and programs run only if their checksum is not
/// among those that were `created`.
pub(crate) async fn prepare(
    launch: &Launch,
    stores: &Stores,
    created: &mut BTreeSet<u32>,
) -> Result<BTreeMap<BackendKind, Account>> {
    let (steps, mut dumps, mut checksum) = (launch.application.schema(), Dumps::new(), None);
    let mut sum =
        |bytes: &[u8]| checksum = Some(crc32c::crc32c_append(checksum.unwrap_or(0), bytes));
    for step in steps {
        match step {
            SchemaStep::Path(path) => {
                dumps.insert(
                    path,
                    migrations::files(path)?
                        .iter()
                        .map(|file| Dump::read(file).inspect(|dump| sum(&dump.bytes)))
                        .try_collect()?,
                );
            }
            SchemaStep::Command { command } => sum(command.concat().as_bytes()),
            SchemaStep::Redis { .. } => {}
        }
    }
    let mut accounts = BTreeMap::new();
    for dialect in stores.addresses.iter().filter_map(|(_, address)| Dialect::of(address)) {
        let (backend, account) =
            (dialect.backend(), Account::new(launch, dialect, database(launch, dialect, &dumps)));
        if launch.managed.contains(&backend) {
            create(stores, backend, &account, &dumps).await?;
        }
        accounts.insert(backend, account);
    }
    let is_new = checksum.is_some_and(|checksum| created.insert(checksum));
    for step in steps {
        match step {
            SchemaStep::Path(path) if is_new => {
                for (dump, (backend, account)) in dumps[&**path].iter().cartesian_product(&accounts)
                {
                    load(launch, stores, dump, launch.managed.contains(backend).then_some(account))
                        .await?;
                }
            }
            SchemaStep::Command { command } if is_new => {
                run(launch, stores.with(&accounts), command).await?;
            }
            _ => run_on_redis(stores, step).await?,
        }
    }
    Ok(accounts)
}

/// The database that `dumps` are for. A header counts only where lockbench can create that database, and the
/// application is not given the default one by name.
fn database(launch: &Launch, dialect: Dialect, dumps: &Dumps<'_>) -> Option<String> {
    let default = if dialect == Dialect::MySql { "lockbench" } else { "postgres" };
    let names_default = launch
        .application
        .templates()
        .any(|text| text == default || text.contains(&format!("}}/{default}")));
    let is_free = launch.managed.contains(&dialect.backend()) && !names_default;
    let all = || dumps.values().flatten();
    all()
        .find_map(Dump::used_database)
        .or_else(|| all().filter(|_| is_free).find_map(|dump| dump.source_database(dialect)))
}

/// Creates `account` on a managed server, and the roles that `dumps` expect.
async fn create(
    stores: &Stores,
    backend: BackendKind,
    account: &Account,
    dumps: &Dumps<'_>,
) -> Result<()> {
    let session = stores.session(Some(backend)).await?;
    account.create(&session).await?;
    if session.dialect() == Dialect::Postgres {
        let [named, own] = [Dump::named_roles, Dump::created_roles]
            .map(|roles| dumps.values().flatten().flat_map(roles).collect::<BTreeSet<_>>());
        for role in named.difference(&own) {
            create_role(&session, role).await?;
        }
    }
    Ok(())
}

/// Loads `dump`, into the database of the `managed` account if there is one.
async fn load(
    launch: &Launch,
    stores: &Stores,
    dump: &Dump,
    managed: Option<&Account>,
) -> Result<()> {
    let address = managed.unwrap_or(&Account::default()).in_database(stores.address(None)?);
    let session = Stores::open(&address).await?;
    let (is_mysql, mut collations) = (session.dialect() == Dialect::MySql, BTreeSet::new());
    if is_mysql {
        collations.extend(
            session
                .query("SELECT collation_name FROM information_schema.collations")
                .await?
                .rows
                .concat(),
        );
    }
    let sql = dump.adapted(
        session.dialect(),
        &collations,
        managed.and_then(|account| account.database.as_deref()),
    );
    // A file can make psql run programs, which only a scenario with a command is allowed to.
    let suits_client = if is_mysql {
        !dump.has_bare_routine()
    } else {
        launch.application.commands().next().is_some()
    };
    let Some(client) = client::find(&address).filter(|_| suits_client) else {
        let sent = async { anyhow::Ok(session.query(str::from_utf8(&sql)?).await?) }.await;
        return sent.map(drop).map_err(|error| {
            anyhow!(text!(
                "app-schema-without-client",
                path = dump.path,
                error = stores.shown(&error)
            ))
        });
    };
    // A dump with one INSERT for each row would wait for as many log syncs.
    let set_syncs = async |level: u8| {
        if is_mysql && managed.is_some() {
            session.query(&format!("SET GLOBAL innodb_flush_log_at_trx_commit = {level}")).await?;
        }
        anyhow::Ok(())
    };
    set_syncs(0).await?;
    client::load(client, &dump.path, &sql, &launch.mask).await.and(set_syncs(1).await)
}

async fn run(launch: &Launch, stores: Stores, command: &[String]) -> Result<()> {
    let routes = Routes::open(0, launch, stores.addresses)?;
    let process = routes.spawn(launch, command, free_port()?, "schema")?;
    let deadline = Moment::now() + launch.application.start_timeout.0;
    while process.ended().is_none() && Moment::now() < deadline {
        sleep(Duration::from_millis(20)).await;
    }
    let (name, path) = (&command[0], process.log.display());
    let problem = match process.ended() {
        Some(DriverExit::Code(0)) => return Ok(()),
        Some(what) => text!("app-schema-command-failed", name, what, path),
        None => text!("app-schema-command-late", name, path),
    };
    bail!(problem + &process.logged_errors().await)
}

/// Repeats the Redis commands of `application`, whose effect a fault may have removed.
pub(crate) async fn restore_redis(application: &Application, stores: &Stores) -> Result<()> {
    for step in application.schema() {
        run_on_redis(stores, step).await?;
    }
    Ok(())
}

async fn run_on_redis(stores: &Stores, step: &SchemaStep) -> Result<()> {
    let SchemaStep::Redis { redis } = step else { return Ok(()) };
    let statement = Statement {
        option: "schema",
        backend: Some(BackendKind::Redis),
        text: redis.clone(),
        words: redis_words(redis).unwrap_or_default(),
    };
    stores.run([&statement].into_iter(), &[()], |(), _| "".into()).await
}
