//! The properties of each fault. The planner, the checkers and the reports ask for a property
//! instead of comparing fault names.
//!
//! A saved trial records only the name of a fault, and must be checked without the runner, so the
//! table is in this crate.

/// Something that a fault does, and that other code must take into account.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Property {
    /// It can wait for a client to reach a named step of its operation (the option `point`).
    AcceptsPoint,
    /// By default it lasts until the measured window ends.
    LastsUntilEnd,
    /// It kills a load process, together with its drivers.
    KillsClient,
    /// It stops a load process completely, so that the process records no event.
    PausesClient,
    /// It kills a server process, which is started again later.
    RestartsServer,
    /// Another server takes over.
    CausesFailover,
    /// The servers elect a new leader, and no client can renew its session meanwhile.
    ForcesElection,
    /// It splits the cluster, so that two servers can grant the same lock independently.
    SplitsCluster,
    /// It also assigns each client to one side of the split, by cutting the links to the other.
    SplitsClients,
    /// It cuts links between clients and servers. The servers keep running.
    CutsLinks,
    /// Running servers reject acquires while it lasts, or do not answer them.
    BlocksAcquires,
    /// A server can silently lose the locks that are held at the injection.
    DropsLocks,
    /// It ends the sessions of the affected clients.
    EndsSessions,
    /// It shifts a wall clock for the rest of the trial. That blocks no client.
    ShiftsClock,
    /// It changes the conditions of every later operation.
    AffectsLaterOperations,
    /// It drops release notifications, which affects only waiters.
    DropsNotifications,
    /// A reply that it delayed can arrive after it has ended.
    DelaysReplies,
    /// It sends signals to a load process.
    SignalsClient,
}

/// One row for each fault. A test of the runner fails if a fault of its catalogue has none.
const TABLE: &[(&str, &[Property])] = {
    use Property as P;
    &[
        ("pause-client", &[P::AcceptsPoint, P::PausesClient, P::SignalsClient]),
        ("slow-client", &[P::SignalsClient]),
        ("kill-client", &[P::AcceptsPoint, P::KillsClient, P::SignalsClient]),
        ("pause-server", &[]),
        ("restart-server", &[P::RestartsServer, P::DropsLocks]),
        ("kill-server", &[P::RestartsServer, P::LastsUntilEnd]),
        ("flush-all", &[P::DropsLocks]),
        ("flush-scripts", &[P::AffectsLaterOperations]),
        ("drop-subscriptions", &[P::DropsNotifications]),
        ("evict", &[P::DropsLocks]),
        ("out-of-memory", &[P::BlocksAcquires]),
        ("partition", &[P::AcceptsPoint, P::CutsLinks, P::BlocksAcquires]),
        ("delay", &[P::AcceptsPoint, P::DelaysReplies]),
        ("lost-reply", &[P::AcceptsPoint, P::BlocksAcquires]),
        ("clock-jump", &[P::ShiftsClock, P::DropsLocks]),
        (
            "kill-leader",
            &[P::AcceptsPoint, P::RestartsServer, P::CausesFailover, P::ForcesElection],
        ),
        (
            "isolate-leader",
            &[
                P::AcceptsPoint,
                P::CausesFailover,
                P::ForcesElection,
                P::SplitsCluster,
                P::SplitsClients,
            ],
        ),
        ("lose-quorum", &[P::AcceptsPoint, P::RestartsServer]),
        ("expire-session", &[P::AcceptsPoint, P::EndsSessions, P::DropsLocks]),
        ("failover", &[P::CausesFailover]),
        ("split-brain", &[P::CausesFailover, P::SplitsCluster, P::BlocksAcquires]),
        ("partition-servers", &[]),
        ("migrate-slot", &[]),
    ]
};

impl Property {
    /// Whether the fault named `fault` has this property. An unknown fault has none.
    pub fn holds_for(self, fault: &str) -> bool {
        TABLE.iter().any(|(name, properties)| *name == fault && properties.contains(&self))
    }
}

/// The names of all faults that declare their properties.
pub fn declared_faults() -> impl Iterator<Item = &'static str> {
    TABLE.iter().map(|(name, _)| *name)
}
