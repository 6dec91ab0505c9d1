//! The providers of the Redis topologies and of the witness.

use anyhow::{Context, anyhow};
use async_trait::async_trait;
use redis::IntoConnectionInfo;
use strategies::strategy::{BackendKind, ServerAddress};

use crate::backends::backend::Backend;
use crate::backends::capability::Capability::{
    self, Clock, Leader, Neighbour, PeerProxy, Processes, Proxy, Redirects, Replication,
    ReplicationProxy, Sentinels, Slots, Standalone, Voting,
};
use crate::backends::lock_objects::LockObjects;
use crate::backends::provider::{Provider, Provision};
use crate::backends::redis::permissions::Permissions;
use crate::backends::redis::quorum::RedisQuorum;
use crate::backends::redis::replicated_setup::{start_cluster, start_with};
use crate::backends::redis::server::RedisServer;
use crate::backends::redis::startup::{Needs, Origin};
use crate::failure::Failure;
use crate::network::redis_connection::{ask, connect};
use crate::plan::backend_spec::BackendSpec;
use crate::plan::{Persistence, Plan, server_name};

pub(crate) enum Redis {
    Standalone,
    Quorum,
    Replicated,
    Cluster,
    Witness,
}

impl Redis {
    /// Opens the independent servers of `spec`, in order.
    async fn servers(
        &self,
        spec: &BackendSpec,
        cx: Provision<'_>,
    ) -> Result<Vec<RedisServer>, Failure> {
        let mut servers = Vec::new();
        for index in 0..spec.size() {
            let origin = match spec {
                BackendSpec::Managed(it) => {
                    Origin::Managed(it.persistence.unwrap_or(Persistence::None))
                }
                BackendSpec::External(all) => Origin::External(&all[index].address),
            };
            let name = server_name(self.kind(), index + 1);
            let needs = match self {
                Self::Witness => Needs::of_witness(cx.setup.plan),
                _ => Needs::of_locks(cx.setup.plan, self.kind(), name.clone()),
            };
            let (mut server, process) =
                cx.setup.server(cx.supervisor, origin, needs, cx.clocks.get(&name)).await?;
            cx.pids.extend(process.as_ref().map(|process| (name, process.pid)));
            server.process = process;
            servers.push(server);
        }
        Ok(servers)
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

    async fn open(
        &self,
        spec: &BackendSpec,
        cx: Provision<'_>,
    ) -> Result<Box<dyn Backend>, Failure> {
        let unplanned = "the plan has no such server";
        Ok(match self {
            Self::Standalone | Self::Witness => {
                Box::new(self.servers(spec, cx).await?.pop().context(unplanned)?)
            }
            Self::Quorum => Box::new(RedisQuorum::new(self.servers(spec, cx).await?)?),
            Self::Replicated => {
                Box::new(start_with(&cx.setup, cx.supervisor, cx.peers).await?.context(unplanned)?)
            }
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
        // The client's own messages may repeat credentials.
        let mut connection = connect(address).await.map_err(|_| anyhow!("could not connect"))?;
        let mut deleted = 0;
        for batch in objects.batches() {
            let mut command = vec!["DEL"];
            command.extend(batch.iter().map(String::as_str));
            let reply = ask::<u64>(&mut connection, &command).await;
            deleted += reply.map_err(|error| anyhow!("{}", error.code().unwrap_or("no reply")))?;
        }
        Ok(deleted)
    }

    fn access_rules(&self, plan: &Plan, address: Option<&ServerAddress>) -> Option<String> {
        let permissions = match self {
            Self::Standalone | Self::Quorum => Permissions::on_locks(plan, self.kind()),
            Self::Witness => Permissions::on_witness(plan),
            Self::Replicated | Self::Cluster => return None,
        };
        let info = address.and_then(|address| address.reveal().into_connection_info().ok());
        let user = info.as_ref().and_then(|info| info.redis_settings().username());
        Some(
            permissions
                .acl(user.filter(|user| !user.is_empty()).unwrap_or("lockbench"))
                .to_string(),
        )
    }
}
