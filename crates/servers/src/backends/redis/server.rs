//! Inspection and cleanup of a managed or external Redis server.

mod keys;

use std::any::Any;
use std::collections::BTreeMap;
use std::io;
use std::time::Duration;

use anyhow::{Context, Result};
use async_trait::async_trait;
use history::aftermath::Leftover;
use history::trial::{ServerFacts, SlowCommand};
use redis::aio::MultiplexedConnection;
use redis::{FromRedisValue, Pipeline, RedisError, RedisResult, Value};
use strategies::clock::Moment;
use strategies::strategy::{BackendKind, Endpoints, ServerAddress};
use text::message::{Message, message};
use tokio::time::{sleep, timeout};

use crate::backends::backend::{Backend, Counters, OtherClients, ReadOverhead, Snapshot};
use crate::backends::lock_objects::{BATCH, LockObjects};
use crate::backends::own_server::OwnServer;
use crate::backends::redis::channels::{channels_left, tells_channels};
use crate::backends::redis::managed::ManagedRedis;
use crate::backends::redis::statistics::{
    counters, is_other, offers_info, slow_log, working_calls,
};
use crate::backends::server_info::{Info, ServerInfo};
use crate::network::links::AgentLinks;
use crate::network::redis_connection::{ask, connect};

/// The timeout after a request has timed out. It is short because many more may follow.
const SHORT_TIMEOUT: Duration = Duration::from_millis(500);

/// The polling interval while waiting for objects to expire.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// The most `CLIENT LIST` polls while waiting for other clients to disconnect.
const MAX_CLIENT_POLLS: u32 = 4;

/// A reachable Redis server.
#[derive(Debug)]
pub struct RedisServer {
    /// The backend it belongs to.
    pub kind: BackendKind,
    /// Its name, such as `redis` or `redis-quorum-1`.
    pub name: String,
    /// Its address.
    pub address: ServerAddress,
    /// The information it reported.
    pub info: ServerInfo,
    connection: MultiplexedConnection,
    last_timed_out: bool,
    overhead: ReadOverhead,
    /// The reply from which the counters were last read.
    last_info: Option<Info>,
    /// Whether it is external, not disposable, and may run out of memory.
    pub(super) is_limited_in_memory: bool,
    /// Its process, if it is a managed server without replication.
    pub(super) process: Option<ManagedRedis>,
}

impl RedisServer {
    /// Wraps an open `connection` to the server at `address`.
    pub fn new(
        (kind, name): (BackendKind, String),
        address: ServerAddress,
        info: ServerInfo,
        connection: MultiplexedConnection,
    ) -> Self {
        Self {
            kind,
            name,
            address,
            info,
            connection,
            last_timed_out: false,
            overhead: ReadOverhead::NONE,
            last_info: None,
            is_limited_in_memory: false,
            process: None,
        }
    }

    /// The address that clients use.
    pub fn as_seen_through(&self, links: Option<AgentLinks<'_>>) -> ServerAddress {
        links.map_or_else(|| self.address.clone(), |links| links.address(&self.name, &self.address))
    }

    pub(crate) async fn ask<T: FromRedisValue>(&mut self, command: &[&str]) -> Result<T> {
        let answer = self.try_ask(command).await;
        answer.with_context(|| format!("{} at {} failed", self.name, self.address))
    }

    /// Sends a command, with a short timeout if the previous one timed out.
    pub(crate) async fn try_ask<T: FromRedisValue>(&mut self, command: &[&str]) -> RedisResult<T> {
        let patience = if self.last_timed_out { SHORT_TIMEOUT } else { Duration::MAX };
        let answer = timeout(patience, self.ask_with_retry(command)).await;
        let answer =
            answer.unwrap_or_else(|_| Err(io::Error::from(io::ErrorKind::TimedOut).into()));
        self.last_timed_out = answer.as_ref().is_err_and(RedisError::is_timeout);
        answer
    }

    /// Retries once on a new connection if the current one is broken.
    async fn ask_with_retry<T: FromRedisValue>(&mut self, command: &[&str]) -> RedisResult<T> {
        match ask(&mut self.connection, command).await {
            Err(error) if error.is_unrecoverable_error() => {
                if let Ok(connection) = connect(&self.address).await {
                    self.connection = connection;
                }
                ask(&mut self.connection, command).await
            }
            other => other,
        }
    }

