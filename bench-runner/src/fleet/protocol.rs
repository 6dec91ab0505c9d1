//! The messages between a controller and its hosts: JSON over NATS request/reply. The controller
//! sends every request.
//!
//! Requests are idempotent. Some carry credentials, so these types do not implement `Debug`.

use std::collections::{BTreeMap, BTreeSet};
use std::os::unix::fs::MetadataExt;
use std::time::Duration;

use anyhow::{Context as _, Result};
use results::history::host::HostFacts;
use results::history::injection::Injection;
use results::history::trial::DriverFacts;
use serde::{Deserialize, Serialize};
use strategies::strategy::BackendKind;

use crate::agent::process::AgentEnd;
use crate::agent::protocol::Assignment;
use crate::agent::relay::Inbox;
use crate::ceilings::guard::Exceeded;
use crate::drivers::inputs::DriverInputs;
use crate::faults::schedule::FaultSchedule;
use crate::network::links::LinkPlan;
use crate::plan::{Cell, Chosen, Fault, Setting};

/// The controller and its hosts must have the same version. Only the `name` and `version` fields of
/// an [`Identity`] are stable across versions.
pub(crate) const VERSION: &str = concat!(env!("CARGO_PKG_VERSION"), " (host protocol 5)");
/// A host stops its load if it hears nothing from the controller for this long.
pub(crate) const CONTROLLER_TIMEOUT: Duration = Duration::from_secs(7);
/// The controller considers a host lost after this long without a reply. This exceeds
/// `CONTROLLER_TIMEOUT`, so that a disconnected host has stopped its load before its keys are
/// deleted.
pub(crate) const HOST_TIMEOUT: Duration = Duration::from_secs(10);

/// A host's description of itself, which is its reply to an empty (discovery) message.
#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Identity {
    pub(crate) name: String,
    pub(crate) version: String,
    /// Distinguishes two processes with one name.
    pub(crate) id: String,
    pub(crate) busy: bool,
    pub(crate) machine: String,
    pub(crate) loopback: String,
    pub(crate) clock_step_back_ns: u64,
}

/// An id that is equal for processes that share a loopback interface.
pub(crate) fn loopback() -> Result<String> {
    let namespace = std::fs::metadata("/proc/self/ns/net")?.ino();
    Ok(format!("{}/{namespace}", procfs::sys::kernel::random::boot_id()?))
}

/// A request to a host, sent as the pair `(controller id, request)`. Each reply is a `Result` whose
/// error is a message.
#[derive(Serialize, Deserialize)]
pub(crate) enum Request {
    /// Reserves the host for this controller.
    Claim,
    /// A heartbeat, answered at once with a [`Status`]. `stop` tells the host to stop its load.
    Probe {
        stop: bool,
    },
    /// Exchanges coordination state during a trial with faults or `operations`. The reply is the
    /// host's `Outbox`.
    Exchange(Inbox),
    /// Asks for the `Responses` of the current trial. `stop` ends its window and its load. They
    /// are not part of a heartbeat, because a longer reply would loosen the bounds on the clock.
    Responses {
        stop: bool,
    },
    /// Runs `command` once per `number`. The JSON result is paged: the reply is the part that
    /// starts at byte `from`, and whether more follows.
    Order {
        number: u64,
        command: Command,
        from: usize,
    },
    Release,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct Status {
    /// The host's monotonic clock.
    pub(crate) now: u64,
    /// Acquisitions in the current trial.
    pub(crate) granted: u64,
}

#[derive(Clone, Serialize, Deserialize)]
pub(crate) enum Command {
    /// Stores a small object under this name, to test the permissions.
    Check(String),
    /// Checks that the drivers of these strategies are allowed, and builds them.
    Build(Vec<Chosen>),
    /// Starts agents, and waits until they are ready. Returns [`Prepared`].
    Prepare(Box<TrialOrder>),
    /// Runs the load and the faults from this time of the host's clock. Returns a [`TrialReport`].
    Run(u64),
    /// Uploads the history files to the object store, under this prefix.
    Upload(String),
    /// Returns the end of each log that has grown, by file name.
    Logs,
}

impl Command {
    /// Its name for the log. Its contents may be secret.
    pub(crate) const fn name(&self) -> &'static str {
        match self {
            Self::Check(_) => "check",
            Self::Build(_) => "build",
            Self::Prepare(_) => "prepare",
            Self::Run(_) => "run",
            Self::Upload(_) => "upload",
            Self::Logs => "logs",
        }
    }
}

