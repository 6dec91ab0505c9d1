//! What is known about one trial besides its histories: `trial.json`, written before anything is judged.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

use crate::history::event::Nanos;
use crate::history::host::HostFacts;
use crate::history::injection::Injection;
use crate::history::request_errors::RequestErrors;
use crate::history::session_timeout::SessionTimeout;
use crate::history::verdict::ViolationKind;
use crate::history::wake_ups::WakeUps;

/// The facts of a trial that the judge needs. A trial directory holds `trial.json` (this), `aftermath.json`
/// ([`Aftermath`](crate::history::aftermath::Aftermath)) and one `history-<instance>.lbh` (or `.jsonl`) per instance.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct TrialFacts {
    /// Version of this file: 1.
    pub format: u32,
    /// Id of the run.
    pub run: String,
    /// Id of the cell.
    pub cell: String,
    /// Which repetition, from 1.
    pub trial: u32,
    /// Measuring begins: operations whose intended start is earlier are warm-up.
    pub window_start: Nanos,
    /// Measuring ends: operations whose intended start is later do not count.
    pub window_end: Nanos,
    /// Workers that load the cell.
    pub workers: u32,
    /// Distinct lock names.
    pub keys: u32,
    /// Whether the load has a schedule (`constant`); then operations have intended starts of their own.
    pub open_load: bool,
    /// Operations that the schedule wanted within the window; `None` for a closed load.
    pub scheduled: Option<u64>,
    /// What a response must not exceed to count as good; `None` if the scenario has no service level.
    pub slo_response_ns: Option<Nanos>,
    /// What to look for, and with which bounds.
    pub checks: Vec<Check>,
    /// The kinds that count as violations of this cell: all safety kinds that the guard does not excuse, and what the strategy claims.
    pub counted: Vec<ViolationKind>,
    /// One entry per agent.
    pub agents: Vec<AgentFacts>,
    /// Cost of the servers, by backend name (`redis`, `witness`).
    pub servers: BTreeMap<String, ServerFacts>,
    /// Between which two looks at the counters of the servers this cost arose. A busy machine looks late: then it is not that of
    /// the whole window, and only the locks granted between the looks were paid with it. `None` if nobody knows: the window.
    #[serde(default)]
    pub servers_seen: Option<(Nanos, Nanos)>,
    /// Why the trial is not whole, if it is not (an agent lost, disk full, interrupted).
    pub partial: Option<String>,
    /// What was done to clients and servers on purpose, in the order in which it was due.
    #[serde(default)]
    pub injections: Vec<Injection>,
    /// What the host did meanwhile.
    #[serde(default)]
    pub host: HostFacts,
    /// The length of a lease whose end is not recorded, because it is renewed or a driver holds it; not of a session.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub renewed_lease_ns: Option<Nanos>,
    /// The driver, if the lock ran in one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub driver: Option<DriverFacts>,
    /// The CPU time of the drivers while the servers were observed, in microseconds.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub driver_cpu_us: Option<u64>,
}

/// One thing to look for.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum Check {
    /// Overlapping exclusive holds.
    MutualExclusion,
    /// A writer beside a reader or another writer.
    ReaderWriterOverlap,
    /// More holders than permits, or another number of permits in the end.
    PermitOverIssue {
        /// How many permits each key has.
        limit: u32,
    },
    /// A write that was taken after a later holder had come.
    StaleWriteAccepted,
    /// A release that removed somebody else's grant.
    NonOwnerRelease,
    /// A grant whose lease had ended.
    GrantBornDead,
    /// A later grant without a higher fencing token.
    TokenNotMonotonic,
    /// A free lock with a waiter that nobody woke for longer than this.
    LostWakeUp {
        /// The strategy's own longest sleep, plus slack for the machine, in nanoseconds.
        bound_ns: Nanos,
    },
    /// A waiter passed over too often.
    Starvation,
    /// Objects left on the lock's server.
    Leak,
    /// More takings than things.
    Oversell,
    /// Takings that the register forgot.
    LostUpdate,
    /// Numbers of a series that came twice, out of order or never.
    SerialNumber,
    /// A job that ran more than once for one tick.
    DoubleRun,
    /// Transitions from a state that was no longer current.
    StaleTransition,
    /// Balances that were overwritten, and transfers with one half only.
    Balance,
    /// Revisions of a document that undid others.
    Revisions,
    /// Admitted more than the rule allows.
    OverAdmission,
    /// More visitors at a resource than it stands.
    Overcrowding {
        /// How many it stands.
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
}

