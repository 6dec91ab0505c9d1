//! ZooKeeper ensembles of our own: found, configured without anything implicit, started, waited for.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, Result};
use async_trait::async_trait;
pub use server_setup::zookeeper::REMEDY;
use server_setup::zookeeper::{Config, JVM, class_path, java};

use crate::backends::own_server::{OwnServer, wait_until_ready};
use crate::backends::zookeeper::four_letter_words::role;
use crate::failure::Failure;
use crate::supervisor::client::SupervisorLink;
use crate::supervisor::protocol::ServerCommand;

/// The unit of its clock: sessions are looked after so often.
const TICK: Duration = Duration::from_millis(100);

/// The shortest session that it grants.
const SHORTEST_SESSION: Duration = Duration::from_millis(400);

/// The longest.
const LONGEST_SESSION: Duration = Duration::from_mins(1);

/// A server of an ensemble.
#[derive(Debug, Clone)]
pub struct ManagedServer {
    /// Its process.
    pub pid: u32,
    /// Where clients connect: `127.0.0.1:40001`.
    pub address: String,
    /// How it was started.
    command: ServerCommand,
}

#[async_trait(?Send)]
impl OwnServer for ManagedServer {
    fn pid(&self) -> u32 {
        self.pid
    }

    async fn launch(&mut self, link: &mut SupervisorLink) -> Result<()> {
        self.pid = link.start_server(self.command.clone()).await?;
        Ok(())
    }

    async fn serves(&self) -> bool {
        role(&self.address).await.is_some()
    }
}

/// Starts an ensemble on free loopback ports and waits until every server of it serves.
pub async fn start(
    link: &mut SupervisorLink,
    servers: usize,
    logs: &Path,
) -> Result<Vec<ManagedServer>, Failure> {
    launch(link, servers, logs).await.map_err(Failure::environment)
}

/// How its servers are set up, for the result.
pub fn settings() -> Vec<String> {
    let fixed = ["forceSync=yes".to_owned(), format!("tickTime={}", TICK.as_millis())];
    fixed.into_iter().chain(JVM.map(str::to_owned)).collect()
}

/// The Java runtime and the archives with which servers are started.
pub fn find() -> Result<(PathBuf, String), Failure> {
    java().and_then(|java| Ok((java, class_path()?))).map_err(Failure::environment)
}

async fn launch(
    link: &mut SupervisorLink,
    servers: usize,
    logs: &Path,
) -> Result<Vec<ManagedServer>> {
    let (min, max) = (SHORTEST_SESSION.as_millis(), LONGEST_SESSION.as_millis());
    let lines = format!("minSessionTimeout={min}\nmaxSessionTimeout={max}\n");
    let config = Config { tick: TICK, lines, ..Config::default() };
    let name = |number| format!("zookeeper-{number}");
    let folders: Vec<_> = (1..=servers).map(|number| link.folder().join(name(number))).collect();
    let mut started = Vec::new();
    for (number, port) in
        (1..).zip(config.write(&folders).context("could not configure ZooKeeper")?)
    {
        let command = ServerCommand {
            environment: BTreeMap::new(),
            folder: name(number),
            program: java()?,
            arguments: config.arguments()?,
            log: logs.join(format!("zookeeper-{number}.log")),
        };
        let pid = link.start_server(command.clone()).await?;
        let address = format!("127.0.0.1:{port}");
        started.push(ManagedServer { pid, address, command });
    }
    wait_until_ready(link, "zookeeper", &started).await?;
    Ok(started)
}
