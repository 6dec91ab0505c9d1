//! What `lockbench choose` adds to its scenario and to each of its cells.

use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::stats::percentiles::Percentile;

/// The gate that tells the two answers of a scenario without gates apart.
pub const NO_DOUBLE_GRANTS: &str = "double-grants == 0";

/// The strategy of the candidate that needs no lock.
pub const NO_LOCK: &str = "no-lock";

/// What follows the label of a candidate in the cells that test it with other settings.
pub const TUNED: &str = "+tuned";

/// After the fault of a holder, the user's traffic waits no longer than this for the end of its lease, unless
/// the answer needs that.
pub const BRIEF_WAIT: Duration = Duration::from_secs(6);

/// The fewest isolations that count as repeated.
pub const ISOLATIONS_MIN: u32 = 3;

/// The settings of a choice, in its effective scenario.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ChoiceSettings {
    /// The locks to choose from, in the order of the scenario.
    pub candidates: Vec<Deployment>,
    /// The response time limit that the choice applies. The trials may have been checked against
    /// another one. `None` for a job without an SLO.
    pub slo_us: Option<f64>,
    /// The name of the percentile that this limit applies to.
    pub percentile: String,
    /// Whether the scenario has gates of its own. Otherwise the choice has two answers.
    pub has_gates: bool,
    /// The rate of the user's traffic under faults, in requests per second.
    pub rate: f64,
    /// The label of the lock that the user has now, if the scenario says so.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub present: Option<String>,
    /// The gates that a run of version 0.6.0 did not test. Planning rejects such a gate.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub skipped_gates: Vec<String>,
}

impl ChoiceSettings {
    pub fn percentile(&self) -> Percentile {
        Percentile::of_slo(Some(&self.percentile))
    }

    /// Whether the answer may name `strategy` as the one to use.
    pub fn may_recommend(&self, strategy: &str) -> bool {
        let mut own = self.candidates.iter().filter(|it| it.strategy == strategy);
        own.all(|it| it.lock_free != Some(LockFree::Suggested))
    }
}

/// A candidate, and the servers of its lock.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Deployment {
    /// Its label in cell ids.
    pub strategy: String,
    /// The name of its backend.
    pub backend: String,
    /// The servers that store locks.
    pub nodes: usize,
    /// The Redis Sentinels that watch them.
    pub sentinels: usize,
    /// Whether the servers were given by address, so that no fault can be injected into them.
    pub is_external: bool,
    /// The persistence mode of a managed Redis.
    pub persistence: Option<String>,
    /// Set if it needs no lock. Its backend is then the store of the data.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lock_free: Option<LockFree>,
}

/// Why a candidate without a lock takes part.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum LockFree {
    /// The scenario lists it, so it can be recommended.
    Listed,
    /// The scenario lists no candidates. The answer only mentions it.
    Suggested,
}

impl Deployment {
    /// The same candidate under the label that it has with other settings.
    #[must_use]
    pub fn tuned(&self) -> Self {
        Self { strategy: self.strategy.clone() + TUNED, ..self.clone() }
    }

    /// The machines that it needs. A sentinel can share one with a Redis, but not with another
    /// sentinel.
    pub(crate) fn servers(&self) -> usize {
        if self.lock_free.is_some() { 0 } else { self.nodes.max(self.sentinels) }
    }

    /// Whether it is one server, which has no leader that could fail.
    pub fn is_single(&self) -> bool {
        self.servers() <= 1 && !self.is_external
    }
}

/// A failure that every candidate meets.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Incident {
    /// The process of a holder is killed.
    HolderCrash,
    /// A holder stands still for longer than its lease.
    HolderPause,
    /// The leader is cut off from the other servers, together with half of the clients.
    LeaderIsolated,
    /// The same clients meet one such isolation after another.
    BackToBack,
    /// The leader is killed.
    LeaderCrash,
    /// All servers are killed and started again.
    Restart,
}

impl Incident {
    /// All incidents in the order in which they run. Those that restart a server come last, because
    /// a JVM is slow afterwards.
    pub const ALL: [Self; 6] = [
        Self::HolderCrash,
        Self::HolderPause,
        Self::LeaderIsolated,
        Self::BackToBack,
        Self::LeaderCrash,
        Self::Restart,
    ];

    const fn name(self) -> &'static str {
        match self {
            Self::HolderCrash => "holder-crash",
            Self::HolderPause => "holder-pause",
            Self::LeaderIsolated => "leader-isolated",
            Self::BackToBack => "back-to-back",
            Self::LeaderCrash => "leader-crash",
            Self::Restart => "restart",
        }
    }

    const fn needs_leader(self) -> bool {
        matches!(self, Self::LeaderIsolated | Self::BackToBack | Self::LeaderCrash)
    }
}

