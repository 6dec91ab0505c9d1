//! An external Sentinel deployment or Cluster. Its masters are looked up before each use, because
//! its operator may replace them.

mod discovery;
pub mod memory_watch;

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::time::Duration;

use anyhow::{Result, anyhow, ensure};
use async_trait::async_trait;
use history::aftermath::Leftover;
use itertools::Itertools;
use plan::backend_spec::External;
use plan::server_name;
use redis::Value;
use strategies::clock::Moment;
use strategies::redis::client::slot::slot_of;
use strategies::strategy::{BackendKind, Endpoints, ServerAddress};
use system::failure::Failure;
use text::message::{Message, text};

use crate::backends::backend::{Backend, Snapshot};
use crate::backends::lock_objects::LockObjects;
use crate::backends::provider::Provision;
use crate::backends::redis::server::RedisServer;
use crate::backends::redis::startup::{Needs, Origin, reconnect};
use crate::backends::redis::statistics::offers_info;
use crate::backends::server_info::{Info, ServerInfo};
use crate::network::links::AgentLinks;

/// Longer than the default failure detection of Sentinel (30 s) and of a Cluster (15 s).
const FAILOVER_TIMEOUT: Duration = Duration::from_secs(45);

#[derive(Debug)]
pub(super) struct ExternalTopology {
    kind: BackendKind,
    address: ServerAddress,
    masters: Vec<Master>,
    /// Server information for the initial masters.
    infos: BTreeMap<String, ServerInfo>,
    failovers: Vec<String>,
    /// How long to wait for a missing master. It is zero after such a wait has timed out, until the
    /// masters are found again.
    patience: Duration,
}

#[derive(Debug)]
struct Master {
    server: RedisServer,
    slots: Vec<RangeInclusive<u16>>,
}

fn owns(slots: &[RangeInclusive<u16>], key: &str) -> bool {
    let slot = slot_of(key);
    slots.iter().any(|range| range.contains(&slot))
}

impl ExternalTopology {
    /// Connects on first use, without a preflight.
    pub(super) fn new(kind: BackendKind, address: &ServerAddress) -> Self {
        Self {
            kind,
            address: address.clone(),
            masters: Vec::new(),
            infos: BTreeMap::new(),
            failovers: Vec::new(),
            patience: Duration::ZERO,
        }
    }

    /// Runs the preflight on every master.
    pub(super) async fn open(
        kind: BackendKind,
        address: &ServerAddress,
        terms: &External,
        cx: &mut Provision<'_>,
    ) -> Result<Self, Failure> {
        let mut topology = Self { patience: FAILOVER_TIMEOUT, ..Self::new(kind, address) };

        for (number, (host, slots)) in (1..).zip(discovery::masters(address).await?) {
            let node = address.node(&host);
            if terms.ceiling.is_none() && !node.is_local() {
                return Err(Failure::environment(anyhow!(text!(
                    "redis-master-needs-ceiling",
                    place = topology.place(),
                    host
                ))));
            }

            let mut needs = Needs::of_locks(cx.setup.plan, kind, server_name(kind, number));
            // The preflight's test key must hash to a slot of this master.
            let mut suffixes = (0..1_000_000).map(|it| format!("-{it}"));
            needs.probe_suffix = suffixes
                .find(|it| owns(&slots, &format!("{}:preflight{it}", cx.setup.prefix)))
                .unwrap_or_default();

            let origin = Origin::External(&node, terms);
            let (server, _) = cx.setup.server(cx.supervisor, origin, needs, None).await?;
            topology.infos.extend(server.infos());
            topology.masters.push(Master { server, slots });
        }
        Ok(topology)
    }

    fn hosts(&self) -> String {
        self.masters.iter().flat_map(|it| it.server.address.hosts()).join(",")
    }

    async fn current_masters(&self) -> Result<Vec<Master>> {
        // The configured Cluster node may be the one that failed, so also ask the last known
        // masters.
        let seeds = self
            .masters
            .iter()
            .map(|it| &it.server.address)
            .chain([&self.address])
            .flat_map(ServerAddress::hosts)
            .unique()
            .join(",");
        let address = if self.address.is_cluster() {
            self.address.at(self.address.scheme(), &seeds)
        } else {
            self.address.clone()
        };

        let mut masters = Vec::new();
        let current = discovery::masters(&address).await.map_err(|it| it.error)?;
        for (number, (host, slots)) in (1..).zip(current) {
            let mut server =
                reconnect(self.kind, server_name(self.kind, number), address.node(&host)).await?;
            server.info.mode = address.is_cluster().then(|| "cluster".to_owned());

            let role: Vec<Value> = server.ask(&["ROLE"]).await?;
            ensure!(
                role.first() == Some(&Value::BulkString("master".into())),
                text!("redis-no-longer-master", host)
            );
            masters.push(Master { server, slots });
        }
        Ok(masters)
    }

