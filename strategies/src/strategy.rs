//! What a strategy is: an entry in the catalogue, its claims and needs, and how it opens.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::rc::Rc;
use std::time::Duration;

use async_trait::async_trait;
use serde_json::Value;

use crate::calibration::Calibration;
use crate::lock::{LeasePolicy, LockError, LockInstance, Modes};
pub use crate::net::address::{CLUSTER, REPLICATED, RedisAddress, SENTINEL, ServerAddress};
use crate::probe::{Point, Probe};
use crate::program::Driver;

/// A kind of server that a strategy needs.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord, serde::Serialize, serde::Deserialize,
)]
#[serde(rename_all = "kebab-case")]
pub enum BackendKind {
    /// One Redis (or Valkey) server.
    Redis,
    /// A Redis master with replicas, one of which can take its place.
    RedisReplicated,
    /// A Redis Cluster: masters among whom the keys are dealt out, each with replicas.
    RedisCluster,
    /// Several Redis servers that know nothing of each other.
    RedisQuorum,
    /// The witness itself.
    Witness,
    /// A folder on this host.
    Folder,
    /// A ZooKeeper server or ensemble.
    #[serde(rename = "zookeeper")]
    ZooKeeper,
    /// A cluster of etcd.
    Etcd,
    /// A PostgreSQL server.
    Postgres,
}

impl BackendKind {
    /// The name used in scenarios.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Redis => "redis",
            Self::RedisReplicated => "redis-replicated",
            Self::RedisCluster => "redis-cluster",
            Self::RedisQuorum => "redis-quorum",
            Self::Witness => "witness",
            Self::Folder => "folder",
            Self::ZooKeeper => "zookeeper",
            Self::Etcd => "etcd",
            Self::Postgres => "postgres",
        }
    }

    /// Whether it is a server of locks, and not a yardstick of ours.
    pub const fn under_test(self) -> bool {
        !matches!(self, Self::Witness | Self::Folder)
    }
}

/// What a strategy promises. Liveness and hygiene are judged only where they are claimed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[allow(clippy::struct_excessive_bools, reason = "each promise stands on its own")]
pub struct Claims {
    /// It is a lock at all: `false` only for `no-lock` and `control-none`.
    pub mutual_exclusion: bool,
    /// Nothing is left behind for ever when a holder dies.
    pub no_leak: bool,
    /// Waiters are served in order.
    pub fifo: bool,
    /// Every waiter is served in the end.
    pub no_starvation: bool,
    /// A free lock wakes a waiter.
    pub wake_up: bool,
    /// Grants carry rising fencing tokens.
    pub tokens: bool,
}

/// What kind of thing a strategy is.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Role {
    /// A lock that people choose.
    Lock,
    /// The business case without any lock (`no-lock`): needs the guard `cas` or `atomic`.
    NoLock,
    /// A control with a known answer.
    Control {
        /// Whether its histories must be found violated.
        guilty: bool,
    },
}

/// Where the servers of a trial are. Addresses carry credentials and print none.
#[derive(Debug, Clone, Default)]
pub struct Endpoints {
    /// The Redis under test: one server, whoever is the master of several, or a Cluster.
    pub redis: Option<ServerAddress>,
    /// The independent Redis servers under test, in the order in which they were given.
    pub redis_quorum: Vec<ServerAddress>,
    /// The witness.
    pub witness: Option<ServerAddress>,
    /// A private folder on this host.
    pub folder: Option<PathBuf>,
    /// Servers of other kinds under test.
    pub services: BTreeMap<BackendKind, ServerAddress>,
}

impl Endpoints {
    /// Those of servers of a kind that is no Redis, and no others.
    pub fn of_service(kind: BackendKind, url: impl Into<String>) -> Self {
        let services = [(kind, ServerAddress::new(url))].into();
        Self { services, ..Self::default() }
    }

    /// Where the servers of a kind are that is no Redis.
    ///
    /// # Errors
    ///
    /// [`LockError::Unsupported`] when nobody said so.
    pub fn service(&self, kind: BackendKind) -> Result<&ServerAddress, LockError> {
        let missing = LockError::Unsupported("no address is configured for the required servers");
        self.services.get(&kind).ok_or(missing)
    }
}

/// What one instance gets to open itself with.
#[derive(Debug, Clone)]
pub struct InstanceSetup {
    /// Where the servers are.
    pub endpoints: Endpoints,
    /// Unique among all instances of all runs; owner values are made of it.
    pub identity: Rc<str>,
    /// How many clients will be asked of it.
    pub workers: u32,
    /// For jitter; the same seed gives the same waits.
    pub seed: u64,
}

