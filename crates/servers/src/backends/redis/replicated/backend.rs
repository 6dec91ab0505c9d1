//! A replicated Redis as a backend of a run.

use std::any::Any;
use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::{Result, bail};
use async_trait::async_trait;
use history::aftermath::Leftover;
use history::trial::ServerFacts;
use strategies::strategy::{BackendKind, Endpoints, ServerAddress};
use text::message::Message;

use super::{RedisReplicated, SENTINEL_PREFIX};
use crate::backends::backend::{Backend, Snapshot};
use crate::backends::lock_objects::LockObjects;
use crate::backends::own_server::OwnServer;
use crate::backends::server_info::{Info, ServerInfo};
use crate::backends::several;
use crate::network::links::AgentLinks;
use crate::network::redis_connection::ask_once;

#[async_trait(?Send)]
impl Backend for RedisReplicated {
    fn kind(&self) -> BackendKind {
        BackendKind::RedisReplicated
    }

    fn infos(&self) -> BTreeMap<String, ServerInfo> {
        self.members.iter().flat_map(|member| member.server.infos()).collect()
    }

    fn enter(&self, endpoints: &mut Endpoints, links: Option<AgentLinks<'_>>) {
        endpoints.redis = Some(AgentLinks::route(links, &self.address()));
    }

    fn nodes(&self) -> Vec<(String, ServerAddress)> {
        let sentinels = (1..)
            .zip(self.sentinels())
            .map(|(number, it)| (format!("{SENTINEL_PREFIX}{number}"), it.address.clone()));
        self.members.iter().flat_map(|member| member.server.nodes()).chain(sentinels).collect()
    }

    fn own_server(&mut self, name: &str) -> Option<&mut dyn OwnServer> {
        Some(self.members.iter_mut().find(|member| member.server.name == name)?)
    }

    async fn write_marker(&self, node: &ServerAddress, marker: &str) -> Result<()> {
        ask_once(node, &["SET", marker, ""]).await
    }

    async fn has_marker(&self, node: &ServerAddress, marker: &str) -> Result<bool> {
        ask_once(node, &["EXISTS", marker]).await
    }

    async fn company(&mut self) -> Vec<Message> {
        Vec::new()
    }

    async fn refresh(&mut self) -> Result<()> {
        self.settle().await?;
        self.master().server.refresh().await?;
        for replica in self.replicas() {
            replica.server.ask::<()>(&["SLOWLOG", "RESET"]).await?;
        }

        let replicas = (self.members.len() - 1).to_string();
        let reached: u64 = self.master().server.ask(&["WAIT", &replicas, "4000"]).await?;
        if reached.to_string() != replicas {
            bail!("{reached} of {replicas} replicas were flushed in 4 s");
        }
        Ok(())
    }

    async fn count(&mut self, objects: LockObjects<'_>) -> Result<u64> {
        self.master().server.count(objects).await
    }

    async fn delete(&mut self, objects: LockObjects<'_>) -> Result<u64> {
        self.master().server.delete(objects).await
    }

    async fn leftovers(
        &mut self,
        objects: LockObjects<'_>,
        patience: Duration,
    ) -> Result<Vec<Leftover>> {
        self.master().server.leftovers(objects, patience).await
    }

    async fn counters(&mut self) -> Snapshot {
        several::counters(self.servers()).await
    }

    async fn statistics(&mut self) -> BTreeMap<String, Info> {
        several::statistics(self.servers()).await
    }

    async fn facts(
        &mut self,
        before: &Snapshot,
        after: &Snapshot,
    ) -> BTreeMap<String, ServerFacts> {
        several::facts(self.servers(), (before, after)).await
    }

    async fn silent(&mut self) -> Vec<String> {
        several::silent(self.servers()).await
    }

    fn as_any_mut(&mut self) -> Option<&mut dyn Any> {
        Some(self)
    }

    fn place(&self) -> String {
        format!("redis-replicated at {}", self.address())
    }
}
