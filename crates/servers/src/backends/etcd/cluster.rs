//! Inspection and cleanup of a managed or external etcd cluster.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use anyhow::{Context, Result};
use async_trait::async_trait;
use etcd_client::{
    Client, CompactionOptions, DeleteOptions, Error, GetOptions, KeyValue, ResponseHeader,
    StatusResponse,
};
use history::aftermath::Leftover;
use strategies::etcd::connection::{answer, connect, members, options};
use strategies::etcd::errors::{is_auth_failure, words};
use strategies::etcd::lease_id;
use strategies::strategy::{BackendKind, Endpoints, ServerAddress};
use system::process::{Process, cpu_us};
use text::message::Message;
use tokio::time::timeout;

use crate::backends::backend::{Backend, Counters, OtherClients, Snapshot};
use crate::backends::etcd::errors::{RequestError, is_denied};
use crate::backends::etcd::managed::ManagedMember;
use crate::backends::etcd::metrics::{fetch, sum};
use crate::backends::lock_objects::LockObjects;
use crate::backends::own_server::OwnServer;
use crate::backends::server_info::ServerInfo;
use crate::backends::service;
use crate::network::links::AgentLinks;

/// The request timeout.
pub(crate) const PATIENCE: Duration = Duration::from_secs(5);

/// One member of a cluster.
#[derive(Debug)]
pub(crate) struct EtcdMember {
    /// The member name, such as `etcd-1`.
    pub name: String,
    /// Its zero-based index among the hosts of the cluster address. Unreachable members count too,
    /// so this may differ from its index among the members that responded.
    pub place: usize,
    /// Host and port for clients.
    pub address: String,
    /// Its process, if managed.
    pub process: Option<ManagedMember>,
    /// The information it reported.
    pub info: ServerInfo,
}

/// A cluster that passed the preflight.
pub(crate) struct EtcdCluster {
    address: ServerAddress,
    members: Vec<EtcdMember>,
    client: Client,
}

impl std::fmt::Debug for EtcdCluster {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("EtcdCluster").field("members", &self.members).finish_non_exhaustive()
    }
}

/// Sends a request that any member can serve, trying other members if one is down. Times out after
/// [`PATIENCE`].
pub(crate) async fn answered_by_any<T>(
    request: impl AsyncFnMut() -> Result<T, Error>,
) -> Result<T> {
    with_request_error(answer(PATIENCE, request).await)
}

fn with_request_error<T>(answer: Option<Result<T, Error>>) -> Result<T> {
    Ok(answer.ok_or(RequestError::Timeout)?.map_err(|it| RequestError::Failed(Box::new(it)))?)
}

/// The status of the member at zero-based index `place` in `address`. etcd 3.6 requires credentials
/// for this.
pub(crate) async fn status(address: &ServerAddress, place: usize) -> Result<StatusResponse> {
    let url = members(address).swap_remove(place);
    let asking = async {
        let mut client = Client::connect([url], Some(options(address, PATIENCE))).await?;
        match client.status().await {
            Err(error) if is_auth_failure(&words(&error)) && address.credentials().is_some() => {
                let member =
                    address.at(address.scheme(), address.hosts().nth(place).unwrap_or_default());
                connect(&member, PATIENCE).await?.status().await
            }
            reply => reply,
        }
    };
    with_request_error(timeout(PATIENCE, Box::pin(asking)).await.ok())
}

/// `leader` or `follower`; `None` for a member that knows no leader.
pub(crate) fn role(status: &StatusResponse) -> Option<String> {
    let own_id = status.header().map_or(0, ResponseHeader::member_id);
    match status.leader() {
        0 => None,
        leader if leader == own_id => Some("leader".to_owned()),
        _ => Some("follower".to_owned()),
    }
}

impl EtcdCluster {
    /// Wraps the cluster at `address`. `client` must already be connected to it.
    pub(crate) const fn new(
        address: ServerAddress,
        members: Vec<EtcdMember>,
        client: Client,
    ) -> Self {
        Self { address, members, client }
    }

    fn is_managed(&self) -> bool {
        self.members.iter().all(|member| member.info.managed)
    }