    /// Sends commands in one write so that they run back to back, and returns all replies.
    pub(crate) async fn ask_together<T: FromRedisValue>(
        &mut self,
        commands: &[&[&str]],
    ) -> Result<T> {
        let mut pipeline = Pipeline::new();
        for words in commands {
            pipeline.cmd(words[0]).arg(&words[1..]);
        }

        let mut answer = pipeline.query_async(&mut self.connection).await;
        // An earlier fault may have restarted the server. `answers` connects again.
        if answer.as_ref().is_err_and(RedisError::is_unrecoverable_error) && self.answers().await {
            answer = pipeline.query_async(&mut self.connection).await;
        }
        answer.with_context(|| format!("{} at {} failed", self.name, self.address))
    }

    /// Whether the server responds. An error reply, such as `LOADING`, counts as a response.
    pub async fn answers(&mut self) -> bool {
        match self.try_ask::<Value>(&["PING"]).await {
            Ok(_) => true,
            Err(error) => error.code().is_some(),
        }
    }

    /// The number of other clients, if the server lists them.
    async fn listed_clients(&mut self) -> Option<u64> {
        let me: u64 = self.ask(&["CLIENT", "ID"]).await.ok()?;
        let clients: String = self.ask(&["CLIENT", "LIST"]).await.ok()?;
        Some(clients.lines().filter(|client| is_other(client, me)).count() as u64)
    }

    /// The number of those that stay connected. Called while no load process is running.
    async fn remaining_clients(&mut self) -> Option<u64> {
        let mut seen = 0;
        // The last trial's connections have just closed, and may still be listed.
        for _ in 0..MAX_CLIENT_POLLS {
            seen = self.listed_clients().await?;
            if seen == 0 {
                break;
            }
            sleep(POLL_INTERVAL).await;
        }
        Some(seen)
    }

    /// Reads the counters; `None` for an external server, where they include other clients.
    async fn read_counters(&mut self) -> Option<Counters> {
        if !self.info.managed {
            return None;
        }
        let reply = self.read_info().await?;
        let info = self.last_info.insert(Info::parse(&reply));
        Some(self.overhead.deduct(counters(info)?, reply.len() as u64))
    }

    /// All sections of `INFO`, in one command.
    pub(super) async fn read_info(&mut self) -> Option<String> {
        self.ask(&["INFO", "everything"]).await.ok()
    }

    /// The server's activity between two snapshots, and its slow log.
    async fn activity(&mut self, before: Option<Counters>, after: Option<Counters>) -> ServerFacts {
        let slowlog = if self.info.managed { self.slow_log().await.ok() } else { None };
        let Some((before, after)) = before.zip(after) else {
            return ServerFacts { slowlog, ..ServerFacts::default() };
        };
        ServerFacts { slowlog, ..after.since(before) }
    }

    async fn slow_log(&mut self) -> Result<Vec<SlowCommand>> {
        Ok(slow_log::commands(self.ask(slow_log::REQUEST).await?))
    }
}

#[async_trait(?Send)]
impl Backend for RedisServer {
    fn kind(&self) -> BackendKind {
        self.kind
    }

    fn infos(&self) -> BTreeMap<String, ServerInfo> {
        [(self.name.clone(), self.info.clone())].into()
    }

    fn enter(&self, endpoints: &mut Endpoints, links: Option<AgentLinks<'_>>) {
        let address = self.as_seen_through(links);
        match self.kind {
            BackendKind::Witness => endpoints.witness = Some(address),
            _ => endpoints.redis = Some(address),
        }
    }

    async fn company(&mut self) -> Vec<Message> {
        if self.info.managed {
            return Vec::new();
        }

        let others = match self.remaining_clients().await {
            Some(0) => None,
            Some(_) => Some(message!("redis-other-clients")),
            None => Some(message!("redis-client-list-denied")),
        };

        let denied =
            self.kind != BackendKind::Witness && !tells_channels(&mut self.connection).await;
        let channels = denied.then(|| message!("redis-pubsub-denied"));
        let warnings = others.into_iter().chain(channels);
        warnings.map(|what| message!("labelled", name = self.name, what)).collect()
    }

    async fn other_clients(&mut self) -> Option<OtherClients> {
        let reply =
            if offers_info(&self.info) { self.ask(&["INFO", "all"]).await.ok() } else { None };
        let info = reply.map_or_default(|reply: String| Info::parse(&reply));
        // Only the list tells Sentinels and monitoring from clients.
        let connected = match self.listed_clients().await {
            Some(listed) => listed,
            None if self.kind == BackendKind::RedisReplicated => return None,
            None => info.count("connected_clients")?.saturating_sub(1),
        };
        // Clients that come and go keep their state in keys.
        let may_come_and_go = info.starting_with("db").next().is_some();
        Some(OtherClients { connected, activity: Some(working_calls(&info)), may_come_and_go })
    }

    fn limited_in_memory(&self) -> Vec<ServerAddress> {
        Vec::from_iter(self.is_limited_in_memory.then(|| self.address.clone()))
    }

