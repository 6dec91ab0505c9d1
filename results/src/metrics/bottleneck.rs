//! The values of `limited_by`.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// What limits the rate.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Bottleneck {
    /// The busiest key.
    HotKey,
    /// The CPU of the busiest lock server.
    ServerCpu,
    /// Log syncs of a lock server.
    Fsync,
    /// Too few workers.
    Workers,
    /// Too small a connection pool.
    Connections,
    /// The server that stores the data that the lock protects.
    ResourceStore,
    /// The load generator.
    Generator,
    /// The CPUs that the generator shares with everything else on its host.
    HostCpu,
    /// The load limit that the scenario declares for an external server.
    Ceiling,
    /// A correctness violation, which occurred at a rate above the capacity.
    Violation,
    /// The SLO was missed, and no measured resource explains it.
    Slo,
    /// The queued orders of an application were stored more slowly than they were sold.
    OrderQueue,
    /// Waiters sleep between their attempts while the key is free.
    RetryDelay,
    /// The round trips between the clients and the servers.
    Network,
    /// A lock server that answers slowly, or waits for its replicas or its disk.
    LockServer,
    /// A wait inside the client library, such as for a connection or a subscription.
    Client,
    /// An application that handles only a limited number of requests at once.
    Application,
    /// A lock that stayed on the server after its holder had finished or died.
    LeftoverLock,
    /// Holders that wait for each other's locks, or for their own.
    Deadlock,
    /// Readers that keep the writers from their key, or the reverse.
    Starvation,
    /// Waits for row locks in the database, although the keys are free.
    RowLocks,
    /// Nothing: the cell served the load that it was offered. A search never has this value.
    OfferedLoad,
    /// No measured cause accounts for the time of the requests. A search has `slo` instead.
    Unknown,
}

impl Bottleneck {
    /// Whether it is part of the test set-up, in which case the lock's capacity may be higher.
    pub const fn is_setup(self) -> bool {
        matches!(
            self,
            Self::Workers
                | Self::Connections
                | Self::ResourceStore
                | Self::Generator
                | Self::HostCpu
                | Self::Ceiling
        )
    }

    /// Whether a lock that it limits may take more as it is. Its pool is one of its own settings.
    pub const fn hides_capacity(self) -> bool {
        self.is_setup() && !matches!(self, Self::Connections)
    }
}
