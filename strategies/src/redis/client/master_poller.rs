//! Polls for the current master, as Redisson does.
//!
//! All connections of a client lead to one server, even after it fails, until a poll finds another
//! master. The polls have connections of their own.

use std::rc::Rc;
use std::time::Duration;

use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;
use rand::seq::SliceRandom as _;
use tokio::sync::watch;

use crate::lock::LockError;
use crate::probe::{Probe, Request};
use crate::redis::client::route::{Master, is_master, master_query};
use crate::redis::client::server_link::{ServerLink, Transport};
use crate::strategy::ServerAddress;

/// The delay between polls, which is Redisson's default `scanInterval`.
const SCAN_INTERVAL: Duration = Duration::from_secs(1);

/// The master of one client, and the servers that it asks for a new one.
pub(crate) struct MasterPoller {
    address: ServerAddress,
    transport: Transport,
    /// The Sentinels, or without them the master and its replicas.
    sources: Vec<Source>,
    master: watch::Sender<ServerAddress>,
    probe: Rc<dyn Probe>,
}

/// A server that is polled.
struct Source {
    link: ServerLink,
    server: ServerAddress,
}

impl MasterPoller {
    /// Finds the master of `address`. Returns `None` for a single server or a Cluster.
    pub(crate) async fn open(
        address: &ServerAddress,
        transport: Transport,
        probe: Rc<dyn Probe>,
    ) -> Result<Option<Self>, LockError> {
        if !address.is_replicated() || address.is_cluster() {
            return Ok(None);
        }
        let master = watch::Sender::new(ServerLink::unopened(address, transport)?.locate().await?);

        let servers: Vec<_> = if address.is_sentinel() {
            address.sentinels().collect()
        } else {
            address.hosts().map(|host| address.node(host)).collect()
        };
        let source =
            |server| ServerLink::unopened(&server, transport).map(|link| Source { link, server });
        let sources = servers.into_iter().map(source).collect::<Result<_, _>>()?;

        Ok(Some(Self { address: address.clone(), transport, sources, master, probe }))
    }

    /// The master for the client's connections to follow.
    pub(crate) fn master(&self) -> Master {
        self.master.subscribe()
    }

    /// Polls until it is dropped.
    pub(crate) async fn run(mut self) {
        loop {
            tokio::time::sleep(SCAN_INTERVAL).await;
            self.sources.shuffle(&mut rand::rng());

            let current = self.master.borrow().clone();
            let found = if self.address.is_sentinel() {
                self.ask_sentinels().await
            } else {
                self.ask_servers(&current).await
            };
            let Some(found) = found.filter(|it| *it != current) else { continue };

            // A client stays with its master until it can connect to the new one.
            if self.reported(ServerLink::open(&found, self.transport, None).await).is_some() {
                self.master.send_replace(found);
            }
        }
    }

    /// The master according to the first Sentinel that answers. Its role is not verified.
    async fn ask_sentinels(&self) -> Option<ServerAddress> {
        let query = master_query(&self.address);
        for Source { link: sentinel, .. } in &self.sources {
            let answer = sentinel.query::<Option<(String, u16)>>(&query).await;
            if let Some((host, port)) = self.reported(answer).flatten() {
                return Some(self.address.node(&format!("{host}:{port}")));
            }
        }
        None
    }

    /// The first server other than `current` that reports the master role.
    async fn ask_servers(&self, current: &ServerAddress) -> Option<ServerAddress> {
        let query = &redis::cmd("ROLE");
        let others = self.sources.iter().filter(|source| source.server != *current);
        let mut answers: FuturesUnordered<_> = others
            .map(|Source { link, server }| async move { (link.query(query).await, server) })
            .collect();

        while let Some((role, server)) = answers.next().await {
            if self.reported(role).is_some_and(|role| is_master(&role)) {
                return Some(server.clone());
            }
        }
        None
    }

    /// Reports the error in `result`, if any.
    fn reported<T>(&self, result: Result<T, LockError>) -> Option<T> {
        Request::Topology.report(&*self.probe, &result);
        result.ok()
    }
}
