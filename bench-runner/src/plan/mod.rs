//! The scenario validated and multiplied out: what will be run, without anything left to decide.

pub(crate) mod backend_spec;
mod backends;
pub(crate) mod checks;
pub mod demand;
pub mod load;
pub(crate) mod neighbour;
mod parts;
pub mod redis;
pub(crate) mod resolved;
pub mod session_length;

use std::time::Duration;

use results::history::verdict::ViolationKind;
use results::run::cell::CellHead;
use results::run::left_out::LeftOut;
use serde::Serialize;
use serde_json::Value;
use strategies::lock::LeasePolicy;
use strategies::strategy::BackendKind;

pub use crate::plan::backends::{
    Backends, Ceiling, CustomServer, RedisBackend, ServiceBackend, server_name,
};
pub use crate::plan::load::{Arrivals, Load};
use crate::plan::neighbour::Neighbour;
pub use crate::plan::redis::{ClusterBackend, Persistence, Promotion, ReplicatedBackend};

/// Everything a run needs. Holds no `Option` that means "decide later" and no string to parse.
#[derive(Debug, Clone, Serialize)]
pub struct Plan {
    /// The scenario's name as its author wrote it.
    pub name: String,
    /// The name as a path-safe, bounded slug.
    pub slug: String,
    /// Seed of every random choice.
    pub seed: u64,
    /// Prefix of every key on every server.
    pub prefix: String,
    /// Whether the server under test and all agents have wall clocks of their own, because a fault sets one.
    pub own_clocks: bool,
    /// Time before the measured window of each trial.
    pub warmup: Duration,
    /// The longest warm-up of each managed backend; zero turns it off.
    pub server_warmup: Duration,
    /// The measured window of each trial.
    pub measure: Duration,
    /// Repetitions of each cell.
    pub trials: u32,
    /// Repetitions of each cell with a fault, if not as many.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub repeat: Option<u32>,
    /// What remains of histories after judging.
    pub keep: Keep,
    /// What a response must not exceed to count as goodput.
    pub slo_response: Option<Duration>,
    /// How the lock's server is probed beside the load; `None` if nobody asked for it.
    pub neighbour: Option<Neighbour>,
    /// The cells of the matrix, in the order of the axes; those that make no sense included, with their reason.
    pub cells: Vec<Cell>,
    /// The controls: one set per workload, empty if the scenario turned them off.
    pub controls: Vec<Control>,
    /// Where the servers are.
    pub backends: Backends,
    /// The rules, as written.
    pub gates: Vec<String>,
    /// Whether the scenario has no `gates` key, so that the default rule applies.
    pub default_gates: bool,
    /// What is left out of the scenario; `None` if it is run as a whole.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub left_out: Option<LeftOut>,
    /// Warnings that every result of this run carries.
    pub warnings: Vec<String>,
    /// The scenario with every default, without secrets, as it goes into run.json.
    pub effective: Value,
}

/// The proxies between the callers of a cell and its servers, and what they add to each round trip.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, serde::Deserialize)]
pub struct Network {
    /// What a round trip takes longer, half of it in each direction.
    pub rtt: Duration,
    /// How much more or less than that it may be.
    pub jitter: Duration,
    /// Whether each agent has links of its own, as faults of links need; otherwise all share them.
    pub apart: bool,
    /// What a round trip between servers takes longer; `None` if they reach each other directly.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub peer_rtt: Option<Duration>,
}

/// What remains of the histories of a trial after it was judged.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Keep {
    /// Everything.
    All,
    /// Only those of trials with a violation.
    Violations,
}

/// One point of the matrix.
#[derive(Debug, Clone, Serialize, serde::Deserialize)]
pub struct Cell {
    /// How results name it.
    pub head: CellHead,
    /// The strategy and its options.
    pub strategy: Chosen,
    /// The workload and its options.
    pub workload: Chosen,
    /// When operations are due.
    pub load: Load,
    /// The caller, by name.
    pub caller: String,
    /// The guard, by name.
    pub guard: String,
    /// What is broken meanwhile, side by side.
    #[serde(skip_deserializing)]
    pub faults: Vec<Fault>,
    /// The kinds of servers that its lock lives on.
    #[serde(skip)]
    pub needs: Vec<BackendKind>,
    /// How the lock is asked for.
    pub lock: Lock,
    /// Who asks.
    pub clients: Clients,
    /// What lies between them and the servers; `None`: nothing of ours.
    pub network: Option<Network>,
    /// The measured window, if its variant has its own.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub measure: Option<Duration>,
    /// Its servers, if its variant cannot use those of the plan.
    #[serde(skip_serializing_if = "Option::is_none", skip_deserializing)]
    pub backends: Option<Backends>,
    /// The kinds that count as violations of this cell.
    pub counted: Vec<ViolationKind>,
    /// History bytes foreseen per trial.
    pub history_bytes: u64,
}

