//! The messages of the driver protocol.

use std::time::Duration;

use redis::IntoConnectionInfo as _;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::lock::{AcquireRequest, LeasePolicy, LockError, Mode};
use crate::strategy::{InstanceSetup, ServerAddress};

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
    Hello { protocol: u32, library: String, version: String },
    Opened { session_ms: Option<u64> },
    Granted { token: Option<u64> },
    Denied,
    Removed,
    NotHeld,
    Unverified,
    Closed,
    Error { message: String },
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

impl<'a> From<&'a AcquireRequest> for Acquire<'a> {
    fn from(request: &'a AcquireRequest) -> Self {
        let (mode, permits) = match request.mode {
            Mode::Exclusive => ("exclusive", 1),
            Mode::Shared => ("shared", 1),
            Mode::Permit { of } => ("permit", of.get()),
        };
        Self {
            key: &request.key,
            mode,
            permits,
            timeout_ms: millis(request.patience),
            lease_ms: millis(request.lease.ttl()),
            renew: matches!(request.lease, LeasePolicy::Renewed(_)),
        }
    }
}

const fn millis(time: Duration) -> u128 {
    time.as_micros().div_ceil(1000)
}

#[derive(Serialize)]
pub(super) struct Open {
    topology: &'static str,
    pub(super) servers: Vec<Server>,
    path: String,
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
        let topologies = [
            ("redis-sentinel", 26379),
            ("redis-replicated", 6379),
            ("redis-cluster", 6379),
            ("zookeeper", 2181),
            ("etcd", 2379),
            ("postgres", 5432),
        ];
        let plain = if addresses.len() > 1 { "redis-quorum" } else { "redis" };
        let (topology, port) = topologies
            .into_iter()
            .find(|(name, _)| first.scheme().starts_with(name))
            .unwrap_or((plain, 6379));
        Ok(Self {
            topology,
            servers: addresses
                .iter()
                .flat_map(|address| {
                    address.hosts().map(move |host| Server::new(address, host, port))
                })
                .collect(),
            path: first.servers().split_once('/').unwrap_or_default().1.to_owned(),
            workers: setup.workers,
            session_ms: millis(session),
            options,
        })
    }
}

impl Server {
    fn new(address: &ServerAddress, host: &str, default_port: u16) -> Self {
        let (host, port) = host
            .rsplit_once(':')
            .and_then(|(host, port)| Some((host, port.parse().ok()?)))
            .unwrap_or((host, default_port));
        let (username, password) = address.login();
        let database =
            address.reveal().into_connection_info().map_or(0, |info| info.redis_settings().db());
        Self {
            host: host.trim_matches(['[', ']']).to_owned(),
            port,
            username,
            password,
            database,
            tls: address.is_encrypted(),
        }
    }
}
