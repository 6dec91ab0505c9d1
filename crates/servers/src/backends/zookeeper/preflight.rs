//! Preflight checks for ZooKeeper: connectivity, permissions and ensemble identity.

use std::time::Duration;

use anyhow::Error;
use strategies::net::diagnosis;
use strategies::net::protocol::ZOOKEEPER;
use strategies::strategy::{BackendKind, ServerAddress};
use strategies::zookeeper::connection::is_encrypted;
use system::failure::Failure;
use text::message::{message, text};
use tokio::time::{Instant, sleep};
use zookeeper_client::{Acls, Client, CreateMode, Error as ZooKeeperError};

use crate::backends::own_server::STARTUP;
use crate::backends::refusal::{Expected, Refusal};
use crate::backends::server_info::ServerInfo;
use crate::backends::service::{check_each, mark_managed, unchecked};
use crate::backends::zookeeper::ensemble::{ZooKeeperEnsemble, ZooKeeperServer, connect};
use crate::backends::zookeeper::four_letter_words::{Srvr, ask, reach};
use crate::backends::zookeeper::managed::{ManagedServer, settings};

/// Checks the managed ensemble of `servers`, which were all ready after `ready_ms`.
pub(crate) async fn check_ours(
    servers: Vec<ManagedServer>,
    ready_ms: Option<u64>,
) -> Result<ZooKeeperEnsemble, Failure> {
    let hosts: Vec<&str> = servers.iter().map(|server| server.address.as_str()).collect();
    let address = ServerAddress::new(format!("zookeeper://{}", hosts.join(",")));
    let is_ensemble = servers.len() > 1;
    let mut checked = Vec::new();
    for (number, server) in (1..).zip(servers) {
        let (mut found, _) = check_server(&address, number, &server.address).await?;
        mark_managed(&mut found.info, settings(), ready_ms);
        found.info.record_timers(&server.timers, is_ensemble);
        found.process = Some(server);
        checked.push(found);
    }

    let client = first_session(&address).await.map_err(Failure::environment)?;
    Ok(ZooKeeperEnsemble::new(address, checked, client))
}

/// Waits for a session with a new ensemble. On a busy host, that may lose its first leader and elect another.
async fn first_session(address: &ServerAddress) -> Result<Client, Error> {
    let deadline = Instant::now() + STARTUP;
    loop {
        match connect(address).await {
            Err(_) if Instant::now() < deadline => sleep(Duration::from_millis(100)).await,
            ended => return ended,
        }
    }
}

/// Checks the external ensemble at `address` by creating and deleting the node `probe`.
pub(crate) async fn check(
    address: ServerAddress,
    probe: &str,
) -> Result<ZooKeeperEnsemble, Failure> {
    let check = async |index, host: &str| check_server(&address, index + 1, host).await;
    let (found, refusals) = check_each(&address, check).await?;
    let (mut servers, replies): (Vec<_>, Vec<_>) = found.into_iter().unzip();
    if let Some(what) = without_quorum(&replies) {
        return Err(refuse(&address, what));
    }

    for server in &mut servers {
        server.info.address = Some(server.address.clone());
    }
    let first = &mut servers[0];
    first.info.warnings.extend(unchecked(BackendKind::ZooKeeper, &refusals));

    let client = match connect(&address).await {
        Ok(client) => client,
        Err(error) => {
            let why = diagnose_session_error(&address, &first.address, &error).await;
            return Err(refuse(&address, why));
        }
    };
    check_write_access(&client, probe)
        .await
        .map_err(|error| refuse(&address, diagnose_write_error(&error)))?;
    Ok(ZooKeeperEnsemble::new(address, servers, client))
}

/// The reason, if any, why servers with these `srvr` replies cannot serve locks.
fn without_quorum(replies: &[Srvr]) -> Option<&'static str> {
    let only_reads = |srvr: &Srvr| matches!(srvr, Srvr::Serves { mode, .. } if mode == "read-only");
    if replies.iter().all(|srvr| *srvr == Srvr::Waits) {
        Some("not serving requests: there is no quorum; start more servers")
    } else if replies.iter().all(|srvr| *srvr == Srvr::Waits || only_reads(srvr)) {
        Some("writes are rejected: there is no quorum; start more servers")
    } else {
        None
    }
}

