//! The description and interface of a service, which is any backend other than Redis.

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::path::{Path, PathBuf};

use async_trait::async_trait;
use strategies::strategy::{BackendKind, ServerAddress};

use crate::backends::backend::Backend;
use crate::failure::Failure;
use crate::network::address::with_hosts;
use crate::network::peers::PeerLinks;
use crate::plan::server_name;
use crate::supervisor::client::SupervisorLink;

/// An entry of the catalogue of services. Its name in scenarios is that of its kind.
#[derive(Debug)]
pub struct Entry {
    /// The kind by which strategies refer to it.
    pub kind: BackendKind,
    /// Its scenario key: `backends.` followed by the name of its kind.
    pub key: &'static str,
    /// For the reference page: what is started, and what an address looks like.
    pub meaning: &'static str,
    /// The supported numbers of managed servers.
    pub sizes: &'static [usize],
    /// The default number of managed servers.
    pub size: usize,
    /// The accepted URL schemes, without `://`.
    pub schemes: &'static [&'static str],
    /// An example address.
    pub example: &'static str,
    /// Finds the server binary.
    pub program: fn() -> Result<PathBuf, Failure>,
    /// The commands with which an operator grants the user `lockbench` only what a run needs on
    /// names with this prefix. Lines that start with `#` describe follow-up steps.
    pub rights: fn(&ServerAddress, &str) -> String,
    /// Starts or connects to the servers.
    pub service: &'static dyn Service,
}

/// Starts managed servers of one kind, or checks external ones.
#[async_trait(?Send)]
pub trait Service: Debug + Sync {
    /// Starts managed servers on free loopback ports and waits until they are ready.
    async fn start(&self, order: Order<'_>) -> Result<Started, Failure>;

    /// Like `start`. With `peers`, the servers connect to each other through proxies, which are
    /// added to `peers`.
    async fn start_with(
        &self,
        order: Order<'_>,
        _peers: Option<&mut PeerLinks>,
    ) -> Result<Started, Failure> {
        self.start(order).await
    }

    /// Runs the preflight on external servers. May create an object named `probe`, and removes it
    /// afterwards.
    async fn look_at(
        &self,
        address: &ServerAddress,
        probe: &str,
    ) -> Result<Box<dyn Backend>, Failure>;
}

/// A request to start servers.
#[derive(Debug)]
pub struct Order<'a> {
    /// The supervisor that starts and stops them.
    pub link: &'a mut SupervisorLink,
    /// The number of servers.
    pub servers: usize,
    /// The number of connections each must accept.
    pub connections: u64,
    /// The directory for logs.
    pub logs: &'a Path,
}

/// Running managed servers.
#[derive(Debug)]
pub struct Started {
    /// Their processes, by name.
    pub pids: BTreeMap<String, u32>,
    /// The interface for inspecting and cleaning them up.
    pub backend: Box<dyn Backend>,
}

/// The name and the individual address of each server in `address`.
pub(crate) fn nodes(kind: BackendKind, address: &ServerAddress) -> Vec<(String, ServerAddress)> {
    (1..)
        .zip(address.hosts())
        .map(|(number, host)| (server_name(kind, number), with_hosts(address, host)))
        .collect()
}
