//! Looks at a cluster of etcd before anything is measured on it: can we reach it, may we use it, is it one?

use anyhow::{Error, Result, anyhow};
use etcd_client::{Client, Compare, CompareOp, Txn, TxnOp};
use strategies::etcd::connection::{connect, members};
use strategies::etcd::errors::is_auth_failure;
use strategies::net::diagnosis;
use strategies::strategy::ServerAddress;
use tokio::net::TcpStream;
use tokio::time::timeout;

use crate::backends::etcd::cluster::{
    EtcdCluster, EtcdMember, PATIENCE, answered_by_any, role, status,
};
use crate::backends::etcd::managed::{ManagedMember, settings};
use crate::backends::server_info::ServerInfo;
use crate::failure::Failure;

/// Looks at the cluster of ours that `started` is, whose members all served `ready_ms` after their start.
pub async fn check_ours(
    started: Vec<ManagedMember>,
    ready_ms: Option<u64>,
) -> Result<EtcdCluster, Failure> {
    let places: Vec<&str> = started.iter().map(|member| member.address.as_str()).collect();
    let address = ServerAddress::new(format!("etcd://{}", places.join(",")));
    let mut looked_at = Vec::new();
    for (place, member) in started.into_iter().enumerate() {
        let mut found = look_at(&address, place).await?;
        found.process = Some(member);
        found.info.managed = true;
        found.info.same_host = true;
        found.info.settings = settings();
        found
            .info
            .settings
            .extend(found.process.as_ref().and_then(|it| it.tuning).map(str::to_owned));
        found.info.ready_ms = ready_ms;
        looked_at.push(found);
    }
    let connected = answered_by_any(async || connect(&address, PATIENCE).await).await;
    let client = connected.map_err(Failure::environment)?;
    Ok(EtcdCluster::new(address, looked_at, client))
}

/// Looks at somebody's cluster at `address`; the permission to write `probe` is checked there.
pub async fn check(address: ServerAddress, probe: &str) -> Result<EtcdCluster, Failure> {
    let mut found = Vec::new();
    let mut refusals = Vec::new();
    for place in 0..address.hosts().count() {
        match look_at(&address, place).await {
            Ok(mut member) => {
                member.info.address = Some(member.address.clone());
                found.push(member);
            }
            Err(refusal) => refusals.push(refusal),
        }
    }
    // Some of a cluster may be down, not all.
    let Some(first) = found.first_mut() else { return Err(refusals.remove(0)) };
    first.info.warnings.push(SYNCS.to_owned());
    first.info.warnings.extend(refusals.iter().map(|why| format!("could not check {why}")));
    let leaderless =
        found.iter().all(|member| member.info.role.is_none() && member.info.version.is_some());
    if leaderless || found.len() <= refusals.len() {
        let what = "no quorum: too few members respond; start more members";
        return Err(refuse(&address, what));
    }
    let connected = answered_by_any(async || connect(&address, PATIENCE).await).await;
    let mut client = connected.map_err(|error| refuse(&address, &in_words(&error)))?;
    try_out(&mut client, probe).await.map_err(|error| refuse(&address, &in_words(&error)))?;
    Ok(EtcdCluster::new(address, found, client))
}

const SYNCS: &str = "etcd: could not check whether members fsync each write before replying";

/// Member `place` (from 0) of those in `address`.
async fn look_at(address: &ServerAddress, place: usize) -> Result<EtcdMember, Failure> {
    let name = format!("etcd-{}", place + 1);
    let url = members(address).swap_remove(place);
    let host = url.split_once("://").map_or(url.as_str(), |(_, host)| host).to_owned();
    let fail = |what: &str| Failure::environment(anyhow!("{name} at {host}: {what}"));
    match timeout(PATIENCE, TcpStream::connect(&host)).await {
        Ok(Ok(_)) => {}
        Ok(Err(error)) if error.kind() == std::io::ErrorKind::ConnectionRefused => {
            return Err(fail("connection refused; start the server, or correct its address"));
        }
        Ok(Err(error)) => {
            return Err(fail(&format!("cannot connect: {error}; correct its address")));
        }
        Err(_) => return Err(fail(SILENT)),
    }
    let status = match status(address, place).await {
        Ok(status) => Some(status),
        // Some versions answer only root. Wrong credentials are reported by the write that follows.
        Err(error) if is_auth_failure(&error.to_string()) => None,
        Err(error) => {
            let tls = diagnosis::probe(&address.at(address.scheme(), &host)).await;
            return Err(fail(tls.as_deref().unwrap_or_else(|| {
                if error.to_string().starts_with("no answer") { SILENT } else { NO_ETCD }
            })));
        }
    };
    let info = ServerInfo {
        product: Some("etcd".to_owned()),
        version: status.as_ref().map(|it| it.version().to_owned()),
        role: status.as_ref().and_then(role),
        ..ServerInfo::default()
    };
    Ok(EtcdMember { name, place, address: host, process: None, info })
}

const SILENT: &str = "no answer within 5 s; check that etcd is listening and no firewall blocks it";

const NO_ETCD: &str =
    "the server does not speak the etcd protocol; correct the address (use etcds:// only for TLS)";

fn refuse(address: &ServerAddress, what: &str) -> Failure {
    Failure::environment(anyhow!("etcd at {}: {what}", address.servers()))
}

/// Commits a transaction that needs the permission and the space to write a key, but never does.
async fn try_out(client: &mut Client, probe: &str) -> Result<()> {
    let never = Txn::new()
        .when([Compare::version(probe, CompareOp::Less, 0)])
        .and_then([TxnOp::put(probe, "", None)])
        .or_else([TxnOp::delete(probe, None)]);
    answered_by_any(async || client.txn(never.clone()).await).await.map(|_| ())
}

/// What a cluster refused with: cause and remedy.
fn in_words(error: &Error) -> String {
    let said = format!("{error:#}");
    let known = [
        (
            "user name is empty",
            "authentication required; add credentials to the address: etcd://user:${PASSWORD}@host:2379",
        ),
        ("authentication failed", "wrong user or password; correct them in the address"),
        (
            "authentication is not enabled",
            "authentication is disabled; remove the user and password from the address",
        ),
        (
            "permission denied",
            "the user has no write permission; `lockbench plan --acl SCENARIO` prints the required permissions",
        ),
        (
            "space exceeded",
            "writes are rejected: the database is full; compact and defragment it, then disarm the alarm",
        ),
        (
            "learner",
            "the member is a learner and does not serve clients; use the addresses of voting members",
        ),
        ("no answer within", "a write timed out; check that the cluster has a quorum"),
    ];
    let known = known.iter().find(|(sign, _)| said.contains(sign));
    known.map_or_else(
        || format!("a key could not be written and deleted: {said}"),
        |(_, words)| (*words).to_owned(),
    )
}