    async fn ask<T>(
        &mut self,
        mut request: impl AsyncFnMut(&mut Client) -> Result<T, Error>,
    ) -> Result<T> {
        let answer = answered_by_any(async || request(&mut self.client).await).await;
        answer.with_context(|| format!("{} failed", self.place()))
    }

    /// The trial's lock keys. Each trial has a unique prefix, so no other keys match.
    async fn keys(&mut self, objects: LockObjects<'_>) -> Result<Vec<KeyValue>> {
        let options = GetOptions::new().with_prefix().with_keys_only();
        let mut keys = Vec::new();
        for range in objects.ranges() {
            let listing = self.ask(async |client| client.get(&*range, Some(options.clone())).await);
            keys.extend(listing.await?.take_kvs());
        }
        Ok(keys)
    }

    /// The remaining lock keys and their TTLs.
    async fn remaining_keys(&mut self, objects: LockObjects<'_>) -> Result<Vec<Leftover>> {
        let mut leases: BTreeMap<i64, Option<u64>> = BTreeMap::new();
        let mut found = Vec::new();
        for key in self.keys(objects).await? {
            let lease = key.lease();

            // Keys may share a lease, so ask for each TTL only once. Lease 0 means none.
            if lease != 0 && !leases.contains_key(&lease) {
                let answer = self.ask(async |client| client.lease_time_to_live(lease, None).await);
                let seconds = u64::try_from(answer.await?.ttl()).unwrap_or_default();
                leases.insert(lease, Some(seconds * 1000));
            }

            let name = String::from_utf8_lossy(key.key()).into_owned();
            let name = name.strip_prefix(objects.prefix).unwrap_or(&name);
            found.push(Leftover {
                name: name.trim_start_matches(':').to_owned(),
                expires_in_ms: leases.get(&lease).copied().flatten(),
            });
        }
        Ok(found)
    }
}

impl EtcdMember {
    /// Reads the counters; `None` for an external cluster, whose counters include other clients.
    async fn read_counters(&self) -> Option<Counters> {
        let pid = self.process.as_ref()?.pid;
        let page = fetch(&self.address, "/metrics").await.ok()?;
        let count = |name| sum(&page, name).map(to_count);
        let received = count("etcd_network_client_grpc_received_bytes_total");
        let sent = count("etcd_network_client_grpc_sent_bytes_total");

        Some(Counters {
            process: pid,
            commands: count("grpc_server_msg_received_total")?,
            requests: count("grpc_server_msg_received_total"),
            bytes: received.zip(sent).map(|(received, sent)| received + sent),
            cpu_us: cpu_us(pid),
            syncs: count("etcd_disk_wal_fsync_duration_seconds_count"),
            sync_us: sum(&page, "etcd_disk_wal_fsync_duration_seconds_sum")
                .map(|seconds| to_count(seconds * 1e6)),
            watches: count("etcd_debugging_mvcc_events_total"),
        })
    }
}

/// Converts a floating-point metric to a count.
#[allow(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "counters are whole and not negative"
)]
pub(super) const fn to_count(value: f64) -> u64 {
    value as u64
}

#[async_trait(?Send)]
impl Backend for EtcdCluster {
    fn kind(&self) -> BackendKind {
        BackendKind::Etcd
    }

    fn infos(&self) -> BTreeMap<String, ServerInfo> {
        self.members.iter().map(|member| (member.name.clone(), member.info.clone())).collect()
    }

    fn enter(&self, endpoints: &mut Endpoints, links: Option<AgentLinks<'_>>) {
        endpoints.services.insert(self.kind(), AgentLinks::route(links, &self.address));
    }

    fn nodes(&self) -> Vec<(String, ServerAddress)> {
        service::nodes(self.kind(), &self.address)
    }

    async fn company(&mut self) -> Vec<Message> {
        service::unknown_company(self.kind(), self.is_managed())
    }

