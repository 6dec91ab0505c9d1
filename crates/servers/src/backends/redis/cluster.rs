//! A managed Redis Cluster with one replica per master.

use std::any::Any;
use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::{Result, bail};
use async_trait::async_trait;
use history::aftermath::Leftover;
use history::trial::ServerFacts;
use plan::Promotion;
use strategies::clock::Moment;
use strategies::redis::client::slot::SLOTS;
use strategies::strategy::{BackendKind, CLUSTER, Endpoints, ServerAddress};
use text::message::{Message, text};
use tokio::time::sleep;

use crate::backends::backend::{Backend, Snapshot};
use crate::backends::lock_objects::LockObjects;
use crate::backends::redis::replica::Replica;
use crate::backends::redis::replicated::{
    LOOK_AGAIN, RedisReplicated, SETTLED_WITHIN, Successors, settled,
};
use crate::backends::server_info::{Info, ServerInfo};
use crate::backends::several;
use crate::network::links::AgentLinks;

/// All masters with their replicas.
#[derive(Debug)]
pub struct RedisCluster {
    parts: Vec<RedisReplicated>,
    /// The index of the master that faults target.
    struck: usize,
}

impl RedisCluster {
    /// Forms a Cluster from unconnected `nodes`: the first half share the slots, and each of the
    /// rest replicates one of them. Waits until all nodes agree.
    pub async fn form(mut nodes: Vec<Replica>, promotion: Promotion) -> Result<Self> {
        introduce(&mut nodes).await?;

        let mut replicas = nodes.split_off(nodes.len() / 2);
        // Assign all replicas before waiting for any, so that their slow initial syncs overlap.
        for (master, replica) in nodes.iter_mut().zip(&mut replicas) {
            master.hurry().await?;
            assign(replica, master.port()?).await?;
        }

        let mut parts = Vec::new();
        for (master, replica) in nodes.into_iter().zip(replicas) {
            let successors = match promotion {
                Promotion::Automatic => Successors::Vote,
                Promotion::Operator => Successors::Operator,
            };
            parts.push(RedisReplicated::new(vec![master, replica], successors).await?);
        }

        let mut cluster = Self { parts, struck: 0 };
        cluster.settle().await?;
        Ok(cluster)
    }

    /// The shards, each a master with its replica.
    pub fn parts(&mut self) -> &mut [RedisReplicated] {
        &mut self.parts
    }

    /// The shard that faults target.
    pub fn struck(&mut self) -> &mut RedisReplicated {
        &mut self.parts[self.struck]
    }

    /// An existing key and the index of its master. While clients are running, this is a lock key.
    pub async fn some_key(&mut self) -> Result<Option<(usize, String)>> {
        for (index, part) in self.parts.iter_mut().enumerate() {
            let key: Option<String> = part.master().server.ask(&["RANDOMKEY"]).await?;
            if let Some(key) = key {
                return Ok(Some((index, key)));
            }
        }
        Ok(None)
    }

    /// Targets faults at the master of a currently held lock. Returns whether one was found.
    pub async fn aim(&mut self) -> Result<bool> {
        let found = self.some_key().await?;
        if let Some((index, _)) = &found {
            self.struck = *index;
        }
        Ok(found.is_some())
    }

    /// Waits until all replicas follow their masters and every node reports a healthy Cluster.
    async fn settle(&mut self) -> Result<()> {
        for part in &mut self.parts {
            part.settle().await?;
        }
        settled(async || self.unsettled().await).await
    }

    async fn unsettled(&mut self) -> Result<Option<String>> {
        for node in self.parts.iter_mut().flat_map(RedisReplicated::members) {
            let info = Info::parse(&node.server.ask::<String>(&["CLUSTER", "INFO"]).await?);
            if info.text("cluster_state") != Some("ok") {
                return Ok(Some(text!("redis-reports-cluster-down", name = node.server.name)));
            }
        }
        Ok(None)
    }

    /// The client address that lists all nodes.
    fn address(&self) -> ServerAddress {
        let hosts: Vec<String> = self.parts.iter().flat_map(RedisReplicated::hosts).collect();
        ServerAddress::new(format!("{CLUSTER}{}", hosts.join(",")))
    }
}