/// A lock algorithm, ready to be opened.
#[async_trait(?Send)]
pub trait Strategy {
    /// Opens one application instance on the current thread.
    async fn open(
        &self,
        setup: &InstanceSetup,
        probe: Rc<dyn Probe>,
    ) -> Result<Box<dyn LockInstance>, LockError>;

    /// Its options with every default filled in, as they are stored with each result.
    fn options(&self) -> Value;

    /// The modes in which its locks can be had. Plans leave out what a workload asks in vain.
    fn modes(&self) -> Modes {
        Modes::EXCLUSIVE
    }

    /// The names of all objects that a grant of `key` may leave on the server: what is deleted after a run, and nothing else.
    fn objects(&self, key: &str) -> Vec<String>;

    /// Of these, what stays on the server by design when nobody holds the lock, and is no leak.
    fn keeps(&self, _key: &str) -> Vec<String> {
        Vec::new()
    }

    /// The option that says how long its sessions last, for a lock that lives by a session: the lease of a scenario goes
    /// there unless the option is given.
    fn session_option(&self) -> Option<&'static str> {
        None
    }

    /// Whether its options go together with leases like this.
    ///
    /// # Errors
    ///
    /// The option that does not, and what to do about it.
    fn suits(&self, _lease: LeasePolicy) -> Result<(), OptionError> {
        Ok(())
    }

    /// What it sets beside these in passing, and what ends by itself: patterns, as `key` may be one.
    fn passing(&self, _key: &str) -> Vec<String> {
        Vec::new()
    }

    /// The channels on which the release of `key` is told: patterns, as `key` may be one.
    fn channels(&self, _key: &str) -> Vec<String> {
        Vec::new()
    }

    /// How many connections an instance opens to each server besides those of its workers: for messages, for renewals.
    fn connections_aside(&self) -> u32 {
        0
    }

    /// The shortest pause between the attempts of a waiter, for a library that polls and has no `retry` option.
    fn poll_interval(&self) -> Option<Duration> {
        None
    }

    /// How long each of its servers has to answer before it does not count, for a lock that asks several.
    fn node_patience(&self) -> Option<Duration> {
        None
    }

    /// Whether the loss of any one of its servers makes the lock unavailable, although it has several.
    fn needs_every_server(&self) -> bool {
        false
    }

    /// Its driver, if it runs in one. The socket of a running driver must then be in [`Endpoints::folder`].
    fn driver(&self) -> Option<&Driver> {
        None
    }

    /// The fault points inside its own protocol.
    fn points(&self) -> &'static [Point] {
        &[]
    }

    /// Whether its queue drops live waiters by design, so that order is best effort.
    fn queue_positions_expire(&self) -> bool {
        false
    }

    /// Whether a grant of a fixed lease ends by itself when nobody gives it back.
    fn lapses(&self) -> bool {
        true
    }

    /// The longest time that a waiter of this lock may sleep although the lock is free, by its own rules; `None` if it has none.
    fn wake_bound(&self, lease: LeasePolicy) -> Option<Duration>;
}

/// A bad option: where in the block it stands, and what is wrong with it.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub struct OptionError {
    /// Path inside the option block, such as `retry.every`; empty for the block itself.
    pub path: String,
    /// What is wrong, in words for the author of the scenario.
    pub message: String,
}

/// An entry of the catalogue.
#[derive(Clone)]
pub struct Entry {
    /// Kebab-case, unique, the name of its file.
    pub name: &'static str,
    /// One line, for `lockbench list`.
    pub summary: &'static str,
    /// For `lockbench explain` and the docs (Markdown): what it follows, what it does not promise.
    pub page: &'static str,
    /// Lock, no lock, or control.
    pub role: Role,
    /// What it promises.
    pub claims: Claims,
    /// Whether a renewed lease can be asked of it: its client renews, or its leases never end.
    pub renews: bool,
    /// Which servers it needs.
    pub needs: &'static [BackendKind],
    /// The commands that it sends with these options, those in its scripts included, in upper case; `SCRIPT|LOAD` is a
    /// command with its subcommand.
    pub commands: fn(&Value) -> &'static [&'static str],
    /// Whether it works only among callers of one process.
    pub one_process: bool,
    /// How fast it is beside its original, where that was measured.
    pub calibration: Option<Calibration>,
    /// JSON Schema of its option block.
    pub schema: fn() -> Value,
    /// Makes it from its option block (`null` or an object); called when the plan is made.
    pub build: fn(&Value) -> Result<Box<dyn Strategy>, OptionError>,
}

impl Entry {
    /// This entry with the claims that depend on the options of `strategy`.
    #[must_use]
    pub fn refined(&self, strategy: &dyn Strategy) -> Self {
        let Some(&Driver { tokens, renews, no_leak, .. }) = strategy.driver() else {
            return self.clone();
        };
        Self { claims: Claims { no_leak, tokens, ..self.claims }, renews, ..self.clone() }
    }
}
