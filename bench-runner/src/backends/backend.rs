//! The servers on which the locks of a trial live, whatever kind they are of: what a run reads from them and clears on
//! them.

use std::any::Any;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Debug;
use std::time::Duration;

use anyhow::{Result, bail};
use async_trait::async_trait;
use results::history::aftermath::Leftover;
use results::history::trial::ServerFacts;
use strategies::strategy::ServerAddress;
use strategies::strategy::{BackendKind, Endpoints};

use crate::backends::lock_objects::LockObjects;
use crate::backends::own_server::OwnServer;
use crate::backends::server_info::ServerInfo;
use crate::failure::Failure;
use crate::network::links::AgentLinks;
use crate::os::local_ports;
use crate::os::process::Process;
use crate::plan::Plan;

/// Counters of a server of ours at one moment.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Counters {
    /// The process that counted: one that was started again counts anew.
    pub process: u32,
    /// Commands executed.
    pub commands: u64,
    /// Bytes in and out; `None` if it does not tell.
    pub bytes: Option<u64>,
    /// CPU time in microseconds; `None` if it does not tell.
    pub cpu_us: Option<u64>,
    /// How often its log was put on the disk; `None` if it does not tell.
    pub syncs: Option<u64>,
    /// How long it waited for that, microseconds; `None` if it does not tell.
    pub sync_us: Option<u64>,
    /// How often it told a client of a change that it had watched for; `None` if it does not tell.
    pub watches: Option<u64>,
    /// Requests of clients; `None` if it does not tell them from those of its peers.
    pub requests: Option<u64>,
}

impl Counters {
    /// What was done since `before`; nobody knows where the server was started again in between.
    pub fn since(self, before: Self) -> ServerFacts {
        if self.process != before.process {
            return ServerFacts::default();
        }
        let more = |after: Option<u64>, before| {
            after.zip(before).and_then(|(a, b): (u64, u64)| a.checked_sub(b))
        };
        ServerFacts {
            commands: self.commands.checked_sub(before.commands),
            bytes: more(self.bytes, before.bytes),
            cpu_us: more(self.cpu_us, before.cpu_us),
            syncs: more(self.syncs, before.syncs),
            sync_us: more(self.sync_us, before.sync_us),
            watches: more(self.watches, before.watches),
            requests: more(self.requests, before.requests),
            slowlog: None,
        }
    }
}

/// The traffic that reading the counters has caused, by server process.
#[derive(Debug)]
pub(crate) struct Readings(BTreeMap<u32, (u64, u64)>);

impl Readings {
    pub(crate) const NONE: Self = Self(BTreeMap::new());

    /// `counters` without the earlier readings. This one took one command and `bytes`.
    pub(crate) fn deduct(&mut self, mut counters: Counters, bytes: u64) -> Counters {
        let own = self.0.entry(counters.process).or_default();
        counters.commands = counters.commands.saturating_sub(own.0);
        counters.requests = counters.requests.map(|all| all.saturating_sub(own.0));
        counters.bytes = counters.bytes.map(|all| all.saturating_sub(own.1));
        *own = (own.0 + 1, own.1 + bytes);
        counters
    }
}

/// Counters of servers at one moment, by name; `None` for somebody's, because others use it too.
pub type Snapshot = BTreeMap<String, Option<Counters>>;

/// The servers of one kind, ours or somebody's, all of which passed the preflight.
///
/// Every method gives up by itself where servers do not answer.
#[async_trait(?Send)]
pub trait Backend: Debug {
    /// What kind.
    fn kind(&self) -> BackendKind;

    /// What its servers said about themselves, by name.
    fn infos(&self) -> BTreeMap<String, ServerInfo>;

    /// Enters where it is into what strategies are told; through `links`, if callers reach it that way.
    fn enter(&self, endpoints: &mut Endpoints, links: Option<AgentLinks<'_>>);

    /// What a reader should know about other users of somebody's servers; asked while none of our agents runs.
    async fn company(&mut self) -> Vec<String>;

    /// Checks that external servers admit the connections of `plan`.
    async fn check_connection_limit(&mut self, _plan: &Plan) -> Result<(), Failure> {
        Ok(())
    }

    /// The failovers of external servers that were noticed since the last call.
    fn take_failovers(&mut self) -> Vec<String> {
        Vec::new()
    }

    /// Empties servers of ours; somebody's lose nothing.
    async fn refresh(&mut self) -> Result<()>;

    /// How many of `objects` exist. On servers of ours there is nothing but what this trial made.
    async fn count(&mut self, objects: LockObjects<'_>) -> Result<u64>;

    /// Deletes exactly `objects`; on servers of ours, what of them is there.
    async fn delete(&mut self, objects: LockObjects<'_>) -> Result<u64>;

    /// Objects of locks that are still there, and not by design, once everything that ends by itself within `patience`
    /// has ended.
    async fn leftovers(
        &mut self,
        objects: LockObjects<'_>,
        patience: Duration,
    ) -> Result<Vec<Leftover>>;

    /// The counters of its servers.
    async fn counters(&mut self) -> Snapshot;

    /// What its servers did between two looks, by name: unless there is more to tell, what they counted.
    async fn facts(
        &mut self,
        before: &Snapshot,
        after: &Snapshot,
    ) -> BTreeMap<String, ServerFacts> {
        let look = |snapshot: &Snapshot, name: &str| snapshot.get(name).copied().flatten();
        let facts = self.infos().into_keys().map(|name| {
            let both = look(before, &name).zip(look(after, &name));
            (name, both.map(|(before, after)| after.since(before)).unwrap_or_default())
        });
        facts.collect()
    }

    /// Its servers that do not answer. One that refuses has answered.
    async fn silent(&mut self) -> Vec<String>;

    /// Where it is, for messages; without credentials.
    fn place(&self) -> String;

    /// The servers that a proxy can stand in front of, by name.
    fn nodes(&self) -> Vec<(String, ServerAddress)> {
        Vec::new()
    }

    /// Its concrete type, for faults that are specific to one topology.
    fn as_any(&self) -> Option<&dyn Any> {
        None
    }

    /// The mutable form of [`Backend::as_any`].
    fn as_any_mut(&mut self) -> Option<&mut dyn Any> {
        None
    }

    /// Its server `name` as a process, if it has one of that name that is ours.
    fn own_server(&mut self, _name: &str) -> Option<&mut dyn OwnServer> {
        None
    }

    /// What its server `name` is among its like, such as `leader`; `None` while it serves nobody.
    async fn role(&self, _name: &str) -> Option<String> {
        None
    }

    /// Ends all sessions that a process of this host has with its servers, as if they had expired; how many there were.
    async fn end_sessions(&self, of: Process) -> Result<usize> {
        self.expire_sessions(of, &local_ports::connections(of)?).await
    }

    /// The same for a process whose `connections` have these server and source ports, as the servers see them.
    async fn expire_sessions(
        &self,
        _of: Process,
        _connections: &BTreeSet<(u16, u16)>,
    ) -> Result<usize> {
        Ok(0)
    }

    /// Commits `marker` through the managed server at `node`.
    async fn write_marker(&self, node: &ServerAddress, _marker: &str) -> Result<()> {
        bail!("{node} does not replicate")
    }

    /// Whether the managed server at `node` serves `marker` from its own data.
    async fn has_marker(&self, node: &ServerAddress, _marker: &str) -> Result<bool> {
        bail!("{node} does not replicate")
    }
}
