//! What a service is: servers of one kind that is no Redis, and all that a run must know of them.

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
    /// What strategies call it.
    pub kind: BackendKind,
    /// The key of a scenario that says where they are: `backends.` and the name of its kind.
    pub key: &'static str,
    /// For the reference page: what is started, and what an address looks like.
    pub meaning: &'static str,
    /// How many servers can be started.
    pub sizes: &'static [usize],
    /// How many are if nobody says.
    pub size: usize,
    /// What an address begins with, before `://`.
    pub schemes: &'static [&'static str],
    /// An address, as an example.
    pub example: &'static str,
    /// The program with which its servers are started.
    pub program: fn() -> Result<PathBuf, Failure>,
    /// The commands with which its owner lets a user called `lockbench` do what a run needs, for names that begin with
    /// this prefix, and nothing else. A line that begins with `#` says what to do then.
    pub rights: fn(&ServerAddress, &str) -> String,
    /// How such servers are had.
    pub service: &'static dyn Service,
}

/// How servers of a kind are had: started, or looked at where somebody else runs them.
#[async_trait(?Send)]
pub trait Service: Debug + Sync {
    /// Starts servers of ours on free loopback ports and waits until they serve.
    async fn start(&self, order: Order<'_>) -> Result<Started, Failure>;

    /// The same, with proxies between the servers if there are `peers` to receive them.
    async fn start_with(
        &self,
        order: Order<'_>,
        _peers: Option<&mut PeerLinks>,
    ) -> Result<Started, Failure> {
        self.start(order).await
    }

    /// Looks at somebody's servers, as a run needs them. What is called `probe` there is ours, and is gone afterwards.
    async fn look_at(
        &self,
        address: &ServerAddress,
        probe: &str,
    ) -> Result<Box<dyn Backend>, Failure>;
}

/// What is to be started.
#[derive(Debug)]
pub struct Order<'a> {
    /// Who starts and stops it.
    pub link: &'a mut SupervisorLink,
    /// How many servers.
    pub servers: usize,
    /// Connections that each must take.
    pub connections: u64,
    /// Where logs go.
    pub logs: &'a Path,
}

/// Servers of ours that serve.
#[derive(Debug)]
pub struct Started {
    /// Their processes, by name.
    pub pids: BTreeMap<String, u32>,
    /// What a run reads from them and clears on them.
    pub backend: Box<dyn Backend>,
}

/// The name and the own address of each server in `address`.
pub(crate) fn nodes(kind: BackendKind, address: &ServerAddress) -> Vec<(String, ServerAddress)> {
    (1..)
        .zip(address.hosts())
        .map(|(number, host)| (server_name(kind, number), with_hosts(address, host)))
        .collect()
}
