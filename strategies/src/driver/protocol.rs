//! The messages of the driver protocol.

use std::time::Duration;

use redis::IntoConnectionInfo as _;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::lock::{AcquireRequest, LeasePolicy, LockError, Mode};
use crate::net::address::{SENTINEL_LOGIN, split_host};
use crate::net::protocol::UnknownScheme;
use crate::net::tls;
use crate::program::Driver;
use crate::strategy::{BackendKind, InstanceSetup, ServerAddress};

pub(super) const VERSION: u32 = 1;

#[derive(Serialize)]
#[serde(tag = "op", rename_all = "kebab-case")]
pub(super) enum Request<'a> {
    Hello,
    Open { client: &'a str, open: &'a Open },
    Acquire { client: &'a str, id: u64, acquire: Acquire<'a> },
    Release { id: u64 },
    Close { client: &'a str },
}

#[derive(Debug, Deserialize)]
#[serde(tag = "result", rename_all = "kebab-case")]
pub(super) enum Reply {
    Hello {
        protocol: u32,
        library: String,
        version: String,
        clock_ms: Option<i64>,
        /// Any value, because a driver may already use this name for something else.
        #[serde(default)]
        digest: Value,
    },
    Opened {
        session_ms: Option<u64>,
    },
    Granted {
        token: Option<u64>,
    },
    Denied,
    Removed(Loss),
    NotHeld(Loss),
    Unverified(Loss),
    Closed,
    Error {
        message: String,
    },
}

/// What the reply to a release says about the loss of its lock.
#[derive(Debug, Deserialize)]
pub(super) struct Loss {
    /// How long before this reply the holder was told that it had lost the lock.
    pub(super) lost_ms: Option<u64>,
}

#[derive(Serialize)]
pub(super) struct Acquire<'a> {
    key: &'a str,
    mode: &'static str,
    permits: u32,
    timeout_ms: u128,
    lease_ms: u128,
    renew: bool,
}

impl<'a> Acquire<'a> {
    pub(super) fn new(request: &'a AcquireRequest, driver: &Driver) -> Self {
        let (mode, permits) = match request.mode {
            Mode::Exclusive => ("exclusive", 1),
            Mode::Shared => ("shared", 1),
            Mode::Permit { of } => ("permit", of.get()),
        };
        Self {
            key: &request.key,
            mode,
            permits,
            timeout_ms: if driver.poll_interval.is_some() { 0 } else { millis(request.patience) },
            lease_ms: millis(driver.whole_lease(request.lease.ttl())),
            renew: matches!(request.lease, LeasePolicy::Renewed(_)),
        }
    }
}

const fn millis(time: Duration) -> u128 {
    time.as_micros().div_ceil(1000)
}

/// The servers and settings with which a driver opens one client of its library.
#[derive(Serialize)]
pub(super) struct Open {
    topology: &'static str,
    pub(super) servers: Vec<Server>,
    path: String,
    sentinel_username: Option<String>,
    pub(super) sentinel_password: Option<String>,
    workers: u32,
    session_ms: u128,
    options: Value,
}

#[derive(Serialize)]
pub(super) struct Server {
    host: String,
    port: u16,
    username: Option<String>,
    pub(super) password: Option<String>,
    database: i64,
    tls: bool,
}

impl Open {
    pub(super) fn new(
        setup: &InstanceSetup,
        session: Duration,
        options: Value,
    ) -> Result<Self, LockError> {
        let endpoints = &setup.endpoints;
        let addresses: Vec<_> = endpoints
            .redis
            .iter()
            .chain(&endpoints.redis_quorum)
            .chain(endpoints.services.values())
            .collect();

        let first = addresses.first().ok_or(LockError::Unsupported("no address is configured"))?;
        if addresses.iter().copied().any(has_unsupported_transport) {
            return Err(LockError::Unsupported(
                "a driver takes neither a Unix socket nor `tls` settings or #insecure; use a TCP address and the library's own trust store",
            ));
        }

        let protocol =
            first.protocol().map_err(|_| LockError::Unsupported(UnknownScheme::MESSAGE))?;
        let is_quorum = endpoints.redis_quorum.len() > 1;
        let topology = if is_quorum { BackendKind::RedisQuorum.name() } else { protocol.topology };
        let servers = addresses
            .iter()
            .flat_map(|address| address.hosts().map(move |host| Server::new(address, host)))
            .collect();

        Ok(Self {
            topology,
            servers,
            path: first.path().to_owned(),
            sentinel_username: first.option(SENTINEL_LOGIN[0]),
            sentinel_password: first.option(SENTINEL_LOGIN[1]),
            workers: setup.workers,
            session_ms: millis(session),
            options,
        })
    }
}

/// Whether `address` has a Unix socket or TLS settings, which `Server` cannot pass to a driver.
fn has_unsupported_transport(address: &ServerAddress) -> bool {
    address.socket().is_some()
        || address.is_insecure()
        || tls::OPTIONS.iter().any(|(_, name)| address.option(name).is_some())
}

impl Server {
    fn new(address: &ServerAddress, host: &str) -> Self {
        let (host, port) = split_host(host);
        let (username, password) = address.login();
        let database =
            address.reveal().into_connection_info().map_or(0, |info| info.redis_settings().db());
        Self {
            host: host.to_owned(),
            port: port.unwrap_or_else(|| address.default_port()),
            username,
            password,
            database,
            tls: address.is_encrypted(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::net::protocol::PROTOCOLS;
    use crate::strategy::Endpoints;

    fn open(endpoints: Endpoints) -> Result<Open, LockError> {
        let setup = InstanceSetup { endpoints, identity: "a".into(), workers: 1, seed: 0 };
        Open::new(&setup, Duration::ZERO, Value::Null)
    }

    #[test]
    fn driver_gets_the_topology_and_port_of_the_protocol() {
        let at = |scheme| Endpoints::of_service(BackendKind::Etcd, format!("{scheme}://host"));
        for protocol in PROTOCOLS {
            let open = open(at(protocol.scheme())).unwrap();
            assert_eq!(open.topology, protocol.topology);
            assert_eq!(open.servers[0].port, protocol.default_port);
        }
        assert!(matches!(open(at("other")), Err(LockError::Unsupported(UnknownScheme::MESSAGE))));
        let redis_quorum = ["redis://a", "redis://b"].map(ServerAddress::new).into();
        let quorum = open(Endpoints { redis_quorum, ..Endpoints::default() });
        assert_eq!(quorum.unwrap().topology, "redis-quorum");
    }
}