    async fn update_masters(&mut self) -> Result<()> {
        let before = self.hosts();

        let deadline = Moment::now() + std::mem::take(&mut self.patience);
        self.masters = loop {
            match self.current_masters().await {
                Err(_) if Moment::now() < deadline => {
                    tokio::time::sleep(Duration::from_millis(250)).await;
                }
                found => break found?,
            }
        };
        self.patience = FAILOVER_TIMEOUT;

        if before != self.hosts() {
            self.failovers.push(text!(
                "redis-had-failover",
                name = self.kind.name(),
                before,
                after = self.hosts()
            ));
        }
        Ok(())
    }

    /// Runs `work` on each current master, with the objects in that master's slots.
    async fn for_each_master<T>(
        &mut self,
        objects: LockObjects<'_>,
        work: impl AsyncFn(&mut RedisServer, LockObjects<'_>) -> Result<T>,
    ) -> Result<Vec<T>> {
        self.update_masters().await?;
        let mut results = Vec::new();
        for Master { server, slots } in &mut self.masters {
            let of = |key: &str| {
                (objects.of)(key).into_iter().filter(|name| owns(slots, name)).collect()
            };
            results.push(work(server, LockObjects { of: &of, ..objects }).await?);
        }
        Ok(results)
    }
}

#[async_trait(?Send)]
impl Backend for ExternalTopology {
    fn kind(&self) -> BackendKind {
        self.kind
    }

    fn infos(&self) -> BTreeMap<String, ServerInfo> {
        self.infos.clone()
    }

    fn enter(&self, endpoints: &mut Endpoints, _: Option<AgentLinks<'_>>) {
        endpoints.redis = Some(if self.address.is_cluster() {
            self.address.at(self.address.scheme(), &self.hosts())
        } else {
            self.address.clone()
        });
    }

    fn nodes(&self) -> Vec<(String, ServerAddress)> {
        self.masters.iter().flat_map(|it| it.server.nodes()).collect()
    }

    async fn company(&mut self) -> Vec<Message> {
        let mut warnings = Vec::new();
        for master in &mut self.masters {
            warnings.extend(master.server.company().await);
        }
        warnings
    }

    fn limited_in_memory(&self) -> Vec<ServerAddress> {
        let is_limited = self.masters.iter().any(|it| it.server.is_limited_in_memory);
        Vec::from_iter(is_limited.then(|| self.address.clone()))
    }

    fn take_failovers(&mut self) -> Vec<String> {
        std::mem::take(&mut self.failovers)
    }

    async fn refresh(&mut self) -> Result<()> {
        self.update_masters().await
    }

    async fn count(&mut self, objects: LockObjects<'_>) -> Result<u64> {
        let counts =
            self.for_each_master(objects, async |server, objects| server.count(objects).await);
        Ok(counts.await?.iter().sum())
    }

    async fn delete(&mut self, objects: LockObjects<'_>) -> Result<u64> {
        let counts =
            self.for_each_master(objects, async |server, objects| server.delete(objects).await);
        Ok(counts.await?.iter().sum())
    }

    async fn leftovers(
        &mut self,
        objects: LockObjects<'_>,
        patience: Duration,
    ) -> Result<Vec<Leftover>> {
        let deadline = Moment::now() + patience;
        let leftovers = self.for_each_master(objects, async |server, objects| {
            server.leftovers(objects, deadline.since(Moment::now())).await
        });
        Ok(leftovers.await?.concat())
    }

    async fn counters(&mut self) -> Snapshot {
        self.infos.keys().map(|name| (name.clone(), None)).collect()
    }

    async fn statistics(&mut self) -> BTreeMap<String, Info> {
        let mut statistics = BTreeMap::new();
        if self.infos.values().all(offers_info) {
            for Master { server, .. } in &mut self.masters {
                let reply = server.read_info().await;
                statistics.extend(reply.map(|reply| (server.name.clone(), Info::parse(&reply))));
            }
        }
        statistics
    }

    async fn silent(&mut self) -> Vec<String> {
        match self.update_masters().await {
            Ok(()) => Vec::new(),
            Err(_) => vec![self.kind.name().to_owned()],
        }
    }

    fn place(&self) -> String {
        format!("{} at {}", self.kind.name(), self.address)
    }
}