    async fn refresh(&mut self) -> Result<()> {
        if self.info.managed {
            self.ask::<()>(&["FLUSHALL"]).await?;
            self.ask::<()>(&["SLOWLOG", "RESET"]).await?;
        }
        Ok(())
    }

    async fn count(&mut self, objects: LockObjects<'_>) -> Result<u64> {
        if self.info.managed {
            return Ok(self.scan(objects.prefix).await?.len() as u64);
        }
        let mut sum = 0;
        for batch in objects.batches() {
            sum += self.sum_over("EXISTS", &batch).await?;
        }
        Ok(sum)
    }

    async fn delete(&mut self, objects: LockObjects<'_>) -> Result<u64> {
        let mut sum = 0;
        if self.info.managed {
            for batch in self.scan(objects.prefix).await?.chunks(BATCH) {
                sum += self.sum_over("DEL", batch).await?;
            }
            return Ok(sum);
        }
        for batch in objects.batches() {
            sum += self.sum_over("DEL", &batch).await?;
        }
        Ok(sum)
    }

    async fn leftovers(
        &mut self,
        objects: LockObjects<'_>,
        patience: Duration,
    ) -> Result<Vec<Leftover>> {
        let deadline = Moment::now() + patience;
        let mut names = self.candidates(objects).await?;
        let mut found = loop {
            let found = self.existing(objects.prefix, &mut names).await?;
            let expiring = found.iter().any(|object| object.expires_in_ms.is_some());
            if !expiring || Moment::now() >= deadline {
                break found;
            }
            sleep(POLL_INTERVAL).await;
        };
        found.extend(channels_left(&mut self.connection, objects.prefix).await);
        Ok(found)
    }

    async fn counters(&mut self) -> Snapshot {
        [(self.name.clone(), self.read_counters().await)].into()
    }

    async fn statistics(&mut self) -> BTreeMap<String, Info> {
        let info = if !self.info.managed && offers_info(&self.info) {
            self.read_info().await.as_deref().map(Info::parse)
        } else {
            self.last_info.take()
        };
        info.map(|info| (self.name.clone(), info)).into_iter().collect()
    }

    async fn facts(
        &mut self,
        before: &Snapshot,
        after: &Snapshot,
    ) -> BTreeMap<String, ServerFacts> {
        let read = |snapshot: &Snapshot| snapshot.get(&self.name).copied().flatten();
        let before = read(before);
        let after = read(after);
        [(self.name.clone(), self.activity(before, after).await)].into()
    }

    async fn silent(&mut self) -> Vec<String> {
        if self.answers().await { Vec::new() } else { vec![self.name.clone()] }
    }

    fn nodes(&self) -> Vec<(String, ServerAddress)> {
        vec![(self.name.clone(), self.address.clone())]
    }

    fn own_server(&mut self, name: &str) -> Option<&mut dyn OwnServer> {
        if self.name != name || !self.kind.is_lock_server() {
            return None;
        }
        Some(self.process.as_mut()?)
    }

    fn as_any(&self) -> Option<&dyn Any> {
        Some(self)
    }

    fn as_any_mut(&mut self) -> Option<&mut dyn Any> {
        Some(self)
    }

    fn place(&self) -> String {
        format!("{} at {}", self.name, self.address)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn leftovers_are_found_with_the_prefix_anywhere_in_the_name() {
        let server = test_servers::RedisServer::start(&[]);
        let token = |key: &str| vec![format!("redisson_lock_token:{{{key}}}")];
        let names = ["run:lock:0", "redisson_lock_queue:{run:lock:0}", "run:register"];
        for name in names.iter().copied().chain([&*token("run:lock:0")[0]]) {
            server.ask::<()>(&["SET", name, "1"]);
        }
        let address = ServerAddress::new(server.url());
        let connection = connect(&address).await.unwrap();
        let info = ServerInfo { managed: true, ..ServerInfo::default() };
        let name = (BackendKind::Redis, "redis".to_owned());
        let mut managed_server = RedisServer::new(name, address, info, connection);
        let of = |key: &str| vec![key.to_owned()];
        let objects = LockObjects { prefix: "run:lock", keys: 1, of: &of, kept: &token };
        let left = managed_server.leftovers(objects, Duration::ZERO).await.unwrap();
        let left: Vec<&str> = left.iter().map(|object| object.name.as_str()).collect();
        assert_eq!(left, ["redisson_lock_queue:{0}", "0"]);
        assert_eq!(managed_server.delete(objects).await.unwrap(), 3);
        assert_eq!(server.keys(), ["run:register"]);
    }
}
