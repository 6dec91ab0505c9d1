//! Clusters of etcd of our own: found, configured without anything implicit, started, waited for.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Result, anyhow, bail};
use async_trait::async_trait;
use strategies::clock::Moment;
use tokio::time::sleep;

use crate::backends::etcd::metrics::fetch;
use crate::backends::own_server::OwnServer;
use crate::backends::service::Order;
use crate::failure::Failure;
use crate::os::port::free_port;
use crate::os::program;
use crate::supervisor::client::SupervisorLink;
use crate::supervisor::protocol::ServerCommand;

/// How long a cluster may take until every member of it serves.
const READY_WITHIN: Duration = Duration::from_secs(30);

/// What to type where it is not there.
pub const REMEDY: &str = "install it: `apt-get install etcd-server` (Debian, Ubuntu), or unpack a release of etcd and put its `etcd` on PATH";

/// What every member is told besides its name and its ports. A lease is never shorter than one and a half elections: so
/// that sessions can be as short as etcd counts, one second, a leader is thought dead a little earlier than usual.
const SETTINGS: [(&str, &str); 4] = [
    ("--heartbeat-interval", "50"),
    ("--election-timeout", "600"),
    ("--logger", "zap"),
    ("--log-outputs", "stderr"),
];

/// A member of a cluster.
#[derive(Debug, Clone)]
pub struct ManagedMember {
    /// Its process.
    pub pid: u32,
    /// Where clients connect: `127.0.0.1:40001`.
    pub address: String,
    /// How it was started.
    command: ServerCommand,
}

#[async_trait(?Send)]
impl OwnServer for ManagedMember {
    fn pid(&self) -> u32 {
        self.pid
    }

    async fn launch(&mut self, link: &mut SupervisorLink) -> Result<()> {
        self.pid = link.start_server(self.command.clone()).await?;
        Ok(())
    }

    async fn serves(&self) -> bool {
        is_healthy(&self.address).await.unwrap_or_default()
    }
}

/// Whether a member can decide something together with others. Gives up soon.
async fn is_healthy(address: &str) -> Result<bool> {
    Ok(fetch(address, "/health").await?.contains("\"true\""))
}

/// The ports of one member, all on loopback.
struct Ports {
    clients: u16,
    peers: u16,
}

/// The program with which members are started.
pub fn find() -> Result<PathBuf, Failure> {
    let missing = || Failure::environment(anyhow!("etcd is not on PATH; {REMEDY}"));
    program::find(&["etcd"]).ok_or_else(missing)
}

/// How its members are set up, for the result. None of them can be told not to sync its log.
pub fn settings() -> Vec<String> {
    let told = SETTINGS[..2].iter().map(|(name, value)| format!("{name}={value}"));
    std::iter::once("wal fsync=always".to_owned()).chain(told).collect()
}

/// Starts a cluster on free loopback ports and waits until every member of it serves.
pub async fn start(order: Order<'_>) -> Result<Vec<ManagedMember>, Failure> {
    let program = find()?;
    launch(order, program).await.map_err(Failure::environment)
}

async fn launch(order: Order<'_>, program: PathBuf) -> Result<Vec<ManagedMember>> {
    let Order { link, servers, logs, .. } = order;
    let free = |_| anyhow::Ok(Ports { clients: free_port()?, peers: free_port()? });
    let ports: Vec<Ports> = (0..servers).map(free).collect::<Result<_>>()?;
    let cluster: Vec<String> =
        (1..).zip(&ports).map(|(number, own)| format!("{number}={}", url(own.peers))).collect();
    let mut members = Vec::new();
    for (number, own) in (1..).zip(&ports) {
        let name = format!("etcd-{number}");
        let command = ServerCommand {
            environment: BTreeMap::new(),
            program: program.clone(),
            arguments: arguments(number, own, &cluster.join(",")),
            log: logs.join(format!("{name}.log")),
            folder: name,
        };
        let pid = link.start_server(command.clone()).await?;
        let address = format!("127.0.0.1:{}", own.clients);
        members.push(ManagedMember { pid, address, command });
    }
    let give_up = Moment::now() + READY_WITHIN;
    for member in &members {
        wait_until_ready(link, member, give_up).await?;
    }
    Ok(members)
}

fn url(port: u16) -> String {
    format!("http://127.0.0.1:{port}")
}

fn arguments(number: usize, own: &Ports, cluster: &str) -> Vec<String> {
    let (clients, peers) = (url(own.clients), url(own.peers));
    let own = [
        ("--name", number.to_string()),
        ("--data-dir", "data".to_owned()),
        ("--listen-client-urls", clients.clone()),
        ("--advertise-client-urls", clients),
        ("--listen-peer-urls", peers.clone()),
        ("--initial-advertise-peer-urls", peers),
        ("--initial-cluster", cluster.to_owned()),
    ];
    let fixed = SETTINGS.map(|(name, value)| (name, value.to_owned()));
    own.into_iter().chain(fixed).flat_map(|(name, value)| [name.to_owned(), value]).collect()
}

async fn wait_until_ready(
    link: &mut SupervisorLink,
    member: &ManagedMember,
    give_up: Moment,
) -> Result<()> {
    loop {
        if let Some(how) = link.status(member.pid).await? {
            bail!("the etcd at {} {how} before it served anybody", member.address);
        }
        if member.serves().await {
            return Ok(());
        }
        if Moment::now() > give_up {
            let seconds = READY_WITHIN.as_secs();
            bail!("the etcd at {} serves nobody within {seconds} s", member.address);
        }
        sleep(Duration::from_millis(20)).await;
    }
}
