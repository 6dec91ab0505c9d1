//! The common interface for inspecting and cleaning up the servers that store a trial's locks.
//! Managed servers are those that lockbench starts itself; external ones are provided by the user.

use std::any::Any;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Debug;
use std::time::Duration;

use anyhow::{Result, bail};
use async_trait::async_trait;
use history::aftermath::Leftover;
use history::trial::ServerFacts;
use plan::Plan;
use strategies::strategy::{BackendKind, Endpoints, ServerAddress};
use system::failure::Failure;
use system::local_ports;
use system::process::Process;
use text::message::Message;

use crate::backends::lock_objects::LockObjects;
use crate::backends::own_server::OwnServer;
use crate::backends::server_info::{Info, ServerInfo};
use crate::network::links::AgentLinks;

/// A snapshot of a managed server's counters.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Counters {
    /// The server's process id. A new id reveals a restart, which resets the counters.
    pub process: u32,
    /// Commands executed.
    pub commands: u64,
    /// Bytes received and sent, if reported.
    pub bytes: Option<u64>,
    /// CPU time in microseconds, if reported.
    pub cpu_us: Option<u64>,
    /// Log syncs to disk, if reported.
    pub syncs: Option<u64>,
    /// Time spent in log syncs in microseconds, if reported.
    pub sync_us: Option<u64>,
    /// Watch notifications sent to clients, if reported.
    pub watches: Option<u64>,
    /// Client requests; `None` if the server does not count them separately from peer requests.
    pub requests: Option<u64>,
}

impl Counters {
    /// These counters plus the activity between the readings `from` and `to`, which
    /// [`Self::since`] then leaves out.
    pub fn skipping(self, from: Self, to: Self) -> Option<Self> {
        let skipped = to.since(from);
        let plus = |counter: Option<u64>, more: Option<u64>| counter?.checked_add(more?);
        Some(Self {
            process: self.process,
            commands: self.commands.checked_add(skipped.commands?)?,
            bytes: plus(self.bytes, skipped.bytes),
            cpu_us: plus(self.cpu_us, skipped.cpu_us),
            syncs: plus(self.syncs, skipped.syncs),
            sync_us: plus(self.sync_us, skipped.sync_us),
            watches: plus(self.watches, skipped.watches),
            requests: plus(self.requests, skipped.requests),
        })
    }

    /// The activity since `before`, which is unknown if the server restarted in between.
    pub fn since(self, before: Self) -> ServerFacts {
        if self.process != before.process {
            return ServerFacts::default();
        }

        let increase = |after: Option<u64>, before: Option<u64>| after?.checked_sub(before?);
        ServerFacts {
            commands: self.commands.checked_sub(before.commands),
            bytes: increase(self.bytes, before.bytes),
            cpu_us: increase(self.cpu_us, before.cpu_us),
            syncs: increase(self.syncs, before.syncs),
            sync_us: increase(self.sync_us, before.sync_us),
            watches: increase(self.watches, before.watches),
            requests: increase(self.requests, before.requests),
            slowlog: None,
        }
    }
}

/// The commands and bytes that lockbench has spent on reading the counters, by server process.
#[derive(Debug)]
pub(crate) struct ReadOverhead(BTreeMap<u32, ReadCost>);

#[derive(Debug, Default)]
struct ReadCost {
    commands: u64,
    bytes: u64,
}

impl ReadOverhead {
    pub(crate) const NONE: Self = Self(BTreeMap::new());

    /// Subtracts the cost of all earlier readings from `counters`, and records the cost of this
    /// reading: one command and `bytes`.
    pub(crate) fn deduct(&mut self, mut counters: Counters, bytes: u64) -> Counters {
        let spent = self.0.entry(counters.process).or_default();
        counters.commands = counters.commands.saturating_sub(spent.commands);
        counters.requests = counters.requests.map(|total| total.saturating_sub(spent.commands));
        counters.bytes = counters.bytes.map(|total| total.saturating_sub(spent.bytes));

        spent.commands += 1;
        spent.bytes += bytes;
        counters
    }
}

/// Counters by server name; `None` for an external server, whose counters include other clients.
pub type Snapshot = BTreeMap<String, Option<Counters>>;

/// The clients of a server besides the one that asks.
#[derive(Debug, Clone, Copy)]
pub struct OtherClients {
    /// Those that are connected now.
    pub(crate) connected: u64,
    /// A counter that grows when one of them uses the server, if it has one.
    pub(crate) activity: Option<u64>,
    /// Whether there may be some that connect only for a request, as those of PHP and cron do.
    pub(crate) may_come_and_go: bool,
}

/// The managed or external servers of one backend, all of which passed the preflight (the checks
/// before any load starts).
///
/// Every method times out if the servers do not respond.
#[async_trait(?Send)]
pub trait Backend: Debug {
    /// The backend kind.
    fn kind(&self) -> BackendKind;

