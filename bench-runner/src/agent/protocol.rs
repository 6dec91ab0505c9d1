//! The agent protocol: what the controller and an agent say to each other, as JSON lines on the agent's standard input and output.
//!
//! `docs/agent-protocol.md` describes it for agents written in other languages.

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

/// The first line to an agent: what it has to do. May carry credentials, so it never goes into a file or a command line.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Assignment {
    /// Version of the protocol: 1.
    pub format: u32,
    /// Id of the run.
    pub run: String,
    /// Id of the cell.
    pub cell: String,
    /// Which repetition, from 1.
    pub trial: u32,
    /// Number of this agent, from 0.
    pub agent: u32,
    /// Who asks, over all agents.
    pub clients: Clients,
    /// Numbers of the instances that this agent carries. Worker `w` of instance `i` is worker `i * clients.workers + w` of the trial.
    pub instances: Vec<u32>,
    /// Name of the strategy.
    pub strategy: String,
    /// Its option block.
    pub strategy_options: Value,
    /// Name of the workload.
    pub workload: String,
    /// Its option block.
    pub workload_options: Value,
    /// When operations are due.
    pub load: Load,
    /// Name of the caller.
    pub caller: String,
    /// Name of the guard.
    pub guard: String,
    /// How the lock is asked for.
    pub lock: Lock,
    /// URL of the Redis under test, with credentials.
    pub redis: Option<String>,
    /// URLs of the independent Redis servers under test, with credentials.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub redis_quorum: Vec<String>,
    /// URLs of servers of other kinds under test, with credentials.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub services: BTreeMap<BackendKind, String>,
    /// URL of the witness, with credentials.
    pub witness: Option<String>,
    /// A private folder for locks on this host, empty at the start and shared by the agents of the trial.
    pub folder: PathBuf,
    /// Prefix of every lock key of this trial; key `k` is `<lock_prefix>:<k>`.
    pub lock_prefix: String,
    /// Prefix of every register key of this trial.
    pub register_prefix: String,
    /// Seed of every random choice, the same for all agents of a cell's trial.
    pub seed: u64,
    /// Where histories go: `history-<instance>.lbh`.
    pub directory: PathBuf,
    /// From the start to the measured window, nanoseconds.
    pub warmup_ns: u64,
    /// Length of the measured window, nanoseconds.
    pub measure_ns: u64,
    /// How long after the window operations under way may still end, nanoseconds; then they are cancelled.
    pub drain_ns: u64,
}

impl Assignment {
    /// The first and last worker of each instance.
    pub(crate) fn workers(&self) -> impl Iterator<Item = (u32, u32)> {
        let each = self.clients.workers;
        self.instances.iter().map(move |number| (number * each, (number + 1) * each - 1))
    }

    /// The worker number of its contender. Those of the workers come first, then one per instance for operations that no worker took.
    pub(crate) const fn contender(&self) -> u32 {
        self.clients.total() + self.clients.instances + self.agent
    }

    /// The ranges of its workers and of its contender.
    pub(crate) fn clients(&self) -> impl Iterator<Item = (u32, u32)> {
        self.workers().chain([(self.contender(), self.contender())])
    }

    /// The file of each instance.
    pub(crate) fn histories(&self) -> impl Iterator<Item = String> {
        self.instances.iter().map(|number| format!("history-{number}.lbh"))
    }

    /// The URLs of all its servers.
    pub(crate) fn addresses(&mut self) -> impl Iterator<Item = &mut String> {
        self.redis
            .iter_mut()
            .chain(&mut self.redis_quorum)
            .chain(self.services.values_mut())
            .chain(&mut self.witness)
    }
}

/// The whole first line: an [`Assignment`] and the fields that were added after its release.
#[derive(Serialize, Deserialize)]
pub(crate) struct Briefing {
    #[serde(flatten)]
    pub(crate) assignment: Assignment,
    /// Whether the agent runs a contender, as it does in trials with faults.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) contender: bool,
}

/// The keys that a contender asks for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Keys {
    /// Those that workers of its agent hold.
    Held,
    /// Also those that they wait for, because the holder's own agent may be unable to ask.
    Awaited,
}

/// The orders that were added after the release of [`Order`].
#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Cue {
    /// The first client of any agent to reach `point` renames the file `token`, and stops its process.
    Race { point: String, token: PathBuf },
    /// The contender tries these keys now.
    Contend(Keys),
}

/// Any later line to an agent.
#[derive(Deserialize)]
#[serde(untagged)]
pub(crate) enum Line {
    Order(Order),
    Cue(Cue),
}

/// A later line to an agent.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Order {
    /// Begin at this point of `CLOCK_MONOTONIC`, nanoseconds.
    Start(u64),
    /// The next caller that comes to this point stops or kills the whole process, once.
    SetTrap {
        /// Name of the point.
        point: String,
        /// What happens there.
        snap: Snap,
    },
    /// No trap stands anywhere any more.
    RemoveTrap,
    /// Say what the wall clock shows.
    TellTime,
    /// Stop: finish what is under way for at most one second, then report.
    Stop,
}

/// A line from an agent.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Report {
    /// Connected, scripts loaded, history files open.
    Ready,
    /// Sums since the start, four times a second.
    Progress(Progress),
    /// What its wall clock is ahead of `CLOCK_MONOTONIC`, nanoseconds; each time it is asked.
    Time(i64),
    /// Everything has ended and is on disk.
    Done(Done),
    /// It cannot go on; the reason in words, without secrets.
    Failed(String),
}

/// Sums since the start of the trial.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Progress {
    /// Grants.
    pub granted: u64,
    /// Operations that ended, whatever their outcome.
    pub finished: u64,
    /// CPU time of the agent process so far, microseconds.
    pub cpu_us: u64,
    /// The longest timeout of its sessions, for a lock that lives by them. It is told here and not at the end because it
    /// matters most where an agent does not live to tell its end.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub session_timeout: Option<SessionTimeout>,
}

/// What an agent says last.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Done {
    /// Files written, relative to the directory.
    pub histories: Vec<String>,
    /// Operations recorded, by outcome.
    pub outcomes: BTreeMap<String, u64>,
    /// CPU time within the measured window, microseconds.
    pub cpu_us: u64,
    /// The same for each second of the window; the last may be shorter.
    #[serde(default)]
    pub cpu_per_second_us: Option<Vec<u64>>,
    /// Errors of locks and registers by class.
    pub errors: BTreeMap<String, u64>,
    /// Failed requests with their reasons, including background and per-node requests.
    #[serde(default)]
    pub request_errors: RequestErrors,
    /// Scripts loaded again.
    pub scripts_reloaded: u64,
    /// Requests of its locks to Redis or PostgreSQL, in the whole trial.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub requests: Option<u64>,
    /// What woke callers before they were granted a lock.
    #[serde(default)]
    pub wake_ups: WakeUps,
    /// Why recording stopped early, if it did (disk full).
    pub recording_stopped: Option<String>,
    /// Operations of the schedule within the window that fell to this agent; `None` for a closed load.
    pub scheduled: Option<u64>,
}
