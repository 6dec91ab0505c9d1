//! What lockbench can do with a backend. Each backend declares its capabilities, and each fault
//! lists those that it requires.

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Capability {
    /// Managed servers can be paused, killed and restarted one by one.
    Processes,
    /// The wall clock of a managed server can be set.
    Clock,
    /// Clients can reach the servers through proxies.
    Proxy,
    /// The servers tell clients the addresses of other servers.
    Redirects,
    /// Managed servers can reach each other through proxies.
    PeerProxy,
    /// Clients count the votes of independent servers.
    Voting,
    /// The backend has a leader or a master, or it has neither and faults that target the leader
    /// hit a minority of its nodes instead.
    Leader,
    /// One Redis server holds all keys, scripts and subscriptions.
    Standalone,
    /// The neighbour probe can read from the backend. It sends a GET at a low rate, to measure how
    /// locking affects other clients.
    Neighbour,
    /// The servers elect a leader.
    Election,
    /// Locks live in sessions.
    Sessions,
    /// The sessions of one client process can be found and ended.
    SessionExpiry,
    /// A master has replicas that can replace it.
    Replication,
    /// Replication can run through a proxy.
    ReplicationProxy,
    /// Redis Sentinel can monitor the backend.
    Sentinels,
    /// Keys are sharded by slot.
    Slots,
    /// The servers run on a JVM, and are slow until their code is compiled.
    Jvm,
    /// Managed servers sync every change of a lock to disk. For Redis this depends on `persistence`
    /// instead, and the advisory locks of PostgreSQL are only in memory.
    Durable,
}

impl Capability {
    /// The reason why a fault does not apply to a lock whose backend lacks this capability. `None`
    /// if the limitation is in lockbench rather than in the backend.
    pub const fn missing(self) -> Option<&'static str> {
        Some(match self {
            Self::Election | Self::Leader => "its backend has no leader election",
            Self::Sessions => "it does not use sessions",
            Self::SessionExpiry => "its backend does not track which client owns a session",
            Self::Replication => "its servers have no replicas",
            Self::Sentinels => "its servers have no sentinels",
            Self::Slots => "it does not run on Redis Cluster",
            _ => return None,
        })
    }
}