/// How a lock passes from one client to the next, as far as checkers can rely on it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Handoff {
    /// How long an abandoned hold may block its key: the lease or session, plus slack.
    pub expiry_ns: Nanos,
    /// Whether a rejection proves that the key is held. Queue and quorum locks also reject because of other waiters.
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
    /// Files of its instances, relative to the trial directory.
    pub histories: Vec<String>,
    /// `None` if it ended as it should; otherwise how it ended, in words.
    pub lost: Option<String>,
    /// If it was killed on purpose: the proof of its death, in words. It is not lost then.
    #[serde(default)]
    pub obituary: Option<String>,
    /// CPU time used within the window, in microseconds; `None` if it could not tell.
    pub cpu_us: Option<u64>,
    /// The same for each second of the window; the last may be shorter.
    #[serde(default)]
    pub cpu_per_second_us: Option<Vec<u64>>,
    /// Operations it says it finished in the whole trial, for the conservation check; `None` if it died.
    pub finished: Option<u64>,
    /// Errors by class (`lost`, `refused`, `unreachable`, ...), whole trial.
    pub errors: BTreeMap<String, u64>,
    /// Failed requests with their reasons, including background and per-node requests.
    #[serde(default)]
    pub request_errors: RequestErrors,
    /// Scripts loaded again because a server had forgotten them.
    pub scripts_reloaded: u64,
    /// Requests of its locks to Redis or PostgreSQL, in the whole trial.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub requests: Option<u64>,
    /// What woke its callers before they were granted a lock, whole trial; `None` if it died.
    #[serde(default)]
    pub wake_ups: Option<WakeUps>,
    /// The longest timeout of its sessions; `None` for a lock that does not live by any.
    #[serde(default)]
    pub session_timeout: Option<SessionTimeout>,
}

impl TrialFacts {
    /// Workers of one application instance: all have as many, and a history each.
    pub(crate) fn workers_per_instance(&self) -> u32 {
        let instances: usize = self.agents.iter().map(|agent| agent.histories.len()).sum();
        let instances = u32::try_from(instances).unwrap_or(u32::MAX).max(1);
        (self.workers / instances).max(1)
    }
}

impl AgentFacts {
    /// Whether it did not come to its own end.
    pub const fn gone(&self) -> bool {
        self.lost.is_some() || self.obituary.is_some()
    }
}

/// What one server did between two looks at it, at the begin and the end of the window. `None` where the counter includes other people's traffic or cannot be read.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ServerFacts {
    /// Commands executed.
    pub commands: Option<u64>,
    /// Bytes in and out.
    pub bytes: Option<u64>,
    /// CPU time in microseconds.
    pub cpu_us: Option<u64>,
    /// How often its log was put on the disk.
    #[serde(default)]
    pub syncs: Option<u64>,
    /// How long it waited for that, microseconds.
    #[serde(default)]
    pub sync_us: Option<u64>,
    /// How often it told a client of a change that it had watched for.
    #[serde(default)]
    pub watches: Option<u64>,
    /// Requests of clients; a script or a pipeline is one.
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

/// The driver of a cell.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct DriverFacts {
    /// The library, as the driver names it.
    pub library: String,
    /// The version that was loaded.
    pub version: String,
    /// The median time of a call that does nothing, in microseconds.
    pub call_us: u64,
    /// Whether its JVM was warm; `null` without a JVM.
    pub warm: Option<bool>,
    /// The checks that it cannot support.
    pub unchecked: Vec<ViolationKind>,
    /// How it crashed, hung or broke the protocol, and where its log is.
    pub failure: Option<String>,
}