/// A control: a cell with a known answer.
#[derive(Debug, Clone, Serialize)]
pub struct Control {
    /// What is run.
    pub cell: Cell,
    /// Whether it must be convicted.
    pub guilty: bool,
}

impl Control {
    /// Time before the measured window of a control.
    pub const WARMUP: Duration = Duration::ZERO;
    /// The measured window of a control.
    pub const MEASURE: Duration = Duration::from_secs(1);
    /// Repetitions of a control.
    pub const TRIALS: u32 = 1;
}

/// An entry of a catalogue with its option block as the scenario gave it.
#[derive(Debug, Clone, PartialEq, Serialize, serde::Deserialize)]
pub struct Chosen {
    /// Name of the entry.
    pub name: String,
    /// Its option block; `null` if none was given.
    pub options: Value,
}

/// A fault and when it is due.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Fault {
    /// Name of its entry.
    pub name: String,
    /// From the begin of the measured window to the first injection.
    pub at: Duration,
    /// From an effect until it is undone; zero for a fault that does not last.
    pub lasts: Duration,
    /// From one injection to the next; `None` if there is one only.
    pub every: Option<Duration>,
    /// The point at which it strikes, by name; `None` if it strikes when it is due.
    pub point: Option<String>,
    /// What else was said about it, in the order of its entry.
    pub settings: Vec<(&'static str, Setting)>,
    /// Names of the servers under test, of which it hits some if it hits servers.
    pub servers: Vec<String>,
    /// How many of them at once.
    pub strikes: usize,
    /// What the controller sends to the server under test for it.
    #[serde(skip)]
    pub commands: &'static [&'static str],
}

/// What stands behind an option of a fault.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, serde::Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Setting {
    /// A word.
    Word(String),
    /// A length of time.
    Time(Duration),
}

impl Fault {
    /// The most injections of one fault in a trial.
    pub(crate) const INJECTIONS_MAX: usize = 100_000;

    /// Whether the servers under test are of this `kind`, one whose servers are numbered.
    pub fn is_on(&self, kind: BackendKind) -> bool {
        self.servers.iter().any(|server| server.starts_with(kind.name()))
    }

    /// Whether it hits so many of its servers that the others cannot agree without them.
    pub const fn hits_most(&self) -> bool {
        2 * self.strikes > self.servers.len()
    }

    /// The word behind the option `name`; `None` if it has no such option.
    pub fn word(&self, name: &str) -> Option<&str> {
        self.settings.iter().find_map(|(option, setting)| match setting {
            Setting::Word(word) if *option == name => Some(word.as_str()),
            _ => None,
        })
    }

    /// The time behind the option `name`; `None` if it has no such option.
    pub fn time(&self, name: &str) -> Option<Duration> {
        self.settings.iter().find_map(|(option, setting)| match setting {
            Setting::Time(time) if *option == name => Some(*time),
            _ => None,
        })
    }

    /// When injections are due in a window of this length, from its begin: all that are undone before it ends.
    pub fn due(&self, window: Duration) -> Vec<Duration> {
        let every = self.every.unwrap_or(window);
        let times = std::iter::successors(Some(self.at), |before| {
            before.checked_add(every).filter(|_| !every.is_zero())
        });
        times
            .take_while(|at| at.saturating_add(self.lasts) < window)
            .take(Self::INJECTIONS_MAX + 1)
            .collect()
    }
}

/// How the lock is asked for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, serde::Deserialize)]
pub struct Lock {
    /// Length of the lease.
    pub lease: Duration,
    /// Whether the client keeps it alive.
    pub renewed: bool,
    /// How long a caller waits.
    pub patience: Duration,
}

impl Lock {
    /// The lease as callers ask for it.
    pub const fn policy(self) -> LeasePolicy {
        if self.renewed { LeasePolicy::Renewed(self.lease) } else { LeasePolicy::Fixed(self.lease) }
    }
}

/// Who asks for the lock.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, serde::Deserialize)]
pub struct Clients {
    /// Operating-system processes; instances are dealt out to them in turn.
    pub agents: u32,
    /// Application instances.
    pub instances: u32,
    /// Callers per instance.
    pub workers: u32,
}

impl Clients {
    /// Callers over all instances.
    pub const fn total(self) -> u32 {
        self.instances * self.workers
    }
}
