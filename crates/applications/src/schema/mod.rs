//! Prepares the servers of an application: its database and account, and the entries of `schema`.
//!
//! `migrations` finds the files of an entry, and each becomes a `Dump` without its down `sections`.
//! `loading` sends them as a `Script` through the server's own `client`, and `loaded` remembers
//! what has reached an external server.

mod client;
pub(super) mod dump;
pub mod loaded;
mod loading;
pub(super) mod migrations;
mod script;
mod sections;

use std::collections::{BTreeMap, BTreeSet};

use anyhow::Result;
use itertools::Itertools as _;
use strategies::application::Application;
use strategies::application::redis_command::redis_words;
use strategies::application::setup::SchemaStep;
use strategies::sql::dialect::Dialect;
use strategies::strategy::BackendKind;
use workloads::http::statements::Statement;

use crate::account::{Account, create_role};
use crate::process::launch::Launch;
use crate::schema::dump::Dump;
use crate::schema::loaded::{Loaded, Part};
use crate::stores::Stores;

/// One thing to do for a schema.
enum Task<'a> {
    /// Loads files on one connection.
    Load(Vec<Dump>),
    Run(&'a [String]),
    Redis(&'a str),
}

/// The entries of `schema`, with their files read.
struct Schema<'a>(Vec<Task<'a>>);

impl<'a> Schema<'a> {
    fn read(application: &'a Application) -> Result<Self> {
        let mut tasks = Vec::new();
        for step in application.schema() {
            match step {
                SchemaStep::Path(path) => {
                    for unit in migrations::units(path)? {
                        tasks.push(Task::Load(
                            unit.iter().map(|file| Dump::read(file)).try_collect()?,
                        ));
                    }
                }
                SchemaStep::Command { command } => tasks.push(Task::Run(command)),
                SchemaStep::Redis { redis } => tasks.push(Task::Redis(redis)),
            }
        }
        Ok(Self(tasks))
    }

    fn dumps(&self) -> impl Iterator<Item = &Dump> {
        self.0.iter().flat_map(|task| if let Task::Load(dumps) = task { &dumps[..] } else { &[] })
    }

    /// The checksum of the schema's files and commands; `None` if it has neither.
    fn checksum(&self) -> Option<u32> {
        let mut checksum = None;
        let mut add =
            |bytes: &[u8]| checksum = Some(crc32c::crc32c_append(checksum.unwrap_or(0), bytes));
        for task in &self.0 {
            match task {
                Task::Load(dumps) => dumps.iter().for_each(|dump| add(&dump.bytes)),
                Task::Run(command) => add(command.concat().as_bytes()),
                Task::Redis(_) => {}
            }
        }
        checksum
    }

    /// The database that the schema is written for, if that may differ from the one in the server's
    /// address.
    fn database(&self, launch: &Launch, dialect: Dialect) -> Option<String> {
        let used = self.dumps().find_map(Dump::used_database);
        if !launch.managed.contains(&dialect.backend()) {
            return used.filter(|name| launch.application.may_write(name));
        }

        // A header counts unless the application is given the default database by name.
        let default = if dialect == Dialect::MySql { "lockbench" } else { "postgres" };
        let names_default = launch
            .application
            .templates()
            .any(|text| text == default || text.contains(&format!("}}/{default}")));
        if used.is_some() || names_default {
            return used;
        }
        self.dumps().find_map(|dump| dump.source_database(dialect))
    }

    /// Chooses the account on each SQL server of `stores`, and creates those on managed servers.
    async fn create_accounts(
        &self,
        launch: &Launch,
        stores: &Stores,
    ) -> Result<BTreeMap<BackendKind, Account>> {
        let mut accounts = BTreeMap::new();
        for dialect in stores.addresses.iter().filter_map(|(_, address)| Dialect::of(address)) {
            let backend = dialect.backend();
            let account = Account::new(launch, dialect, self.database(launch, dialect));
            if launch.managed.contains(&backend) {
                self.create(stores, backend, &account).await?;
            }
            accounts.insert(backend, account);
        }
        Ok(accounts)
    }

    /// Creates `account` on a managed server, and the roles that the files expect.
    async fn create(&self, stores: &Stores, backend: BackendKind, account: &Account) -> Result<()> {
        let session = stores.session(Some(backend)).await?;
        let in_dumps =
            |names: fn(&Dump) -> Vec<String>| self.dumps().flat_map(names).collect::<BTreeSet<_>>();
        if session.dialect() == Dialect::MySql {
            return account.create(&session, &in_dumps(Dump::created_users)).await;
        }

        account.create(&session, &BTreeSet::new()).await?;
        for role in in_dumps(Dump::named_roles).difference(&in_dumps(Dump::created_roles)) {
            create_role(&session, role).await?;
        }
        Ok(())
    }
}

/// Creates the accounts and applies the schema. Returns the account on each SQL server of `stores`.
/// Files and commands run only if they were not `loaded` before, but Redis commands always do.
pub async fn prepare(
    launch: &Launch,
    stores: &Stores,
    loaded: &mut Loaded,
) -> Result<BTreeMap<BackendKind, Account>> {
    let schema = Schema::read(&launch.application)?;
    let accounts = schema.create_accounts(launch, stores).await?;

    // `None` if this testbed has loaded the same schema before.
    let new_checksum = schema.checksum().filter(|checksum| loaded.checksums.insert(*checksum));
    let external = stores.addresses.iter().filter(|(kind, _)| !launch.managed.contains(kind));
    let servers = external.map(|(_, address)| address.servers().to_owned()).collect_vec();

    for (index, task) in schema.0.iter().enumerate() {
        let part = new_checksum.map(|checksum| Part { servers: servers.clone(), checksum, index });
        let is_due = match &part {
            Some(part) => !loaded.has(part)?,
            None => false,
        };
        let reached = match task {
            Task::Redis(command) => {
                run_on_redis(stores, command).await?;
                continue;
            }
            _ if !is_due => continue,
            Task::Load(dumps) => vec![loading::load(launch, stores, dumps, &accounts).await?],
            Task::Run(command) => loading::run(launch, stores.with(&accounts), command).await?,
        };

        // A managed server starts empty, so whatever has reached one must run again.
        let lasts =
            !servers.is_empty() && reached.iter().all(|kind| !launch.managed.contains(kind));
        if lasts && let Some(part) = part {
            loaded.add(part)?;
        }
    }
    Ok(accounts)
}

/// Repeats the Redis commands of `application`, whose effect a fault may have removed.
pub async fn restore_redis(application: &Application, stores: &Stores) -> Result<()> {
    for step in application.schema() {
        if let SchemaStep::Redis { redis } = step {
            run_on_redis(stores, redis).await?;
        }
    }
    Ok(())
}

/// The Redis `command` of a schema.
pub(super) fn redis_statement(command: &str) -> Statement {
    Statement {
        option: "schema",
        backend: Some(BackendKind::Redis),
        text: command.to_owned(),
        words: redis_words(command).unwrap_or_default(),
    }
}

async fn run_on_redis(stores: &Stores, command: &str) -> Result<()> {
    stores.run([&redis_statement(command)].into_iter(), &[()], |(), _| "".into()).await
}
