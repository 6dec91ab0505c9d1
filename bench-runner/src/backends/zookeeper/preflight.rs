//! Preflight checks for ZooKeeper: connectivity, permissions and ensemble identity.

use anyhow::Error;
use results::text::message::text;
use strategies::net::diagnosis;
use strategies::net::protocol::ZOOKEEPER;
use strategies::strategy::{BackendKind, ServerAddress};
use strategies::zookeeper::connection::is_encrypted;
use zookeeper_client::{Acls, Client, CreateMode, Error as ZooKeeperError};

use crate::backends::refusal::{Expected, Refusal};
use crate::backends::server_info::ServerInfo;
use crate::backends::service::{check_each, mark_managed, unchecked};
use crate::backends::zookeeper::ensemble::{ZooKeeperEnsemble, ZooKeeperServer, connect};
use crate::backends::zookeeper::four_letter_words::{Srvr, ask, reach};
use crate::backends::zookeeper::managed::{ManagedServer, settings};
use crate::failure::Failure;

/// Checks the managed ensemble of `servers`, which were all ready after `ready_ms`.
pub async fn check_ours(
    servers: Vec<ManagedServer>,
    ready_ms: Option<u64>,
) -> Result<ZooKeeperEnsemble, Failure> {
    let hosts: Vec<&str> = servers.iter().map(|server| server.address.as_str()).collect();
    let address = ServerAddress::new(format!("zookeeper://{}", hosts.join(",")));
    let mut checked = Vec::new();
    for (number, server) in (1..).zip(servers) {
        let (mut found, _) = check_server(&address, (number, &server.address)).await?;
        mark_managed(&mut found.info, settings(), server.tuning, ready_ms);
        found.process = Some(server);
        checked.push(found);
    }
    let client = connect(&address).await.map_err(Failure::environment)?;
    Ok(ZooKeeperEnsemble::new(address, checked, client))
}

/// Checks the external ensemble at `address` by creating and deleting the node `probe`.
pub async fn check(address: ServerAddress, probe: &str) -> Result<ZooKeeperEnsemble, Failure> {
    let check = async |index, host: &str| check_server(&address, (index + 1, host)).await;
    let (found, refusals) = check_each(&address, check).await?;
    let (mut servers, said): (Vec<_>, Vec<_>) = found.into_iter().unzip();
    if let Some(what) = without_quorum(&said) {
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
            return Err(refuse(
                &address,
                diagnose_session_error(&address, &first.address, &error).await,
            ));
        }
    };
    check_write_access(&client, probe)
        .await
        .map_err(|error| refuse(&address, diagnose_write_error(&error)))?;
    Ok(ZooKeeperEnsemble::new(address, servers, client))
}

/// The reason, if any, why servers with these `srvr` replies cannot serve locks.
fn without_quorum(said: &[Srvr]) -> Option<&'static str> {
    let only_reads = |srvr: &Srvr| matches!(srvr, Srvr::Serves { mode, .. } if mode == "read-only");
    if said.iter().all(|srvr| *srvr == Srvr::Waits) {
        return Some("not serving requests: there is no quorum; start more servers");
    }
    said.iter()
        .all(|srvr| *srvr == Srvr::Waits || only_reads(srvr))
        .then_some("writes are rejected: there is no quorum; start more servers")
}

/// Checks one server of `ensemble`, and returns it with its `srvr` reply.
async fn check_server(
    ensemble: &ServerAddress,
    (number, host): (usize, &str),
) -> Result<(ZooKeeperServer, Srvr), Failure> {
    let name = format!("zookeeper-{number}");
    let address = with_port(host);
    let expected = expected(ensemble);
    let fail = |why: Refusal| why.at(&name, &address);
    tracing::debug!(server = %name, %address, "preflight: reading the status");
    let said = if is_encrypted(ensemble) {
        // Four-letter words work only without TLS.
        reach(&address).await.map(|()| Ok(Srvr::Withheld))
    } else {
        ask(&address, "srvr").await.map(|answer| match &*answer {
            "" => Err(expected.closed()),
            answer => Srvr::read(answer).map_err(|_| NOT_ZOOKEEPER.into()),
        })
    };
    let said = said.unwrap_or_else(|error| {
        Err(error.downcast_ref().map_or_else(|| expected.silent(), |io| expected.io(io)))
    });
    let said = match said {
        Ok(said) => said,
        Err(why) => {
            let tls = diagnosis::probe(&ensemble.at(ensemble.scheme(), host)).await;
            return Err(fail(tls.map_or(why, Refusal::from)));
        }
    };
    let mut info = ServerInfo { product: Some("zookeeper".to_owned()), ..ServerInfo::default() };
    match &said {
        Srvr::Serves { version, mode } => {
            (info.version, info.role) = (Some(version.clone()), Some(mode.clone()));
        }
        Srvr::Waits => {}
        Srvr::Withheld => info.warnings.push(text!("zookeeper-no-srvr", name)),
    }
    Ok((ZooKeeperServer { name, address, process: None, info }, said))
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
