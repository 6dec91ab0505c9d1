//! Settings of managed Redis servers: persistence, replication and failover.

use serde::Serialize;

/// How a managed Redis keeps its data.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, serde::Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Persistence {
    /// No persistence.
    None,
    /// Append-only file, synced every second.
    AofEverysec,
    /// Append-only file, synced at every write.
    AofAlways,
}

impl Persistence {
    /// The name used in scenarios and results.
    pub const fn name(self) -> &'static str {
        match self {
            Self::None => "none",
            Self::AofEverysec => "aof-everysec",
            Self::AofAlways => "aof-always",
        }
    }
}

/// A Redis master with replicas.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum ReplicatedBackend {
    /// Started and stopped by lockbench, on free loopback ports.
    Managed {
        /// The number of replicas.
        replicas: usize,
        /// The number of sentinels: 0 or 3.
        sentinels: usize,
        /// The persistence mode of the servers.
        persistence: Persistence,
    },
}

/// A Redis Cluster: three masters, each with a replica.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum ClusterBackend {
    /// Started and stopped by lockbench, on free loopback ports.
    Managed {
        /// How a replica is promoted when its master fails.
        promotion: Promotion,
        /// The persistence mode of the servers.
        persistence: Persistence,
    },
}

/// How a replica is promoted when its master fails.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Promotion {
    /// Automatic failover, by a vote of the other masters.
    Automatic,
    /// Lockbench promotes the replica, as an operator would.
    Operator,
}

impl Promotion {
    /// The name used in scenarios and results.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Automatic => "automatic",
            Self::Operator => "operator",
        }
    }
}
