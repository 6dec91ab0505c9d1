//! How the servers of a run come to be there: ours are started, somebody's are looked at, and all pass the preflight.

use std::collections::BTreeMap;
use std::path::Path;

use anyhow::anyhow;
use clock_shim::Shim;
use strategies::clock::Moment;
use strategies::strategy::BackendKind;

use crate::backends::backend::Backend;
use crate::backends::catalog;
use crate::backends::redis::managed::{self as managed_redis, ManagedRedis};
use crate::backends::redis::permissions::Permissions;
use crate::backends::redis::preflight::{self, Candidate};
use crate::backends::redis::preflight_names;
use crate::backends::redis::server::RedisServer;
use crate::backends::server_info::millis_since;
use crate::backends::service::Order;
use crate::failure::Failure;
use crate::os::wall_clock::WallClock;
use crate::plan::{Plan, Promotion, RedisBackend, ServiceBackend, server_name};
use crate::supervisor::client::SupervisorLink;

/// How a testbed is begun.
#[derive(Debug, Clone, Copy)]
pub struct Setup<'a> {
    /// What will run on it.
    pub plan: &'a Plan,
    /// The binary `lockbench`, for the supervisor.
    pub program: &'a Path,
    /// Where logs of servers go.
    pub logs: &'a Path,
    /// Prefix of every key of the run.
    pub prefix: &'a str,
    /// Connections that each server must take.
    pub connections: u64,
}

/// What a server is for, and what the run sends to it.
pub struct Needs {
    kind: BackendKind,
    name: String,
    commands: Vec<&'static str>,
    cluster: Option<Promotion>,
}

impl Needs {
    /// A server on which locks live.
    pub fn of_locks(plan: &Plan, kind: BackendKind, name: String) -> Self {
        Self { kind, name, commands: Permissions::on_locks(plan, kind).commands, cluster: None }
    }

    /// A node of a Cluster that is not there yet: no command with a key can be tried on it.
    pub const fn of_node(name: String, promotion: Promotion) -> Self {
        let kind = BackendKind::RedisCluster;
        Self { kind, name, commands: Vec::new(), cluster: Some(promotion) }
    }

    /// The witness.
    pub fn of_witness(plan: &Plan) -> Self {
        let commands = Permissions::on_witness(plan).commands;
        let (kind, name) = (BackendKind::Witness, "witness".to_owned());
        Self { kind, name, commands, cluster: None }
    }
}

impl Setup<'_> {
    /// A clock for each Redis server under test that may be ours; none without a `shim`.
    pub(crate) fn clocks(
        &self,
        shim: Option<&Shim>,
    ) -> Result<BTreeMap<String, WallClock>, Failure> {
        let mut clocks = BTreeMap::new();
        let Some(shim) = shim else { return Ok(clocks) };
        for kind in [BackendKind::Redis, BackendKind::RedisQuorum] {
            for number in 1..=self.plan.backends.redis_servers(kind).len() {
                let name = server_name(kind, number);
                clocks.insert(name.clone(), WallClock::new(shim, &name)?);
            }
        }
        Ok(clocks)
    }

    /// The nodes of a quorum, in their order.
    pub(crate) async fn nodes(
        &self,
        link: &mut SupervisorLink,
        nodes: &[RedisBackend],
        (ours, clocks): (&mut BTreeMap<String, ManagedRedis>, &BTreeMap<String, WallClock>),
    ) -> Result<Vec<RedisServer>, Failure> {
        let mut servers = Vec::new();
        for (number, backend) in (1..).zip(nodes) {
            let name = server_name(BackendKind::RedisQuorum, number);
            let needs = Needs::of_locks(self.plan, BackendKind::RedisQuorum, name.clone());
            let (server, managed) = self.server(link, backend, needs, clocks.get(&name)).await?;
            ours.extend(managed.map(|managed| (name, managed)));
            servers.push(server);
        }
        Ok(servers)
    }

    /// Servers that are no Redis.
    pub(crate) async fn others(
        &self,
        link: &mut SupervisorLink,
        pids: &mut BTreeMap<String, u32>,
    ) -> Result<Vec<Box<dyn Backend>>, Failure> {
        let mut others: Vec<Box<dyn Backend>> = Vec::new();
        for (kind, backend) in &self.plan.backends.services {
            let missing = || Failure::usage(anyhow!("{} is not in this build", kind.name()));
            let service = catalog::find(*kind).ok_or_else(missing)?.service;
            others.push(match backend {
                ServiceBackend::Managed { nodes } => {
                    let (connections, logs) = (self.connections, self.logs);
                    let order = Order { link: &mut *link, servers: *nodes, connections, logs };
                    let started = service.start(order).await?;
                    pids.extend(started.pids);
                    started.backend
                }
                ServiceBackend::Address { address, .. } => {
                    service.look_at(address, &format!("{}:preflight", self.prefix)).await?
                }
            });
        }
        Ok(others)
    }

    /// One Redis server, and how it was started if it is ours.
    pub(crate) async fn server(
        &self,
        link: &mut SupervisorLink,
        backend: &RedisBackend,
        needs: Needs,
        clock: Option<&WallClock>,
    ) -> Result<(RedisServer, Option<ManagedRedis>), Failure> {
        let Needs { kind, name, commands, cluster } = needs;
        let began = Moment::now();
        let (address, managed) = match backend {
            RedisBackend::Managed { persistence } => {
                let log = self.logs.join(format!("{name}.log"));
                let order = managed_redis::Order {
                    name: &name,
                    persistence: *persistence,
                    clients: self.connections,
                    log: &log,
                    clock,
                    cluster,
                };
                let managed = managed_redis::start(link, order).await?;
                (managed.address.clone(), Some(managed))
            }
            RedisBackend::Address { address, .. } => (address.clone(), None),
        };
        let ready_ms = managed.as_ref().and_then(|_| millis_since(began));
        let probe_key = format!("{}:preflight", self.prefix);
        let candidate = Candidate {
            name: &name,
            address: &address,
            probe_key: &probe_key,
            commands: &commands,
        };
        let (connection, mut info) = preflight::check(candidate).await?;
        info.managed = managed.is_some();
        info.ready_ms = ready_ms;
        info.same_host = info.managed || on_loopback(&address.to_string());
        if info.managed {
            // Chosen by the scenario, and stored with it: no surprise to warn of.
            info.warnings.clear();
        } else {
            info.address = Some(address.to_string());
        }
        let mut server = RedisServer::new((kind, name), address, info, connection);
        if managed.is_none() {
            preflight_names::check(&mut server, self.plan, &probe_key).await?;
        }
        Ok((server, managed))
    }
}

/// Makes sure that the `witness` is none of the servers `under_test`. Their addresses may differ all the same: only the server
/// itself can tell.
pub(crate) fn keep_apart<'s>(
    witness: &RedisServer,
    mut under_test: impl Iterator<Item = &'s RedisServer>,
) -> Result<(), Failure> {
    let Some(same) = under_test.find(|server| server.info.is_same(&witness.info)) else {
        return Ok(());
    };
    Err(Failure::environment(anyhow!(
        "{} and {} are the same server: a witness that is loaded and broken with the lock proves nothing; name another server, or leave it out to have one started",
        witness.place(),
        same.place()
    )))
}

fn on_loopback(shown: &str) -> bool {
    let host = shown.split_once("://").map_or(shown, |(_, rest)| rest);
    ["127.", "localhost", "[::1]"].iter().any(|local| host.starts_with(local))
}