    /// Server information, by server name.
    fn infos(&self) -> BTreeMap<String, ServerInfo>;

    /// Adds this backend's address to the `endpoints` that strategies use, routed through `links`
    /// if clients use proxies.
    fn enter(&self, endpoints: &mut Endpoints, links: Option<AgentLinks<'_>>);

    /// Warnings about other clients of external servers. Called while no load process is running,
    /// so that lockbench's own clients are not counted.
    async fn company(&mut self) -> Vec<Message>;

    /// The other clients of an external server or ensemble; `None` if it does not tell.
    async fn other_clients(&mut self) -> Option<OtherClients> {
        None
    }

    /// The external deployments whose memory a run must not use up.
    fn limited_in_memory(&self) -> Vec<ServerAddress> {
        Vec::new()
    }

    /// Checks that external servers admit the connections of `plan`, and its tables if it has any.
    async fn check_connection_limit(&mut self, _plan: &Plan) -> Result<(), Failure> {
        Ok(())
    }

    /// The failovers of external servers that were noticed since the last call.
    fn take_failovers(&mut self) -> Vec<String> {
        Vec::new()
    }

    /// Empties managed servers for the next trial. Leaves external servers untouched.
    async fn refresh(&mut self) -> Result<()>;

    /// Counts the `objects` that exist. A managed server holds only this trial's data, so it may be
    /// searched by prefix instead of by name.
    async fn count(&mut self, objects: LockObjects<'_>) -> Result<u64>;

    /// Deletes `objects` and nothing else, and returns the number deleted.
    async fn delete(&mut self, objects: LockObjects<'_>) -> Result<u64>;

    /// Waits up to `patience` for lock objects to expire, and returns those that remain, except
    /// those that persist by design.
    async fn leftovers(
        &mut self,
        objects: LockObjects<'_>,
        patience: Duration,
    ) -> Result<Vec<Leftover>>;

    /// The counters of its servers.
    async fn counters(&mut self) -> Snapshot;

    /// The counters that are always up to date, and so can be attributed to a short slice of load.
    async fn prompt_counters(&mut self) -> Snapshot {
        self.counters().await
    }

    /// The `INFO` of its servers that have one, by name. For a managed server, it is the reply from
    /// which the counters were last read. An external one is asked, if that is permitted.
    async fn statistics(&mut self) -> BTreeMap<String, Info> {
        BTreeMap::new()
    }

    /// Activity between two snapshots, by server name. Defaults to the counter differences.
    async fn facts(
        &mut self,
        before: &Snapshot,
        after: &Snapshot,
    ) -> BTreeMap<String, ServerFacts> {
        let counters_of = |snapshot: &Snapshot, name: &str| snapshot.get(name).copied().flatten();
        let facts = self.infos().into_keys().map(|name| {
            let both = counters_of(before, &name).zip(counters_of(after, &name));
            (name, both.map_or_default(|(before, after)| after.since(before)))
        });
        facts.collect()
    }

    /// The unresponsive servers. An error reply counts as a response.
    async fn silent(&mut self) -> Vec<String>;

    /// The address without credentials, for messages.
    fn place(&self) -> String;

    /// The servers that can be proxied, by name.
    fn nodes(&self) -> Vec<(String, ServerAddress)> {
        Vec::new()
    }

    /// The backend as `Any`, so that a fault specific to one topology can downcast it.
    fn as_any(&self) -> Option<&dyn Any> {
        None
    }

    /// The mutable form of [`Backend::as_any`].
    fn as_any_mut(&mut self) -> Option<&mut dyn Any> {
        None
    }

    /// The process handle of the managed server `name`, if there is one.
    fn own_server(&mut self, _name: &str) -> Option<&mut dyn OwnServer> {
        None
    }

    /// The role of server `name`, such as `leader`; `None` while it is not serving.
    async fn role(&self, _name: &str) -> Option<String> {
        None
    }

    /// Ends all sessions of a local process as if they had expired, and returns their number.
    async fn end_sessions(&self, of: Process) -> Result<usize> {
        self.expire_sessions(of, &local_ports::connections(of)?).await
    }

    /// Like `end_sessions`, but for a process whose `connections` are given as pairs of server port
    /// and source port, as the servers see them.
    async fn expire_sessions(
        &self,
        _of: Process,
        _connections: &BTreeSet<(u16, u16)>,
    ) -> Result<usize> {
        Ok(0)
    }

    /// Writes a key named `marker` through the managed server at `node`, to check replication.
    async fn write_marker(&self, node: &ServerAddress, _marker: &str) -> Result<()> {
        bail!("{node} does not replicate")
    }

    /// Whether the managed server at `node` serves `marker` from its own data.
    async fn has_marker(&self, node: &ServerAddress, _marker: &str) -> Result<bool> {
        bail!("{node} does not replicate")
    }
}
