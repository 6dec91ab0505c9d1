//! The causes that time can be charged to. Several share one value of `limited_by`, because they
//! differ only in their evidence.

use crate::metrics::account::Account;
use crate::metrics::account::disturbance::Disturbance;
use crate::metrics::bottleneck::Bottleneck;

/// Why some of the time of requests was spent.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Cause {
    /// Requests take turns on a key, whose time goes to work and to ordinary calls.
    HotKey,
    /// Every worker is occupied by work and ordinary calls.
    Workers,
    /// The work alone takes longer than the SLO allows.
    Work,
    /// The waiters of a native lock sleep while their key is free.
    Sleeps,
    /// A key stays free while the waiters of a library or an application poll for it.
    Polling,
    /// The servers are far from the clients.
    Network,
    /// A lock server answers everything slowly under the load, pings too.
    SlowServer,
    /// Writes to the lock server wait for its replicas.
    Replicas,
    /// Writes to the lock server take much longer than pings, for a reason that is not measured.
    SlowWrites,
    ServerCpu,
    Fsync,
    /// The server of the protected resource is slow, for any reason but its distance.
    ResourceStore,
    /// A native lock waits for a connection of its pool.
    Pool,
    /// The calls of a library take much longer than its server needs.
    LibraryCalls,
    /// The waiters of a library do not take a key that is free.
    LibraryWaiters,
    /// A library reports an exhausted pool.
    LibraryErrors,
    /// An application handles only a limited number of requests at once.
    Application,
    /// Requests queue inside an application whose lock was not traced.
    UntracedApplication,
    /// A thread of the load generator is saturated.
    GeneratorCpu,
    /// The load generator dispatches requests late.
    LateStarts,
    HostCpu,
    /// The declared ceiling of an external server delays commands.
    Ceiling,
    /// Events of one kind stop requests, and leave a backlog.
    Events(Disturbance),
    /// A holder waits to acquire its own lock again.
    OwnLock,
    /// Readers keep the writers from their key, or the reverse.
    Starvation,
    /// Only a fixed number of keys can be held at once.
    HolderLimit,
    /// Statements wait for row locks that are not those of their keys.
    RowLocks,
    /// Single replies are late, while the server answers others.
    LateReplies,
    /// Requests fail.
    Errors,
    Unexplained,
}

impl Cause {
    /// Its value of `limited_by`.
    pub const fn bottleneck(self) -> Bottleneck {
        match self {
            Self::HotKey | Self::Events(Disturbance::LongHold) => Bottleneck::HotKey,
            Self::Workers => Bottleneck::Workers,
            Self::Work => Bottleneck::Slo,
            Self::Sleeps | Self::Polling => Bottleneck::RetryDelay,
            Self::Network | Self::LateReplies => Bottleneck::Network,
            Self::SlowServer
            | Self::Replicas
            | Self::SlowWrites
            | Self::Events(Disturbance::Freeze | Disturbance::WriteFreeze) => {
                Bottleneck::LockServer
            }
            Self::ServerCpu => Bottleneck::ServerCpu,
            Self::Fsync => Bottleneck::Fsync,
            Self::ResourceStore | Self::Events(Disturbance::StoreFreeze) => {
                Bottleneck::ResourceStore
            }
            Self::Pool | Self::HolderLimit => Bottleneck::Connections,
            Self::LibraryCalls
            | Self::LibraryWaiters
            | Self::LibraryErrors
            | Self::Events(Disturbance::Pause) => Bottleneck::Client,
            Self::Application => Bottleneck::Application,
            Self::GeneratorCpu | Self::LateStarts => Bottleneck::Generator,
            Self::HostCpu => Bottleneck::HostCpu,
            Self::Ceiling => Bottleneck::Ceiling,
            Self::Events(Disturbance::Leftover) => Bottleneck::LeftoverLock,
            Self::Events(Disturbance::Deadlock) | Self::OwnLock => Bottleneck::Deadlock,
            Self::Starvation => Bottleneck::Starvation,
            Self::RowLocks => Bottleneck::RowLocks,
            Self::Events(Disturbance::Silence)
            | Self::UntracedApplication
            | Self::Errors
            | Self::Unexplained => Bottleneck::Unknown,
        }
    }

    /// Whether it is a server or a library that cannot keep up.
    pub(super) const fn is_overload(self) -> bool {
        matches!(
            self,
            Self::SlowServer
                | Self::ServerCpu
                | Self::Fsync
                | Self::LibraryCalls
                | Self::LibraryWaiters
                | Self::Pool
                | Self::HolderLimit
                | Self::RowLocks
        )
    }

    /// Whether it needs attention even if no load or SLO was missed. Deadlocks between two locks are
    /// left out, because their workload reports them.
    pub const fn is_defect(self) -> bool {
        use Disturbance::{Freeze, Leftover, Pause, StoreFreeze, WriteFreeze};
        matches!(
            self,
            Self::OwnLock
                | Self::Starvation
                | Self::HolderLimit
                | Self::RowLocks
                | Self::Events(Freeze | WriteFreeze | StoreFreeze | Pause | Leftover)
        )
    }

    /// Whether a server or a library that waits for a core would show as this cause.
    pub(super) const fn needs_cpu(self) -> bool {
        use Disturbance::{Freeze, Pause, Silence, WriteFreeze};
        self.is_overload()
            || matches!(self, Self::SlowWrites | Self::Replicas | Self::Unexplained)
            || matches!(
                self,
                Self::LateReplies | Self::Events(Freeze | WriteFreeze | Pause | Silence)
            )
    }

    /// How busy its resource was, from 0 to 1, if `account` has that.
    pub fn utilisation(self, account: &Account) -> Option<f64> {
        let evidence = &account.evidence;
        let busy_workers = evidence.served_per_second * evidence.running.service_us() / 1e6;
        let used = match self {
            Self::HotKey => match evidence.application {
                Some(application) => application.key_busy,
                None => account.busiest_key.map(|key| key.busy()),
            },
            Self::Workers => Some(busy_workers / f64::from(evidence.workers.max(1))),
            Self::ServerCpu => evidence.lock_server.cpu,
            Self::Fsync => evidence.lock_server.fsync,
            Self::GeneratorCpu => evidence.generator_cpu,
            Self::HostCpu => evidence.host_cpu,
            _ => None,
        };
        used.map(|used| used.min(1.0))
    }
}
