//! Inspection and cleanup of a managed or external ZooKeeper ensemble.

mod nodes;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use anyhow::{Context, Result, anyhow};
use async_trait::async_trait;
use history::aftermath::Leftover;
use plan::Plan;
use strategies::strategy::{BackendKind, Endpoints, ServerAddress};
use strategies::zookeeper::connection::{self as zookeeper_connection, is_encrypted};
use system::failure::Failure;
use system::local_ports;
use system::process::{Process, cpu_us};
use text::message::{Message, text};
use tokio::time::timeout;
use zookeeper_client::{Acls, Client, CreateMode, Error, SessionState};

use crate::backends::backend::{Backend, Counters, OtherClients, ReadOverhead, Snapshot};
use crate::backends::lock_objects::LockObjects;
use crate::backends::own_server::OwnServer;
use crate::backends::server_info::ServerInfo;
use crate::backends::service;
use crate::backends::zookeeper::connection_limit;
use crate::backends::zookeeper::eviction::{evict, sessions};
use crate::backends::zookeeper::four_letter_words::{
    PATIENCE, ask, connections, figure, reach, role,
};
use crate::backends::zookeeper::managed::ManagedServer;
use crate::network::links::AgentLinks;

/// The node reserved for the servers' internal data.
const RESERVED_NODE: &str = "zookeeper";

/// One server of an ensemble.
#[derive(Debug)]
pub(crate) struct ZooKeeperServer {
    /// The server name, such as `zookeeper-1`.
    pub name: String,
    /// Host and port for clients.
    pub address: String,
    /// Its process, if managed.
    pub process: Option<ManagedServer>,
    /// The information it reported.
    pub info: ServerInfo,
}

/// An ensemble that passed the preflight.
#[derive(Debug)]
pub(crate) struct ZooKeeperEnsemble {
    address: ServerAddress,
    servers: Vec<ZooKeeperServer>,
    client: Client,
    overhead: ReadOverhead,
}

/// Opens a new session at `address`. Times out after [`PATIENCE`].
pub(crate) async fn connect(address: &ServerAddress) -> Result<Client> {
    match timeout(PATIENCE, zookeeper_connection::connect(address, Client::connector())).await {
        Ok(connected) => Ok(connected?),
        Err(_) => Err(anyhow!(text!("zookeeper-no-session", count = PATIENCE.as_secs()))),
    }
}

impl ZooKeeperEnsemble {
    /// Wraps the ensemble at `address`. `client` must have an open session with it.
    pub(crate) const fn new(
        address: ServerAddress,
        servers: Vec<ZooKeeperServer>,
        client: Client,
    ) -> Self {
        Self { address, servers, client, overhead: ReadOverhead::NONE }
    }

    fn is_managed(&self) -> bool {
        self.servers.iter().all(|server| server.info.managed)
    }

    /// Sends a request, and retries once on a new session if the current one has ended or lost its
    /// connection.
    async fn ask<T>(&mut self, request: impl AsyncFn(&Client) -> Result<T, Error>) -> Result<T> {
        let once = async |client: &Client| {
            let answer = timeout(PATIENCE, request(client)).await;
            answer.unwrap_or(Err(Error::Timeout))
        };

        let connected = self.client.state() == SessionState::SyncConnected;
        let answer = if connected { once(&self.client).await } else { Err(Error::ConnectionLoss) };
        let answer = match answer {
            Err(
                Error::ConnectionLoss | Error::Timeout | Error::SessionExpired | Error::Custom(_),
            ) => {
                self.client = connect(&self.address).await.with_context(|| self.place())?;
                once(&self.client).await
            }
            answered => answered,
        };
        answer.map_err(|error| anyhow!("{} failed: {error}", self.place()))
    }
}

impl ZooKeeperServer {
    /// Reads the counters; `None` for an external ensemble, whose counters include other clients.
    async fn read_counters(&self) -> Option<Counters> {
        let pid = self.process.as_ref()?.pid;
        let answer = ask(&self.address, "mntr").await.ok()?;
        Some(Counters {
            process: pid,
            commands: figure(&answer, "packets_received")?,
            requests: figure(&answer, "packets_received"),
            bytes: None,
            cpu_us: cpu_us(pid),
            syncs: figure(&answer, "cnt_fsynctime"),
            // Each sync is rounded down to whole milliseconds.
            sync_us: figure(&answer, "sum_fsynctime").map(|millis| millis * 1000),
            watches: watches_triggered(&answer),
        })
    }
}

/// The number of watches triggered, over all event types, according to an `mntr` reply.
fn watches_triggered(answer: &str) -> Option<u64> {
    let count = |event| figure(answer, &format!("sum_node_{event}_watch_count"));
    ["created", "deleted", "changed", "children"].into_iter().map(count).sum()
}

