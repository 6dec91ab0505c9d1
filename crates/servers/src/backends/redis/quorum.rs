//! Operations across a quorum of independent Redis servers.

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::{Result, anyhow};
use async_trait::async_trait;
use history::aftermath::Leftover;
use history::trial::ServerFacts;
use strategies::strategy::{BackendKind, Endpoints, ServerAddress};
use system::failure::Failure;
use text::message::{Message, text};

use crate::backends::backend::{Backend, Snapshot};
use crate::backends::lock_objects::LockObjects;
use crate::backends::own_server::OwnServer;
use crate::backends::redis::server::RedisServer;
use crate::backends::server_info::{Info, ServerInfo};
use crate::backends::several;
use crate::network::links::AgentLinks;

/// Independent servers that decide by majority.
#[derive(Debug)]
pub(crate) struct RedisQuorum {
    nodes: Vec<RedisServer>,
    /// The unreachable nodes, with their indexes in the quorum. Clients still count them when they
    /// compute the majority.
    pub(super) down: Vec<(usize, ServerAddress)>,
}

impl RedisQuorum {
    /// Builds a quorum of `nodes` that passed the preflight. Fails if two are the same server,
    /// which would fake a majority.
    pub(crate) fn new(nodes: Vec<RedisServer>) -> Result<Self, Failure> {
        for (place, node) in nodes.iter().enumerate() {
            let same = |other: &&RedisServer| node.info.is_same(&other.info);
            if let Some(other) = nodes[..place].iter().find(same) {
                return Err(Failure::environment(anyhow!(text!(
                    "redis-quorum-same-server",
                    name = other.place(),
                    other = node.place()
                ))));
            }
        }
        Ok(Self { nodes, down: Vec::new() })
    }
}

#[async_trait(?Send)]
impl Backend for RedisQuorum {
    fn kind(&self) -> BackendKind {
        BackendKind::RedisQuorum
    }

    fn infos(&self) -> BTreeMap<String, ServerInfo> {
        self.nodes.iter().flat_map(Backend::infos).collect()
    }

    fn enter(&self, endpoints: &mut Endpoints, links: Option<AgentLinks<'_>>) {
        let seen = self.nodes.iter().map(|node| node.as_seen_through(links));
        endpoints.redis_quorum = seen.collect();
        for (index, address) in &self.down {
            endpoints.redis_quorum.insert(*index, address.clone());
        }
    }

    async fn company(&mut self) -> Vec<Message> {
        let mut warnings = Vec::new();
        for node in &mut self.nodes {
            warnings.extend(node.company().await);
        }
        warnings
    }

    fn limited_in_memory(&self) -> Vec<ServerAddress> {
        self.nodes.iter().flat_map(Backend::limited_in_memory).collect()
    }

    async fn refresh(&mut self) -> Result<()> {
        for node in &mut self.nodes {
            node.refresh().await?;
        }
        Ok(())
    }

    async fn count(&mut self, objects: LockObjects<'_>) -> Result<u64> {
        several::count(&mut self.nodes, objects).await
    }

    async fn delete(&mut self, objects: LockObjects<'_>) -> Result<u64> {
        several::delete(&mut self.nodes, objects).await
    }

    /// An object left on several nodes is reported once, with its longest TTL.
    async fn leftovers(
        &mut self,
        objects: LockObjects<'_>,
        patience: Duration,
    ) -> Result<Vec<Leftover>> {
        let mut found: BTreeMap<String, Option<u64>> = BTreeMap::new();
        for node in &mut self.nodes {
            for left in node.leftovers(objects, patience).await? {
                // `None` means no expiry, which outlasts any TTL.
                let known = found.entry(left.name).or_insert(Some(0));
                *known = known.zip(left.expires_in_ms).map(|(known, more)| known.max(more));
            }
        }
        let left = found.into_iter();
        Ok(left.map(|(name, expires_in_ms)| Leftover { name, expires_in_ms }).collect())
    }

    async fn counters(&mut self) -> Snapshot {
        several::counters(&mut self.nodes).await
    }

    async fn statistics(&mut self) -> BTreeMap<String, Info> {
        several::statistics(&mut self.nodes).await
    }

    async fn facts(
        &mut self,
        before: &Snapshot,
        after: &Snapshot,
    ) -> BTreeMap<String, ServerFacts> {
        several::facts(&mut self.nodes, (before, after)).await
    }

    async fn silent(&mut self) -> Vec<String> {
        several::silent(&mut self.nodes).await
    }

    fn nodes(&self) -> Vec<(String, ServerAddress)> {
        self.nodes.iter().flat_map(Backend::nodes).collect()
    }

    fn own_server(&mut self, name: &str) -> Option<&mut dyn OwnServer> {
        self.nodes.iter_mut().find_map(|node| node.own_server(name))
    }

    fn place(&self) -> String {
        let places: Vec<String> = self.nodes.iter().map(Backend::place).collect();
        places.join(", ")
    }
}