/// Checks one server of `ensemble`, and returns it with its `srvr` reply.
async fn check_server(
    ensemble: &ServerAddress,
    number: usize,
    host: &str,
) -> Result<(ZooKeeperServer, Srvr), Failure> {
    let name = format!("zookeeper-{number}");
    let address = with_port(host);

    tracing::debug!(server = %name, %address, "preflight: reading the status");
    let status = match read_status(ensemble, &address).await {
        Ok(status) => status,
        Err(why) => {
            let tls = diagnosis::probe(&ensemble.at(ensemble.scheme(), host)).await;
            return Err(tls.map_or(why, Refusal::from).at(&name, &address));
        }
    };

    let mut info = ServerInfo { product: Some("zookeeper".to_owned()), ..ServerInfo::default() };
    match &status {
        Srvr::Serves { version, mode } => {
            info.version = Some(version.clone());
            info.role = Some(mode.clone());
        }
        Srvr::Waits => {}
        Srvr::Withheld => info.warnings.push(message!("zookeeper-no-srvr", name)),
    }
    Ok((ZooKeeperServer { name, address, process: None, info }, status))
}

/// Sends `srvr` to the server of `ensemble` at `address`. With TLS, only checks that the server
/// accepts a connection, because four-letter words work only without TLS.
async fn read_status(ensemble: &ServerAddress, address: &str) -> Result<Srvr, Refusal> {
    let expected = expected(ensemble);
    let explain = |error: Error| match error.downcast_ref() {
        Some(io) => expected.io(io),
        None => expected.silent(),
    };

    if is_encrypted(ensemble) {
        reach(address).await.map_err(explain)?;
        return Ok(Srvr::Withheld);
    }

    let answer = ask(address, "srvr").await.map_err(explain)?;
    if answer.is_empty() {
        return Err(expected.closed());
    }
    Srvr::read(&answer).map_err(|_| NOT_ZOOKEEPER.into())
}

const NOT_ZOOKEEPER: &str =
    "not a ZooKeeper server; correct the address (use zookeepers:// only for TLS)";

fn expected(address: &ServerAddress) -> Expected {
    Expected { product: "ZooKeeper", limit: "maxClientCnxns", encrypted: is_encrypted(address) }
}

/// Appends ZooKeeper's default port if `host` has none.
fn with_port(host: &str) -> String {
    match host.rsplit_once(':') {
        Some((_, port)) if !port.ends_with(']') => host.to_owned(),
        _ => format!("{host}:{}", ZOOKEEPER.default_port),
    }
}

fn refuse(address: &ServerAddress, why: impl Into<Refusal>) -> Failure {
    why.into().at("zookeeper", address.servers())
}

/// Explains why no session could be opened. The client library hides transport errors, so this
/// connects to `server` again to find them.
async fn diagnose_session_error(address: &ServerAddress, server: &str, error: &Error) -> Refusal {
    let server = address.at(address.scheme(), server);
    match error.downcast_ref::<ZooKeeperError>() {
        Some(ZooKeeperError::AuthFailed) => Refusal::login(text!("server-wrong-password")),
        Some(ZooKeeperError::NoNode) => text!("zookeeper-no-chroot").into(),
        _ if diagnosis::closes_at_once(&server).await => expected(address).closed(),
        _ if is_encrypted(address) => diagnosis::probe(&server)
            .await
            .unwrap_or_else(|| text!("zookeeper-check-quorum-and-tls", why = format!("{error:#}")))
            .into(),
        _ => text!("zookeeper-check-quorum", why = format!("{error:#}")).into(),
    }
}

/// Creates and deletes a node.
async fn check_write_access(client: &Client, probe: &str) -> Result<(), ZooKeeperError> {
    let path = format!("/{probe}");
    tracing::debug!(node = path, "preflight: checking write access");
    let options = CreateMode::Ephemeral.with_acls(Acls::anyone_all());
    match client.create(&path, b"", &options).await {
        // A killed run may have left the node behind.
        Ok(_) | Err(ZooKeeperError::NodeExists) => client.delete(&path, None).await,
        Err(error) => Err(error),
    }
}

fn diagnose_write_error(error: &ZooKeeperError) -> Refusal {
    match error {
        // Digest authentication accepts any password, so a wrong one shows only here.
        ZooKeeperError::NoAuth => Refusal::login(text!("zookeeper-create-denied")),
        ZooKeeperError::NoNode => text!("zookeeper-no-chroot").into(),
        error => text!("zookeeper-write-failed", error).into(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_writable_server_implies_a_quorum() {
        let serves = |mode: &str| Srvr::Serves { version: "3.8.0".into(), mode: mode.into() };
        let why = |said: &[Srvr]| without_quorum(said).unwrap_or_default();
        assert!(why(&[Srvr::Waits, Srvr::Waits]).contains("not serving requests"));
        assert!(why(&[Srvr::Waits, serves("read-only")]).contains("writes are rejected"));
        assert_eq!(why(&[Srvr::Waits, serves("follower")]), "");
        assert_eq!(why(&[Srvr::Withheld]), "");
    }
}