#[async_trait(?Send)]
impl Backend for ZooKeeperEnsemble {
    fn kind(&self) -> BackendKind {
        BackendKind::ZooKeeper
    }

    fn infos(&self) -> BTreeMap<String, ServerInfo> {
        self.servers.iter().map(|server| (server.name.clone(), server.info.clone())).collect()
    }

    fn enter(&self, endpoints: &mut Endpoints, links: Option<AgentLinks<'_>>) {
        endpoints.services.insert(self.kind(), AgentLinks::route(links, &self.address));
    }

    fn nodes(&self) -> Vec<(String, ServerAddress)> {
        service::nodes(self.kind(), &self.address)
    }

    async fn check_connection_limit(&mut self, plan: &Plan) -> Result<(), Failure> {
        let servers = self.servers.iter().map(|it| it.address.as_str());
        let checked = connection_limit::check(&self.address, servers, plan).await;
        checked.map_err(|it| it.at("zookeeper", self.address.servers()))
    }

    async fn company(&mut self) -> Vec<Message> {
        service::unknown_company(self.kind(), self.is_managed())
    }

    async fn other_clients(&mut self) -> Option<OtherClients> {
        if is_encrypted(&self.address) {
            return None;
        }

        let mut connected = 0;
        for server in self.servers.iter().filter(|it| it.info.role.is_some()) {
            connected += connections(&server.address).await?;
        }
        // One of them is the session of this process.
        let connected = connected.checked_sub(1)?;
        Some(OtherClients { connected, activity: None, may_come_and_go: false })
    }

    async fn refresh(&mut self) -> Result<()> {
        if !self.is_managed() {
            return Ok(());
        }
        let names = self.top_level().await?.into_iter().filter(|name| name != RESERVED_NODE);
        self.delete_trees(names.map(|name| format!("/{name}")).collect()).await.map(|_| ())
    }

    async fn count(&mut self, objects: LockObjects<'_>) -> Result<u64> {
        let mut paths = self.paths(objects).await?;
        Ok(self.remaining_nodes(objects, &mut paths).await?.len() as u64)
    }

    async fn delete(&mut self, objects: LockObjects<'_>) -> Result<u64> {
        let paths = self.paths(objects).await?;
        self.delete_trees(paths).await
    }

    async fn leftovers(
        &mut self,
        objects: LockObjects<'_>,
        patience: Duration,
    ) -> Result<Vec<Leftover>> {
        let mut paths = self.paths(objects).await?;
        service::wait_for_expiry(patience, async || self.remaining_nodes(objects, &mut paths).await)
            .await
    }

    async fn counters(&mut self) -> Snapshot {
        let mut counters = Snapshot::new();
        for server in &self.servers {
            let read = server.read_counters().await;
            counters.insert(server.name.clone(), read.map(|read| self.overhead.deduct(read, 0)));
        }
        counters
    }

    async fn silent(&mut self) -> Vec<String> {
        let mut silent = Vec::new();
        for server in &self.servers {
            let answer = if is_encrypted(&self.address) {
                reach(&server.address).await
            } else {
                ask(&server.address, "srvr").await.map(|_| ())
            };
            if answer.is_err() {
                silent.push(server.name.clone());
            }
        }
        silent
    }

    fn place(&self) -> String {
        format!("zookeeper at {}", self.address.servers())
    }

    fn own_server(&mut self, name: &str) -> Option<&mut dyn OwnServer> {
        let server = self.servers.iter_mut().find(|server| server.name == name)?;
        server.process.as_mut().map(|process| process as &mut dyn OwnServer)
    }

    async fn role(&self, name: &str) -> Option<String> {
        role(&self.servers.iter().find(|server| server.name == name)?.address).await
    }

    async fn write_marker(&self, node: &ServerAddress, marker: &str) -> Result<()> {
        let options = CreateMode::Persistent.with_acls(Acls::anyone_all());
        connect(node).await?.create(&format!("/{marker}"), &[], &options).await?;
        Ok(())
    }

    async fn has_marker(&self, node: &ServerAddress, marker: &str) -> Result<bool> {
        Ok(role(node.servers()).await.is_some()
            && connect(node).await?.check_stat(&format!("/{marker}")).await?.is_some())
    }

    async fn expire_sessions(
        &self,
        _: Process,
        connections: &BTreeSet<(u16, u16)>,
    ) -> Result<usize> {
        let mut ended = 0;
        for server in self.servers.iter().filter(|server| server.process.is_some()) {
            // A server that is down has no connections.
            let Ok(listing) = ask(&server.address, "cons").await else { continue };
            let port = server.address.rsplit_once(':').and_then(|(_, port)| port.parse().ok());
            let port = port.with_context(|| format!("{} has no port", server.name))?;

            for session in sessions(&listing, &local_ports::select(port, connections)) {
                evict(&server.address, session).await?;
                ended += 1;
            }
        }
        Ok(ended)
    }
}