    /// A client shows in its open streams, which watch keys or renew leases, and in its calls.
    #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "they are counts")]
    async fn other_clients(&mut self) -> Option<OtherClients> {
        if self.address.is_encrypted() {
            return None;
        }

        let mut started = 0.0;
        let mut handled = 0.0;
        for member in &self.members {
            let page = fetch(&member.address, "/metrics").await.ok()?;
            started += sum(&page, "grpc_server_started_total")?;
            handled += sum(&page, "grpc_server_handled_total")?;
        }
        let connected = (started - handled) as u64;
        Some(OtherClients { connected, activity: Some(started as u64), may_come_and_go: false })
    }

    /// Deletes all keys and compacts the revision history, whose growth would slow later trials.
    async fn refresh(&mut self) -> Result<()> {
        if !self.is_managed() {
            return Ok(());
        }

        let all_keys = DeleteOptions::new().with_all_keys();
        let deleted =
            self.ask(async |client| client.delete("", Some(all_keys.clone())).await).await?;

        let revision = deleted.header().map_or(0, ResponseHeader::revision);
        let compacted = async |client: &mut Client| {
            match client.compact(revision, Some(CompactionOptions::new().with_physical())).await {
                // No writes since the last compaction.
                Err(Error::GRpcStatus(status)) if status.message().contains("compacted") => Ok(()),
                done => done.map(|_| ()),
            }
        };
        self.ask(compacted).await
    }

    async fn count(&mut self, objects: LockObjects<'_>) -> Result<u64> {
        Ok(self.keys(objects).await?.len() as u64)
    }

    async fn delete(&mut self, objects: LockObjects<'_>) -> Result<u64> {
        let options = DeleteOptions::new().with_prefix();
        let mut sum = 0;
        for range in objects.ranges() {
            let deleting =
                async |client: &mut Client| client.delete(&*range, Some(options.clone())).await;
            sum += self.ask(deleting).await?.deleted().unsigned_abs();
        }
        Ok(sum)
    }

    async fn leftovers(
        &mut self,
        objects: LockObjects<'_>,
        patience: Duration,
    ) -> Result<Vec<Leftover>> {
        service::wait_for_expiry(patience, async || self.remaining_keys(objects).await).await
    }

    async fn counters(&mut self) -> Snapshot {
        let mut counters = Snapshot::new();
        for member in &self.members {
            counters.insert(member.name.clone(), member.read_counters().await);
        }
        counters
    }

    async fn silent(&mut self) -> Vec<String> {
        let mut silent = Vec::new();
        for member in &self.members {
            if status(&self.address, member.place).await.is_err_and(|it| !is_denied(&it)) {
                silent.push(member.name.clone());
            }
        }
        silent
    }

    fn place(&self) -> String {
        format!("etcd at {}", self.address.servers())
    }

    fn own_server(&mut self, name: &str) -> Option<&mut dyn OwnServer> {
        let member = self.members.iter_mut().find(|member| member.name == name)?;
        member.process.as_mut().map(|process| process as &mut dyn OwnServer)
    }

    async fn expire_sessions(&self, of: Process, _: &BTreeSet<(u16, u16)>) -> Result<usize> {
        if !self.is_managed() {
            return Ok(0);
        }

        let mut client = self.client.lease_client();
        let mut revoked = 0;
        for lease in answered_by_any(async || client.leases().await).await?.leases() {
            if lease_id::process(lease.id()) == i64::from(of.pid()) {
                answered_by_any(async || client.revoke(lease.id()).await).await?;
                revoked += 1;
            }
        }
        Ok(revoked)
    }

    async fn write_marker(&self, node: &ServerAddress, marker: &str) -> Result<()> {
        Client::connect(members(node), None).await?.put(marker, "", None).await?;
        Ok(())
    }

    async fn has_marker(&self, node: &ServerAddress, marker: &str) -> Result<bool> {
        let local = GetOptions::new().with_serializable();
        Ok(Client::connect(members(node), None).await?.get(marker, Some(local)).await?.count() > 0)
    }

    /// Returns `None` for a member that knows no leader, because it cannot serve requests.
    async fn role(&self, name: &str) -> Option<String> {
        let member = self.members.iter().find(|member| member.name == name)?;
        role(&status(&self.address, member.place).await.ok()?)
    }
}
