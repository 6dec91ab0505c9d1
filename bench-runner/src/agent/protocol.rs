//! The messages between the controller and an agent: JSON lines on the agent's standard input and
//! output.
//!
//! `docs/agent-protocol.md` describes the protocol for agents written in other languages.

use std::collections::BTreeMap;
use std::path::PathBuf;

use results::history::request_errors::RequestErrors;
use results::history::session_timeout::SessionTimeout;
use results::history::wake_ups::WakeUps;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use strategies::strategy::BackendKind;
use workloads::session::trap::Snap;

use crate::plan::{Clients, Load, Lock};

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
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty", with = "crate::plan::kinds")]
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

impl Assignment {
    /// The first and last worker of each instance.
    pub(crate) fn workers(&self) -> impl Iterator<Item = (u32, u32)> {
        let each = self.clients.workers;
        self.instances.iter().map(move |number| (number * each, (number + 1) * each - 1))
    }

    /// The worker number of this agent's contender: the extra client that tries to acquire held
    /// locks during faults. Worker numbers are assigned in this order: the real workers, one
    /// placeholder per instance (for recording operations that no worker started), and one
    /// contender per agent.
    pub(crate) const fn contender(&self) -> u32 {
        self.clients.total() + self.clients.instances + self.agent
    }

    /// The inclusive ranges of worker numbers in this agent, including its contender.
    pub(crate) fn clients(&self) -> impl Iterator<Item = (u32, u32)> {
        self.workers().chain([(self.contender(), self.contender())])
    }

    /// The name of each instance's history file.
    pub(crate) fn histories(&self) -> impl Iterator<Item = String> {
        self.instances.iter().map(|number| format!("history-{number}.lbh"))
    }

    /// The URLs of all its servers, the resource store last.
    pub(crate) fn addresses(&mut self) -> impl Iterator<Item = &mut String> {
        self.redis
            .iter_mut()
            .chain(&mut self.redis_quorum)
            .chain(self.services.values_mut())
            .chain(&mut self.witness)
    }
}

/// The whole first line: an [`Assignment`] plus newer fields, which cannot be added to that public
/// type without breaking its API.
#[derive(Serialize, Deserialize)]
pub(crate) struct FirstLine {
    #[serde(flatten)]
    pub(crate) assignment: Assignment,
    /// Whether the agent runs a contender, as it does in trials with faults.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) contender: bool,
}

/// The lock keys that a contender tries to acquire.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Keys {
    /// The keys that workers of the same agent hold.
    Held,
    /// The keys that workers of the same agent hold or are waiting for. A fault may have paused or
    /// disconnected the agent of a lock's holder, so that its contender cannot try that lock.
    /// Another agent knows the key only because its own workers are waiting for it.
    Awaited,
}

/// Newer commands, which cannot be added to the public [`Order`] without breaking its API.
#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Cue {
    /// Sets a breakpoint at `point`, a named step of an operation, in every agent. A client that
    /// reaches it tries to rename the marker file `token` (unrelated to fencing tokens). The rename
    /// is atomic, so only the first client succeeds, and that client pauses its own process.
    Race { point: String, token: PathBuf },
    /// Makes the contender try to acquire these keys now.
    Contend(Keys),
}

/// Any line sent to an agent after the first.
#[derive(Deserialize)]
#[serde(untagged)]
pub(crate) enum Line {
    Order(Order),
    Cue(Cue),
}

/// A command to an agent, sent after its assignment.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Order {
    /// Start at this time of `CLOCK_MONOTONIC`, nanoseconds.
    Start(u64),
    /// Set a one-shot breakpoint: the next client to reach `point` pauses or kills the whole
    /// process.
    SetTrap {
        /// Name of the injection point: the step of an operation at which to stop.
        point: String,
        /// Whether to pause or kill the process.
        snap: Snap,
    },
    /// Remove the breakpoint.
    RemoveTrap,
    /// Report the wall clock offset.
    TellTime,
    /// Give operations in flight up to one second to finish, then report and exit.
    Stop,
}

/// A line from an agent.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Report {
    /// Connected, scripts loaded, history files open.
    Ready,
    /// Totals since the start, sent four times a second.
    Progress(Progress),
    /// The offset of its wall clock from `CLOCK_MONOTONIC`, nanoseconds. Sent on request.
    Time(i64),
    /// The agent has finished, and its histories are on disk.
    Done(Done),
    /// The agent cannot continue. The reason contains no secrets.
    Failed(String),
}

/// Totals since the start of the trial.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Progress {
    /// Successful acquisitions.
    pub granted: u64,
    /// Operations that ended, whatever their outcome.
    pub finished: u64,
    /// CPU time of the agent process so far, microseconds.
    pub cpu_us: u64,
    /// The longest session timeout, for a session-based lock. It is sent with every progress
    /// report, because it matters most when the agent is killed before its final report.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub session_timeout: Option<SessionTimeout>,
}

/// The final report of an agent.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Done {
    /// The history files that the agent wrote, relative to the `directory` of its assignment.
    pub histories: Vec<String>,
    /// Operations recorded, by outcome.
    pub outcomes: BTreeMap<String, u64>,
    /// CPU time within the measured window, microseconds.
    pub cpu_us: u64,
    /// CPU time in each second of the measured window, microseconds; the last interval may be
    /// shorter.
    #[serde(default)]
    pub cpu_per_second_us: Option<Vec<u64>>,
    /// Errors of the lock and of the resource store, by class.
    pub errors: BTreeMap<String, u64>,
    /// Failed requests with their reasons, including background and per-node requests.
    #[serde(default)]
    pub request_errors: RequestErrors,
    /// How often a script had to be reloaded.
    pub scripts_reloaded: u64,
    /// The number of requests that the agent's locks sent to Redis or PostgreSQL in the whole
    /// trial.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub requests: Option<u64>,
    /// What woke waiters before they acquired a lock.
    #[serde(default)]
    pub wake_ups: WakeUps,
    /// Why recording stopped early, if it did (disk full).
    pub recording_stopped: Option<String>,
    /// The number of operations scheduled for this agent within the window; `None` for closed-loop
    /// load.
    pub scheduled: Option<u64>,
}
