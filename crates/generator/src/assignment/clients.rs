//! The clients of a cell, and how they acquire the lock.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use strategies::lock::LeasePolicy;

/// The settings for acquiring the lock.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Lock {
    /// Length of the lease.
    pub lease: Duration,
    /// Whether the client renews the lease.
    pub renewed: bool,
    /// The acquire timeout.
    pub patience: Duration,
}

impl Lock {
    /// The lease policy that clients request.
    pub const fn policy(self) -> LeasePolicy {
        if self.renewed { LeasePolicy::Renewed(self.lease) } else { LeasePolicy::Fixed(self.lease) }
    }
}

/// The clients that contend for the lock.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Clients {
    /// Operating-system processes; instances are assigned to them round-robin.
    pub agents: u32,
    /// Application instances.
    pub instances: u32,
    /// Concurrent clients per instance.
    pub workers: u32,
}

impl Clients {
    /// The number of clients over all instances.
    pub const fn total(self) -> u32 {
        self.instances * self.workers
    }
}
