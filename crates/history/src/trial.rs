//! `trial.json`: the trial's metadata, written before its histories are checked.
//!
//! A trial is one repetition of a cell, which is one configuration of the benchmark matrix. Agents
//! are the processes that generate its load. A driver is a process that runs a real client library
//! for an agent.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::event::Nanos;
use crate::host::{ClientStall, HostFacts};
use crate::injection::Injection;
use crate::request_errors::RequestErrors;
use crate::session_timeout::SessionTimeout;
use crate::verdict::ViolationKind;
use crate::wake_ups::WakeUps;

/// The name of the Redis that stores the protected resource.
pub const WITNESS: &str = "witness";

/// The metadata needed to check a trial. A trial directory holds `trial.json` (this type),
/// `aftermath.json` ([`Aftermath`](crate::aftermath::Aftermath)) and one
/// `history-<instance>.lbh` (or `.jsonl`) per instance.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct TrialFacts {
    /// Version of this file: 1.
    pub format: u32,
    /// Id of the run.
    pub run: String,
    /// Id of the cell.
    pub cell: String,
    /// The trial number, from 1.
    pub trial: u32,
    /// Start of the measurement window. Operations scheduled earlier are warm-up.
    pub window_start: Nanos,
    /// End of the measurement window. Operations scheduled later do not count.
    pub window_end: Nanos,
    /// The number of workers that generate load.
    pub workers: u32,
    /// The number of distinct lock keys.
    pub keys: u32,
    /// Whether the load is open-loop (`constant`), so that each operation has its own scheduled
    /// start.
    pub open_load: bool,
    /// The number of operations scheduled within the window; `None` for closed-loop load.
    pub scheduled: Option<u64>,
    /// The response time limit of the SLO; `None` if the scenario has no SLO.
    pub slo_response_ns: Option<Nanos>,
    /// The checks to run, with their parameters.
    pub checks: Vec<Check>,
    /// The violation kinds that count towards this cell's verdict: all safety kinds that the
    /// resource-side protection does not cover, and those that the strategy guarantees.
    pub counted: Vec<ViolationKind>,
    /// One entry per agent.
    pub agents: Vec<AgentFacts>,
    /// Cost of the servers, by backend name, such as `redis`, or `witness` for the server that
    /// stores the protected resource.
    pub servers: BTreeMap<String, ServerFacts>,
    /// When the server counters were sampled. On a busy machine they are sampled late, and
    /// `servers` then covers a different interval than the window. Costs per acquisition therefore
    /// count only the acquisitions in this interval. `None` if unknown, in which case the interval
    /// is assumed to be the window.
    #[serde(default)]
    pub servers_seen: Option<(Nanos, Nanos)>,
    /// Why the trial is incomplete, if it is: a lost agent, a full disk or an interrupt.
    pub partial: Option<String>,
    /// The fault injections, in scheduled order.
    #[serde(default)]
    pub injections: Vec<Injection>,
    /// Observations of the host during the trial.
    #[serde(default)]
    pub host: HostFacts,
    /// The lease length. Set only if the history does not record when leases end, which is the case
    /// if they are renewed or a driver manages them. `None` for session-based locks.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub renewed_lease_ns: Option<Nanos>,
    /// The driver, if the lock ran in one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub driver: Option<DriverFacts>,
    /// The CPU time of the drivers between the two samples of the server counters, in microseconds.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub driver_cpu_us: Option<u64>,
}