/// Assigns the slots to the first half of `nodes` and introduces all nodes to each other.
async fn introduce(nodes: &mut [Replica]) -> Result<()> {
    let masters = nodes.len() / 2;
    let ports = nodes.iter().map(Replica::port).collect::<Result<Vec<u16>>>()?;
    for (index, node) in nodes.iter_mut().enumerate() {
        // Give each node a distinct config epoch, so that the Cluster need not resolve collisions
        // before it converges.
        let epoch = (index + 1).to_string();
        node.server.ask::<()>(&["CLUSTER", "SET-CONFIG-EPOCH", &epoch]).await?;
        if index < masters {
            let first = |index: usize| usize::from(SLOTS) * index / masters;
            let slots: Vec<String> =
                (first(index)..first(index + 1)).map(|slot| slot.to_string()).collect();
            let mut command = vec!["CLUSTER", "ADDSLOTS"];
            command.extend(slots.iter().map(String::as_str));
            node.server.ask::<()>(&command).await?;
        }
    }

    for (index, node) in nodes.iter_mut().enumerate() {
        for (_, port) in ports.iter().enumerate().filter(|(other, _)| *other != index) {
            let port = port.to_string();
            node.server.ask::<()>(&["CLUSTER", "MEET", "127.0.0.1", &port]).await?;
        }
    }
    Ok(())
}

/// Makes `replica` replicate the master at `port` once it has discovered that master.
async fn assign(replica: &mut Replica, port: u16) -> Result<()> {
    let deadline = Moment::now() + SETTLED_WITHIN;
    while replica.replication().await?.follows != Some(port) {
        if Moment::now() > deadline {
            bail!("{} does not know its master", replica.server.name);
        }
        replica.follow(Some(port)).await?;
        sleep(LOOK_AGAIN).await;
    }
    Ok(())
}

#[async_trait(?Send)]
impl Backend for RedisCluster {
    fn kind(&self) -> BackendKind {
        BackendKind::RedisCluster
    }

    fn infos(&self) -> BTreeMap<String, ServerInfo> {
        self.parts.iter().flat_map(Backend::infos).collect()
    }

    fn enter(&self, endpoints: &mut Endpoints, links: Option<AgentLinks<'_>>) {
        endpoints.redis = Some(AgentLinks::route(links, &self.address()));
    }

    fn nodes(&self) -> Vec<(String, ServerAddress)> {
        self.parts.iter().flat_map(Backend::nodes).collect()
    }

    async fn company(&mut self) -> Vec<Message> {
        Vec::new()
    }

    async fn refresh(&mut self) -> Result<()> {
        self.settle().await?;
        for part in &mut self.parts {
            part.refresh().await?;
        }
        Ok(())
    }

    async fn count(&mut self, objects: LockObjects<'_>) -> Result<u64> {
        several::count(&mut self.parts, objects).await
    }

    async fn delete(&mut self, objects: LockObjects<'_>) -> Result<u64> {
        several::delete(&mut self.parts, objects).await
    }

    async fn leftovers(
        &mut self,
        objects: LockObjects<'_>,
        patience: Duration,
    ) -> Result<Vec<Leftover>> {
        let deadline = Moment::now() + patience;
        let mut left = Vec::new();
        for part in &mut self.parts {
            left.extend(part.leftovers(objects, deadline.since(Moment::now())).await?);
        }
        Ok(left)
    }

    async fn counters(&mut self) -> Snapshot {
        several::counters(&mut self.parts).await
    }

    async fn statistics(&mut self) -> BTreeMap<String, Info> {
        several::statistics(&mut self.parts).await
    }

    async fn facts(
        &mut self,
        before: &Snapshot,
        after: &Snapshot,
    ) -> BTreeMap<String, ServerFacts> {
        several::facts(&mut self.parts, (before, after)).await
    }

    async fn silent(&mut self) -> Vec<String> {
        several::silent(&mut self.parts).await
    }

    fn as_any_mut(&mut self) -> Option<&mut dyn Any> {
        Some(self)
    }

    fn place(&self) -> String {
        format!("redis-cluster at {}", self.address())
    }
}
