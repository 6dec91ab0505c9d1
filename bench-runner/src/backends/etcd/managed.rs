//! Clusters of etcd of our own: found, configured without anything implicit, started, waited for.

use std::collections::BTreeMap;
use std::path::PathBuf;

use anyhow::Result;
use async_trait::async_trait;
pub use server_setup::etcd::{REMEDY, settings};

use crate::backends::etcd::metrics::fetch;
use crate::backends::own_server::{OwnServer, wait_until_ready};
use crate::backends::service::Order;
use crate::failure::Failure;
use crate::supervisor::client::SupervisorLink;
use crate::supervisor::protocol::ServerCommand;

/// A member of a cluster.
#[derive(Debug, Clone)]
pub struct ManagedMember {
    /// Its process.
    pub pid: u32,
    /// Where clients connect: `127.0.0.1:40001`.
    pub address: String,
    /// How it was started.
    command: ServerCommand,
}

#[async_trait(?Send)]
impl OwnServer for ManagedMember {
    fn pid(&self) -> u32 {
        self.pid
    }

    async fn launch(&mut self, link: &mut SupervisorLink) -> Result<()> {
        self.pid = link.start_server(self.command.clone()).await?;
        Ok(())
    }

    async fn serves(&self) -> bool {
        is_healthy(&self.address).await.unwrap_or_default()
    }
}

/// Whether a member can decide something together with others. Gives up soon.
async fn is_healthy(address: &str) -> Result<bool> {
    Ok(fetch(address, "/health").await?.contains("\"true\""))
}

/// The program with which members are started.
pub fn find() -> Result<PathBuf, Failure> {
    server_setup::etcd::find().map_err(Failure::environment)
}

/// Starts a cluster on free loopback ports and waits until every member of it serves.
pub async fn start(order: Order<'_>) -> Result<Vec<ManagedMember>, Failure> {
    let program = find()?;
    launch(order, program).await.map_err(Failure::environment)
}

async fn launch(order: Order<'_>, program: PathBuf) -> Result<Vec<ManagedMember>> {
    let Order { link, servers, logs, .. } = order;
    let mut members = Vec::new();
    for (number, (port, arguments)) in (1..).zip(server_setup::etcd::cluster(servers)?) {
        let name = format!("etcd-{number}");
        let command = ServerCommand {
            environment: BTreeMap::new(),
            program: program.clone(),
            arguments,
            log: logs.join(format!("{name}.log")),
            folder: name,
        };
        let pid = link.start_server(command.clone()).await?;
        let address = format!("127.0.0.1:{port}");
        members.push(ManagedMember { pid, address, command });
    }
    wait_until_ready(link, "etcd", &members).await?;
    Ok(members)
}