/// What a cell of a choice tests. It is saved in the options of the cell.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ChoiceTest {
    /// The user's traffic without a fault.
    Load,
    /// Twice that traffic.
    TwiceTheLoad,
    /// The user's traffic to one in this many keys, the most popular ones.
    FewerKeys(u32),
    /// The user's traffic through an incident.
    Traffic(Incident),
    /// One key that is held through an incident, while other clients ask for it.
    Held(Incident),
    /// A paused holder, whose writes carry its fencing token.
    Fenced,
}

impl ChoiceTest {
    /// The tests that a candidate takes in turn, for as long as the host is its limit.
    pub const LIGHTER: [Self; 2] = [Self::FewerKeys(4), Self::FewerKeys(16)];

    /// Whether it is one of those. A result has its cell only if it ran.
    pub const fn is_on_demand(self) -> bool {
        matches!(self, Self::FewerKeys(_))
    }

    /// The tests of a lock under a load with a rate, in the order in which they run.
    pub fn all() -> Vec<Self> {
        let single = Incident::ALL.into_iter().filter(|it| *it != Incident::BackToBack);

        let mut tests = vec![Self::Load, Self::TwiceTheLoad];
        tests.extend(single.map(Self::Traffic));
        tests.push(Self::Fenced);
        tests.extend(Incident::ALL.map(Self::Held));
        tests
    }

    /// The name of its variant.
    pub fn variant(self) -> String {
        match self {
            Self::Load => "load".to_owned(),
            Self::TwiceTheLoad => "twice-the-load".to_owned(),
            Self::FewerKeys(divisor) => format!("one-in-{divisor}-keys"),
            Self::Traffic(incident) => incident.name().to_owned(),
            Self::Held(incident) => format!("{}-key-held", incident.name()),
            Self::Fenced => format!("{}-fenced", Incident::HolderPause.name()),
        }
    }

    /// Its load on each key, as a multiple of the user's.
    pub const fn load_factor(self) -> f64 {
        if matches!(self, Self::TwiceTheLoad) { 2.0 } else { 1.0 }
    }

    /// Its incident, if it has a fault.
    pub const fn incident(self) -> Option<Incident> {
        match self {
            Self::Load | Self::TwiceTheLoad | Self::FewerKeys(_) => None,
            Self::Traffic(incident) | Self::Held(incident) => Some(incident),
            Self::Fenced => Some(Incident::HolderPause),
        }
    }

    /// Whether its fault is injected into servers.
    pub fn strikes_servers(self) -> bool {
        self.incident().is_some_and(|it| it.needs_leader() || it == Incident::Restart)
    }

    /// Whether it means anything without a lock, which has neither servers nor tokens.
    pub fn suits_no_lock(self) -> bool {
        !self.strikes_servers() && self != Self::Fenced
    }

    /// Whether it keeps one key held, instead of sending the user's traffic.
    pub const fn holds_key(self) -> bool {
        matches!(self, Self::Held(_) | Self::Fenced)
    }

    /// Whether one hold lasts through its fault, instead of clients taking turns on the key.
    pub const fn has_single_hold(self) -> bool {
        matches!(self, Self::Held(Incident::LeaderCrash | Incident::Restart))
    }

    /// Whether its fault may leave the lock of a failed request on the servers, and heals before that expires.
    pub const fn may_leave_locks(self) -> bool {
        matches!(self, Self::Traffic(Incident::LeaderCrash | Incident::Restart))
    }

    /// Whether each of its injections has a trial of its own, so that it has `repeat` trials.
    pub fn is_repeated(self) -> bool {
        self.holds_key() && self != Self::Held(Incident::BackToBack)
    }

    /// The trials that it always has, if the user's load has this many `trials`. Whether it gets further
    /// ones depends on the results so far.
    pub const fn least_trials(self, trials: u64) -> u64 {
        match self {
            Self::Load => trials,
            // Half as many have the same number of requests.
            Self::TwiceTheLoad => trials.div_ceil(2),
            Self::FewerKeys(_) => 0,
            Self::Traffic(_) | Self::Held(_) | Self::Fenced => 1,
        }
    }

    /// Whether `deployment` can qualify although this test does not apply to it.
    pub(crate) fn is_optional(self, deployment: &Deployment) -> bool {
        let needs_leader = self.incident().is_some_and(Incident::needs_leader);
        self == Self::Fenced || needs_leader && deployment.is_single()
    }
}
