//! How Redis servers of ours are started: whether they keep their data, and who takes the place of a master.

use serde::Serialize;

/// How a managed Redis keeps its data.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, serde::Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Persistence {
    /// Not at all.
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
    /// Started and stopped by us, on free loopback ports.
    Managed {
        /// How many servers follow the master.
        replicas: usize,
        /// How many sentinels watch over them: none, or three.
        sentinels: usize,
        /// Whether they persist.
        persistence: Persistence,
    },
}

/// A Redis Cluster: three masters, each with a replica.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum ClusterBackend {
    /// Started and stopped by us, on free loopback ports.
    Managed {
        /// Who puts a replica in the place of a master that is gone.
        promotion: Promotion,
        /// Whether the servers persist.
        persistence: Persistence,
    },
}

/// Who puts a replica in the place of a master that is gone.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Promotion {
    /// The other masters, by a vote.
    Automatic,
    /// Lockbench itself, as an operator would.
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
