//! The providers for the Redis topologies and for `Witness`, the Redis server that stores the data
//! that the locks protect.

mod ping;
mod sampler;
mod url;

use std::time::Duration;

use anyhow::Context;
use async_trait::async_trait;
use itertools::Itertools as _;
use plan::backend_spec::BackendSpec;
use plan::{Persistence, Plan, server_name};
use strategies::net::protocol::{Protocol, REDIS};
use strategies::strategy::{BackendKind, ServerAddress};
use system::failure::Failure;
use text::message::message;

use crate::backends::backend::Backend;
use crate::backends::capability::Capability::{
    self, Clock, Leader, Neighbour, PeerProxy, Processes, Proxy, Redirects, Replication,
    ReplicationProxy, Sentinels, Slots, Standalone, Voting,
};
use crate::backends::lock_objects::LockObjects;
use crate::backends::login::either;
use crate::backends::provider::{Provider, Provision};
use crate::backends::redis::external::ExternalTopology;
use crate::backends::redis::permissions::{Permissions, WELCOME};
use crate::backends::redis::quorum::RedisQuorum;
use crate::backends::redis::replicated_setup::{self, start_cluster};
use crate::backends::redis::server::RedisServer;
use crate::backends::redis::startup::{Needs, Origin, reconnect};
use crate::backends::redis::statistics::slow_log;
use crate::backends::refusal::{Cause, Classified};
use crate::backends::sampler::Opening;
use crate::backends::url_rules::UrlRules;
use crate::network::ping::Connecting;

pub enum Redis {
    Standalone,
    Quorum,
    Replicated,
    Cluster,
    Witness,
}

impl Redis {
    /// Opens the independent server of `spec` with this `index`.
    async fn server(
        &self,
        spec: &BackendSpec,
        index: usize,
        cx: &mut Provision<'_>,
    ) -> Result<RedisServer, Failure> {
        let name = server_name(self.kind(), index + 1);
        let mut open = async |origin: Origin<'_>| {
            let needs = match self {
                Self::Witness => Needs::of_witness(cx.setup.plan),
                _ => Needs::of_locks(cx.setup.plan, self.kind(), name.clone()),
            };
            cx.setup.server(cx.supervisor, origin, needs, cx.clocks.get(&name)).await
        };

        let (mut server, process) = match spec {
            BackendSpec::Managed(it) => {
                open(Origin::Managed(it.persistence.unwrap_or(Persistence::None))).await?
            }
            BackendSpec::External(servers) => {
                let terms = &servers[index];
                either(&terms.address, async |it| open(Origin::External(it, terms)).await).await?
            }
        };

        if let Some(process) = &process {
            cx.pids.insert(name, process.pid);
        }
        server.process = process;
        Ok(server)
    }

    /// Opens all nodes of a quorum. Tolerates unreachable external nodes unless they are the
    /// majority, but fails if a reachable node fails the preflight.
    async fn quorum(
        &self,
        spec: &BackendSpec,
        cx: &mut Provision<'_>,
    ) -> Result<RedisQuorum, Failure> {
        let mut up = Vec::new();
        let mut down = Vec::new();
        let mut warnings = Vec::new();
        for index in 0..spec.size() {
            match (self.server(spec, index, cx).await, spec.external().get(index)) {
                (Err(failure), Some(node)) if failure.cause() == Cause::Down => {
                    down.push((index, node.address.clone()));
                    if 2 * down.len() > spec.size() {
                        return Err(Failure::environment(
                            failure.error.context("a majority of the quorum is down"),
                        ));
                    }
                    warnings.push(message!("redis-quorum-node-down", why = failure));
                }
                (opened, _) => up.push(opened?),
            }
        }

        up[0].info.warnings.splice(..0, warnings);
        let mut quorum = RedisQuorum::new(up)?;
        quorum.down = down;
        Ok(quorum)
    }
}