/// A check to run on a trial, with its parameters.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum Check {
    /// Overlapping exclusive holds.
    MutualExclusion,
    /// A writer that overlaps a reader or another writer.
    ReaderWriterOverlap,
    /// More holders than permits, or a changed number of permits after the trial.
    PermitOverIssue {
        /// How many permits each key has.
        limit: u32,
    },
    /// A write that was accepted after a later holder had accessed the resource.
    StaleWriteAccepted,
    /// A release that removed another client's lock.
    NonOwnerRelease,
    /// A lease that had expired when acquire returned.
    GrantBornDead,
    /// A later acquisition without a higher fencing token.
    TokenNotMonotonic,
    /// A lock that stayed free for longer than `bound_ns` while a client waited.
    LostWakeUp {
        /// The strategy's own longest sleep, plus slack for the machine, in nanoseconds.
        bound_ns: Nanos,
    },
    /// A waiter that was overtaken too often.
    Starvation,
    /// Objects left on the lock's server.
    Leak,
    /// More units sold than were in stock.
    Oversell,
    /// Stock decrements that were lost.
    LostUpdate,
    /// Serial numbers that were duplicated, reordered or skipped.
    SerialNumber,
    /// A job that ran more than once for one tick.
    DoubleRun,
    /// Transitions from a state that was no longer current.
    StaleTransition,
    /// Overwritten balances and half-applied transfers.
    Balance,
    /// Document revisions that overwrote newer ones.
    Revisions,
    /// A rate limiter that admitted more requests than its limit.
    OverAdmission,
    /// More concurrent clients at a resource than its limit allows.
    Overcrowding {
        /// The concurrency limit.
        limit: u32,
    },
    /// A cached value rebuilt more than once.
    DuplicateRebuild,
    /// A hold on the server that no client knows of.
    PhantomHold(Handoff),
    /// A release that reported success and did not free the caller's lock.
    FalseRelease(Handoff),
    /// A queued waiter that was served after a later arrival.
    FifoInversion,
    /// A holder that used a lost lock and was never notified.
    LossUnnoticed,
    /// A key owned on two servers at once.
    SplitGrant,
    /// A buyer of an application has more orders than are allowed.
    DuplicateOrder,
    /// An application confirmed a sale, and stored no order.
    LostOrder,
    /// An application's rate limiter rejected a user who had quota left.
    LockOut,
    /// An application's cache served an old value for too long after an update.
    StaleRead,
    /// A query that must return no row has returned one.
    BrokenInvariant,
}

/// How a lock passes from one client to the next, as far as checkers can rely on it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Handoff {
    /// How long an abandoned hold may block its key: the lease or session, plus slack.
    pub expiry_ns: Nanos,
    /// Whether a rejection proves that the key is held. Queue and quorum locks also reject because
    /// of other waiters.
    pub rejects_only_if_held: bool,
    /// The acquire timeout, if waiters are served in order.
    pub fifo_timeout_ns: Option<Nanos>,
}

/// What one agent process reported and how it ended.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct AgentFacts {
    /// Its number, from 0.
    pub agent: u32,
    /// The history file of each of its application instances, relative to the trial directory.
    pub histories: Vec<String>,
    /// Describes how it ended if that was unexpected; `None` otherwise.
    pub lost: Option<String>,
    /// The evidence of its death, if a fault killed it. It then does not count as lost.
    #[serde(default)]
    pub obituary: Option<String>,
    /// CPU time used within the window, in microseconds; `None` if unavailable.
    pub cpu_us: Option<u64>,
    /// The CPU time for each second of the window; the last may be shorter.
    #[serde(default)]
    pub cpu_per_second_us: Option<Vec<u64>>,
    /// The operations that it reported as finished in the whole trial, to be compared with its
    /// histories; `None` if it died.
    pub finished: Option<u64>,
    /// Errors by class (`lost`, `refused`, `unreachable`, ...), whole trial.
    pub errors: BTreeMap<String, u64>,
    /// Failed requests with their reasons, including background and per-node requests.
    #[serde(default)]
    pub request_errors: RequestErrors,
    /// Scripts reloaded because a server no longer had them cached.
    pub scripts_reloaded: u64,
    /// Requests that its locks sent to Redis or PostgreSQL in the whole trial.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub requests: Option<u64>,
    /// What woke its waiters before they acquired a lock, over the whole trial; `None` if it died.
    #[serde(default)]
    pub wake_ups: Option<WakeUps>,
    /// The longest timeout of its sessions; `None` for a lock without sessions.
    #[serde(default)]
    pub session_timeout: Option<SessionTimeout>,
    /// When the threads of its instances did not run; empty if it died.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub stalls: Vec<ClientStall>,
}

impl TrialFacts {
    /// The facts of trial 1 of `cell`: one closed-loop worker on one key, a window that covers all
    /// time, and no agents, checks or measurements. Set other fields with struct update syntax.
    pub fn new(run: &str, cell: &str) -> Self {
        Self {
            format: 1,
            run: run.to_owned(),
            cell: cell.to_owned(),
            trial: 1,
            window_start: 0,
            window_end: Nanos::MAX,
            workers: 1,
            keys: 1,
            open_load: false,
            scheduled: None,
            slo_response_ns: None,
            checks: Vec::new(),
            counted: Vec::new(),
            agents: Vec::new(),
            servers: BTreeMap::new(),
            servers_seen: None,
            partial: None,
            injections: Vec::new(),
            host: HostFacts::default(),
            renewed_lease_ns: None,
            driver: None,
            driver_cpu_us: None,
        }
    }