/// The settings of a host that stay the same for all trials on one set of servers.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct SiteOrder {
    pub(crate) links: LinkPlan,
    /// The names and URLs of the servers of each backend.
    pub(crate) backends: Vec<Vec<(String, String)>>,
    pub(crate) own_clocks: bool,
    /// The strings to mask in the logs of drivers (client library processes).
    pub(crate) secrets: Vec<String>,
    /// The contents of TLS files, by their path on the controller.
    pub(crate) files: BTreeMap<String, String>,
    pub(crate) drivers: DriverInputs,
}

/// The share of one host in a trial.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct TrialOrder {
    pub(crate) site: SiteOrder,
    /// The cell to run. Its `needs` and `faults` are not deserialised with it, so they are sent in
    /// the next two fields.
    pub(crate) cell: Cell,
    pub(crate) needs: Vec<BackendKind>,
    pub(crate) faults: Vec<FaultOrder>,
    pub(crate) schedule: FaultSchedule,
    pub(crate) assignments: Vec<Assignment>,
    /// The object with the arrivals of a replay or a crowd, which the host downloads.
    pub(crate) arrivals: Option<String>,
    /// The index of this host, and the number of hosts.
    pub(crate) place: (u32, u32),
}

/// A [`Fault`] that can be deserialised: its setting names are owned strings.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct FaultOrder {
    name: String,
    at: Duration,
    lasts: Duration,
    every: Option<Duration>,
    point: Option<String>,
    settings: Vec<(String, Setting)>,
    servers: Vec<String>,
    strikes: usize,
}

impl FaultOrder {
    pub(crate) fn of(fault: &Fault) -> Result<Self> {
        Ok(serde_json::from_value(serde_json::to_value(fault)?)?)
    }

    pub(crate) fn resolve(self) -> Result<Fault> {
        let Self { name, at, lasts, every, point, settings, servers, strikes } = self;
        let entry =
            crate::faults::find(&name).with_context(|| format!("{name} is not in this build"))?;

        // Replace each owned name by the static one in the fault's entry.
        let known =
            |(name, value)| Some((entry.options.iter().find(|it| it.name == name)?.name, value));
        let settings = settings
            .into_iter()
            .map(known)
            .collect::<Option<_>>()
            .with_context(|| format!("{name} has other options in this build"))?;

        Ok(Fault {
            name,
            at,
            lasts,
            every,
            point,
            settings,
            servers,
            strikes,
            commands: entry.commands,
        })
    }
}

#[derive(Serialize, Deserialize)]
pub(crate) enum Prepared {
    /// The agents are ready. Carries the warnings to show before the load.
    Ready(Vec<String>),
    /// The run must stop with partial results, for example because the clients exceeded a server's
    /// connection limit while connecting.
    Stopped(String),
}

/// What a host observed during a trial. Times are readings of the host's own clock.
#[derive(Serialize, Deserialize)]
pub(crate) struct TrialReport {
    pub(crate) late_ns: u64,
    pub(crate) ends: Vec<AgentEnd>,
    pub(crate) injections: Vec<Injection>,
    /// Why a fault could not be healed, if so.
    pub(crate) broken: Option<String>,
    pub(crate) exceeded: Option<Exceeded>,
    pub(crate) warnings: Vec<String>,
    pub(crate) host: HostFacts,
    pub(crate) driver: Option<DriverFacts>,
    pub(crate) driver_cpu_us: Option<u64>,
    #[serde(default)]
    pub(crate) digests: BTreeSet<String>,
}
