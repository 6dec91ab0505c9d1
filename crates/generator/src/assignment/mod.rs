//! What the controller tells an agent to run.
//!
//! An [`Assignment`] is plain data, which the agent reads as its first line of JSON. It names the
//! strategy and the workload with their options, and the agent builds both from those names. It
//! also has the number of clients, their lock settings, the [`Load`] and the server addresses. The
//! agents of a trial get the same seed, so each can compute its share of the load alone.
//!
//! The Redis addresses have fields of their own because the agent protocol does. All other servers
//! are in `services`, as is an external Sentinel or Cluster, which is one address.

pub mod clients;
pub mod load;
pub mod session;

use std::collections::BTreeMap;
use std::path::PathBuf;

use history::period::Staging;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use strategies::strategy::BackendKind;

use crate::assignment::clients::{Clients, Lock};
use crate::assignment::load::Load;

/// The first line sent to an agent: the work to run. It may contain credentials, so it is never put
/// in a file or on a command line.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Assignment {
    /// Version of the protocol: 1.
    pub format: u32,
    /// Id of the run.
    pub run: String,
    /// Id of the cell: the combination of lock, workload, load and faults under test.
    pub cell: String,
    /// Which repetition, from 1.
    pub trial: u32,
    /// Number of this agent, from 0.
    pub agent: u32,
    /// The numbers of instances and workers, over all agents.
    pub clients: Clients,
    /// The instances that this agent runs. Worker `w` of instance `i` is worker `i *
    /// clients.workers + w` of the trial.
    pub instances: Vec<u32>,
    /// Name of the strategy.
    pub strategy: String,
    /// The options of the strategy.
    pub strategy_options: Value,
    /// Name of the workload.
    pub workload: String,
    /// The options of the workload.
    pub workload_options: Value,
    /// The load model.
    pub load: Load,
    /// Name of the client behaviour.
    pub caller: String,
    /// Name of the resource-side protection.
    pub guard: String,
    /// The lock settings, such as the lease and the acquire timeout.
    pub lock: Lock,
    /// URL of the Redis under test, with credentials.
    pub redis: Option<String>,
    /// URLs of the independent Redis servers under test, with credentials.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub redis_quorum: Vec<String>,
    /// URLs of servers of other kinds under test, with credentials.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub services: BTreeMap<BackendKind, String>,
    /// URL of the resource store (the Redis or the database that holds the data protected by the
    /// locks), with credentials.
    pub witness: Option<String>,
    /// A private folder for file-based locks on this host, empty at the start and shared by the
    /// agents of the trial.
    pub folder: PathBuf,
    /// Prefix of every lock key of this trial; key `k` is `<lock_prefix>:<k>`.
    pub lock_prefix: String,
    /// Prefix of every key of this trial in the resource store.
    pub register_prefix: String,
    /// Seed of every random choice, the same for all agents of a cell's trial.
    pub seed: u64,
    /// Where histories go: `history-<instance>.lbh`.
    pub directory: PathBuf,
    /// Length of the warm-up before the measured window, nanoseconds.
    pub warmup_ns: u64,
    /// Length of the measured window, nanoseconds.
    pub measure_ns: u64,
    /// How long operations in flight may continue after the window before they are cancelled,
    /// nanoseconds.
    pub drain_ns: u64,
}

/// The key in `workload_options` under which an agent gets the staging of its period.
pub(crate) const STAGING_KEY: &str = "staging";

impl Assignment {
    /// The staging of its period, if it has one.
    pub fn staging(&self) -> Option<Staging> {
        Staging::deserialize(&self.workload_options[STAGING_KEY]).ok()
    }

    /// Makes it follow `staging`.
    pub fn set_staging(&mut self, staging: &Staging) {
        self.workload_options[STAGING_KEY] = serde_json::json!(staging);
    }

    /// The first and last worker of each instance.
    pub fn workers(&self) -> impl Iterator<Item = (u32, u32)> {
        let workers = self.clients.workers;
        self.instances.iter().map(move |number| (number * workers, (number + 1) * workers - 1))
    }

    /// The worker number of this agent's contender: the extra client that tries to acquire held
    /// locks during faults. Worker numbers are assigned in this order: the real workers, one
    /// placeholder per instance (for recording operations that no worker started), and one
    /// contender per agent.
    pub const fn contender(&self) -> u32 {
        self.clients.total() + self.clients.instances + self.agent
    }

    /// The inclusive ranges of worker numbers in this agent, including its contender.
    pub fn clients(&self) -> impl Iterator<Item = (u32, u32)> {
        self.workers().chain([(self.contender(), self.contender())])
    }

    /// The name of each instance's history file.
    pub fn histories(&self) -> impl Iterator<Item = String> {
        self.instances.iter().map(|number| format!("history-{number}.lbh"))
    }

    /// The URLs of all its servers, the resource store last.
    pub fn addresses(&mut self) -> impl Iterator<Item = &mut String> {
        self.redis
            .iter_mut()
            .chain(&mut self.redis_quorum)
            .chain(self.services.values_mut())
            .chain(&mut self.witness)
    }
}

/// The lock keys that a contender tries to acquire.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Keys {
    /// The keys that workers of the same agent hold.
    Held,
    /// The keys that workers of the same agent hold or are waiting for. A fault may have paused or
    /// disconnected the agent of a lock's holder, so that its contender cannot try that lock.
    /// Another agent knows the key only because its own workers are waiting for it.
    Awaited,
}
