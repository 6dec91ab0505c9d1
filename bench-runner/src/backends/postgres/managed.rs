//! PostgreSQL servers of our own: found, laid out, configured without anything implicit, started, waited for.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Result, bail};
use server_setup::port::free_port;
use server_setup::postgres::{self, LAYOUT};
use strategies::clock::Moment;
use strategies::postgres::connection::connect;
use strategies::strategy::ServerAddress;
use tokio::time::{sleep, timeout};

use crate::backends::service::Order;
use crate::failure::Failure;
use crate::supervisor::client::SupervisorLink;
use crate::supervisor::protocol::{Account, Farewell, Manners, ServerCommand};

/// How long laying out its data and starting it may take, each.
const READY_WITHIN: Duration = Duration::from_secs(30);

/// How it is set up besides its port and its connections: as durable as it comes.
const SETTINGS: [&str; 2] = ["fsync=on", "synchronous_commit=on"];

/// Counts statements as they come; the server's own counters are up to a second late.
const COUNTER: &str = "pg_stat_statements";

/// Connections that it keeps for its superuser, and ours.
const CONNECTIONS_ASIDE: u64 = 10;

/// A server.
#[derive(Debug, Clone)]
pub struct ManagedServer {
    /// Its process.
    pub pid: u32,
    /// Where it is.
    pub address: ServerAddress,
    /// How it is set up, for the result.
    pub settings: Vec<String>,
}

/// The program with which it is started. Beside it is the one that lays out its data.
pub fn find() -> Result<PathBuf, Failure> {
    postgres::find().map_err(Failure::environment)
}

/// Lays out a server's data, starts it on a free loopback port and waits until it serves.
pub async fn start(order: Order<'_>) -> Result<ManagedServer, Failure> {
    let program = find()?;
    let account = postgres::account().map_err(Failure::environment)?;
    let account = account.map(|(user, group)| Account { user, group });
    launch(order, &program, account).await.map_err(Failure::environment)
}

/// What its programs are started with.
struct Programs<'a> {
    link: &'a mut SupervisorLink,
    log: PathBuf,
    account: Option<Account>,
}

impl Programs<'_> {
    async fn start(
        &mut self,
        program: PathBuf,
        arguments: Vec<String>,
        farewell: Farewell,
    ) -> Result<u32> {
        let command = ServerCommand {
            folder: "postgres".to_owned(),
            program,
            arguments,
            environment: BTreeMap::new(),
            log: self.log.clone(),
        };
        self.link.start_with(command, Manners { account: self.account, farewell }).await
    }

    /// Lays out the data of a server.
    async fn lay_out(&mut self, program: PathBuf) -> Result<()> {
        // It need not survive a crash of the machine: without a sync at the end this takes a third of the time.
        let arguments = LAYOUT.map(str::to_owned).to_vec();
        let pid = self.start(program, arguments, Farewell::Quit).await?;
        let give_up = Moment::now() + READY_WITHIN;
        let ended = loop {
            match self.link.status(pid).await? {
                Some(how) => break how,
                None if Moment::now() > give_up => bail!("initdb timed out"),
                None => sleep(Duration::from_millis(10)).await,
            }
        };
        if ended != "ended with exit code 0" {
            bail!("initdb {ended}; see {}", self.log.display());
        }
        Ok(())
    }
}

async fn launch(
    order: Order<'_>,
    program: &Path,
    account: Option<Account>,
) -> Result<ManagedServer> {
    let Order { link, connections, logs, .. } = order;
    let mut programs = Programs { link, log: logs.join("postgres.log"), account };
    programs.lay_out(program.with_file_name("initdb")).await?;
    let port = free_port()?;
    let mut settings: Vec<String> = SETTINGS.map(str::to_owned).to_vec();
    settings.push(format!("max_connections={}", connections + CONNECTIONS_ASIDE));
    if counts_statements(program) {
        settings.push(format!("shared_preload_libraries={COUNTER}"));
    }
    let arguments = postgres::arguments(port, &settings);
    let pid = programs.start(program.to_owned(), arguments, Farewell::Quit).await?;
    let address = ServerAddress::new(format!("postgres://lockbench@127.0.0.1:{port}/postgres"));
    let give_up = Moment::now() + READY_WITHIN;
    while !answers(&address).await {
        if let Some(how) = programs.link.status(pid).await? {
            let log = programs.log.display();
            bail!("PostgreSQL {how} during startup; see {log}");
        }
        if Moment::now() > give_up {
            bail!("PostgreSQL is not ready after {} s", READY_WITHIN.as_secs());
        }
        sleep(Duration::from_millis(20)).await;
    }
    Ok(ManagedServer { pid, address, settings })
}

/// Whether the library that counts statements is installed; some systems have it in a package of its own.
fn counts_statements(program: &Path) -> bool {
    let folder = program.parent().and_then(Path::parent).unwrap_or(program);
    ["lib", "lib/pgsql", "lib64/pgsql", "lib/postgresql"]
        .iter()
        .any(|libraries| folder.join(libraries).join(COUNTER).with_extension("so").is_file())
}

async fn answers(address: &ServerAddress) -> bool {
    let asking = async {
        let (client, connection) = connect(address, READY_WITHIN).await.ok()?;
        tokio::select! {
            answer = client.simple_query("SELECT 1") => answer.ok(),
            _ = connection => None,
        }
    };
    timeout(Duration::from_secs(5), asking).await.ok().flatten().is_some()
}