    /// The permits of each key, if the lock is a semaphore.
    pub fn permits(&self) -> Option<u32> {
        self.checks.iter().find_map(|check| match check {
            Check::PermitOverIssue { limit } => Some(*limit),
            _ => None,
        })
    }

    /// Workers per application instance. Every instance has the same number of workers, and one
    /// history.
    pub fn workers_per_instance(&self) -> u32 {
        let instances: usize = self.agents.iter().map(|agent| agent.histories.len()).sum();
        let instances = u32::try_from(instances).unwrap_or(u32::MAX).max(1);
        (self.workers / instances).max(1)
    }
}

impl AgentFacts {
    /// Whether the agent was lost or killed.
    pub const fn gone(&self) -> bool {
        self.lost.is_some() || self.obituary.is_some()
    }
}

/// The change in one server's counters between the start and the end of the window. A counter is
/// `None` if it includes other clients' traffic or cannot be read.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ServerFacts {
    /// Commands executed.
    pub commands: Option<u64>,
    /// Bytes in and out.
    pub bytes: Option<u64>,
    /// CPU time in microseconds.
    pub cpu_us: Option<u64>,
    /// How often it synced its log to disk.
    #[serde(default)]
    pub syncs: Option<u64>,
    /// Time spent in those syncs, in microseconds.
    #[serde(default)]
    pub sync_us: Option<u64>,
    /// Watch notifications sent to clients.
    #[serde(default)]
    pub watches: Option<u64>,
    /// Client requests. A script or a pipeline counts as one request.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub requests: Option<u64>,
    /// Entries of its slow log during the trial: microseconds and the command, arguments shortened.
    pub slowlog: Option<Vec<SlowCommand>>,
}

/// One entry of a slow log.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SlowCommand {
    /// Execution time on the server in microseconds.
    pub micros: u64,
    /// The command, shortened.
    pub command: String,
}

/// The driver of a cell: a process that runs a real client library for the load generator.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct DriverFacts {
    /// The library, as the driver names it.
    pub library: String,
    /// The version that was loaded.
    pub version: String,
    /// The median time of a no-op call to the driver, in microseconds.
    pub call_us: u64,
    /// Whether its JVM had finished warming up; `null` without a JVM.
    pub warm: Option<bool>,
    /// The violation kinds that cannot be checked with this driver.
    pub unchecked: Vec<ViolationKind>,
    /// How it crashed, hung or broke the protocol, and where its log is.
    pub failure: Option<String>,
}

impl Check {
    /// The kind of violation that it detects.
    pub const fn kind(&self) -> ViolationKind {
        match self {
            Self::MutualExclusion => ViolationKind::MutualExclusion,
            Self::ReaderWriterOverlap => ViolationKind::ReaderWriterOverlap,
            Self::PermitOverIssue { .. } => ViolationKind::PermitOverIssue,
            Self::StaleWriteAccepted => ViolationKind::StaleWriteAccepted,
            Self::NonOwnerRelease => ViolationKind::NonOwnerRelease,
            Self::GrantBornDead => ViolationKind::GrantBornDead,
            Self::TokenNotMonotonic => ViolationKind::TokenNotMonotonic,
            Self::LostWakeUp { .. } => ViolationKind::LostWakeUp,
            Self::Starvation => ViolationKind::Starvation,
            Self::Leak => ViolationKind::Leak,
            Self::PhantomHold(_) => ViolationKind::PhantomHold,
            Self::FalseRelease(_) => ViolationKind::FalseRelease,
            Self::FifoInversion => ViolationKind::FifoInversion,
            Self::LossUnnoticed => ViolationKind::LossUnnoticed,
            Self::SplitGrant => ViolationKind::SplitGrant,
            Self::Oversell => ViolationKind::Oversell,
            Self::DoubleRun => ViolationKind::DoubleRun,
            Self::LostUpdate
            | Self::SerialNumber
            | Self::StaleTransition
            | Self::Balance
            | Self::Revisions => ViolationKind::LostUpdate,
            Self::OverAdmission | Self::Overcrowding { .. } => ViolationKind::OverAdmission,
            Self::DuplicateRebuild => ViolationKind::DuplicateRebuild,
            Self::DuplicateOrder => ViolationKind::DuplicateOrder,
            Self::LostOrder => ViolationKind::LostOrder,
            Self::LockOut => ViolationKind::LockOut,
            Self::StaleRead => ViolationKind::StaleRead,
            Self::BrokenInvariant => ViolationKind::BrokenInvariant,
        }
    }
}