#[async_trait(?Send)]
impl Provider for Redis {
    fn kind(&self) -> BackendKind {
        match self {
            Self::Standalone => BackendKind::Redis,
            Self::Quorum => BackendKind::RedisQuorum,
            Self::Replicated => BackendKind::RedisReplicated,
            Self::Cluster => BackendKind::RedisCluster,
            Self::Witness => BackendKind::Witness,
        }
    }

    fn capabilities(&self) -> &'static [Capability] {
        match self {
            Self::Standalone => &[Processes, Clock, Proxy, Neighbour, Standalone],
            Self::Quorum => &[Processes, Clock, Proxy, Neighbour, Voting, Leader],
            Self::Replicated => &[
                Replication,
                ReplicationProxy,
                Sentinels,
                Processes,
                Proxy,
                Redirects,
                PeerProxy,
                Leader,
            ],
            Self::Cluster => &[Replication, Slots, Proxy, Redirects],
            Self::Witness => &[Proxy],
        }
    }

    fn protocol(&self) -> &'static Protocol {
        &REDIS
    }

    fn url_rules(&self) -> &'static dyn UrlRules {
        &url::Rules
    }

    fn ping<'a>(&self, address: &'a ServerAddress) -> Connecting<'a> {
        ping::connect(address)
    }

    fn sampler<'a>(&self, address: &'a ServerAddress) -> Opening<'a> {
        sampler::open(address)
    }

    async fn slow_commands(
        &self,
        address: &ServerAddress,
        time: Duration,
        least: Duration,
    ) -> Option<Vec<String>> {
        slow_log::recent_names(address, time, least).await
    }

    async fn open(
        &self,
        spec: &BackendSpec,
        mut cx: Provision<'_>,
    ) -> Result<Box<dyn Backend>, Failure> {
        if let (Self::Replicated | Self::Cluster, [server]) = (self, spec.external()) {
            let open = async |it: &ServerAddress| {
                ExternalTopology::open(self.kind(), it, server, &mut cx).await
            };
            return Ok(Box::new(either(&server.address, open).await?));
        }

        let unplanned = "the plan has no such server";
        Ok(match self {
            Self::Standalone | Self::Witness => Box::new(self.server(spec, 0, &mut cx).await?),
            Self::Quorum => Box::new(self.quorum(spec, &mut cx).await?),
            Self::Replicated => Box::new(
                replicated_setup::start(&cx.setup, cx.supervisor, cx.peers)
                    .await?
                    .context(unplanned)?,
            ),
            Self::Cluster => {
                Box::new(start_cluster(&cx.setup, cx.supervisor).await?.context(unplanned)?)
            }
        })
    }

    async fn clean(
        &self,
        address: &ServerAddress,
        objects: LockObjects<'_>,
    ) -> anyhow::Result<u64> {
        if matches!(self, Self::Replicated | Self::Cluster) {
            return ExternalTopology::new(self.kind(), address).delete(objects).await;
        }
        reconnect(self.kind(), self.kind().name().to_owned(), address.clone())
            .await?
            .delete(objects)
            .await
    }

    fn optional_rights(&self) -> Option<String> {
        let rights = WELCOME.iter().map(|command| format!("+{}", command.to_lowercase())).join(" ");
        Some(format!(
            "{rights} (used to check versions, persistence, other clients and leaked channels, \
             to sample memory and keys, and to name slow commands)"
        ))
    }

    fn access_rules(&self, plan: &Plan, address: Option<&ServerAddress>) -> Option<String> {
        let permissions = match self {
            Self::Witness => Permissions::on_witness(plan),
            _ => Permissions::on_locks(plan, self.kind()),
        };
        let user = |name: Option<String>| name.unwrap_or_else(|| "lockbench".to_owned());
        let rules = permissions.rules(&user(address.and_then(|it| it.login().0)), address);

        Some(match self {
            Self::Replicated => format!(
                "# on the master and every replica\n{rules}\n{}",
                permissions.sentinel_rules(&user(address?.sentinels().next()?.login().0))
            ),
            Self::Cluster => {
                address.map(|_| format!("# on every node, including replicas\n{rules}"))?
            }
            _ => rules,
        })
    }
}
