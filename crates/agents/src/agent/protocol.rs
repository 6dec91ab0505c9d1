//! The messages between the controller and an agent: JSON lines on the agent's standard input and
//! output.
//!
//! `docs/agent-protocol.md` describes the protocol for agents written in other languages.

use std::collections::BTreeMap;
use std::path::PathBuf;

pub use generator::assignment::{Assignment, Keys};
use generator::turns::Step;
use history::host::ClientStall;
use history::instruments::responses::Responses;
use history::request_errors::RequestErrors;
use history::session_timeout::SessionTimeout;
use history::wake_ups::WakeUps;
use serde::{Deserialize, Serialize};
use workloads::session::trap::Snap;

/// The first line to an agent.
#[derive(Serialize, Deserialize)]
pub(crate) struct FirstLine {
    #[serde(flatten)]
    pub(crate) assignment: Assignment,
    /// Whether the agent runs a contender, as it does in trials with faults.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) contender: bool,
    /// Whether the agent starts paused, and follows [`Order::Step`].
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) sliced: bool,
    /// Whether the agent sends [`Report::Responses`].
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) responses: bool,
    /// A file with the arrivals of a replay or a crowd. They replace the schedule of the load.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) arrivals: Option<PathBuf>,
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
    /// Sets a breakpoint at `point`, a named step of an operation, in every agent. A client that
    /// reaches it tries to rename the marker file `token` (unrelated to fencing tokens). The rename
    /// is atomic, so only the first client succeeds, and that client pauses its own process.
    Race {
        /// The name of the point.
        point: String,
        /// The marker file.
        token: PathBuf,
    },
    /// Makes the contender try to acquire these keys now.
    Contend(Keys),
    /// Counts the served operations that are scheduled at this time of `CLOCK_MONOTONIC` or later.
    Count(u64),
    /// Ends the work of all holders, present and future.
    EndWork,
    /// Ends the measured window now. The drain follows.
    EndWindow,
    /// Pauses or resumes sliced load. Steps are numbered from 1.
    Step(Step),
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
    /// The operations served since [`Order::Count`].
    Served(u64),
    /// All its listed arrivals have their final answer.
    Answered,
    /// The number of the [`Order::Step`] that all workers have completed.
    Completed(u64),
    /// The outcomes and response times since the start, if they have changed.
    Responses(Responses),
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
    /// When the threads of its instances did not run.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub stalls: Vec<ClientStall>,
}
