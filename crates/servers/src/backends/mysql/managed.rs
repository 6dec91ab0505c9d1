//! Initializes and starts a managed server.

use std::time::Duration;

use anyhow::Result;
use async_trait::async_trait;
use server_setup::mysql;
use server_setup::port::free_port;
use strategies::sql::session::{RESPONSE_TIMEOUT, SqlSession};
use strategies::strategy::ServerAddress;

use crate::backends::own_server::{OwnServer, run_to_end, wait_until_ready};
use crate::backends::service::{self, Order};
use crate::supervisor::client::SupervisorLink;
use crate::supervisor::protocol::{Account, Farewell, Manners, ServerCommand};

/// Initialization is slow, because MySQL writes and syncs its system tables.
const INITIALIZATION_TIMEOUT: Duration = Duration::from_mins(2);

/// The name of the one server.
pub(super) const SERVER: &str = "mysql-1";

/// Connections for lockbench's own queries, and those of clients that the server has not yet found
/// closed.
const RESERVED_CONNECTIONS: u64 = 50;

/// lockbench has an account of its own, because an application may need a password for `root`.
const SETUP: &str = "CREATE DATABASE lockbench; CREATE USER lockbench_admin@'127.0.0.1'; \
    GRANT ALL ON *.* TO lockbench_admin@'127.0.0.1' WITH GRANT OPTION";

#[derive(Debug)]
pub(super) struct ManagedServer {
    pid: u32,
    /// The address of its database.
    pub(super) address: ServerAddress,
    /// Its settings, recorded in the result.
    pub(super) settings: Vec<String>,
    /// The address at which to check whether it serves. Until `SETUP` has run, there is only the
    /// user `root`, and no database.
    root: ServerAddress,
    command: ServerCommand,
    manners: Manners,
}

#[async_trait(?Send)]
impl OwnServer for ManagedServer {
    fn pid(&self) -> u32 {
        self.pid
    }

    async fn launch(&mut self, link: &mut SupervisorLink) -> Result<()> {
        self.pid = link.start_server(self.command.clone(), self.manners).await?;
        Ok(())
    }

    async fn serves(&self) -> bool {
        SqlSession::open(&self.root, Duration::from_secs(1)).await.is_ok()
    }
}

pub(super) async fn launch(order: Order<'_>) -> Result<ManagedServer> {
    let Order { link, connections, logs, .. } = order;
    let command =
        |program, arguments| service::command(SERVER.to_owned(), program, arguments, logs);
    let account = mysql::account()?.map(|(user, group)| Account { user, group });
    let program = mysql::find()?;
    let manners = Manners { account, farewell: Farewell::None };

    let (initializer, arguments) = mysql::initializer(&program)?;
    run_to_end(link, command(initializer, arguments), manners, INITIALIZATION_TIMEOUT).await?;

    let port = free_port()?;
    let settings = mysql::settings(connections + RESERVED_CONNECTIONS);
    let address =
        |user, database| ServerAddress::new(format!("mysql://{user}@127.0.0.1:{port}{database}"));
    let mut arguments = mysql::arguments(port, &settings);
    arguments
        .extend(["--character-set-server=utf8mb4", "--max-allowed-packet=1G"].map(str::to_owned));
    let mut server = ManagedServer {
        pid: 0,
        address: address("lockbench_admin", "/lockbench"),
        root: address("root", ""),
        command: command(program, arguments),
        settings,
        manners,
    };

    server.launch(link).await?;
    wait_until_ready(link, "mysql", std::slice::from_ref(&server)).await?;

    SqlSession::new(&server.root, RESPONSE_TIMEOUT)?.query(SETUP).await?;
    server.root = server.address.clone();
    Ok(server)
}
